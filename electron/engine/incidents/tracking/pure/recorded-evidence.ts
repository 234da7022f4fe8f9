/** Builds `HealthEvidence` from what the nodes recorded at one point in time. */
import type { RecordedSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import { clientServiceReportIn } from '../../../../../cluster-node/shared/contract/clients/serving.ts';
import { isStoppedByAlarm } from '../../../../../cluster-node/shared/contract/common/alarms.ts';
import { peerSilenceLimitMs } from '../../../../../cluster-node/shared/judgement/detectors/links.ts';
import { waitsForCpu } from '../../../../../cluster-node/shared/judgement/detectors/shortage.ts';
import {
  type AbsenceReason,
  type HealthEvidence,
  type NodeEvidence,
  type NodeHealthReport,
  nodeStrainOf,
} from '../../../../../cluster-node/shared/judgement/evidence.ts';
import type { ClusterView } from '../../../../contract/model/model.ts';
import type { ReplayedNodeState } from './node-player.ts';

interface Setting {
  readonly facts: { readonly electionTimeoutMs: number };
  readonly cluster: Pick<ClusterView, 'nodes'>;
}

export function recordedHealthEvidence(
  states: readonly ReplayedNodeState[],
  { facts, cluster }: Setting,
): Pick<HealthEvidence, 'voters' | 'nodes'> {
  // A leader that was replaced may not know it yet.
  const [leader] = states.filter(leads).sort((a, b) => (b.sample?.leaderBallot ?? 0) - (a.sample?.leaderBallot ?? 0));
  const reported = leader?.sample?.peers ?? [];
  const nodes = states.map((state): NodeEvidence => {
    const {
      node: { memberSlot, nodeId, name, hostId },
      sample,
      absence,
      alarms,
    } = state;
    // A node whose disk hangs or is full may be unable to record that, so fall back on its peers' reports.
    const hearsay = reported.find((peer) => peer.memberSlot === memberSlot);
    const writePendingMs = sample?.longestSyncMs ?? (hearsay?.heartbeats ? (hearsay.syncMs ?? 0) : 0);
    const votes = absence === null && !hearsay?.isDiskFull && !isStoppedByAlarm(alarms, 'votes');
    const figures = {
      writePendingMs,
      slowSyncPauseMs: sample?.longestPauseMs ?? undefined,
      ...state.verdicts,
      isHostBusy: sample !== null && waitsForCpu(sample),
    };
    return {
      memberSlot,
      nodeId,
      name,
      hostId,
      report: sample && reportOf(state, sample, facts.electionTimeoutMs),
      absence: sample ? null : absenceOf(absence),
      absenceText: absence ? `${name} ${absence.text}.` : undefined,
      exit: absence ? { lastError: absence.lastError, isRestarting: false } : undefined,
      ...nodeStrainOf(figures, votes),
    };
  });
  // Take the membership at that time from the leader's sample, because members that have since left have no record here. If
  // the leader itself has left, use a follower's sample.
  const hasLeft = (slot: number | null) => Boolean(slot) && !nodes.some(({ memberSlot }) => memberSlot === slot);
  const witness =
    leader ?? states.find(({ sample }) => sample && reachesQuorum(sample) && hasLeft(sample.believedLeader));
  const slots = (witness?.sample ? [witness.node, ...witness.sample.peers] : nodes).map(({ memberSlot }) => memberSlot);
  for (const memberSlot of slots)
    if (!nodes.some((node) => node.memberSlot === memberSlot))
      nodes.push({
        memberSlot,
        nodeId: '',
        name: `member ${memberSlot}`,
        hostId: '',
        report: null,
        absence: 'unrecorded',
        isDiskHanging: false,
      });
  const isVoter = (slot: number) =>
    !cluster.nodes.some((node) => node.memberSlot === slot && node.standing !== 'voter');
  return { voters: slots.filter(isVoter), nodes };
}

function reachesQuorum(sample: RecordedSample): boolean {
  return (sample.hasQuorum ?? 0) >= 0.5;
}

function leads({ node, sample }: ReplayedNodeState): boolean {
  return sample?.believedLeader === node.memberSlot && reachesQuorum(sample);
}

function reportOf(state: ReplayedNodeState, sample: RecordedSample, electionTimeoutMs: number): NodeHealthReport {
  const { node, alarms } = state;
  const patienceMs = Math.max(peerSilenceLimitMs(electionTimeoutMs), sample.spanMs / 2);
  return {
    ...state.verdicts,
    believedLeader: sample.believedLeader === node.memberSlot && !leads(state) ? 0 : (sample.believedLeader ?? 0),
    // The nodes' samples end at different times, so their ballots cannot be compared.
    leaderBallot: 0,
    reachesQuorum: reachesQuorum(sample),
    hears: sample.peers
      .filter(({ silentMs }) => (silentMs ?? Infinity) <= patienceMs)
      .map(({ memberSlot }) => memberSlot),
    doubts: sample.peers.filter(({ isDiskFull }) => isDiskFull === 1).map(({ memberSlot }) => memberSlot),
    votes: !isStoppedByAlarm(alarms, 'votes'),
    alarms,
    refusals: state.refusals,
    pathFlaws: state.pathFlaws,
    serving: clientServiceReportIn(sample, node.memberSlot, state.lockouts),
  };
}

function absenceOf(absence: ReplayedNodeState['absence']): AbsenceReason {
  if (absence === null) return 'unrecorded';
  return absence.way === 'paused' ? 'frozen' : absence.way === 'stopped' ? 'stopped' : 'exited';
}
