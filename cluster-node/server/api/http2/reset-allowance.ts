/**
 * How many streams a client may make us reset by breaking the protocol (CVE-2025-8671). As in nghttp2, it allows a
 * burst and then a steady rate.
 */
import { ConnectionError, errorCode } from './wire.ts';

const BURST = 1000;
const PER_SECOND = 33;

export class ResetAllowance {
  #left = BURST;
  #sinceMs = performance.now();

  /** Throws ConnectionError when it is used up. */
  take(): void {
    const nowMs = performance.now();
    this.#left = Math.min(BURST, this.#left + ((nowMs - this.#sinceMs) / 1000) * PER_SECOND) - 1;
    this.#sinceMs = nowMs;
    if (this.#left < 0) throw new ConnectionError(errorCode.enhanceYourCalm, 'too many streams were reset');
  }
}
