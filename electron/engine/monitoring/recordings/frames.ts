/** Turns the flight records of a cluster into frames of the history. */

import { clientServiceStates } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import { isMajority } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import {
  callCountsIn,
  handshakeCountsIn,
  type RecordedSample,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { judgeRecordedClientService } from '../../../../cluster-node/shared/judgement/client-service.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { mergeSampleValues } from '../../../contract/monitoring/metrics.ts';
import { clientRatesOf, clusterRatesOf } from '../telemetry/client-rates.ts';
import { MetricFrame } from '../telemetry/rings/frame.ts';
import { metricRowLayoutOf } from '../telemetry/rings/row-layout.ts';
import { hostMetricSources, nodeMetricSources, readSampleMetrics } from '../telemetry/rings/sources.ts';

interface Seen {
  readonly node: NodeRecording;
  readonly sample: RecordedSample;
}

/** A shorter pause leaves no gap. */
const SHORT_PAUSE_MS = 300;
/** A sample is timestamped shortly after its period has ended. */
const STAMP_MS = 20;
const BLIP_MS = 2000;
const MAX_RUN_MS = 20_000;

/** null: unknown. `clientService` is an index in `clientServiceStates`. */
export type ClusterStateMetrics = Record<'clientService' | 'leader', number | null>;

interface Resolution {
  readonly stepMs: number;
  /** The states that were merged from a step's single seconds, by the start of the step. */
  readonly detailed?: ReadonlyMap<number, ClusterStateMetrics> | undefined;
}

/** Oldest first: one frame for each step that has samples. */
export function* metricFramesOf(
  { clusterId, voters }: { readonly clusterId: string; readonly voters: readonly number[] },
  nodes: readonly NodeRecording[],
  { stepMs, detailed }: Resolution,
): Generator<MetricFrame> {
  const states = new Map<number, Map<string, Seen>>();
  for (const node of nodes)
    for (const sample of node.samples)
      for (const atUnixMs of stepMs > 1000 ? coarseStatesOf(sample, stepMs) : statesOf(sample, stepMs)) {
        const seen = states.get(atUnixMs) ?? new Map<string, Seen>();
        states.set(atUnixMs, seen.set(node.nodeId, worseOf(seen.get(node.nodeId), { node, sample })));
      }
  const isWhole = nodes.every(({ problem }) => problem === null);
  let ledAtUnixMs = 0;
  // A cluster that is being created has no outage.
  let isCreated = !nodes.every(
    ({ samples, events: [first] }) =>
      samples.length === 0 || samples[0]?.decidedUpTo === 0 || (first?.kind === 'runBegan' && !first.lastRun),
  );
  for (const [atUnixMs, byNode] of [...states].sort(([a], [b]) => a - b)) {
    const seen = [...byNode.values()];
    const frame = new MetricFrame(atUnixMs);
    for (const { node, sample } of seen) frame.put(node.nodeId, nodeFigures(sample));
    for (const [hostId, recorded] of new Map(seen.map(({ node, sample }) => [node.hostId, sample])))
      frame.put(hostId, readSampleMetrics(hostMetricSources, 'recorded', recorded));
    // Do not report a brief gap as an outage: busy nodes sometimes miss a sample, and the only sample may be a partitioned
    // node's.
    const isBlip = !isMajority(seen.length, voters.length) && atUnixMs - ledAtUnixMs <= BLIP_MS;
    const figures = clusterFigures(seen, voters, isWhole && !isBlip);
    if (figures.leader) ledAtUnixMs = atUnixMs;
    isCreated ||= Boolean(figures.leader);
    if (isCreated) frame.put(clusterId, { ...figures, ...mergeClusterStateMetrics(detailed?.get(atUnixMs), figures) });
    yield frame;
  }
}

/** The time steps that a sample covers: those in which the process ran. A long pause remains a gap. */
function statesOf({ atUnixMs, spanMs, longestPauseMs }: RecordedSample, stepMs: number): number[] {
  const last = Math.floor(atUnixMs / stepMs);
  const ranMs = spanMs - Math.max(0, (longestPauseMs ?? 0) - SHORT_PAUSE_MS);
  const first = Math.min(last, Math.ceil((atUnixMs - Math.min(ranMs, MAX_RUN_MS) - STAMP_MS) / stepMs));
  return Array.from({ length: last - first + 1 }, (_, at) => (first + at) * stepMs);
}

/** The steps that a sample covers for the most part, and at least the step that holds its middle. */
function coarseStatesOf({ atUnixMs, spanMs, longestPauseMs }: RecordedSample, stepMs: number): number[] {
  const pauseMs = longestPauseMs ?? 0;
  // A pause that is longer than a step remains a gap. It is at the end of its sample.
  const [from, to] = [(atUnixMs - spanMs) / stepMs, (atUnixMs - (pauseMs > stepMs ? pauseMs : 0)) / stepMs];
  const length = Math.round(to) - Math.round(from);
  if (length < 1) return [Math.floor((from + to) / 2) * stepMs];
  return Array.from({ length }, (_, at) => (Math.round(from) + at) * stepMs);
}

export function clusterStateMetricsIn({ rows }: MetricFrame): ClusterStateMetrics {
  const read = (metric: keyof ClusterStateMetrics) => {
    const value = rows.find(({ kind }) => kind === 'cluster')?.values[metricRowLayoutOf('cluster').indexOf(metric)];
    return value === undefined || Number.isNaN(value) ? null : value;
  };
  return { clientService: read('clientService'), leader: read('leader') };
}

export function mergeClusterStateMetrics(
  earlier: ClusterStateMetrics | undefined,
  later: ClusterStateMetrics,
): ClusterStateMetrics {
  const merge = (metric: keyof ClusterStateMetrics) =>
    mergeSampleValues(metric, earlier?.[metric] ?? null, later[metric]);
  return { clientService: merge('clientService'), leader: merge('leader') };
}

/** If several samples fall on one step, the peak must be kept. */
function worseOf(known: Seen | undefined, next: Seen): Seen {
  const delayMs = ({ sample }: Seen) =>
    Math.max(sample.commitP99Ms ?? 0, sample.longestSyncMs ?? 0, sample.longestPauseMs ?? 0);
  return known !== undefined && delayMs(known) > delayMs(next) ? known : next;
}

const writesPerSecond = ({ writes, spanMs }: RecordedSample) => ((writes ?? 0) * 1000) / spanMs;

function clientRates(sample: RecordedSample) {
  const [calls, refusedHandshakes] = [callCountsIn(sample), handshakeCountsIn(sample)];
  const bytes = { receivedBytes: sample.receivedBytes ?? 0, sentBytes: sample.sentBytes ?? 0 };
  return calls && refusedHandshakes && clientRatesOf({ calls, refusedHandshakes, ...bytes }, sample.spanMs);
}

function nodeFigures(sample: RecordedSample) {
  return {
    ...readSampleMetrics(nodeMetricSources, 'recorded', sample),
    ...clientRates(sample),
    writesPerSecond: writesPerSecond(sample),
  };
}

/** `isWhole`: every node's record was read. */
function clusterFigures(seen: readonly Seen[], voters: readonly number[], isWhole: boolean) {
  const [led] = seen
    .map(({ sample }) => sample)
    .filter(({ believedLeader, hasQuorum }) => believedLeader && hasQuorum)
    .sort((a, b) => (b.leaderBallot ?? 0) - (a.leaderBallot ?? 0));
  const { state } = judgeRecordedClientService(
    seen.flatMap(({ node: { memberSlot }, sample }) => (voters.includes(memberSlot) ? { memberSlot, sample } : [])),
  );
  // A power cut loses the end of a record. The node's peers still heard it then, so its requests are unknown, not zero.
  const isUnrecorded = (peer: RecordedSample['peers'][number]) =>
    peer.heartbeats &&
    voters.includes(peer.memberSlot) &&
    !seen.some(({ node }) => node.memberSlot === peer.memberSlot);
  const hasAllRates = isWhole && !seen.some(({ sample }) => sample.peers.some(isUnrecorded));
  // A standby or a frozen cluster has no availability, as in the live history.
  const isClosed = led ? led.isClosed : seen.every(({ sample }) => sample.isClosed);
  const hasState = !isClosed && (led !== undefined || isWhole);
  return {
    ...(hasAllRates && clusterRatesOf(seen.map(({ sample }) => clientRates(sample)))),
    writesPerSecond: hasAllRates ? seen.reduce((sum, { sample }) => sum + writesPerSecond(sample), 0) : null,
    leader: led?.believedLeader ?? (isWhole ? 0 : null),
    ballot: led?.leaderBallot,
    clientService: hasState ? clientServiceStates.indexOf(led ? state : 'stopped') : null,
  };
}
