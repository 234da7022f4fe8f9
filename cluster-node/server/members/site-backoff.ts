/**
 * How long a node's links and leader must be stable before leadership may move to the preferred site. The wait grows
 * each time the site loses leadership, so it soon exceeds the period of any flapping, and the hand-overs stop.
 */

/** The initial wait, and the wait after the site first loses leadership, in election timeouts. */
const FIRST_WAIT = 10;
const SECOND_WAIT = 100;
const GROWTH = 4;
/** The wait grows no further. A site that has led for this long starts afresh. */
export const MAX_LEADER_SITE_BACKOFF_MS = 4 * 3_600_000;

export class LeaderSiteBackoff {
  readonly #electionTimeoutMs: number;
  #setbacks = 0;
  #calm = { view: '', sinceMs: 0 };
  /** null: the last leader was outside the site. */
  #inSiteSinceMs: number | null = null;

  constructor(electionTimeoutMs: number) {
    this.#electionTimeoutMs = electionTimeoutMs;
  }

  /** `view`: a text that changes with the links, the members and the leader's ballot. */
  see(view: string, nowMs: number): void {
    if (view !== this.#calm.view) this.#calm = { view, sinceMs: nowMs };
  }

  /** A node of the site leads, or has been asked to. */
  onLeaderInSite(nowMs: number): void {
    this.#inSiteSinceMs ??= nowMs;
    if (nowMs - this.#inSiteSinceMs >= MAX_LEADER_SITE_BACKOFF_MS) this.#setbacks = 0;
  }

  /** `isIntended`: an operator is the cause. */
  onLeaderElsewhere(isIntended: boolean, nowMs: number): void {
    if (this.#inSiteSinceMs === null) return;
    this.#inSiteSinceMs = null;
    this.#calm.sinceMs = nowMs;
    if (!isIntended) this.#setbacks += 1;
  }

  /** The total period of stability that is required. 0: that period has passed. */
  needsCalmMs(nowMs: number): number {
    const timeouts = this.#setbacks === 0 ? FIRST_WAIT : SECOND_WAIT * GROWTH ** (this.#setbacks - 1);
    const waitMs = Math.min(MAX_LEADER_SITE_BACKOFF_MS, timeouts * this.#electionTimeoutMs);
    return nowMs - this.#calm.sinceMs >= waitMs ? 0 : waitMs;
  }
}
