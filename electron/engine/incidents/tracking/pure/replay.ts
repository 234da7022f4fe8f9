/** Finds symptoms in the nodes' recordings, by judging each recorded second as the engine judges a live one. */
import { isCoarse, type RecordedSample } from '../../../../../cluster-node/shared/contract/calls/recording.ts';
import type { ClusterTrend, Pace } from '../../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { Situation } from '../../../../../cluster-node/shared/judgement/condition.ts';
import type { Evidence } from '../../../../../cluster-node/shared/judgement/evidence.ts';
import { hostTroubles } from '../../../../../cluster-node/shared/judgement/host-troubles.ts';
import { judge, type Verdict } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { type Trouble, troublesOf } from '../../../../../cluster-node/shared/judgement/trouble.ts';
import type { Facts, NodeRecording } from '../../../../contract/causes.ts';
import type { Thresholds } from '../../../../contract/incidents.ts';
import type { ClusterView } from '../../../../contract/model.ts';
import { crashesIn } from './crashes.ts';
import type { KeptSymptom } from './kept-symptom.ts';
import { findingPlayerOf, type NodeMoment, playerOf, STEP_MS } from './node-player.ts';
import { isOfMaintenance, isPlanned } from './planned.ts';
import { recordedEvidence } from './recorded-evidence.ts';
import { SymptomLog } from './symptom-log.ts';

export interface Replay {
  readonly facts: Pick<Facts, 'nodes' | 'acts' | 'fromUnixMs' | 'toUnixMs' | 'electionTimeoutMs'> &
    Partial<Pick<Facts, 'faults'>>;
  readonly cluster: Pick<ClusterView, 'clusterId' | 'name' | 'createdAtUnixMs' | 'nodes'>;
  readonly trend: ClusterTrend;
  readonly thresholds: Thresholds;
  /** The log of earlier periods, to be continued. */
  readonly log?: SymptomLog;
}

/** A longer sample is a summary of ten seconds. */
const FINE_SPAN_MS = 5000;

export function replay(given: Replay): readonly KeptSymptom[] {
  const { facts, cluster, trend, thresholds, log = new SymptomLog() } = given;
  const players = facts.nodes.map(playerOf);
  const judgeAt = judgeOf(given);
  const hosts = facts.nodes.map(hostPlayerOf);
  // The nodes of a new cluster start one after the other, which is not an incident.
  let hasBegun = facts.fromUnixMs > cluster.createdAtUnixMs;
  for (let atUnixMs = facts.fromUnixMs; atUnixMs <= facts.toUnixMs; atUnixMs += STEP_MS) {
    const moments = players.map((play) => play(atUnixMs));
    const slowCommits = trend.take(paceOf(moments, atUnixMs, given), thresholds);
    const { situation, findings } = judgeAt(moments, { atUnixMs, slowCommits });
    hasBegun ||= situation.quorum.hasQuorum === true && missingIn(situation).length === 0;
    if (!hasBegun) continue;
    const troubles = [
      // Records that are missing are no incident.
      ...troublesOf({ situation, findings }).filter(({ kind }) => kind !== 'silence'),
      ...hosts.flatMap((play) => play(atUnixMs)),
    ];
    const isAccountedFor = (trouble: Trouble) => {
      const holders = situation.nodes.filter(({ memberSlot }) =>
        moments.some(({ sample }) => sample?.inMaintenance === memberSlot),
      );
      if (holders.some(({ hostId }) => isOfMaintenance(trouble, hostId, missingIn(situation)))) return true;
      const nodes = situation.nodes.map((node) => ({ ...node, isStopped: node.absence === 'stopped' }));
      return isPlanned(trouble, { atUnixMs, acts: facts.acts, nodes, clientAtUnixMs: trend.clientAtUnixMs });
    };
    log.take(
      {
        atUnixMs,
        troubles,
        isUnknown: ({ hostId }) => situation.quorum.hasQuorum === null && hostId === null,
        isPlanned: isAccountedFor,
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
  const holds = (one: RecordedSample) => Math.abs(one.atUnixMs - one.spanMs / 2 - atUnixMs) <= one.spanMs / 2 + STEP_MS;
  return nodes.some(({ samples }) => samples.some((one) => one.transitions !== 0 && isCoarse(one) && holds(one)));
}

/** An old sample stands for ten seconds. If nothing is wrong in the first of them, it is not judged again. */
function judgeOf(given: Replay) {
  let calm: { readonly moments: readonly NodeMoment[]; readonly verdict: Verdict } | null = null;
  return (moments: readonly NodeMoment[], now: Pick<Evidence, 'atUnixMs' | 'slowCommits'>): Verdict => {
    const isSame = ({ sample, absence, alarms }: NodeMoment, at: number) =>
      sample === calm?.moments[at]?.sample && absence === null && alarms.length === 0;
    if (calm !== null && !now.slowCommits && moments.every(isSame)) return calm.verdict;
    const verdict = judge({ cluster: given.cluster, ...now, ...recordedEvidence(moments, given) });
    calm = verdict.findings.length === 0 ? { moments, verdict } : null;
    return verdict;
  };
}

/** Leaves out space: a node does not know the mount point, by which a live look names the same trouble. */
function hostPlayerOf(node: NodeRecording): (atUnixMs: number) => Trouble[] {
  const host = { id: node.hostId, name: node.hostName, clusterId: null, hostId: node.hostId };
  const findingsAt = findingPlayerOf(node);
  return (atUnixMs) =>
    hostTroubles(
      host,
      findingsAt(atUnixMs).filter(({ part }) => part !== 'space'),
    );
}

/** The hosts of the voters that do not work. */
function missingIn({ nodes, voters, quorum: { working, vouchedFor } }: Situation): string[] {
  const missing = voters.filter((slot) => !working.includes(slot) && !vouchedFor.includes(slot));
  return missing.map((slot) => nodes.find(({ memberSlot }) => memberSlot === slot)?.hostId ?? '');
}

function paceOf(moments: readonly NodeMoment[], atUnixMs: number, given: Replay): Pace {
  const samples = moments.map(({ sample }) => sample).filter((sample) => sample !== null);
  // Nodes of earlier releases count only writes.
  const served = samples
    .map(({ stalledMs, servedMsAgo, writes }) => (stalledMs === null && writes ? 0 : servedMsAgo))
    .filter((ms) => ms !== null);
  const latencies = samples.map((sample) => latencyOf(sample, given)).filter((ms) => ms !== null);
  return {
    atUnixMs,
    commitP99Ms: latencies.length === 0 ? null : Math.max(...latencies),
    isWaiting: moments.some(({ isStill, sample }) => isStill && (sample?.undecidedSlots ?? 0) > 0),
    servedMsAgo: served.length === 0 ? null : Math.min(...served),
  };
}

/** A summary keeps its worst second, so one spike would look like ten slow seconds. It counts if its median is slow. */
function latencyOf({ spanMs, commitP50Ms, commitP99Ms }: RecordedSample, { trend, thresholds }: Replay): number | null {
  if (spanMs <= FINE_SPAN_MS) return commitP99Ms;
  if (commitP50Ms === null || commitP50Ms < thresholds.slowFloorMs) return null;
  return commitP50Ms >= (trend.usualMs ?? 0) * thresholds.slowFactor ? commitP99Ms : null;
}
