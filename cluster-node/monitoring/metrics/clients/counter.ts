/** The counters behind the lists and totals. They change in place, because every call adds to several. */
import {
  type CallCounts,
  type CallOutcome,
  type ClientsSample,
  callOutcomeNames,
  type ApiUsage,
} from '../../../shared/contract/clients/client-calls.ts';
import { CLIENT_RETRY_GAP_MS } from '../../../shared/judgement/detectors/lasting-failures.ts';
import type { ClientFailureKind } from './failure-series.ts';

const positions = new Map(callOutcomeNames.map((name, at) => [name, at]));

export class ClientUsageCounter {
  receivedBytes = 0;
  sentBytes = 0;
  #ok = 0;
  /** Indexed like `callOutcomeNames`. null: all calls were ok. */
  #others: number[] | null = null;

  /** A null outcome counts only the bytes, for a stream that is still open. */
  add(outcome: CallOutcome | null, receivedBytes: number, sentBytes: number): void {
    this.receivedBytes += receivedBytes;
    this.sentBytes += sentBytes;
    if (outcome === 'ok') this.#ok += 1;
    else if (outcome !== null) {
      const others = (this.#others ??= callOutcomeNames.map(() => 0));
      const at = positions.get(outcome) ?? 0;
      others[at] = (others[at] ?? 0) + 1;
    }
  }

  read(): ApiUsage {
    const calls: CallCounts = this.#ok > 0 ? { ok: this.#ok } : {};
    for (const [name, at] of positions) if (this.#others?.[at]) calls[name] = this.#others[at];
    return { calls, receivedBytes: this.receivedBytes, sentBytes: this.sentBytes };
  }
}

/** After this long without a failure, the next failure begins a new series. */
const SERIES_GAP_MS = 60_000;

/** When a client was last served, and last failed. Times are monotonic. */
export class LastCallTimes {
  servedAtMs: number | null = null;
  failedAtMs: number | null = null;
  #failingSinceMs: number | null = null;
  #lastKind: ClientFailureKind | null = null;

  served(nowMs: number): void {
    this.servedAtMs = nowMs;
    this.#failingSinceMs = null;
  }

  failed(kind: ClientFailureKind, nowMs: number): void {
    // A different kind of failure continues the series only after a short gap. Otherwise one aborted handshake would revive
    // an ended series of refusals.
    const maxGapMs = kind === this.#lastKind ? SERIES_GAP_MS : CLIENT_RETRY_GAP_MS;
    this.#lastKind = kind;
    if (this.#failingSinceMs === null || nowMs - (this.failedAtMs ?? nowMs) > maxGapMs) this.#failingSinceMs = nowMs;
    this.failedAtMs = nowMs;
  }

  read(nowMs: number): Pick<ClientsSample, 'servedMsAgo' | 'failedMsAgo' | 'failingForMs'> {
    const ago = (atMs: number | null) => (atMs === null ? null : Math.max(0, Math.round(nowMs - atMs)));
    return {
      servedMsAgo: ago(this.servedAtMs),
      failedMsAgo: ago(this.failedAtMs),
      failingForMs: ago(this.#failingSinceMs),
    };
  }
}
