/** Observed clusters for tests: a healthy cluster with some differences. */

import type { NodeSample, ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { idleNodeSample } from '../../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import { ballotOf } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import { isStoppedByAlarm } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { MAX_PEER_SILENCE_MS } from '../../../../cluster-node/shared/judgement/detectors/links.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import { linksBetweenGroups } from '../../../shared/partitions.ts';
import { MAX_OBSERVATION_AGE_MS, type NodeObservation, type ObservedCluster } from './observed-cluster.ts';

export const NOW = 1_700_000_000_000;

export interface Change {
  /** true: the node was never observed. */
  readonly never?: boolean;
  readonly ageMs?: number;
  readonly service?: Partial<ServiceState>;
  /** false: the node does not answer. */
  readonly sample?: Partial<NodeSample> | false;
  readonly writesPerSecond?: number | null;
  readonly answeredPid?: number;
  readonly isHostBusy?: true;
  readonly slowSyncMs?: number;
  readonly isDiskHanging?: boolean;
  /** Its peers hear it although it does not report. */
  readonly isHeard?: boolean;
}

export interface Example {
  readonly voters: number;
  /** Member slot of the leader that all nodes follow. Default: 1. */
  readonly leader?: number;
  /** Differences by member slot. */
  readonly change?: Record<number, Change>;
  /** Groups that an active fault separates. */
  readonly partition?: readonly (readonly number[])[];
  /** Member slots whose hosts have no connected agent. */
  readonly unaskable?: readonly number[];
}

interface Peers {
  readonly leader: number;
  readonly unheard: readonly number[];
}

export const certificatesUntil = (expireAtUnixMs: number) => ({ ...idleNodeSample.certificates, expireAtUnixMs });

export function nodeIdOf(memberSlot: number): string {
  return `n-0000000${memberSlot}`;
}

export function observedExample(example: Example): ObservedCluster {
  const slots = Array.from({ length: example.voters }, (_, at) => at + 1);
  const observations = new Map<string, NodeObservation>();
  const unheard = slots.filter((slot) => {
    const { never, ageMs = 0, sample, isHeard } = example.change?.[slot] ?? {};
    return !isHeard && (never || ageMs > MAX_OBSERVATION_AGE_MS || sample === false);
  });
  const peers = { leader: example.leader ?? 1, unheard };
  for (const slot of slots) {
    const change = example.change?.[slot] ?? {};
    if (!change.never) observations.set(nodeIdOf(slot), observationExample(slot, slots, { ...change, ...peers }));
  }
  return {
    nowUnixMs: NOW,
    cluster: {
      clusterId: 'c-00000001',
      name: 'orders',
      origin: 'operator',
      createdAtUnixMs: NOW - 1000,
      lifecycle: 'provisioned',
      place: 'home',
      heartbeatMs: 50,
      electionTimeoutMs: 300,
    },
    members: slots.map((slot) => ({
      nodeId: nodeIdOf(slot),
      memberSlot: slot,
      name: `node-${slot}`,
      hostId: `h-0000000${slot}`,
      address: `10.0.0.${slot}`,
      peerPort: 2380,
      clientPort: 2379,
    })),
    hosts: new Map(
      slots.map((slot) => [
        `h-0000000${slot}`,
        { name: `host-${slot}`, agentConnected: !example.unaskable?.includes(slot) },
      ]),
    ),
    observations,
    faults: example.partition ? [faultExample(example.partition)] : [],
    leaderSinceUnixMs: NOW - 500,
    certificatesExpireAtUnixMs: null,
    leaving: [],
  };
}

export function faultExample(groups: readonly (readonly number[])[]): FaultView {
  return {
    faultId: 'f-00000001',
    clusterId: 'c-00000001',
    kind: 'partition',
    links: linksBetweenGroups(groups),
    pausesNodes: false,
    title: 'a partition',
    injectedAtUnixMs: NOW - 5000,
    healsAtUnixMs: NOW + 5000,
    endedAtUnixMs: null,
    state: 'active',
    nodes: [],
  };
}

function observationExample(slot: number, slots: readonly number[], change: Change & Peers): NodeObservation {
  const service: ServiceState = {
    nodeId: nodeIdOf(slot),
    state: 'running',
    pid: 100 + slot,
    restarts: 0,
    reason: null,
    ...change.service,
  };
  const disk = {
    ...(change.slowSyncMs && { slowSyncMs: change.slowSyncMs }),
    ...(change.isDiskHanging && { writePendingMs: 9000 }),
  };
  return {
    service,
    sample: change.sample === false ? null : withVerdicts({ ...sampleExample(slot, slots, change), ...disk }, change),
    answeredPid: change.answeredPid ?? null,
    ...(change.isHostBusy && { isHostBusy: true }),
    observedAtUnixMs: NOW - (change.ageMs ?? 200),
    writesPerSecond: change.writesPerSecond === undefined ? 100 : change.writesPerSecond,
  };
}

/** Applies the change, and adds what a real node would conclude from it. */
function withVerdicts(usual: NodeSample, { sample: changed, service, writesPerSecond = 100 }: Change): NodeSample {
  const { activeAlarms, peers } = { ...usual, ...changed };
  const refusesPuts = isStoppedByAlarm(activeAlarms, 'puts');
  return {
    ...usual,
    serving: { ...usual.serving, refusesPuts, servedMsAgo: writesPerSecond && !refusesPuts ? 0 : null },
    longSilent: peers
      .filter(({ heardMsAgo }) => (heardMsAgo ?? 0) > MAX_PEER_SILENCE_MS)
      .map(({ memberSlot }) => memberSlot),
    shortage: service?.shortage ?? null,
    ...changed,
  };
}

function sampleExample(slot: number, slots: readonly number[], { leader, unheard }: Peers): NodeSample {
  const latency = { p50Ms: 1, p99Ms: 2 + slot, count: slot };
  return {
    ...idleNodeSample,
    nodeId: nodeIdOf(slot),
    memberSlot: slot,
    pid: 100 + slot,
    startedAtUnixMs: NOW - 60_000,
    role: slot === leader ? 'leader' : 'follower',
    believedLeader: leader,
    leaderBallot: ballotOf(7, leader),
    promised: ballotOf(7, leader),
    acceptedUpTo: 1000,
    decidedUpTo: 1000,
    appliedUpTo: 1000,
    quorumConnected: true,
    configuration: { configId: 1, voters: [...slots], learners: [] },
    revision: 900,
    keys: 12,
    commitLatency: latency,
    fsyncLatency: latency,
    writesTotal: 5000,

    eventLoopLagMs: 0,
    dataBytes: 1,
    residentBytes: 1,
    peers: slots
      .filter((other) => other !== slot)
      .map((memberSlot) => ({
        memberSlot,
        connected: true,
        roundTripMs: 0.5,
        heardMsAgo: unheard.includes(memberSlot) ? 5000 : 20,
        decidedUpTo: 1000,
        isDiskFull: false,
      })),
  };
}
