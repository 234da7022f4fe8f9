/**
 * Limits the bytes of a node's writes in flight to what the cluster has recently completed in a given time. The leader
 * writes its backlog in order, one batch per sync. A longer backlog adds no throughput, and delays every later write.
 */

/** The minimum window, which is most of one batch. */
const MIN_BYTES = 768 * 1024;
/** Twice the largest send window between two nodes. It bounds the backlog if the disks suddenly become slow. */
const MAX_BYTES = 8 * 1024 * 1024;

export class InFlightWriteWindow {
  readonly #backlogMs: () => number;
  #bytes = 0;
  /** An exponential moving average of the completed bytes, up to `#measuredAtMs`. */
  #bytesPerMs = 0;
  #measuredAtMs = 0;
  #completedBytes = 0;

  /** `backlogMs` must be positive. The window grows while writes take less time than that. */
  constructor(backlogMs: () => number) {
    this.#backlogMs = backlogMs;
  }

  hasRoom(nowMs: number): boolean {
    if (this.#bytes < MIN_BYTES) return true;
    const backlogMs = this.#backlogMs();
    const passedMs = nowMs - this.#measuredAtMs;
    if (passedMs > 0) {
      const weight = 1 - Math.exp(-passedMs / backlogMs);
      this.#bytesPerMs += weight * (this.#completedBytes / passedMs - this.#bytesPerMs);
      this.#completedBytes = 0;
      this.#measuredAtMs = nowMs;
    }
    return this.#bytes < Math.min(MAX_BYTES, MIN_BYTES + this.#bytesPerMs * backlogMs);
  }

  take(bytes: number): void {
    this.#bytes += bytes;
  }

  /** Bytes that were not written, such as those of a rejected request, say nothing about the cluster's speed. */
  give(bytes: number, isWritten: boolean): void {
    this.#bytes -= bytes;
    if (isWritten) this.#completedBytes += bytes;
  }
}
