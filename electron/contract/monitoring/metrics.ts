/**
 * Every metric that the history stores, by kind of subject. The file of history stores values in this order, so add new
 * metrics at the end of their kind.
 */
import * as z from 'zod';

type Merge = (earlier: number, later: number) => number;
const latest: Merge = (_, later) => later;

/**
 * How the samples of an interval are merged: in the history file, in queries and in live charts. The file keeps a `low`
 * and a `high` value. Where there is room for only one, a quantity keeps `high` and a state keeps `low`, so that neither
 * a spike nor an outage is lost. A state has no mean.
 */
export interface SampleMergeRule {
  readonly isState: boolean;
  readonly low: Merge;
  readonly high: Merge;
}

const mergeRules = {
  range: { isState: false, low: Math.min, high: Math.max },
  latest: { isState: true, low: latest, high: latest },
  lowest: { isState: true, low: Math.min, high: latest },
  zeroOrLatest: { isState: true, low: (earlier, later) => (earlier === 0 ? 0 : later), high: latest },
} satisfies Record<string, SampleMergeRule>;

export interface MetricDefinition {
  /** The metric's name on every screen. Missing: it has no chart of its own. */
  readonly title?: string;
  readonly unit: 'ratio' | 'ms' | 'bytes' | 'bytesPerSecond' | 'perSecond' | 'count' | 'celsius' | 'id';
  readonly help: string;
  /** A position or an id, stored exactly. Other values are stored with seven digits. */
  readonly exact?: true;
  /** Default: `range`. */
  readonly merge?: keyof typeof mergeRules;
}

/** A series belongs to a host ("h-…"), to one of its disks ("h-…:/srv/data"), to a node ("n-…") or to a cluster ("c-…"). */
export const metricDefinitions = {
  host: {
    cpuRatio: { title: 'Host CPU', unit: 'ratio', help: 'Utilization of all CPUs.' },
    memoryUsedRatio: { title: 'Host memory', unit: 'ratio', help: 'Fraction of memory that is not available.' },
    diskUsedRatio: { title: 'Disk used', unit: 'ratio', help: 'Fraction of the data disk in use.' },
    load1: { unit: 'count', help: 'One-minute load average.' },
    networkReceiveBytesPerSecond: { unit: 'bytesPerSecond', help: 'Bytes received.' },
    networkSendBytesPerSecond: { unit: 'bytesPerSecond', help: 'Bytes sent.' },
    cpuPressureRatio: { unit: 'ratio', help: 'Fraction of time in which at least one task waited for a CPU.' },
    memoryPressureRatio: { unit: 'ratio', help: 'Fraction of time in which at least one task waited for memory.' },
    memoryStallRatio: { unit: 'ratio', help: 'Fraction of time in which all tasks waited for memory.' },
    ioPressureRatio: {
      title: 'Disk pressure',
      unit: 'ratio',
      help: 'Fraction of time in which at least one task waited for a disk.',
    },
    ioStallRatio: { unit: 'ratio', help: 'Fraction of time in which all tasks waited for a disk.' },
    clockOffsetMs: { unit: 'ms', help: 'Host clock minus console clock.' },
    clockDoubtMs: { unit: 'ms', help: 'Uncertainty of the clock offset, plus or minus.' },
    hottestCelsius: { unit: 'celsius', help: 'Highest sensor temperature.' },
    correctedMemoryErrors: { unit: 'count', help: 'Corrected memory errors since boot.' },
    uncorrectedMemoryErrors: { unit: 'count', help: 'Uncorrected memory errors since boot.' },
  },
  disk: {
    usedRatio: { unit: 'ratio', help: 'Fraction of disk space in use.' },
    inodesUsedRatio: { unit: 'ratio', help: 'Fraction of inodes in use.' },
    readLatencyMs: { unit: 'ms', help: 'Mean read latency.' },
    writeLatencyMs: { unit: 'ms', help: 'Mean write latency.' },
    flushLatencyMs: { unit: 'ms', help: 'Mean latency of a device cache flush.' },
    queueDepth: { unit: 'count', help: 'Mean number of pending requests.' },
    busyRatio: { unit: 'ratio', help: 'Fraction of time with a pending request.' },
    readBytesPerSecond: { unit: 'bytesPerSecond', help: 'Bytes read.' },
    writeBytesPerSecond: { unit: 'bytesPerSecond', help: 'Bytes written.' },
  },
  node: {
    decidedUpTo: { title: 'Log progress', unit: 'count', help: 'Every slot up to this one is decided.', exact: true },
    appliedUpTo: { title: 'Applied log', unit: 'count', help: 'Every slot up to this one is applied.', exact: true },
    commitP50Ms: { unit: 'ms', help: 'Median time from a write request to its response.' },
    commitP99Ms: {
      title: 'Commit latency',
      unit: 'ms',
      help: '99th percentile of the time from a write request to its response.',
    },
    fsyncP50Ms: { unit: 'ms', help: 'Median duration of a group commit to the log.' },
    fsyncP99Ms: { title: 'Sync latency', unit: 'ms', help: '99th percentile duration of a group commit to the log.' },
    writesPerSecond: { title: 'Writes', unit: 'perSecond', help: 'Acknowledged writes.' },
    believedLeader: {
      unit: 'id',
      help: 'Member slot of the leader that the node follows, or 0 if it follows no leader.',
      exact: true,
      merge: 'zeroOrLatest',
    },
    leaderBallot: { unit: 'id', help: 'Ballot of the leader that the node follows.', exact: true, merge: 'latest' },
    pendingRequests: { title: 'Waiting requests', unit: 'count', help: 'Waiting client requests.' },
    undecidedSlots: { unit: 'count', help: 'Slots proposed but not decided.' },
    eventLoopLagMs: { title: 'Node pauses', unit: 'ms', help: '99th percentile of the event loop delay.' },
    dataBytes: { title: 'Data directory', unit: 'bytes', help: 'Size of the data directory.' },
    residentBytes: { title: 'Node memory', unit: 'bytes', help: 'Resident memory.' },
    slowestPeerMs: { title: 'Slowest peer round trip', unit: 'ms', help: 'Longest round trip to a peer.' },
    callsPerSecond: { title: 'Requests', unit: 'perSecond', help: 'Client requests, with any outcome.' },
    failedCallsPerSecond: {
      title: 'Failed requests',
      unit: 'perSecond',
      help: 'Requests that were refused, timed out or failed.',
    },
    refusedHandshakesPerSecond: {
      title: 'Failed connections',
      unit: 'perSecond',
      help: 'Client connections that the node refused, or whose handshake the client aborted.',
    },
    callP50Ms: { unit: 'ms', help: 'Median latency of non-streaming requests.' },
    callP99Ms: { title: 'Request latency', unit: 'ms', help: '99th percentile latency of non-streaming requests.' },
    clientReceiveBytesPerSecond: {
      title: 'Received',
      unit: 'bytesPerSecond',
      help: 'Bytes received in client requests.',
    },
    clientSendBytesPerSecond: {
      title: 'Sent',
      unit: 'bytesPerSecond',
      help: 'Bytes sent in responses and watch events.',
    },
    connections: { title: 'Connections', unit: 'count', help: 'Open connections on the client port.' },
    watchers: { title: 'Watchers', unit: 'count', help: 'Active watchers.' },
    databaseBytes: {
      title: 'Database size',
      unit: 'bytes',
      help: 'Size of the database in memory: keys, their history and leases.',
    },
    quotaUsedRatio: {
      title: 'Quota used',
      unit: 'ratio',
      help: 'Fraction of the quota in use. Above 1, puts are refused.',
    },
    keys: { title: 'Keys', unit: 'count', help: 'Keys in the database.' },
    leases: { title: 'Leases', unit: 'count', help: 'Leases that have not expired.' },
    standbyLagMs: { title: 'Standby lag', unit: 'ms', help: "Age of a standby's data, as its leader measures it." },
    standbyVerifiedMs: {
      title: 'Since the last comparison',
      unit: 'ms',
      help: "Time since a standby's keys were found equal to the source's.",
    },
  },
  cluster: {
    writesPerSecond: { unit: 'perSecond', help: 'Writes acknowledged by all nodes.' },
    leader: {
      unit: 'id',
      help: 'Member slot of the agreed leader, or 0 if there is none.',
      exact: true,
      merge: 'zeroOrLatest',
    },
    ballot: { unit: 'id', help: 'Ballot of the agreed leader.', exact: true, merge: 'latest' },
    callsPerSecond: { unit: 'perSecond', help: 'Client requests to all nodes, with any outcome.' },
    failedCallsPerSecond: { unit: 'perSecond', help: 'Requests to all nodes that were refused, timed out or failed.' },
    refusedHandshakesPerSecond: { unit: 'perSecond', help: 'Client connections refused by any node.' },
    clientService: {
      unit: 'id',
      help: 'Whether clients are served fully (2), partly (1) or not at all (0).',
      exact: true,
      merge: 'lowest',
    },
  },
} as const satisfies Record<string, Record<string, MetricDefinition>>;

export type MetricSubjectKind = keyof typeof metricDefinitions;
export type MetricName<Kind extends MetricSubjectKind = MetricSubjectKind> = Kind extends unknown
  ? keyof (typeof metricDefinitions)[Kind]
  : never;
export const metricSubjectKinds = Object.keys(metricDefinitions) as MetricSubjectKind[];

/** Returns null for an invalid subject. */
export function metricSubjectKindOf(subject: string): MetricSubjectKind | null {
  if (/^h-[a-z0-9]{8}:\//.test(subject)) return 'disk';
  const found = /^([hnc])-[a-z0-9]{8}$/.exec(subject)?.[1];
  if (found === 'h') return 'host';
  if (found === 'n') return 'node';
  return found === 'c' ? 'cluster' : null;
}

/** In the order of the stored values. */
export function metricsOf(kind: MetricSubjectKind): readonly (readonly [string, MetricDefinition])[] {
  return Object.entries(metricDefinitions[kind]);
}

const metricsByName = new Map(metricSubjectKinds.toReversed().flatMap(metricsOf));

/** A cluster's total has the name, the unit and the merge rule of its nodes' metric. */
export function metricNamed(name: string): MetricDefinition | undefined {
  return metricsByName.get(name);
}

export function sampleMergeRuleOf(metric: string): SampleMergeRule {
  return mergeRules[metricNamed(metric)?.merge ?? 'range'];
}

/** The one value that stands for two samples. A known value wins over null. */
export function mergeSampleValues(metric: string, earlier: number | null, later: number | null): number | null {
  if (earlier === null || later === null) return later ?? earlier;
  const { isState, low, high } = sampleMergeRuleOf(metric);
  return isState ? low(earlier, later) : high(earlier, later);
}

export function diskMetricSubject(hostId: string, mountPoint: string): string {
  return `${hostId}:${mountPoint}`;
}

/** "h-ab12cd34:/srv/data/usedRatio" is the metric after the last slash, and the subject before it. */
export function splitSeriesKey(key: string): { readonly subject: string; readonly metric: string } {
  const at = key.lastIndexOf('/');
  return { subject: key.slice(0, Math.max(0, at)), metric: key.slice(at + 1) };
}

export function isSeriesKey(key: string): boolean {
  const { subject, metric } = splitSeriesKey(key);
  const kind = metricSubjectKindOf(subject);
  return kind !== null && Object.hasOwn(metricDefinitions[kind], metric);
}

export const seriesKeySchema = z
  .string()
  .max(400)
  .refine(
    isSeriesKey,
    'specify a series as SUBJECT/METRIC, such as n-ab12cd34/fsyncP99Ms (history.catalogue lists them)',
  );
