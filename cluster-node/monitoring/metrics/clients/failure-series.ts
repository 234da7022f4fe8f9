/** Tracks recent failures across all of a node's clients. Unlike the traffic lists, it covers infrequent callers. */
import type { CallOutcome, HandshakeRefusal } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientServiceReport } from '../../../shared/contract/clients/serving.ts';
import {
  FailureStreak,
  MAX_CLIENT_BACKOFF_MS,
  type RepeatedFailures,
} from '../../../shared/judgement/detectors/lasting-failures.ts';

/** The timeout of a write with a shorter deadline says more about the client than about the cluster. */
const MIN_DEADLINE_MS = 500;

export const WRITE_METHODS: ReadonlySet<string> = new Set(['KV/Put', 'KV/Txn', 'KV/DeleteRange']);

export type ClientFailureKind = CallOutcome | HandshakeRefusal;

/** Failures of one kind, at most `MAX_CLIENT_BACKOFF_MS` apart. All fields but `forMs` count from the last success. */
export interface ClientFailureRun extends RepeatedFailures {
  readonly kind: ClientFailureKind;
  /** Time since the run's first failure, even if some client was served after that. */
  readonly forMs: number;
  /** One of these clients was served before. */
  readonly wasServed: boolean;
}

interface Kept {
  readonly beganAtMs: number;
  readonly streak: FailureStreak;
  readonly wasServed: boolean;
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
    const series = known && nowMs - known.streak.failedAtMs <= MAX_CLIENT_BACKOFF_MS ? known : undefined;
    const unbroken = series?.successes === this.#successes ? series : undefined;
    const streak = unbroken?.streak ?? new FailureStreak(nowMs);
    streak.add(nowMs);
    this.#kept.set(kind, {
      beganAtMs: series?.beganAtMs ?? nowMs,
      streak,
      successes: this.#successes,
      wasServed: wasServed || (unbroken?.wasServed ?? false),
    });
  }

  /** The runs of failures that no success has followed. */
  read(nowMs: number): ClientFailureRun[] {
    return [...this.#kept].flatMap(([kind, { beganAtMs, streak, successes, wasServed }]) =>
      successes === this.#successes
        ? { kind, forMs: Math.round(nowMs - beganAtMs), wasServed, ...streak.read(nowMs) }
        : [],
    );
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
      if (this.#timeouts === null || this.#timeouts.isStale(nowMs)) this.#timeouts = new FailureStreak(nowMs);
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
