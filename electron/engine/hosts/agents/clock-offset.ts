/**
 * Estimates the offset between a host's clock and the engine's, and how uncertain that is. Each observation limits
 * the offset:
 * - A sample was taken at `h` on the host's clock and received at `e` on the engine's. It took some time to arrive,
 *   so the offset is at least h − e.
 * - A question was sent at `s`, answered at `h`, and the answer received at `e`. The host read its clock in between,
 *   so the offset is from h − e to h − s (NTP, RFC 5905 section 8, without assuming equal delays in both directions).
 *
 * The estimate is where all limits overlap (Marzullo's algorithm). Limits widen with age, because clocks drift. If
 * they no longer overlap, a clock was set, and older observations are dropped.
 */
const MAX_BOUNDS = 60;
/** If a sample implies an offset this far below the estimate, it was not just delayed: the host's clock was set back. */
const JUMP_MS = 2000;
/** Typical drift of an uncorrected quartz clock: 50 parts per million. */
const DRIFT = 50e-6;
/** Clocks are read in whole milliseconds. */
const READING_MS = 1;

interface Bound {
  readonly offsetMs: number;
  /** On the engine's clock. */
  readonly atUnixMs: number;
}

interface Limits {
  readonly low: number | null;
  readonly high: number | null;
}

export class ClockOffset {
  #lower: Bound[] = [];
  #upper: Bound[] = [];
  #nowUnixMs = 0;
  #limits: Limits = { low: null, high: null };

  /** Adds a sample. `capturedAtUnixMs` is on the host's clock, `receivedAtUnixMs` on the engine's. */
  observe(capturedAtUnixMs: number, receivedAtUnixMs: number): void {
    this.#nowUnixMs = receivedAtUnixMs;
    const offsetMs = capturedAtUnixMs - receivedAtUnixMs;
    const estimate = this.offsetMs;
    if (estimate !== null && Math.abs(offsetMs - estimate) > JUMP_MS) this.#forget();
    this.#add({ lower: { offsetMs, atUnixMs: receivedAtUnixMs }, upper: null });
  }

  /** Adds a question and its answer. `hostUnixMs` is on the host's clock, the others on the engine's. */
  ask(asked: { readonly sentAtUnixMs: number; readonly hostUnixMs: number; readonly receivedAtUnixMs: number }): void {
    const { sentAtUnixMs, hostUnixMs, receivedAtUnixMs } = asked;
    // The engine's clock was set in between.
    if (receivedAtUnixMs < sentAtUnixMs) return;
    this.#nowUnixMs = receivedAtUnixMs;
    this.#add({
      lower: { offsetMs: hostUnixMs - receivedAtUnixMs - READING_MS, atUnixMs: receivedAtUnixMs },
      upper: { offsetMs: hostUnixMs - sentAtUnixMs + READING_MS, atUnixMs: receivedAtUnixMs },
    });
  }

  /** Host clock minus engine clock, in milliseconds. null: there is no observation yet. */
  get offsetMs(): number | null {
    const { low, high } = this.#limits;
    if (low === null) return null;
    return high === null ? low : (low + high) / 2;
  }

  /** Uncertainty of the offset, plus or minus, in milliseconds. null: no question was answered yet. */
  get doubtMs(): number | null {
    const { low, high } = this.#limits;
    return low === null || high === null ? null : (high - low) / 2;
  }

  /** Converts a time from the host's clock to the engine's. */
  toEngine(hostUnixMs: number): number {
    return hostUnixMs - (this.offsetMs ?? 0);
  }

  #add({ lower, upper }: { readonly lower: Bound; readonly upper: Bound | null }): void {
    this.#lower = [...this.#lower, lower].slice(-MAX_BOUNDS);
    if (upper) this.#upper = [...this.#upper, upper].slice(-MAX_BOUNDS);
    this.#limits = this.#overlap();
    const { low, high } = this.#limits;
    if (low === null || high === null || low <= high) return;
    this.#lower = [lower];
    this.#upper = upper ? [upper] : [];
    this.#limits = this.#overlap();
  }

  #overlap(): Limits {
    const slack = ({ atUnixMs }: Bound) => Math.max(0, this.#nowUnixMs - atUnixMs) * DRIFT;
    const lows = this.#lower.map((bound) => bound.offsetMs - slack(bound));
    const highs = this.#upper.map((bound) => bound.offsetMs + slack(bound));
    return {
      low: lows.length === 0 ? null : Math.max(...lows),
      high: highs.length === 0 ? null : Math.min(...highs),
    };
  }

  #forget(): void {
    this.#lower = [];
    this.#upper = [];
  }
}
