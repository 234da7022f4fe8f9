/** Answers queries for any period: from memory, from the file, or both. */

import { downsample, type RawSeriesColumns } from '../../../contract/monitoring/downsample.ts';
import type { HistoryBatch, HistoryQuery } from '../../../contract/monitoring/history.ts';
import type { Period } from '../../../contract/basics/period.ts';
import type { MetricHistory } from './history.ts';
import type { SeriesSelection } from './store/messages.ts';
import { HISTORY_RETENTION_SECONDS, SECONDS_TIER, type HistoryTier, historyTierForAge } from './store/tiers.ts';

/**
 * Uses the finest tier that covers the period, and returns at most `maxPoints` rows. If the file cannot be read,
 * returns what is in memory, with a notice.
 */
export async function queryHistory(
  history: MetricHistory,
  question: HistoryQuery,
  nowUnixMs: number,
): Promise<HistoryBatch> {
  const { tier, ...period } = clampToRetention(history, question, nowUnixMs);
  const selection = { keys: question.keys, ...period };
  if (tier.name !== 'seconds' && history.store) {
    try {
      const { maxPoints, mean } = question;
      const columns = await history.store.steps({ ...selection, tier, mean, maxPoints });
      return { ...columns, resolutionMs: tier.stepSeconds * 1000, source: 'own', notice: null };
    } catch (error) {
      const from = Math.max(selection.from, selection.to - history.rings.capacity + 1);
      return batchOfSeconds(ringColumns(history, { ...selection, from }), question, reasonOf(error));
    }
  }
  const { columns, notice } = await readPerSecondHistory(history, selection);
  return batchOfSeconds(columns, question, notice);
}

/**
 * The requested period in whole Unix seconds, both inclusive, and the tier to use. Starts no earlier than the oldest
 * stored data, because the columns are as long as the period.
 */
export function clampToRetention(
  { store }: Pick<MetricHistory, 'store'>,
  asked: Period,
  nowUnixMs: number,
): { readonly from: number; readonly to: number; readonly tier: HistoryTier } {
  const now = Math.floor(nowUnixMs / 1000);
  const oldest = now - (store ? HISTORY_RETENTION_SECONDS : SECONDS_TIER.keptSeconds);
  const from = Math.max(oldest, Math.floor(asked.fromUnixMs / 1000));
  const to = Math.max(from, Math.min(now, Math.floor(asked.toUnixMs / 1000)));
  return { from, to, tier: historyTierForAge(now - from) };
}

function batchOfSeconds(
  columns: RawSeriesColumns,
  { maxPoints, mean }: HistoryQuery,
  notice: string | null,
): HistoryBatch {
  return {
    ...downsample(columns, maxPoints, mean),
    resolutionMs: SECONDS_TIER.stepSeconds * 1000,
    source: 'own',
    notice,
  };
}

/**
 * Reads everything since the engine started from memory, and the time before that from the file. `notice`: why that
 * time is missing. null: it is complete.
 */
export async function readPerSecondHistory(
  history: MetricHistory,
  selection: SeriesSelection,
): Promise<{ readonly columns: RawSeriesColumns; readonly notice: string | null }> {
  const columns = ringColumns(history, selection);
  const covered = (history.rings.firstUnixMs ?? Number.POSITIVE_INFINITY) / 1000;
  if (selection.from >= covered || !history.store) return { columns, notice: null };
  try {
    const before = { keys: selection.keys, from: selection.from, to: Math.min(selection.to, covered - 1) };
    for (const [key, values] of await history.store.seconds(before)) columns.series.get(key)?.set(values, 0);
    return { columns, notice: null };
  } catch (error) {
    return { columns, notice: reasonOf(error) };
  }
}

function ringColumns({ rings }: MetricHistory, { keys, from, to }: SeriesSelection): RawSeriesColumns {
  const length = to - from + 1;
  return {
    atUnixMs: Float64Array.from({ length }, (_, at) => (from + at) * 1000),
    series: new Map(keys.map((key) => [key, rings.values(key, from * 1000, length)])),
  };
}

function reasonOf(error: unknown): string {
  const why = error instanceof Error ? error.message : String(error);
  return `Only the data in memory is shown: the history file cannot be read (${why}).`;
}
