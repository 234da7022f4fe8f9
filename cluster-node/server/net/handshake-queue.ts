/**
 * Starts the handshakes of accepted connections in small batches, and serves established connections in between.
 *
 * Node accepts one connection per iteration of its event loop. If each iteration also ran a handshake, a crowd of clients
 * would wait unseen in the kernel, and each client's first writes would need consensus rounds of their own. So while
 * connections keep arriving, the queue mostly accepts, which is cheap.
 */
import type { Socket } from 'node:net';
import { HandshakeLimits } from './handshake-limits.ts';

export const HANDSHAKE_BATCH_SIZE = 8;
/** Iterations of the event loop from one batch to the next. */
export const HANDSHAKE_BATCH_INTERVAL = { usual: 4, whileAccepting: 64 };
/**
 * A longer queue is served at the usual pace and regardless of addresses, so that unauthenticated connections do not use
 * up the connection limit.
 */
export const MAX_QUEUED_HANDSHAKES = 512;
/** A connection that has waited this long shows that the node is overloaded. */
const OVERLOAD_MS = 250;
/** `isCrowded` stays true this long after an overload, because handshakes and first requests continue after the queue drains. */
const CROWDED_MS = 5000;
/** After this long, a connection starts regardless of its address's limit. gRPC's clients give up after 20 s. */
export const MAX_HELD_MS = 10_000;
/** The pause while every queued connection waits for other handshakes with its address. */
const RETRY_MS = 10;

interface QueuedConnection<Connection> {
  readonly connection: Connection;
  readonly address: string;
  readonly sinceMs: number;
  /** It has had to wait for other handshakes with its address. */
  wasHeld: boolean;
}

interface HandshakeQueueDeps<Connection> {
  readonly start: (connection: Connection) => void;
  /** Whether the client of a queued connection has sent anything. */
  readonly hasSent: (connection: Connection) => boolean;
  readonly onOverload: () => void;
  /** Monotonic. */
  readonly nowMs: () => number;
}

export class HandshakeQueue<Connection extends { destroy(): unknown } = Socket> {
  readonly #deps: HandshakeQueueDeps<Connection>;
  readonly #limits = new HandshakeLimits<Connection>();
  /** Oldest first. */
  #queued: QueuedConnection<Connection>[] = [];
  /** The held connections that waited for `OVERLOAD_MS` or longer. */
  readonly #delayed = new WeakSet<Connection>();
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
  add(connection: Connection, address: string): void {
    this.#limits.expect(address);
    this.#queued.push({ connection, address, sinceMs: this.#deps.nowMs(), wasHeld: false });
    this.#hasAccepted = true;
    if (!this.#isPacing) this.#startBatch();
  }

  /** Call this when a handshake has succeeded, or its connection has closed. */
  onEnded(connection: Connection, hasSucceeded: boolean): void {
    this.#limits.end(connection, hasSucceeded);
    if (hasSucceeded && this.#delayed.has(connection)) this.#onOverload();
  }

  /** Closes the queued connections. */
  clear(): void {
    for (const { connection } of this.#queued.splice(0)) connection.destroy();
  }

  #startBatch(): void {
    const batch = this.#takeBatch();
    this.#isPacing = batch.length > 0 || this.#queued.length > 0;
    if (batch.length > 0) setImmediate(() => this.#afterIteration(1));
    else if (this.#isPacing) setTimeout(() => this.#afterIteration(Number.POSITIVE_INFINITY), RETRY_MS);
    for (const connection of batch) this.#deps.start(connection);
  }

  #takeBatch(): Connection[] {
    const nowMs = this.#deps.nowMs();
    this.#limits.endStalled(nowMs);
    const isLong = this.#queued.length >= MAX_QUEUED_HANDSHAKES;
    const batch: Connection[] = [];
    const waiting: QueuedConnection<Connection>[] = [];
    for (const queued of this.#queued) {
      const { connection, address, sinceMs } = queued;
      const isLimited = !isLong && nowMs - sinceMs < MAX_HELD_MS;
      const isHeld = isLimited && !this.#limits.hasRoom(address, () => this.#deps.hasSent(connection));
      queued.wasHeld ||= isHeld;
      if (!isHeld && batch.length < HANDSHAKE_BATCH_SIZE) {
        if (queued.wasHeld && nowMs - sinceMs >= OVERLOAD_MS) this.#delayed.add(connection);
        this.#limits.begin(connection, address, nowMs);
        batch.push(connection);
      } else waiting.push(queued);
    }
    this.#queued = waiting;
    return batch;
  }

  #onOverload(): void {
    this.#overloadedAtMs = this.#deps.nowMs();
    this.#deps.onOverload();
  }

  #afterIteration(sinceBatch: number): void {
    const [oldest] = this.#queued;
    // A held connection counts only once its handshake succeeds, or a few silent connections could extend every lease.
    if (oldest?.wasHeld === false && this.#deps.nowMs() - oldest.sinceMs >= OVERLOAD_MS) this.#onOverload();
    const isAccepting = this.#hasAccepted && this.#queued.length < MAX_QUEUED_HANDSHAKES;
    this.#hasAccepted = false;
    if (sinceBatch >= HANDSHAKE_BATCH_INTERVAL[isAccepting ? 'whileAccepting' : 'usual']) this.#startBatch();
    else setImmediate(() => this.#afterIteration(sinceBatch + 1));
  }
}
