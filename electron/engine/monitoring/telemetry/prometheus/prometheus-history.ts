/**
 * Reads history from a Prometheus server, in the format of our own. A notice names the metrics that it does not have.
 */
import type { HistoryBatch, HistoryQuestion } from '../../../../contract/history.ts';
import { expressionOf } from './expressions.ts';
import type { PrometheusServer } from './server.ts';

const AT_ONCE = 8;
/** Rates need several scrapes. By default, Prometheus scrapes once a minute. */
const SHORTEST_WINDOW_SECONDS = 120;

/** Throws FailureError `prometheusFailed`. */
export async function prometheusHistory(
  server: Pick<PrometheusServer, 'range'>,
  question: HistoryQuestion,
  addressOf: (hostId: string) => string | null,
): Promise<HistoryBatch> {
  const first = Math.floor(question.fromUnixMs / 1000);
  const to = Math.max(first, Math.floor(question.toUnixMs / 1000));
  const stepSeconds = Math.max(1, Math.ceil((to - first) / (question.maxPoints - 1)));
  // The last row is the end of the period. Otherwise a year would lack up to its last 15 hours.
  const from = first + ((to - first) % stepSeconds);
  const rows = Array.from({ length: Math.floor((to - from) / stepSeconds) + 1 }, (_, row) => from + row * stepSeconds);
  const windowSeconds = Math.max(4 * stepSeconds, SHORTEST_WINDOW_SECONDS);
  const peakSeconds = stepSeconds >= SHORTEST_WINDOW_SECONDS ? stepSeconds : undefined;
  const series: HistoryBatch['series'] = {};
  const missing: string[] = [];
  const queue = [...question.keys];
  const worker = async () => {
    for (let key = queue.shift(); key !== undefined; key = queue.shift()) {
      const expression = expressionOf(key, { windowSeconds, peakSeconds, addressOf });
      if (expression === null) missing.push(key);
      const values =
        expression === null ? new Map<number, number>() : await server.range({ expression, from, to, stepSeconds });
      series[key] = rows.map((at) => finite(values.get(at)));
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return {
    atUnixMs: rows.map((at) => at * 1000),
    series,
    resolutionMs: stepSeconds * 1000,
    source: 'prometheus',
    notice: missing.length === 0 ? null : `Prometheus has no equivalent for: ${missing.sort().join(', ')}.`,
  };
}

function finite(value: number | undefined): number | null {
  return value !== undefined && Number.isFinite(value) ? value : null;
}
