/**
 * A timeout that expires when progress stops, not after a total duration. Time is counted in timer steps, so time
 * during which this process was suspended does not count.
 */

const STEPS = 4;
const MAX_STEP_MS = 1000;
/** A sign of life is not progress, so it extends the timeout by at most this factor. */
const STRETCH = 20;

export interface ProgressChecks {
  /** True while the other side is known to be alive and slow, but cannot report its progress. */
  readonly isSlow?: (() => boolean) | undefined;
  /** Called after each quarter of the limit without progress. A higher result is a sign of life. null: unknown. */
  readonly measure?: (() => Promise<number | null>) | undefined;
}

export class ProgressTimeout {
  readonly #limitMs: number;
  readonly #onEnd: () => void;
  readonly #signs: ProgressChecks;
  /** Counted time without progress, at the start of the present step. */
  #silentMs = 0;
  #step = { beganAtMs: 0, lengthMs: 0, followsStandstill: false };
  #timer: ReturnType<typeof setTimeout> | undefined;
  #measuredAtMs = 0;
  #isMeasuring = false;
  #figure: number | null = null;
  /** How often the result of `measure` has increased since the last progress. */
  #gains = 0;

  /** Calls `onEnd` once, after `limitMs` without progress. */
  constructor(limitMs: number, onEnd: () => void, signs: ProgressChecks = {}) {
    this.#limitMs = limitMs;
    this.#onEnd = onEnd;
    this.#signs = signs;
    this.#beginStep(false);
  }

  /** Cheap enough to call for every packet. */
  readonly progress = (): void => {
    this.#gains = 0;
    this.#beginAgain();
  };

  #beginAgain(): void {
    const { beganAtMs, lengthMs } = this.#step;
    this.#silentMs = -Math.min(lengthMs, performance.now() - beganAtMs);
    this.#measuredAtMs = 0;
  }

  readonly stop = (): void => clearTimeout(this.#timer);

  #beginStep(followsStandstill: boolean): void {
    const leftMs = this.#limitMs - this.#silentMs;
    const lengthMs = Math.ceil(Math.min(this.#limitMs / STEPS, MAX_STEP_MS, leftMs));
    this.#step = { beganAtMs: performance.now(), lengthMs, followsStandstill };
    this.#timer = setTimeout(() => this.#endStep(), lengthMs);
  }

  #endStep(): void {
    const { beganAtMs, lengthMs, followsStandstill } = this.#step;
    // After a stall, the response may be waiting to be read, so skip this step. Never skip two in a row, so that the
    // timeout also expires in a process that is always late.
    if (!followsStandstill && performance.now() - beganAtMs > 2 * lengthMs) return this.#beginStep(true);
    this.#silentMs += this.#signs.isSlow?.() ? lengthMs / STRETCH : lengthMs;
    if (this.#silentMs >= this.#limitMs) return this.#onEnd();
    this.#beginStep(false);
    if (this.#silentMs - this.#measuredAtMs >= this.#limitMs / STEPS) void this.#measure();
  }

  async #measure(): Promise<void> {
    const { measure } = this.#signs;
    if (measure === undefined || this.#isMeasuring) return;
    this.#isMeasuring = true;
    this.#measuredAtMs = this.#silentMs;
    const figure = await measure().catch(() => null);
    this.#isMeasuring = false;
    const hasGrown = figure !== null && this.#figure !== null && figure > this.#figure;
    if (hasGrown && ++this.#gains <= STRETCH * STEPS) this.#beginAgain();
    this.#figure = figure ?? this.#figure;
  }
}
