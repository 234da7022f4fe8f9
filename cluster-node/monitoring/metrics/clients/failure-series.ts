/** Tracks recent failures across all of a node's clients. Unlike the traffic lists, it covers infrequent callers. */
import type { CallOutcome, HandshakeRefusal } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientServiceReport } from '../../../shared/contract/clients/serving.ts';

/** gRPC clients wait ever longer between failed connections: up to two minutes, and a fifth more at random. */
export const MAX_CLIENT_BACKOFF_MS = 150_000;

/** A client keeps failing if its first and its last failure are this far apart. */
const LASTING_MS = 3000;
/** A client counts as having given up after this long without a call. */
export const CLIENT_GIVE_UP_TIMEOUT_MS = 10_000;
/** A client that backs off waits at most this many times as long as before. */
const BACK_OFF_FACTOR = 2.5;
/** Fewer failures, such as a password mistyped twice, are not reported. */
export const MIN_REPORTED_FAILURES = 3;

/** The timeout of a write with a shorter deadline says more about the client than about the cluster. */
const MIN_DEADLINE_MS = 500;

export const WRITE_METHODS: ReadonlySet<string> = new Set(['KV/Put', 'KV/Txn', 'KV/DeleteRange']);

export type ClientFailureKind = CallOutcome | HandshakeRefusal;

/** Failures of one kind, at most `MAX_CLIENT_BACKOFF_MS` apart. All fields but `forMs` count from the last success. */
export interface ClientFailureRun {
  readonly kind: ClientFailureKind;
  /** Time since the run's first failure, even if some client was served after that. */
  readonly forMs: number;
  readonly failures: number;
  readonly failedMsAgo: number;
  /** From the first failure to the last. */
  readonly lastedMs: number;
  readonly longestPauseMs: number;
  /** One of these clients was served before. */
  readonly wasServed: boolean;
}

interface Kept extends Omit<ClientFailureRun, 'kind' | 'forMs' | 'failedMsAgo'> {
  readonly beganAtMs: number;
  readonly failedAtMs: number;
  /** The number of successes before the run's last failure. */
  readonly successes: number;
}

/** Times are monotonic. */
export class ClientFailureTracker {
  readonly #kept = new Map<ClientFailureKind, Kept>();
  #successes = 0;

  served(): void {
    this.#successes += 1;
  }

  failed(kind: ClientFailureKind, nowMs: number, wasServed: boolean): void {
    const known = this.#kept.get(kind);
    const series = known && nowMs - known.failedAtMs <= MAX_CLIENT_BACKOFF_MS ? known : undefined;
    const unbroken = series?.successes === this.#successes ? series : undefined;
    const pauseMs = nowMs - (unbroken?.failedAtMs ?? nowMs);
    this.#kept.set(kind, {
      beganAtMs: series?.beganAtMs ?? nowMs,
      failedAtMs: nowMs,
      successes: this.#successes,
      failures: (unbroken?.failures ?? 0) + 1,
      lastedMs: (unbroken?.lastedMs ?? 0) + pauseMs,
      longestPauseMs: Math.max(unbroken?.longestPauseMs ?? 0, pauseMs),
      wasServed: wasServed || (unbroken?.wasServed ?? false),
    });
  }

  /** The runs of failures that no success has followed. */
  read(nowMs: number): ClientFailureRun[] {
    return [...this.#kept].flatMap(([kind, { beganAtMs, failedAtMs, successes, ...rest }]) =>
      successes === this.#successes
        ? { kind, forMs: Math.round(nowMs - beganAtMs), failedMsAgo: nowMs - failedAtMs, ...rest }
        : [],
    );
  }
}

/** Clients that call rarely, or back off, have not given up until their next attempt is overdue. */
export function keepsFailing({
  failures,
  failedMsAgo,
  lastedMs,
  longestPauseMs,
}: Omit<ClientFailureRun, 'kind' | 'forMs' | 'wasServed'>): boolean {
  const overdueMs = Math.min(BACK_OFF_FACTOR * longestPauseMs, lastedMs, MAX_CLIENT_BACKOFF_MS);
  return (
    failures >= MIN_REPORTED_FAILURES &&
    lastedMs >= LASTING_MS &&
    failedMsAgo <= Math.max(CLIENT_GIVE_UP_TIMEOUT_MS, overdueMs)
  );
}

/** Failures with no success between them. */
export class FailureStreak {
  readonly beganAtMs: number;
  failedAtMs: number;
  #failures = 0;
  #longestPauseMs = 0;

  constructor(nowMs: number) {
    this.beganAtMs = nowMs;
    this.failedAtMs = nowMs;
  }

  add(nowMs: number): void {
    this.#failures += 1;
    this.#longestPauseMs = Math.max(this.#longestPauseMs, nowMs - this.failedAtMs);
    this.failedAtMs = nowMs;
  }

  goesOn(nowMs: number): boolean {
    const [failedMsAgo, lastedMs] = [nowMs - this.failedAtMs, this.failedAtMs - this.beganAtMs];
    return keepsFailing({ failures: this.#failures, longestPauseMs: this.#longestPauseMs, failedMsAgo, lastedMs });
  }
}

/** Whether the writes at a node get through. Reads say nothing about that, since they need no disk. */
export class WriteFailureMonitor {
  #wroteAtMs: number | null = null;
  #timeouts: FailureStreak | null = null;

  take(outcome: CallOutcome | null, nowMs: number, tookMs: number): void {
    if (outcome === 'ok') {
      this.#wroteAtMs = nowMs;
      this.#timeouts = null;
    } else if (outcome === 'timedOut' && tookMs >= MIN_DEADLINE_MS) {
      if (this.#timeouts === null || nowMs - this.#timeouts.failedAtMs > 2 * CLIENT_GIVE_UP_TIMEOUT_MS)
        this.#timeouts = new FailureStreak(nowMs);
      this.#timeouts.add(nowMs);
    }
  }

  read(nowMs: number): Pick<ClientServiceReport, 'wroteMsAgo' | 'writesTimeOutForMs'> {
    return {
      ...(this.#wroteAtMs !== null && { wroteMsAgo: Math.round(nowMs - this.#wroteAtMs) }),
      writesTimeOutForMs: this.#timeouts?.goesOn(nowMs) ? Math.round(nowMs - this.#timeouts.beganAtMs) : 0,
    };
  }
}
