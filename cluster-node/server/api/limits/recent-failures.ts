/** Counts failures by a key, in bounded memory. */

/** A count is forgotten this long after its last failure. */
const MEMORY_MS = 60_000;

export class RecentFailures {
  readonly #maxKeys: number;
  readonly #nowMs: () => number;
  /** The key that failed longest ago comes first. */
  readonly #counts = new Map<string, { readonly count: number; readonly atMs: number }>();

  constructor(maxKeys: number, nowMs: () => number) {
    this.#maxKeys = maxKeys;
    this.#nowMs = nowMs;
  }

  countOf(key: string): number {
    const known = this.#counts.get(key);
    return known !== undefined && this.#nowMs() - known.atMs < MEMORY_MS ? known.count : 0;
  }

  add(key: string): void {
    const count = this.countOf(key) + 1;
    this.#counts.delete(key);
    this.#counts.set(key, { count, atMs: this.#nowMs() });
    if (this.#counts.size <= this.#maxKeys) return;
    const [oldest = ''] = this.#counts.keys();
    this.#counts.delete(oldest);
  }
}
