/** Collects the figures of one second for history. Old observations are left out, which makes a gap. */
import { clientStates } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import type { DiskSample, HostSample, NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { share } from '../../../../cluster-node/shared/judgement/host-troubles.ts';
import { diskSubject, subjectKindOf } from '../../../contract/metrics.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { clientsFigure } from '../status/clients-view.ts';
import { clusterStatusOf, isServing, writesPerSecondOf } from '../status/cluster-status.ts';
import { type NodeObservation, type ObservedCluster } from '../status/observed-cluster.ts';
import type { HostObservation } from '../status/views.ts';
import { clusterRatesOf } from './client-rates.ts';
import type { Observations } from './observations.ts';
import { Frame } from './rings/frame.ts';

/** Maximum age of an observation that is recorded, in milliseconds. */
export const RECENT_MS = 2000;
/** Maximum number of disks per host that have a history. */
const MOST_DISKS = 8;

/** All observations at one moment. */
export interface Moment {
  readonly observedClusters: readonly ObservedCluster[];
  readonly hosts: ReadonlyMap<string, HostObservation>;
  /** Further figures of a host that are not in its sample. */
  readonly besides: (hostId: string) => Readonly<Record<string, number | null>>;
}

export function figuresOf(atUnixMs: number, moment: Moment): Frame {
  const frame = new Frame(atUnixMs);
  for (const [hostId, observation] of moment.hosts)
    if (atUnixMs - observation.observedAtUnixMs <= RECENT_MS)
      putHost(frame, { hostId, observation, besides: moment.besides(hostId) });
  for (const observed of moment.observedClusters) putCluster(frame, observed, atUnixMs);
  return frame;
}

/** The figures of one host and its nodes, at the second of their sample. */
export function figuresOfSample(
  { hostId, sample, atUnixMs }: ReceivedSample,
  observations: Pick<Observations, 'node'>,
): Frame {
  const frame = new Frame(atUnixMs);
  putHost(frame, { hostId, observation: { sample: sample.host, observedAtUnixMs: atUnixMs }, besides: {} });
  for (const { node } of sample.nodes)
    if (node && subjectKindOf(node.nodeId) === 'node') putNode(frame, node, observations.node(node.nodeId));
  return frame;
}

function putNode(frame: Frame, sample: NodeSample, rates: NodeObservation | null): void {
  frame.put(sample.nodeId, { ...nodeFigures(sample), ...rates?.clientRates, writesPerSecond: rates?.writesPerSecond });
}

function putHost(
  frame: Frame,
  host: { hostId: string; observation: HostObservation; besides: Readonly<Record<string, number | null>> },
): void {
  const { hostId, besides } = host;
  const { sample } = host.observation;
  const data = sample.disks.find((disk) => disk.holdsData) ?? sample.disks[0];
  frame.put(hostId, {
    ...hostFigures(sample),
    ...besides,
    diskUsedRatio: data ? share(data.totalBytes, data.freeBytes) : null,
  });
  for (const disk of sample.disks.slice(0, MOST_DISKS))
    frame.put(diskSubject(hostId, disk.mountPoint), diskFigures(disk));
}

function hostFigures(sample: HostSample) {
  const { cpu, memory, io } = sample.pressure;
  return {
    cpuRatio: sample.cpuRatio,
    load1: sample.load1,
    memoryUsedRatio: share(sample.memoryTotalBytes, sample.memoryAvailableBytes),
    networkReceiveBytesPerSecond: sample.networkReceiveBytesPerSecond,
    networkSendBytesPerSecond: sample.networkSendBytesPerSecond,
    cpuPressureRatio: ratioOf(cpu?.someAvg10),
    memoryPressureRatio: ratioOf(memory?.someAvg10),
    memoryStallRatio: ratioOf(memory?.fullAvg10),
    ioPressureRatio: ratioOf(io?.someAvg10),
    ioStallRatio: ratioOf(io?.fullAvg10),
  };
}

function diskFigures(disk: DiskSample) {
  return {
    usedRatio: share(disk.totalBytes, disk.freeBytes),
    inodesUsedRatio: share(disk.inodesTotal, disk.inodesFree),
    flushLatencyMs: disk.flushLatencyMs,
    queueDepth: disk.queueDepth,
    readLatencyMs: disk.readLatencyMs,
    writeLatencyMs: disk.writeLatencyMs,
    busyRatio: disk.busyRatio,
    readBytesPerSecond: disk.readBytesPerSecond,
    writeBytesPerSecond: disk.writeBytesPerSecond,
  };
}

/** The kernel reports percent. */
function ratioOf(percent: number | null | undefined): number | null {
  return percent === null || percent === undefined ? null : percent / 100;
}

function putCluster(frame: Frame, observed: ObservedCluster, atUnixMs: number): void {
  const status = clusterStatusOf(observed);
  for (const { observation, sample } of status.members) {
    if (sample && observation && atUnixMs - observation.observedAtUnixMs <= RECENT_MS)
      putNode(frame, sample, observation);
  }
  // A cluster that is being created has no outage.
  if (status.isNew && clientStates[clientsFigure(status) ?? -1] !== 'served') return;
  frame.put(observed.cluster.clusterId, {
    ...clusterRatesOf(
      status.members.flatMap(({ sample, observation }) => (sample ? [observation?.clientRates ?? null] : [])),
    ),
    writesPerSecond: writesPerSecondOf(status),
    leader: status.leader?.memberSlot ?? (isServing(status) === null ? null : 0),
    ballot: status.leader?.ballot ?? null,
    clientService: clientsFigure(status),
  });
}

function nodeFigures(sample: NodeSample) {
  const roundTrips = sample.peers.flatMap(({ connected, roundTripMs }) => (connected ? (roundTripMs ?? []) : []));
  return {
    decidedUpTo: sample.decidedUpTo,
    appliedUpTo: sample.appliedUpTo,
    commitP50Ms: sample.commitLatency.p50Ms,
    commitP99Ms: sample.commitLatency.p99Ms,
    fsyncP50Ms: sample.fsyncLatency.p50Ms,
    fsyncP99Ms: sample.fsyncLatency.p99Ms,
    believedLeader: sample.believedLeader,
    leaderBallot: sample.leaderBallot,
    pendingRequests: sample.queues.pendingRequests,
    undecidedSlots: sample.queues.undecidedSlots,
    eventLoopLagMs: sample.eventLoopLagMs,
    dataBytes: sample.dataBytes,
    residentBytes: sample.residentBytes,
    callP50Ms: sample.callLatency?.p50Ms,
    callP99Ms: sample.callLatency?.p99Ms,
    connections: sample.clients?.connections,
    watchers: sample.clients?.watchers,
    databaseBytes: sample.store?.bytes,
    quotaUsedRatio: sample.store?.quotaBytes ? sample.store.bytes / sample.store.quotaBytes : null,
    keys: sample.keys,
    leases: sample.leases,
    slowestPeerMs: roundTrips.length === 0 ? null : Math.max(...roundTrips),
  };
}
