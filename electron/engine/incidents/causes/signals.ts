/** The recorded signals that an explanation compares with their baseline. */
import {
  handshakeCountsIn,
  type nodeMetricAggregations,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { sumCounts } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { CauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { IncidentSignalChange } from '../../../contract/incidents/causes.ts';
import { type ValueGetter, highest } from '../../../shared/statistics.ts';
import { failedCallCount } from './experience.ts';
import type { TimedSample } from './facts.ts';

export interface MetricSignal extends Pick<IncidentSignalChange, 'label' | 'unit'> {
  readonly name: string;
  readonly read: ValueGetter<TimedSample>;
  /** A difference of this size is ordinary. It is added to both sides of a comparison, so that a rise from zero is finite. */
  readonly noise: number;
  /** A `source` points at a cause, and a `symptom` follows from many. A `workload` also rises and falls normally. */
  readonly role: 'source' | 'symptom' | 'workload';
  /** The causes that are inferred from this signal, instead of from a hard fact such as an exit code. */
  readonly causes: readonly CauseName[];
}

/** Includes the handshakes that clients aborted. A client does that to a spare connection, but also to an expired certificate. */
export const failedConnectionCount = (sample: TimedSample) => sumCounts(handshakeCountsIn(sample) ?? {});

const ofPeers = (name: 'silentMs' | 'roundTripMs') => (sample: TimedSample) =>
  highest(sample.peers, (peer) => peer[name]);
const derived = {
  peerSilenceMs: ofPeers('silentMs'),
  peerRoundTripMs: ofPeers('roundTripMs'),
  cpuWaitRatio: ({ cpuWaitMs, spanMs }) => cpuWaitMs && cpuWaitMs / spanMs,
  refusedHandshakes: (sample) => (sample.okCalls === null ? null : failedConnectionCount(sample)),
  failedCalls: failedCallCount,
} satisfies Record<string, ValueGetter<TimedSample>>;

type Name = keyof typeof nodeMetricAggregations | keyof typeof derived;
type Row = readonly [
  name: Name,
  label: string,
  unit: IncidentSignalChange['unit'],
  noise: number,
  ...causes: CauseName[],
];
const isDerived = (name: Name): name is keyof typeof derived => name in derived;

const withRole = (role: MetricSignal['role'], rows: readonly Row[]) =>
  rows.map(([name, label, unit, noise, ...causes]): MetricSignal => {
    const figure: ValueGetter<TimedSample> = isDerived(name) ? derived[name] : (sample) => sample[name];
    const isSum = unit === 'perSecond' || unit === 'bytesPerSecond' || unit === 'waiting';
    const read = (sample: TimedSample) => {
      const value = figure(sample);
      return value && isSum ? (value * 1000) / sample.spanMs : value;
    };
    return { name, label, unit, noise, causes, role, read };
  });

export const metricSignals = [
  ...withRole('source', [
    ['fsyncP50Ms', 'Sync latency', 'ms', 15, 'slowDisk'],
    ['longestSyncMs', 'Worst sync latency', 'ms', 150, 'slowDisk'],
    ['cpuWaitRatio', 'Time waiting for a CPU', 'ratio', 0.15, 'cpuStarved'],
    ['stolenRatio', 'CPU steal time', 'ratio', 0.1, 'cpuStarved'],
    ['longestPauseMs', 'Longest process pause', 'ms', 100, 'paused', 'cpuStarved', 'clientsLoad'],
    ['memoryUsedRatio', 'Host memory used', 'ratio', 0.1],
    ['diskUsedRatio', 'Disk space used', 'ratio', 0.1],
    ['tcpRetransmits', 'TCP retransmissions', 'perSecond', 0.5, 'linkLossy', 'clientNetwork'],
    ['tcpOutOfOrder', 'TCP segments received out of order', 'perSecond', 0.3, 'linkLossy', 'clientNetwork'],
    ['peerRoundTripMs', 'Round trip to peers', 'ms', 20, 'linkSlow'],
    ['brokenConnections', 'Broken client connections', 'perSecond', 0.2, 'clientNetwork'],
    ['refusedHandshakes', 'Failed connections', 'perSecond', 0.3],
    ['rejectedCalls', 'Rejected requests', 'perSecond', 0.2],
    ['limitedCalls', 'Requests refused by a limit', 'perSecond', 0.2],
    ['delayedCalls', 'Requests delayed by a limit', 'perSecond', 0.2],
    ['oversizedTransactions', 'Transactions with too many operations', 'perSecond', 0.1],
    ['failedComparisons', 'Failed comparisons', 'perSecond', 0.5],
    ['emptyReads', 'Reads that found no key', 'perSecond', 0.5],
    ['lockWaitSeconds', 'Requests waiting for a lock', 'waiting', 0.2],
    ['busyLocks', 'Attempts at a held lock', 'perSecond', 0.5],
    ['watchLagSeconds', 'Watch streams that are behind', 'waiting', 0.2],
    ['expiredLeases', 'Expired leases', 'perSecond', 0.2],
  ]),
  ...withRole('symptom', [
    ['failedCalls', 'Failed requests', 'perSecond', 0.5],
    ['abandonedCalls', 'Abandoned requests', 'perSecond', 0.3],
    ['commitP99Ms', 'Commit latency, p99', 'ms', 25],
    ['callP50Ms', 'Request latency, median', 'ms', 25],
    ['peerSilenceMs', 'Longest silence of a peer', 'ms', 300, 'linkLossy'],
  ]),
  ...withRole('workload', [
    ['okCalls', 'Successful requests', 'perSecond', 2, 'clientsLoad'],
    ['receivedBytes', 'Data from clients', 'bytesPerSecond', 1e5, 'clientsLoad'],
    ['sentBytes', 'Data to clients', 'bytesPerSecond', 1e5, 'clientsLoad'],
    ['openedConnections', 'New client connections', 'perSecond', 1],
    ['connections', 'Client connections', 'count', 10],
    ['watchers', 'Watches', 'count', 20],
    ['leases', 'Leases', 'count', 20],
    ['keys', 'Keys', 'count', 100],
    ['storeBytes', 'Database size', 'bytes', 2e7],
  ]),
];
