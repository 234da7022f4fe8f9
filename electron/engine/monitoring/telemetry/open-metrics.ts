/**
 * Exports history as OpenMetrics text with timestamps. `promtool tsdb create-blocks-from openmetrics` and most time
 * series databases can import it. The format requires that all series of a metric are together (OpenMetrics 1.0,
 * "MetricFamily"). Where history only has rows for longer intervals, exports the mean.
 */

import { toSeriesColumns } from '../../../contract/monitoring/downsample.ts';
import {
  type MetricDefinition,
  metricsOf,
  type MetricSubjectKind,
  metricSubjectKindOf,
  metricSubjectKinds,
} from '../../../contract/monitoring/metrics.ts';
import type { MetricHistory } from './history.ts';
import { readPerSecondHistory, clampToRetention } from './query.ts';
import type { SeriesColumns } from './rings/rings.ts';
import type { HistoryStore } from './store/history-store.ts';
import type { SeriesSelection } from './store/messages.ts';
import { oldestRetainedMinute, HOURS_TIER, MINUTES_TIER, type HistoryTier } from './store/tiers.ts';

export interface OpenMetricsRequest {
  readonly history: MetricHistory;
  /** All subjects that may have a history. */
  readonly subjects: readonly { readonly subject: string; readonly name: string }[];
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
  readonly nowUnixMs: number;
}

/** Name in Prometheus, and the factor that converts values to base units. */
export function prometheusNameOf(
  kind: MetricSubjectKind,
  name: string,
  metric: MetricDefinition,
): { name: string; factor: number } {
  const base = metric.unit === 'ms' ? name.replace(/Ms$/, 'Seconds') : name;
  const snake = base.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return { name: `synod_console_${kind}_${snake}`, factor: metric.unit === 'ms' ? 0.001 : 1 };
}

/** Yields at most one series at a time, to save memory. */
export async function* formatOpenMetrics(request: OpenMetricsRequest): AsyncGenerator<string, void, void> {
  for (const kind of metricSubjectKinds) {
    const subjects = request.subjects.filter(({ subject }) => metricSubjectKindOf(subject) === kind);
    for (const [metricName, metric] of metricsOf(kind)) {
      const { name, factor } = prometheusNameOf(kind, metricName, metric);
      const unit = metric.unit === 'ms' ? `# UNIT ${name} seconds\n` : '';
      let head = `# HELP ${name} ${escaped(metric.help)}\n# TYPE ${name} gauge\n${unit}`;
      for (const { subject, name: spoken } of subjects) {
        const key = `${subject}/${metricName}`;
        const labels = `${kind}="${escaped(spoken)}",id="${escaped(subject)}"`;
        const lines = linesOf(await wholePeriod(request, key), { key, head: `${name}{${labels}}`, factor });
        if (lines === '') continue;
        yield head + lines;
        head = '';
      }
    }
  }
  yield '# EOF\n';
}

/** All stored rows of a series, not reduced. */
async function wholePeriod({ history, nowUnixMs, ...whole }: OpenMetricsRequest, key: string): Promise<SeriesColumns> {
  const { tier, ...kept } = clampToRetention(history, whole, nowUnixMs);
  const period = { keys: [key], ...kept };
  if (tier.name === 'seconds' || !history.store)
    return toSeriesColumns((await readPerSecondHistory(history, period)).columns);
  if (tier.name !== 'hours') return await meansOf(history.store, period, tier);
  const split = oldestRetainedMinute(Math.floor(nowUnixMs / 1000));
  const hours = await meansOf(history.store, { ...period, to: Math.min(period.to, split - 1) }, HOURS_TIER);
  const minutes = await meansOf(history.store, { ...period, from: Math.max(period.from, split) }, MINUTES_TIER);
  return {
    atUnixMs: [...hours.atUnixMs, ...minutes.atUnixMs],
    series: { [key]: [hours, minutes].flatMap(({ series }) => series[key] ?? []) },
  };
}

async function meansOf(store: HistoryStore, period: SeriesSelection, tier: HistoryTier): Promise<SeriesColumns> {
  if (period.from > period.to) return { atUnixMs: [], series: {} };
  const columns = await store.steps({ ...period, tier, mean: true, maxPoints: pairs(period, tier) });
  const isStep = (_: unknown, row: number) => row % 2 === 0;
  return {
    atUnixMs: columns.atUnixMs.filter(isStep),
    series: Object.fromEntries(Object.entries(columns.series).map(([name, values]) => [name, values.filter(isStep)])),
  };
}

function pairs({ from, to }: { from: number; to: number }, { stepSeconds }: HistoryTier): number {
  return 2 * (Math.ceil((to - from) / stepSeconds) + 2);
}

function linesOf(columns: SeriesColumns, as: { key: string; head: string; factor: number }): string {
  const values = columns.series[as.key] ?? [];
  let text = '';
  for (const [row, value] of values.entries()) {
    if (value === null) continue;
    // Rounds away the errors in the last digits that the conversion adds.
    const figure = as.factor === 1 ? value : Number((value * as.factor).toPrecision(12));
    text += `${as.head} ${figure} ${(columns.atUnixMs[row] ?? 0) / 1000}\n`;
  }
  return text;
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
