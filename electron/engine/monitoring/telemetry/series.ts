/** The subscription of charts: first the history of a time window, then one row per second. */
import type { SeriesBatch } from '../../../contract/monitoring/series.ts';
import { streamLatestValues } from '../../state/basics/latest.ts';
import type { MetricHistory } from './history.ts';
import { queryHistory } from './query.ts';

/** Maximum number of rows for a chart. */
export const MAX_SERIES_POINTS = 600;
/** After this many appended rows, the whole window is sent again. This limits the reader's memory. */
const APPENDS_BEFORE_RESET = 300;

export interface SeriesRequest {
  readonly history: MetricHistory;
  readonly keys: readonly string[];
  /** From 60,000 to 3,600,000. */
  readonly windowMs: number;
  readonly signal?: AbortSignal | undefined;
}

/**
 * A slow reader gets the missed seconds in one batch. If there are too many, it gets the whole window again. So
 * nothing queues up.
 */
export async function* liveSeries(request: SeriesRequest): AsyncGenerator<SeriesBatch, void, void> {
  const { history, keys, signal } = request;
  const { rings } = history;
  const seconds = Math.floor(request.windowMs / 1000);
  let sentUpTo = rings.headUnixMs;
  let appended = 0;
  let { fills } = history;
  yield await whole(request, sentUpTo);
  for await (const head of streamLatestValues({ read: () => rings.headUnixMs, subscribe: history.onSecond, signal })) {
    if (head === null || head === sentUpTo) continue;
    const missed = sentUpTo === null ? seconds : (head - sentUpTo) / 1000;
    sentUpTo = head;
    appended += missed;
    if (missed > 1) history.lateBatches += 1;
    if (appended > APPENDS_BEFORE_RESET || missed < 0 || fills !== history.fills) {
      fills = history.fills;
      appended = 0;
      yield await whole(request, head);
    } else yield { reset: false, ...rings.columns(keys, missed) };
  }
}

async function whole({ history, keys, windowMs }: SeriesRequest, headUnixMs: number | null): Promise<SeriesBatch> {
  if (headUnixMs === null) return { reset: true, notice: null, ...history.rings.columns(keys, 0) };
  const fromUnixMs = headUnixMs - windowMs + 1000;
  const question = { keys: [...keys], fromUnixMs, toUnixMs: headUnixMs, maxPoints: MAX_SERIES_POINTS, mean: false };
  const { atUnixMs, series, notice } = await queryHistory(history, { ...question, source: 'own' }, headUnixMs);
  return { reset: true, notice, atUnixMs, series };
}
