/** Messages that wait on a slow link. None overtakes another, as on a TCP connection. */

/** Further messages are lost, as they are when a connection's queue is full. */
const MAX_WAITING_BYTES = 32 * 1024 * 1024;

interface Waiting {
  readonly dueMs: number;
  readonly bytes: number;
  readonly send: () => void;
}

export class DelayLine {
  readonly #waiting: Waiting[] = [];
  #bytes = 0;
  #timer: NodeJS.Timeout | undefined;

  push(message: Waiting): void {
    if (this.#bytes >= MAX_WAITING_BYTES) return;
    this.#bytes += message.bytes;
    if (this.#waiting.push(message) === 1) this.#sendUpTo(performance.now());
  }

  /** Sends all messages now. */
  flush(): void {
    this.#sendUpTo(Number.POSITIVE_INFINITY);
  }

  #sendUpTo(nowMs: number): void {
    clearTimeout(this.#timer);
    const firstLater = this.#waiting.findIndex(({ dueMs }) => dueMs > nowMs);
    for (const { bytes, send } of this.#waiting.splice(0, firstLater === -1 ? this.#waiting.length : firstLater)) {
      this.#bytes -= bytes;
      send();
    }
    const [next] = this.#waiting;
    if (next) this.#timer = setTimeout(() => this.#sendUpTo(performance.now()), Math.max(0, next.dueMs - nowMs));
  }
}
