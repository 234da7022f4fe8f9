/** Finds symptoms in the nodes' recordings, by judging each recorded second as the engine judges a live one. */
import { isCoarseSample, type RecordedSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { ClusterTrend, CommitLatencySample } from '../../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { ClusterSituation } from '../../../../../cluster-node/shared/judgement/condition.ts';
import type { HealthEvidence } from '../../../../../cluster-node/shared/judgement/evidence.ts';
import { hostHealthProblems } from '../../../../../cluster-node/shared/judgement/host-problems.ts';
import { judgeHealth, type HealthVerdict } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { type HealthProblem, healthProblemsOf } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import type { IncidentFacts, NodeRecording } from '../../../../contract/incidents/causes.ts';
import type { IncidentThresholds } from '../../../../contract/incidents/incidents.ts';
import type { ClusterView } from '../../../../contract/model/model.ts';
import { dutyFailuresOf, problemOfDuty } from '../../causes/recorded-failures.ts';
import { crashesIn } from './crashes.ts';
import type { TrackedSymptom } from './tracked-symptom.ts';
import {
  createFindingReplayer,
  type ReplayedNodeState,
  createNodeReplayer,
  FLIGHT_REPLAY_STEP_MS,
} from './node-player.ts';
import { isDueToMaintenance, isDueToPlannedWork } from './planned.ts';
import { recordedHealthEvidence } from './recorded-evidence.ts';
import { SymptomLog } from './symptom-log.ts';

export interface SymptomReplayInput {
  readonly facts: Pick<
    IncidentFacts,
    'nodes' | 'acts' | 'fromUnixMs' | 'toUnixMs' | 'heartbeatMs' | 'electionTimeoutMs'
  > &
    Partial<Pick<IncidentFacts, 'faults'>>;
  readonly cluster: Pick<ClusterView, 'clusterId' | 'name' | 'createdAtUnixMs' | 'nodes'>;
  readonly trend: ClusterTrend;
  readonly thresholds: IncidentThresholds;
  /** The log of earlier periods, to be continued. */
  readonly log?: SymptomLog;
}

/** A longer sample is a summary of ten seconds. */
const FINE_SPAN_MS = 5000;

export function replaySymptoms(given: SymptomReplayInput): readonly TrackedSymptom[] {
  const { facts, cluster, trend, thresholds, log = new SymptomLog() } = given;
  const players = facts.nodes.map((node) => createNodeReplayer(node, facts));
  const judgeAt = judgeOf(given);
  const hosts = facts.nodes.map(hostPlayerOf);
  const dutiesAt = dutyPlayerOf(given);
  // The nodes of a new cluster start one after the other, which is not an incident.
  let hasBegun = facts.fromUnixMs > cluster.createdAtUnixMs;
  for (let atUnixMs = facts.fromUnixMs; atUnixMs <= facts.toUnixMs; atUnixMs += FLIGHT_REPLAY_STEP_MS) {
    const states = players.map((play) => play(atUnixMs));
    const slowCommits = trend.take(paceOf(states, atUnixMs, given), thresholds);
    const verdict = judgeAt(states, { atUnixMs, slowCommits });
    const { situation } = verdict;
    hasBegun ||= situation.quorum.hasQuorum === true && missingIn(situation).length === 0;
    if (!hasBegun) continue;
    const troubles = [
      // A missing record is not an incident.
      ...healthProblemsOf(verdict).filter(({ kind }) => kind !== 'silence'),
      ...hosts.flatMap((play) => play(atUnixMs)),
      ...dutiesAt(atUnixMs),
    ];
    const isAccountedFor = (trouble: HealthProblem) => {
      const holders = situation.nodes.filter(({ memberSlot }) =>
        states.some(({ sample }) => sample?.inMaintenance === memberSlot),
      );
      if (holders.some(({ hostId }) => isDueToMaintenance(trouble, hostId, missingIn(situation)))) return true;
      const nodes = situation.nodes.map((node) => ({ ...node, isStopped: node.absence === 'stopped' }));
      return isDueToPlannedWork(trouble, { atUnixMs, acts: facts.acts, nodes, clientAtUnixMs: trend.clientAtUnixMs });
    };
    log.take(
      {
        atUnixMs,
        troubles,
        isUnknown: ({ hostId }) => situation.quorum.hasQuorum === null && hostId === null,
        isPlanned: isAccountedFor,
        isNodeAway: ({ hostId }) => hostId !== null && missingIn(situation).includes(hostId),
        isInjected: () =>
          facts.faults?.some((one) => one.fromUnixMs <= atUnixMs && atUnixMs <= (one.toUnixMs ?? atUnixMs)) ?? false,
      },
      thresholds.lastsSeconds * 1000,
    );
  }
  log.merge(crashesIn(facts, cluster), facts.toUnixMs);
  for (const symptom of log.symptoms)
    if ([symptom.beganAtUnixMs, symptom.endedAtUnixMs].some((edge) => edge !== null && isBlurred(facts.nodes, edge)))
      log.put({ ...symptom, isApproximate: true });
  return log.symptoms;
}

/** Whether a coarse sample at this time may hold a transition, whose exact time is then unknown. */
function isBlurred(nodes: readonly NodeRecording[], atUnixMs: number): boolean {
  const holds = (one: RecordedSample) =>
    Math.abs(one.atUnixMs - one.spanMs / 2 - atUnixMs) <= one.spanMs / 2 + FLIGHT_REPLAY_STEP_MS;
  return nodes.some(({ samples }) => samples.some((one) => one.transitions !== 0 && isCoarseSample(one) && holds(one)));
}

/**
 * Returns a judge that caches healthy verdicts. An old sample covers ten seconds, and is not judged again if its first
 * second was healthy.
 */
function judgeOf(given: SymptomReplayInput) {
  let calm: { readonly states: readonly ReplayedNodeState[]; readonly verdict: HealthVerdict } | null = null;
  return (
    states: readonly ReplayedNodeState[],
    now: Pick<HealthEvidence, 'atUnixMs' | 'slowCommits'>,
  ): HealthVerdict => {
    const isSame = ({ sample, absence, alarms }: ReplayedNodeState, at: number) =>
      sample === calm?.states[at]?.sample && absence === null && alarms.length === 0;
    if (calm !== null && !now.slowCommits && states.every(isSame)) return calm.verdict;
    const verdict = judgeHealth({ cluster: given.cluster, ...now, ...recordedHealthEvidence(states, given) });
    calm = verdict.findings.length === 0 ? { states, verdict } : null;
    return verdict;
  };
}

/** Omits disk space: a node does not know the mount point, by which live monitoring identifies that problem. */
function hostPlayerOf(node: NodeRecording): (atUnixMs: number) => HealthProblem[] {
  const host = { id: node.hostId, name: node.hostName, clusterId: null, hostId: node.hostId };
  const findingsAt = createFindingReplayer(node);
  return (atUnixMs) =>
    hostHealthProblems(
      host,
      findingsAt(atUnixMs).filter(({ part }) => part !== 'space'),
    );
}

/** The problems of a standby and of backups. Several nodes may have recorded the same one. */
function dutyPlayerOf({ facts, cluster }: SymptomReplayInput): (atUnixMs: number) => HealthProblem[] {
  const all = facts.nodes.flatMap(dutyFailuresOf);
  return (atUnixMs) => {
    const present = all.filter((one) => one.fromUnixMs <= atUnixMs && atUnixMs <= one.toUnixMs);
    return [...new Map(present.map((one) => problemOfDuty(one, cluster)).map((one) => [one.key, one])).values()];
  };
}

/** The hosts of the voters that do not work. */
function missingIn({ nodes, voters, quorum: { working, vouchedFor } }: ClusterSituation): string[] {
  const missing = voters.filter((slot) => !working.includes(slot) && !vouchedFor.includes(slot));
  return missing.map((slot) => nodes.find(({ memberSlot }) => memberSlot === slot)?.hostId ?? '');
}

function paceOf(
  states: readonly ReplayedNodeState[],
  atUnixMs: number,
  given: SymptomReplayInput,
): CommitLatencySample {
  const samples = states.map(({ sample }) => sample).filter((sample) => sample !== null);
  const served = samples.flatMap(({ servedMsAgo }) => servedMsAgo ?? []);
  const latencies = samples.map((sample) => latencyOf(sample, given)).filter((ms) => ms !== null);
  return {
    atUnixMs,
    commitP99Ms: latencies.length === 0 ? null : Math.max(...latencies),
    isWaiting: states.some(({ isStill, sample }) => isStill && (sample?.undecidedSlots ?? 0) > 0),
    servedMsAgo: served.length === 0 ? null : Math.min(...served),
  };
}

/**
 * A ten-second summary keeps its worst second, so one spike would look like ten slow seconds. Use its p99 only if its
 * median is slow too.
 */
function latencyOf(
  { spanMs, commitP50Ms, commitP99Ms }: RecordedSample,
  { trend, thresholds }: SymptomReplayInput,
): number | null {
  if (spanMs <= FINE_SPAN_MS) return commitP99Ms;
  if (commitP50Ms === null || commitP50Ms < thresholds.slowFloorMs) return null;
  return commitP50Ms >= (trend.usualMs ?? 0) * thresholds.slowFactor ? commitP99Ms : null;
}
