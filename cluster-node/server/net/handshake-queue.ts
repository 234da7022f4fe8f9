/**
 * Starts the handshakes of accepted connections in small batches, and serves established connections in between.
 *
 * Node accepts one connection per iteration of its event loop. If each iteration also ran a handshake, a crowd of clients
 * would wait unseen in the kernel, and each client's first writes would need consensus rounds of their own. So while
 * connections keep arriving, the queue mostly accepts, which is cheap.
 */
import type { Socket } from 'node:net';

export const HANDSHAKE_BATCH_SIZE = 8;
/** Iterations of the event loop from one batch to the next. */
export const HANDSHAKE_BATCH_INTERVAL = { usual: 4, whileAccepting: 64 };
/** A longer queue is served at the usual pace, so that unauthenticated connections do not use up the connection limit. */
export const MAX_QUEUED_HANDSHAKES = 512;
/** A connection that has waited this long shows that the node is overloaded. */
const OVERLOAD_MS = 250;
/** `isCrowded` stays true this long after an overload, because handshakes and first requests continue after the queue drains. */
const CROWDED_MS = 5000;

interface HandshakeQueueDeps<Connection> {
  readonly start: (connection: Connection) => void;
  readonly onOverload: () => void;
  /** Monotonic. */
  readonly nowMs: () => number;
}

export class HandshakeQueue<Connection extends { destroy(): unknown } = Socket> {
  readonly #deps: HandshakeQueueDeps<Connection>;
  readonly #queued: { readonly connection: Connection; readonly sinceMs: number }[] = [];
  #isPacing = false;
  #hasAccepted = false;
  #overloadedAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: HandshakeQueueDeps<Connection>) {
    this.#deps = deps;
  }

  get isCrowded(): boolean {
    return this.#deps.nowMs() - this.#overloadedAtMs < CROWDED_MS;
  }

  /** A connection that arrives alone starts at once. */
  add(connection: Connection): void {
    this.#queued.push({ connection, sinceMs: this.#deps.nowMs() });
    this.#hasAccepted = true;
    if (!this.#isPacing) this.#startBatch();
  }

  /** Closes the queued connections. */
  clear(): void {
    for (const { connection } of this.#queued.splice(0)) connection.destroy();
  }

  #startBatch(): void {
    const batch = this.#queued.splice(0, HANDSHAKE_BATCH_SIZE);
    this.#isPacing = batch.length > 0;
    if (this.#isPacing) setImmediate(() => this.#afterIteration(1));
    for (const { connection } of batch) this.#deps.start(connection);
  }

  #afterIteration(sinceBatch: number): void {
    const { nowMs, onOverload } = this.#deps;
    const [oldest] = this.#queued;
    if (oldest !== undefined && nowMs() - oldest.sinceMs >= OVERLOAD_MS) {
      this.#overloadedAtMs = nowMs();
      onOverload();
    }
    const isAccepting = this.#hasAccepted && this.#queued.length < MAX_QUEUED_HANDSHAKES;
    this.#hasAccepted = false;
    if (sinceBatch >= HANDSHAKE_BATCH_INTERVAL[isAccepting ? 'whileAccepting' : 'usual']) this.#startBatch();
    else setImmediate(() => this.#afterIteration(sinceBatch + 1));
  }
}
