/**
 * Messages between the engine and the thread of the history file. They are not parsed, because no one else can send
 * them.
 */
import type { BackfillSecond } from './fill-gaps.ts';
import type { HistoryTier } from './tiers.ts';

export interface HistoryThreadOptions {
  readonly path: string;
  readonly nowUnixMs: number;
}

/** `id`: the subject's number in the file. */
export interface MetricSubject {
  readonly id: number;
  readonly key: string;
}

export type ToHistoryThread =
  | {
      readonly kind: 'second';
      readonly atUnixMs: number;
      readonly rows: Uint8Array;
      readonly news: readonly MetricSubject[];
    }
  | { readonly kind: 'ask'; readonly id: number; readonly question: HistoryThreadQuery }
  | { readonly kind: 'close' };

export interface SeriesSelection {
  readonly keys: readonly string[];
  /** Unix seconds. Both ends are inclusive. */
  readonly from: number;
  readonly to: number;
}

export interface HistoryTierQuery extends SeriesSelection {
  readonly tier: HistoryTier;
  /** Return the mean instead of the lowest and highest value. */
  readonly mean: boolean;
  readonly maxPoints: number;
}

export type HistoryThreadQuery =
  | ({ readonly about: 'seconds' } & SeriesSelection)
  | ({ readonly about: 'steps' } & HistoryTierQuery)
  | { readonly about: 'gaps'; readonly seconds: readonly BackfillSecond[]; readonly news: readonly MetricSubject[] }
  | { readonly about: 'file' };

export interface HistoryFileFacts {
  readonly bytes: number;
  readonly oldestUnixMs: number | null;
  readonly subjects: readonly string[];
}

export type FromHistoryThread =
  | { readonly kind: 'ready'; readonly subjects: ReadonlyMap<string, number>; readonly notice: string | null }
  /** There is no usable file. History is kept in memory only. */
  | { readonly kind: 'unusable'; readonly why: string }
  /** One second was processed. `failure`: why it was dropped. null: it was written. */
  | { readonly kind: 'taken'; readonly failure: string | null; readonly notice: string | null }
  | { readonly kind: 'answer'; readonly id: number; readonly answer: unknown }
  | { readonly kind: 'refusal'; readonly id: number; readonly why: string }
  | { readonly kind: 'closed' };
