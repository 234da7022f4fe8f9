/** Counts failed sign-ins by address. The counts start again every minute. */

const WINDOW_MS = 60_000;
const MAX_FAILED_SIGN_INS = 10;
/** Bounds the memory. Further addresses are not counted until the next minute. */
const MAX_ADDRESSES = 10_000;

export class FailedSignIns {
  readonly #counts = new Map<string, number>();
  readonly #clock: () => number;
  #sinceUnixMs = 0;

  constructor(clock: () => number) {
    this.#clock = clock;
  }

  isExceeded(address: string): boolean {
    return this.#countOf(address) >= MAX_FAILED_SIGN_INS;
  }

  add(address: string): void {
    const count = this.#countOf(address);
    if (count > 0 || this.#counts.size < MAX_ADDRESSES) this.#counts.set(address, count + 1);
  }

  /** Takes back an attempt that was counted before its result was known. */
  forgive(address: string): void {
    const count = this.#countOf(address);
    if (count > 0) this.#counts.set(address, count - 1);
  }

  #countOf(address: string): number {
    const nowUnixMs = this.#clock();
    if (Math.abs(nowUnixMs - this.#sinceUnixMs) >= WINDOW_MS) {
      this.#counts.clear();
      this.#sinceUnixMs = nowUnixMs;
    }
    return this.#counts.get(address) ?? 0;
  }
}
