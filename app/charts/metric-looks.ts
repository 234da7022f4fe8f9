/** The name, unit and limit under which each metric is charted. */
import {
  FULL_DISK_RATIO,
  FULL_MEMORY_RATIO,
  FULL_QUOTA_RATIO,
  BUSY_CPU_RATIO,
  NOTICED_COMMIT_MS,
  SLOW_SYNC_MS,
} from '../../cluster-node/shared/contract/common/conditions.ts';
import { formatBytes, formatPercent } from '../../cluster-node/shared/contract/common/wording.ts';
import { formatCompact, formatCount, formatMs } from '../words/format.ts';
import type { ChartSpec } from './use-chart.ts';

type Look = Omit<ChartSpec, 'lines'>;

/** One error in ten seconds must not be shown as 0. */
const formatRate = (value: number) => (value < 10 ? String(Number(value.toFixed(2))) : formatCompact(value));

export const units = {
  count: { format: formatCompact, steps: 'whole' },
  rate: { unit: 'per second', format: formatRate },
  bytes: { unit: 'bytes', saysUnit: true, format: formatBytes, steps: 'binary' },
  traffic: { unit: 'bytes per second', format: formatBytes, steps: 'binary' },
  time: { unit: 'ms', format: formatMs },
  p99: { unit: 'ms, p99', format: formatMs },
  share: { unit: 'ratio', saysUnit: true, format: formatPercent },
} as const;
const { count, rate, bytes, traffic, time, p99, share } = units;

const full = (value: number, word: string) => ({
  ...share,
  max: 1,
  limit: { value, text: `${word} at ${formatPercent(value)} or more` },
});
/** In a year's chart, the growth of the last week must not be cut off as a spike. */
const size = { ...bytes, showsSpikes: true };
const amount = { ...count, showsSpikes: true };
const slots = { ...count, unit: 'slots', format: formatCount, isCounter: true };

export const metricLooks = {
  callsPerSecond: { ...rate, title: 'Requests' },
  failedCallsPerSecond: { ...rate, title: 'Failed requests' },
  refusedHandshakesPerSecond: { ...rate, title: 'Refused connections' },
  callP99Ms: { ...p99, title: 'Request latency' },
  clientReceiveBytesPerSecond: { ...traffic, title: 'Received' },
  clientSendBytesPerSecond: { ...traffic, title: 'Sent' },
  connections: { ...count, title: 'Connections', unit: 'open' },
  watchers: { ...amount, title: 'Watchers', unit: 'open' },
  pendingRequests: { ...count, title: 'Waiting requests', unit: 'count', saysUnit: true },
  writesPerSecond: { ...rate, title: 'Writes' },
  commitP99Ms: {
    ...p99,
    title: 'Commit latency',
    limit: { value: NOTICED_COMMIT_MS, text: `slow at ${NOTICED_COMMIT_MS} ms or more` },
  },
  decidedUpTo: { ...slots, title: 'Log progress' },
  appliedUpTo: { ...slots, title: 'Applied log' },
  slowestPeerMs: { ...time, title: 'Round trip to the slowest peer' },
  fsyncP99Ms: {
    ...p99,
    title: 'Disk sync',
    limit: { value: SLOW_SYNC_MS, text: `slow if the median reaches ${SLOW_SYNC_MS} ms` },
  },
  databaseBytes: { ...size, title: 'Database size' },
  quotaUsedRatio: { ...full(FULL_QUOTA_RATIO, 'warning'), title: 'Quota used' },
  keys: { ...amount, title: 'Keys', unit: 'count', saysUnit: true },
  leases: { ...amount, title: 'Leases', unit: 'count', saysUnit: true },
  dataBytes: { ...size, title: 'Data directory' },
  residentBytes: { ...size, title: 'Node memory' },
  eventLoopLagMs: { ...p99, title: 'Node pauses' },
  cpuRatio: { ...full(BUSY_CPU_RATIO, 'busy'), title: 'Host CPU' },
  memoryUsedRatio: { ...full(FULL_MEMORY_RATIO, 'warning'), title: 'Memory' },
  diskUsedRatio: { ...full(FULL_DISK_RATIO, 'warning'), title: 'Disk used' },
  ioPressureRatio: { ...share, title: 'Time spent waiting for disks' },
} satisfies Record<string, Look>;
export type ChartedMetric = keyof typeof metricLooks;
