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
/**
 * The node is overloaded if connections have had to wait `waitMs` throughout a period of `forMs`, in which it has gained
 * `clients`. A short burst endangers no lease, and connections that are refused or closed again hold none.
 */
export const OVERLOAD = { waitMs: 250, forMs: 1000, clients: 16 };

interface HandshakeQueueDeps<Connection> {
  readonly start: (connection: Connection) => void;
  /** The number of connections that have been admitted and are still open. */
  readonly connectedClients: () => number;
  readonly onOverload: () => void;
  /** Monotonic. */
  readonly nowMs: () => number;
}

export class HandshakeQueue<Connection extends { destroy(): unknown } = Socket> {
  readonly #deps: HandshakeQueueDeps<Connection>;
  readonly #queued: { readonly connection: Connection; readonly sinceMs: number }[] = [];
  #isPacing = false;
  #hasAccepted = false;
  /** The start of the current period of long waits. */
  #backlog: { readonly sinceMs: number; readonly clients: number } | null = null;

  constructor(deps: HandshakeQueueDeps<Connection>) {
    this.#deps = deps;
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
    this.#checkOverload();
    const isAccepting = this.#hasAccepted && this.#queued.length < MAX_QUEUED_HANDSHAKES;
    this.#hasAccepted = false;
    if (sinceBatch >= HANDSHAKE_BATCH_INTERVAL[isAccepting ? 'whileAccepting' : 'usual']) this.#startBatch();
    else setImmediate(() => this.#afterIteration(sinceBatch + 1));
  }

  #checkOverload(): void {
    const nowMs = this.#deps.nowMs();
    const backlog = this.#backlog;
    const [oldest] = this.#queued;
    if (oldest === undefined || nowMs - oldest.sinceMs < OVERLOAD.waitMs) this.#backlog = null;
    else if (backlog === null || nowMs - backlog.sinceMs >= OVERLOAD.forMs) {
      const clients = this.#deps.connectedClients();
      this.#backlog = { sinceMs: nowMs, clients };
      if (backlog !== null && clients - backlog.clients >= OVERLOAD.clients) this.#deps.onOverload();
    }
  }
}
