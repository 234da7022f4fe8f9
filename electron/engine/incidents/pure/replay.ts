/** Finds incidents in the nodes' recordings, by judging each recorded second as the engine judges a live one. */
import type { RecordedSample } from '../../../../cluster-node/contract/recording.ts';
import type { Facts, NodeRecording } from '../../../contract/causes.ts';
import type { Incident, Thresholds } from '../../../contract/incidents.ts';
import type { ClusterView } from '../../../contract/model.ts';
import { quorumSize } from '../../status/links.ts';
import type { ClusterJudge, Vitals } from './cluster-judge.ts';
import { IncidentLog, type Trouble } from './incident-log.ts';

export interface Replay {
  readonly facts: Pick<Facts, 'nodes' | 'fromUnixMs' | 'toUnixMs' | 'electionTimeoutMs'>;
  readonly cluster: Pick<ClusterView, 'clusterId' | 'name' | 'createdAtUnixMs' | 'nodes'>;
  readonly judge: ClusterJudge;
  readonly thresholds: Thresholds;
}

const STEP_MS = 1000;
/** A longer sample is a summary of ten seconds. */
const FINE_SPAN_MS = 5000;

export function replay(given: Replay): readonly Incident[] {
  const { facts, cluster, judge, thresholds } = given;
  const log = new IncidentLog();
  const players = facts.nodes.map(playerOf);
  // The nodes of a new cluster start one after the other, which is not an incident.
  let hasBegun = facts.fromUnixMs > cluster.createdAtUnixMs;
  for (let atUnixMs = facts.fromUnixMs; atUnixMs <= facts.toUnixMs; atUnixMs += STEP_MS) {
    const nodes = players.map((play) => play(atUnixMs));
    const vitals = vitalsOf(nodes, atUnixMs, given);
    hasBegun ||= vitals?.hasLeader === true && vitals.quorum.working === vitals.quorum.voters;
    if (!hasBegun) continue;
    const troubles = [
      ...(vitals ? judge.troubles(vitals, thresholds) : []),
      ...nodes.flatMap((node) => troublesOf(node, cluster)),
    ];
    const isUnknown = ({ hostId }: Trouble) => vitals === null && hostId === null;
    log.take({ atUnixMs, troubles, isUnknown }, thresholds.lastsSeconds * 1000);
  }
  return log.incidents;
}

/** A node at one moment. Without `sample` and `absence`, nothing is known of it. */
interface NodeMoment {
  readonly node: NodeRecording;
  readonly sample: RecordedSample | null;
  /** Its decided slot has not changed since the sample before. */
  readonly isStill: boolean;
  /** Why it did not run. */
  readonly absence: { readonly way: string; readonly text: string } | null;
}

/** The returned function takes moments in ascending order. */
function playerOf(node: NodeRecording): (atUnixMs: number) => NodeMoment {
  const ends = [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }].flatMap(
    ({ atUnixMs, lastRun }) => (lastRun ? [{ ...lastRun, upToUnixMs: atUnixMs }] : []),
  );
  let next = 0;
  return (atUnixMs) => {
    while ((node.samples[next]?.atUnixMs ?? atUnixMs) < atUnixMs) next += 1;
    const sample = node.samples[next];
    const without = { node, sample: null, isStill: false };
    if (sample === undefined || sample.atUnixMs - sample.spanMs - STEP_MS / 2 > atUnixMs) {
      const end = ends.find(({ upToUnixMs, agoMs }) => atUnixMs <= upToUnixMs && atUnixMs >= upToUnixMs - agoMs);
      return { ...without, absence: end ?? null };
    }
    if (sample.atUnixMs - (sample.longestPauseMs ?? 0) + STEP_MS < atUnixMs)
      return { ...without, absence: { way: 'paused', text: 'stood still' } };
    return { node, sample, isStill: node.samples[next - 1]?.decidedUpTo === sample.decidedUpTo, absence: null };
  };
}

/** null: the recordings are inconclusive. */
function vitalsOf(all: readonly NodeMoment[], atUnixMs: number, given: Replay): Vitals | null {
  const isVoter = ({ memberSlot }: { memberSlot: number }) =>
    !given.cluster.nodes.some((node) => node.memberSlot === memberSlot && node.standing !== 'voter');
  const nodes = all.filter(({ node }) => isVoter(node));
  const samples = nodes.flatMap(({ sample }) => sample ?? []);
  const leader = nodes.find(({ node, sample }) => sample?.believedLeader === node.memberSlot && hasQuorum(sample));
  if (leader?.sample) {
    const { peers, spanMs, decidedUpTo, undecidedSlots } = leader.sample;
    const patienceMs = Math.max(1000, 2 * given.facts.electionTimeoutMs, spanMs / 2);
    const others = peers.filter(isVoter);
    const heard = others.filter(({ silentMs }) => silentMs !== null && silentMs <= patienceMs);
    const working = [leader.sample, ...heard].filter(({ isDiskFull }) => isDiskFull !== 1).length;
    const latencies = samples.flatMap((sample) => latencyOf(sample, given) ?? []);
    return {
      atUnixMs,
      quorum: quorumOf(others.length + 1, working),
      hasLeader: true,
      commitP99Ms: latencies.length === 0 ? null : Math.max(...latencies),
      decidedUpTo,
      isWaiting: leader.isStill && (undecidedSlots ?? 0) > 0,
    };
  }
  const size = quorumSize(nodes.length);
  const known = nodes.filter(({ sample, absence }) => sample ?? absence).map(({ node }) => node.memberSlot);
  const followsUnknown = samples.some(({ believedLeader }) => believedLeader && !known.includes(believedLeader));
  if (followsUnknown || nodes.length - known.length >= size) return null;
  const working = samples.filter(hasQuorum).length || Math.min(samples.length, size - 1);
  const quorum = quorumOf(nodes.length, working);
  return { atUnixMs, quorum, hasLeader: false, commitP99Ms: null, decidedUpTo: null, isWaiting: false };
}

function hasQuorum(sample: RecordedSample): boolean {
  return (sample.hasQuorum ?? 0) >= 0.5;
}

function quorumOf(voters: number, working: number): Vitals['quorum'] {
  return { voters, working, size: quorumSize(voters), tolerates: working - quorumSize(voters) };
}

/** A summary keeps its worst second, so one spike would look like ten slow seconds. It counts if its median is slow. */
function latencyOf({ spanMs, commitP50Ms, commitP99Ms }: RecordedSample, { judge, thresholds }: Replay): number | null {
  if (spanMs <= FINE_SPAN_MS) return commitP99Ms;
  if (commitP50Ms === null || commitP50Ms < thresholds.slowFloorMs) return null;
  return commitP50Ms >= (judge.usualMs ?? 0) * thresholds.slowFactor ? commitP99Ms : null;
}

function troublesOf({ node, sample, absence }: NodeMoment, { clusterId, name }: Replay['cluster']): Trouble[] {
  const { nodeId, hostId } = node;
  const called = `${node.name} of ${name}`;
  if (absence !== null && absence.way !== 'stopped') {
    const down = { key: `nodeDown/${nodeId}`, kind: 'nodeDown', level: 'warn', clusterId, hostId } as const;
    return [{ ...down, title: `${called} is down`, text: `${node.name} ${absence.text}.` }];
  }
  if (sample?.isDiskFull !== 1 && sample?.isMemoryShort !== 1) return [];
  const alarm = { key: `alarm/${nodeId}`, kind: 'alarm', level: 'bad', clusterId, hostId } as const;
  return [
    {
      ...alarm,
      title: `${called} raises an alarm`,
      text: sample.isDiskFull === 1 ? 'Its disk is full.' : 'It is short of memory.',
    },
  ];
}
