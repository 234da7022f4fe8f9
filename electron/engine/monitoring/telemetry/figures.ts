/** Collects the figures of one second for history. Old observations are left out, which makes a gap. */
import { clientServiceStates } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { diskMetricSubject, metricSubjectKindOf } from '../../../contract/monitoring/metrics.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { clientStateMetric } from '../status/clients-view.ts';
import { type ClusterStatus, clusterStatusOf, isServing, writesPerSecondOf } from '../status/cluster-status.ts';
import { type NodeObservation, type ObservedCluster } from '../status/observed-cluster.ts';
import { healthVerdictOf } from '../status/verdict.ts';
import type { HostObservation } from '../status/views.ts';
import { clusterRatesOf } from './client-rates.ts';
import type { ObservationStore } from './observations.ts';
import { MetricFrame } from './rings/frame.ts';
import { diskMetricSources, hostMetricSources, nodeMetricSources, readSampleMetrics } from './rings/sources.ts';

/** Maximum age of an observation that is recorded, in milliseconds. */
export const MAX_SAMPLE_AGE_MS = 2000;
/** Maximum number of disks per host that have a history. */
const MAX_DISKS = 8;

/** All observations at one point in time. */
export interface FleetObservations {
  readonly observedClusters: readonly ObservedCluster[];
  readonly hosts: ReadonlyMap<string, HostObservation>;
  /** Further figures of a host that are not in its sample. */
  readonly besides: (hostId: string) => Readonly<Record<string, number | null>>;
}

/** `led`: the ids of the clusters in which a quorum followed a leader in the previous frame. It is updated. */
export function metricFrameOf(atUnixMs: number, state: FleetObservations, led = new Set<string>()): MetricFrame {
  const frame = new MetricFrame(atUnixMs);
  for (const [hostId, observation] of state.hosts)
    if (atUnixMs - observation.observedAtUnixMs <= MAX_SAMPLE_AGE_MS)
      putHost(frame, { hostId, observation, besides: state.besides(hostId) });
  for (const observed of state.observedClusters) {
    const status = clusterStatusOf(observed);
    const { clusterId } = status.cluster;
    putCluster(frame, status, { atUnixMs, wasJustLed: led.has(clusterId) });
    if (healthVerdictOf(status).situation.quorum.hasQuorum) led.add(clusterId);
    else led.delete(clusterId);
  }
  return frame;
}

/** The figures of one host and its nodes, at the second of their sample. */
export function metricFrameOfSample(
  { hostId, sample, atUnixMs }: ReceivedSample,
  observations: Pick<ObservationStore, 'node'>,
): MetricFrame {
  const frame = new MetricFrame(atUnixMs);
  putHost(frame, { hostId, observation: { sample: sample.host, observedAtUnixMs: atUnixMs }, besides: {} });
  for (const { node } of sample.nodes)
    if (node && metricSubjectKindOf(node.nodeId) === 'node') putNode(frame, node, observations.node(node.nodeId));
  return frame;
}

function putNode(frame: MetricFrame, sample: NodeSample, rates: NodeObservation | null): void {
  frame.put(sample.nodeId, {
    ...readSampleMetrics(nodeMetricSources, 'live', sample),
    ...rates?.clientRates,
    writesPerSecond: rates?.writesPerSecond,
  });
}

function putHost(
  frame: MetricFrame,
  host: { hostId: string; observation: HostObservation; besides: Readonly<Record<string, number | null>> },
): void {
  const { hostId, besides } = host;
  const { sample } = host.observation;
  frame.put(hostId, { ...readSampleMetrics(hostMetricSources, 'live', sample), ...besides });
  for (const disk of sample.disks.slice(0, MAX_DISKS))
    frame.put(diskMetricSubject(hostId, disk.mountPoint), readSampleMetrics(diskMetricSources, 'live', disk));
}

function putCluster(
  frame: MetricFrame,
  status: ClusterStatus,
  { atUnixMs, wasJustLed }: { atUnixMs: number; wasJustLed: boolean },
): void {
  for (const { observation, sample } of status.members) {
    if (sample && observation && atUnixMs - observation.observedAtUnixMs <= MAX_SAMPLE_AGE_MS)
      putNode(frame, sample, observation);
  }
  // A cluster that is being created has no outage.
  if (status.isNew && clientServiceStates[clientStateMetric(status) ?? -1] !== 'served') return;
  // A node keeps naming a leader that has died, so a minority's word does not count.
  const serves = isServing(status);
  const leader = serves || (status.leader?.believedBy ?? 0) >= status.quorumSize ? status.leader : null;
  frame.put(status.cluster.clusterId, {
    ...clusterRatesOf(
      status.members.flatMap(({ sample, observation }) => (sample ? [observation?.clientRates ?? null] : [])),
    ),
    writesPerSecond: writesPerSecondOf(status),
    leader: leader?.memberSlot ?? (serves === null ? null : 0),
    ballot: leader?.ballot ?? null,
    clientService: clientStateMetric(status, wasJustLed),
  });
}
