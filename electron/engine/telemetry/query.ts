/** Answers queries for any period: from memory, from the file, or both. */
import type { HistoryBatch, HistoryQuestion } from '../../contract/history.ts';
import type { History } from './history.ts';
import { downsample, type RawColumns } from '../../contract/downsample.ts';
import { OLDEST_SECONDS, SECONDS, type Tier, tierFor } from './store/tiers.ts';

/**
 * Uses the finest tier that covers the period, and returns at most `maxPoints` rows. If the file cannot be read,
 * returns what is in memory, with a notice.
 */
export async function queryHistory(
  history: History,
  question: HistoryQuestion,
  nowUnixMs: number,
): Promise<HistoryBatch> {
  const { tier, ...stretch } = keptStretch(history, question, nowUnixMs);
  const span = { keys: question.keys, ...stretch };
  if (tier.name !== 'seconds' && history.store) {
    try {
      const { maxPoints, mean } = question;
      const columns = await history.store.steps({ ...span, tier, mean, maxPoints });
      return { ...columns, resolutionMs: tier.stepSeconds * 1000, source: 'own', notice: null };
    } catch (error) {
      return inMemory(history, question, { ...span, notice: reasonOf(error) });
    }
  }
  return ofSeconds(history, question, span);
}

/**
 * The requested period in whole Unix seconds, both inclusive, and the tier to use. Starts no earlier than the oldest
 * stored data, because the columns are as long as the period.
 */
export function keptStretch(
  { store }: Pick<History, 'store'>,
  asked: { readonly fromUnixMs: number; readonly toUnixMs: number },
  nowUnixMs: number,
): { readonly from: number; readonly to: number; readonly tier: Tier } {
  const now = Math.floor(nowUnixMs / 1000);
  const oldest = now - (store ? OLDEST_SECONDS : SECONDS.keptSeconds);
  const from = Math.max(oldest, Math.floor(asked.fromUnixMs / 1000));
  const to = Math.max(from, Math.min(now, Math.floor(asked.toUnixMs / 1000)));
  return { from, to, tier: tierFor(now - from) };
}

interface Span {
  readonly keys: readonly string[];
  /** Unix seconds. Both ends are inclusive. */
  readonly from: number;
  readonly to: number;
}

/** Reads everything since the engine started from memory, and the time before that from the file. */
async function ofSeconds(history: History, question: HistoryQuestion, span: Span): Promise<HistoryBatch> {
  const { columns, notice } = await everySecond(history, span);
  const points = downsample(columns, question.maxPoints);
  return { ...points, resolutionMs: SECONDS.stepSeconds * 1000, source: 'own', notice };
}

/** `notice`: why the time before the engine's start is missing. null: it is complete. */
export async function everySecond(
  history: History,
  span: Span,
): Promise<{ readonly columns: RawColumns; readonly notice: string | null }> {
  const columns = ringColumns(history, span);
  const covered = (history.rings.firstUnixMs ?? Number.POSITIVE_INFINITY) / 1000;
  if (span.from >= covered || !history.store) return { columns, notice: null };
  try {
    const before = { keys: span.keys, from: span.from, to: Math.min(span.to, covered - 1) };
    for (const [key, values] of await history.store.seconds(before)) columns.series.get(key)?.set(values, 0);
    return { columns, notice: null };
  } catch (error) {
    return { columns, notice: reasonOf(error) };
  }
}

function inMemory(history: History, question: HistoryQuestion, span: Span & { readonly notice: string }): HistoryBatch {
  const held = Math.max(span.from, span.to - history.rings.capacity + 1);
  const points = downsample(ringColumns(history, { ...span, from: held }), question.maxPoints);
  return { ...points, resolutionMs: 1000, source: 'own', notice: span.notice };
}

function ringColumns({ rings }: History, { keys, from, to }: Span): RawColumns {
  const length = to - from + 1;
  return {
    atUnixMs: Float64Array.from({ length }, (_, at) => (from + at) * 1000),
    series: new Map(keys.map((key) => [key, rings.values(key, from * 1000, length)])),
  };
}

function reasonOf(error: unknown): string {
  const why = error instanceof Error ? error.message : String(error);
  return `Only what is in memory is shown: the history file cannot be read (${why}).`;
}
