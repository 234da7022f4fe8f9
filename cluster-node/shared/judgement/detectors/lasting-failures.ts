/**
 * Decides whether a client's failures last. A node applies this to each client, and records its verdict. Post-mortems
 * take that verdict, and apply the same thresholds to the counts of nodes that recorded none. Times are monotonic.
 */

/** gRPC clients wait ever longer between failed connections: up to two minutes, and a fifth more at random. */
export const MAX_CLIENT_BACKOFF_MS = 150_000;
/** Clients back off between attempts, and so does TCP. A client that is silent for longer has given up. */
export const CLIENT_RETRY_GAP_MS = 10_000;
/** Calls may succeed for this long after refusals have begun: they were under way, or their node applies the change later. */
export const REFUSAL_OVERLAP_MS = 2000;
/** Fewer failures are a one-off mistake, such as a password that was mistyped twice. */
export const MIN_REPEATED_FAILURES = 3;
/** Up to this many denied commands may be an administrator's typos. */
export const MAX_TYPOS = 6;
/** A port scan ends sooner than this. */
export const PORT_SCAN_MS = 60_000;
/** Failures with no success between them last if the first and the last are this far apart. */
const UNBROKEN_MS = 3000;
/** Failures among successes also happen in a healthy cluster, such as when a client restarts. They last from here on. */
export const PERSISTENT_FAILURES = { count: 5, ms: 8000 };
/** A client that backs off waits at most this many times as long as before. */
const BACK_OFF_FACTOR = 2.5;

export interface RepeatedFailures {
  readonly failures: number;
  readonly failedMsAgo: number;
  /** From the first failure to the last. */
  readonly lastedMs: number;
  readonly longestPauseMs: number;
}

/**
 * For failures with no success between them. Clients that call rarely, or back off, have not given up until their next
 * attempt is overdue.
 */
export function keepsFailing({ failures, failedMsAgo, lastedMs, longestPauseMs }: RepeatedFailures): boolean {
  const overdueMs = Math.min(BACK_OFF_FACTOR * longestPauseMs, lastedMs, MAX_CLIENT_BACKOFF_MS);
  return (
    failures >= MIN_REPEATED_FAILURES &&
    lastedMs >= UNBROKEN_MS &&
    failedMsAgo <= Math.max(CLIENT_RETRY_GAP_MS, overdueMs)
  );
}

/** For failures among successes. */
export const arePersistent = (failures: number, lastedMs: number) =>
  failures >= PERSISTENT_FAILURES.count && lastedMs >= PERSISTENT_FAILURES.ms;

export class FailureStreak {
  readonly beganAtMs: number;
  failedAtMs: number;
  failures = 0;
  #longestPauseMs = 0;

  constructor(nowMs: number) {
    this.beganAtMs = nowMs;
    this.failedAtMs = nowMs;
  }

  add(nowMs: number): void {
    this.failures += 1;
    this.#longestPauseMs = Math.max(this.#longestPauseMs, nowMs - this.failedAtMs);
    this.failedAtMs = nowMs;
  }

  read(nowMs: number): RepeatedFailures {
    const [failedMsAgo, lastedMs] = [nowMs - this.failedAtMs, this.failedAtMs - this.beganAtMs];
    return { failures: this.failures, longestPauseMs: this.#longestPauseMs, failedMsAgo, lastedMs };
  }

  /** Whether the failures last, if no success came between them. */
  goesOn(nowMs: number): boolean {
    return keepsFailing(this.read(nowMs));
  }

  /** Whether they last despite successes. No success proves that they have ended, so they end when one is overdue. */
  keepsRecurring(nowMs: number): boolean {
    const { failures, lastedMs, failedMsAgo, longestPauseMs } = this.read(nowMs);
    return arePersistent(failures, lastedMs) && failedMsAgo <= Math.max(UNBROKEN_MS, BACK_OFF_FACTOR * longestPauseMs);
  }

  /** A client may spread its attempts over several nodes, so each node allows for more than one gap. */
  isStale(nowMs: number): boolean {
    return nowMs - this.failedAtMs > 2 * CLIENT_RETRY_GAP_MS;
  }
}

/**
 * The refusals of a client whose successes prove nothing: it may never have been served, or may share its name and
 * address with one that works. A single command retries dozens of times within its deadline. So the refusals last only
 * if one burst outlasts such a deadline, or if the bursts keep coming.
 */
export class RefusalSeries {
  readonly #minLastedMs: number;
  readonly #all: FailureStreak;
  #burst: FailureStreak;
  #bursts = 1;

  constructor(nowMs: number, minLastedMs: number) {
    this.#minLastedMs = minLastedMs;
    this.#all = new FailureStreak(nowMs);
    this.#burst = new FailureStreak(nowMs);
  }

  add(nowMs: number): void {
    if (nowMs - this.#burst.failedAtMs > CLIENT_RETRY_GAP_MS) {
      this.#burst = new FailureStreak(nowMs);
      this.#bursts += 1;
    }
    this.#all.add(nowMs);
    this.#burst.add(nowMs);
  }

  lasts(nowMs: number): boolean {
    const streak = this.#bursts > MIN_REPEATED_FAILURES ? this.#all : this.#burst;
    return streak.failures > MAX_TYPOS && streak.read(nowMs).lastedMs >= this.#minLastedMs && streak.goesOn(nowMs);
  }

  isOver(nowMs: number): boolean {
    return nowMs - this.#all.failedAtMs > MAX_CLIENT_BACKOFF_MS;
  }
}
