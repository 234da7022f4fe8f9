/** Finds symptoms in the nodes' recordings, by judging each recorded second as the engine judges a live one. */
import { stops } from '../../../../cluster-node/contract/alarms.ts';
import { DISK_HANGS_AFTER_MS } from '../../../../cluster-node/contract/conditions.ts';
import type { RecordedSample } from '../../../../cluster-node/contract/recording.ts';
import type { Facts, NodeRecording } from '../../../contract/causes.ts';
import type { Thresholds } from '../../../contract/incidents.ts';
import type { ClusterView } from '../../../contract/model.ts';
import { recordedClientService } from '../../../../cluster-node/judgement/client-service.ts';
import { clientReason } from '../../../../cluster-node/judgement/client-words.ts';
import { quorumSize } from '../../status/links.ts';
import type { ClusterJudge, Vitals } from '../../../../cluster-node/judgement/cluster-judge.ts';
import type { KeptSymptom } from './kept-symptom.ts';
import { findingPlayerOf, type NodeMoment, playerOf, STEP_MS } from './node-player.ts';
import { type NodeVitals, nodeTroubles } from '../../../../cluster-node/judgement/node-troubles.ts';
import { isOfMaintenance, isPlanned } from './planned.ts';
import { SymptomLog } from './symptom-log.ts';
import { nodeSubject, type Trouble } from '../../../../cluster-node/judgement/trouble.ts';
import { hostTroubles } from '../../../../cluster-node/judgement/host-troubles.ts';

export interface Replay {
  readonly facts: Pick<Facts, 'nodes' | 'acts' | 'fromUnixMs' | 'toUnixMs' | 'electionTimeoutMs'>;
  readonly cluster: Pick<ClusterView, 'clusterId' | 'name' | 'createdAtUnixMs' | 'nodes'>;
  readonly judge: ClusterJudge;
  readonly thresholds: Thresholds;
}

/** A longer sample is a summary of ten seconds. */
const FINE_SPAN_MS = 5000;

export function replay(given: Replay): readonly KeptSymptom[] {
  const { facts, cluster, judge, thresholds } = given;
  const log = new SymptomLog();
  const players = facts.nodes.map(playerOf);
  const hosts = facts.nodes.map(hostPlayerOf);
  // The nodes of a new cluster start one after the other, which is not an incident.
  let hasBegun = facts.fromUnixMs > cluster.createdAtUnixMs;
  for (let atUnixMs = facts.fromUnixMs; atUnixMs <= facts.toUnixMs; atUnixMs += STEP_MS) {
    const moment = new Moment(
      players.map((play) => play(atUnixMs)),
      given,
    );
    const vitals = moment.vitals(atUnixMs);
    hasBegun ||= vitals?.hasLeader === true && vitals.quorum.working === vitals.quorum.voters;
    if (!hasBegun) continue;
    const troubles = [
      ...(vitals ? judge.troubles(vitals, thresholds) : []),
      ...moment.nodes.flatMap((one) => nodeTroubles(nodeSubject(one.node, cluster), moment.nodeVitals(one))),
      ...hosts.flatMap((play) => play(atUnixMs)),
    ];
    const isAccountedFor = (trouble: Trouble) => {
      if (moment.isInMaintenance(trouble)) return true;
      const nodes = moment.nodes.map(({ node, absence }) => ({ ...node, isStopped: absence?.way === 'stopped' }));
      return isPlanned(trouble, { atUnixMs, acts: facts.acts, nodes, clientAtUnixMs: judge.clientAtUnixMs });
    };
    log.take(
      { atUnixMs, troubles, isUnknown: ({ hostId }) => vitals === null && hostId === null, isPlanned: isAccountedFor },
      thresholds.lastsSeconds * 1000,
    );
  }
  return log.symptoms;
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

/** The cluster at one moment. */
class Moment {
  readonly nodes: readonly NodeMoment[];
  readonly #given: Replay;
  readonly #voters: readonly NodeMoment[];
  readonly #leader: NodeMoment | undefined;

  constructor(nodes: readonly NodeMoment[], given: Replay) {
    this.nodes = nodes;
    this.#given = given;
    this.#voters = nodes.filter(({ node }) => this.#isVoter(node));
    // A leader that was replaced may not know it yet.
    [this.#leader] = this.#voters
      .filter(({ node, sample }) => sample?.believedLeader === node.memberSlot && hasQuorum(sample))
      .sort((a, b) => (b.sample?.leaderBallot ?? 0) - (a.sample?.leaderBallot ?? 0));
  }

  /** null: the recordings are inconclusive. */
  vitals(atUnixMs: number): Vitals | null {
    const samples = this.#voters.flatMap(({ sample }) => sample ?? []);
    const served = samples.flatMap(({ stalledMs, servedMsAgo, writes }) =>
      stalledMs === null ? (writes ? 0 : []) : (servedMsAgo ?? []),
    );
    const always = {
      atUnixMs,
      clients: this.#clients(),
      servedMsAgo: served.length === 0 ? null : Math.min(...served),
    };
    const leader = this.#leader;
    if (leader?.sample) {
      const { peers, decidedUpTo, undecidedSlots } = leader.sample;
      const slots = [leader.node, ...peers].filter((one) => this.#isVoter(one)).map(({ memberSlot }) => memberSlot);
      const latencies = samples.flatMap((sample) => latencyOf(sample, this.#given) ?? []);
      return {
        ...always,
        quorum: quorumOf(slots.length, slots.filter((slot) => this.#follows(slot) && this.#votes(slot)).length),
        hasLeader: true,
        commitP99Ms: latencies.length === 0 ? null : Math.max(...latencies),
        decidedUpTo,
        isWaiting: leader.isStill && (undecidedSlots ?? 0) > 0,
      };
    }
    const size = quorumSize(this.#voters.length);
    const known = this.#voters.filter(({ sample, absence }) => sample ?? absence).map(({ node }) => node.memberSlot);
    const followsUnknown = samples.some(({ believedLeader }) => believedLeader && !known.includes(believedLeader));
    if (followsUnknown || this.#voters.length - known.length >= size) return null;
    const working = samples.filter(hasQuorum).length || Math.min(samples.length, size - 1);
    const quorum = quorumOf(this.#voters.length, working);
    return { ...always, quorum, hasLeader: false, commitP99Ms: null, decidedUpTo: null, isWaiting: false };
  }

  nodeVitals(one: NodeMoment): NodeVitals {
    const { node, sample, absence, alarms } = one;
    const text = `${node.name} ${absence?.text}.`;
    const condition = absence?.way === 'paused' ? 'nodeFrozen' : 'nodeDown';
    const isLed = this.#leader !== undefined && this.#voters.includes(one);
    return {
      absence: absence === null || absence.way === 'stopped' ? null : { condition, text: [text, text] },
      alarms,
      writePendingMs: absence === null ? this.#writePendingMs(node.memberSlot) : 0,
      isCutOff: isLed && sample !== null && !this.#follows(node.memberSlot),
    };
  }

  isInMaintenance(trouble: Trouble): boolean {
    const missing = this.#voters
      .filter(({ node }) => !this.#follows(node.memberSlot) || !this.#votes(node.memberSlot))
      .map(({ node }) => node.hostId);
    const holders = this.nodes.flatMap(({ sample }) => this.#at(sample?.inMaintenance ?? 0) ?? []);
    return holders.some(({ node }) => isOfMaintenance(trouble, node.hostId, missing));
  }

  #clients(): Vitals['clients'] {
    const service = recordedClientService(
      this.#voters.map(({ node, sample }) => ({ memberSlot: node.memberSlot, sample })),
    );
    const nameOf = (slot: number) => this.#at(slot)?.node.name ?? `member ${slot}`;
    return { ...service, reasons: service.findings.map((finding) => clientReason(finding, nameOf)) };
  }

  /** The leader hears it, and it hears the leader, as far as recorded. */
  #follows(slot: number): boolean {
    if (!this.#leader?.sample) return false;
    const { node, sample } = this.#leader;
    if (slot === node.memberSlot) return true;
    const patienceMs = Math.max(1000, 2 * this.#given.facts.electionTimeoutMs, sample.spanMs / 2);
    const isHeard = (this.#hearsay(slot)?.silentMs ?? Number.POSITIVE_INFINITY) <= patienceMs;
    return isHeard && (this.#at(slot)?.sample?.believedLeader ?? node.memberSlot) === node.memberSlot;
  }

  #votes(slot: number): boolean {
    if (this.#hearsay(slot)?.isDiskFull === 1 || stops(this.#at(slot)?.alarms ?? [], 'votes')) return false;
    return this.#writePendingMs(slot) < DISK_HANGS_AFTER_MS;
  }

  /** A node whose disk hangs may have lost its record of that. */
  #writePendingMs(slot: number): number {
    const told = this.#hearsay(slot);
    return this.#at(slot)?.sample?.longestSyncMs ?? (told?.heartbeats && !told.isDiskFull ? (told.syncMs ?? 0) : 0);
  }

  /** What the leader has measured of this member. */
  #hearsay(slot: number) {
    return this.#leader?.sample?.peers.find(({ memberSlot }) => memberSlot === slot);
  }

  #at(slot: number): NodeMoment | undefined {
    return this.nodes.find(({ node }) => node.memberSlot === slot);
  }

  #isVoter({ memberSlot }: { memberSlot: number }): boolean {
    return !this.#given.cluster.nodes.some((node) => node.memberSlot === memberSlot && node.standing !== 'voter');
  }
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
