/** How a metric is charted. Its title and unit come from the table of metrics. */
import {
  FULL_DISK_RATIO,
  FULL_MEMORY_RATIO,
  FULL_QUOTA_RATIO,
  BUSY_CPU_RATIO,
  NOTICEABLE_COMMIT_MS,
  SLOW_SYNC_MS,
} from '../../cluster-node/shared/contract/common/conditions.ts';
import { formatBytes, formatPercent } from '../../cluster-node/shared/contract/common/wording.ts';
import { type MetricDefinition, type MetricName, metricNamed } from '../../electron/contract/monitoring/metrics.ts';
import { formatCompactCount, formatCount, formatMs } from '../words/format.ts';
import type { ChartSpec } from './use-chart.ts';

type Style = Omit<ChartSpec, 'lines' | 'title'>;

/** One error in ten seconds must not be shown as 0. */
const formatRate = (value: number) =>
  value < 10 ? String(Number(value.toFixed(value < 1 ? 2 : 1))) : formatCompactCount(value);

/** Charts of sizes do not cut off spikes: in a year's chart, the last week's growth must stay visible. */
const units: Record<MetricDefinition['unit'], Style> = {
  count: { unit: 'count', saysUnit: true, format: formatCompactCount, steps: 'whole', showsSpikes: true },
  bytes: { unit: 'bytes', saysUnit: true, format: formatBytes, steps: 'binary', showsSpikes: true },
  perSecond: { unit: 'per second', format: formatRate, steps: 'whole', showsSpikes: true },
  bytesPerSecond: { unit: 'bytes per second', format: formatBytes, steps: 'binary' },
  ms: { unit: 'ms', format: formatMs },
  ratio: { unit: 'ratio', saysUnit: true, format: formatPercent },
  celsius: { unit: '°C', format: formatCount },
  id: { unit: 'id', format: String },
};

const full = (value: number, word: string) => ({
  max: 1,
  limit: { value, text: `${word} from ${formatPercent(value)}` },
});
const slots = { unit: 'slots', saysUnit: false, format: formatCount, steps: 'whole', isCounter: true } as const;
const p99 = { unit: 'ms, p99' };

const refinements: Partial<Record<MetricName, Partial<Style>>> = {
  decidedUpTo: slots,
  appliedUpTo: slots,
  callP99Ms: p99,
  eventLoopLagMs: p99,
  commitP99Ms: { ...p99, limit: { value: NOTICEABLE_COMMIT_MS, text: `slow from ${NOTICEABLE_COMMIT_MS} ms` } },
  fsyncP99Ms: { ...p99, limit: { value: SLOW_SYNC_MS, text: `slow median: ${SLOW_SYNC_MS} ms` } },
  quotaUsedRatio: full(FULL_QUOTA_RATIO, 'warning'),
  cpuRatio: full(BUSY_CPU_RATIO, 'busy'),
  memoryUsedRatio: full(FULL_MEMORY_RATIO, 'warning'),
  diskUsedRatio: full(FULL_DISK_RATIO, 'warning'),
};

export function chartStyleOf(metric: MetricName): Omit<ChartSpec, 'lines'> {
  const { title = metric, unit = 'count' } = metricNamed(metric) ?? {};
  return { title, ...units[unit], ...refinements[metric] };
}
