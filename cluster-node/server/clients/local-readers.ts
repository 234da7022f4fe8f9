/**
 * Reports to the peers whether this node has watchers or serializable reads. If it has, the leader notifies it of each
 * decision immediately, and may invite it to count the votes. Otherwise the leader saves those messages, and the
 * decision arrives with the next write or tick.
 */

/** How long a read counts. This also limits how often the report changes. */
const READ_COUNTS_MS = 5000;

interface Deps {
  readonly hasWatchers: () => boolean;
  readonly report: (hasLocalReaders: boolean) => void;
}

export class LocalReaderReporter {
  readonly #deps: Deps;
  #hasNewRead = false;
  #lastReport = false;
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call this for a serializable read or a new watcher. */
  onRead(): void {
    this.#hasNewRead = true;
    if (!this.#lastReport) this.#report(true);
  }

  /** Repeats the report, because it can be lost, and a peer forgets it when it reconnects. `nowMs` is monotonic. */
  repeat(nowMs: number): void {
    if (this.#hasNewRead || this.#deps.hasWatchers()) this.#readAtMs = nowMs;
    this.#hasNewRead = false;
    this.#report(nowMs - this.#readAtMs < READ_COUNTS_MS);
  }

  #report(hasLocalReaders: boolean): void {
    this.#lastReport = hasLocalReaders;
    this.#deps.report(hasLocalReaders);
  }
}
