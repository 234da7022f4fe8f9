/**
 * Derives from the observations which members are alive, which links are cut, which node serves as leader, and which
 * members work with it.
 */
import type { NodeSample, ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import {
  type StandbyReport,
  standbyReportIn,
  isClosedIn,
} from '../../../../cluster-node/shared/contract/clients/standby.ts';
import type { NodeEvidence } from '../../../../cluster-node/shared/judgement/evidence.ts';
import { type BelievedLeader, quorumStatusOf } from '../../../../cluster-node/shared/judgement/quorum.ts';
import type { NodeView } from '../../../contract/model/model.ts';
import { memberWithNewerCa } from '../../state/certificates/pure/keys-state.ts';
import { inNewestGeneration } from './generations.ts';
import { availabilityOf, CutLinks } from './links.ts';
import {
  isSilentMember,
  type MemberStatus,
  memberStatus,
  type MemberStanding,
  isVotingMember,
} from './member-status.ts';
import { nodeEvidenceOf } from './node-evidence.ts';
import { possiblyActiveFaults, type ObservedCluster } from './observed-cluster.ts';

export interface ClusterStatus extends ObservedCluster {
  readonly members: readonly MemberStatus[];
  /** The same members, as the judge sees them. */
  readonly evidence: readonly NodeEvidence[];
  /** Number of the newest known configuration. 0: none is known. */
  readonly configId: number;
  /** Voters of the newest known configuration. If none is known, all members. */
  readonly voters: readonly number[];
  readonly quorumSize: number;
  /** Links that active faults cut or may cut. */
  readonly cut: CutLinks;
  /** null: no recently observed node leads or knows a leader. */
  readonly leader: BelievedLeader | null;
  /** Member slots of voters that lead or follow, and vote. Without a leader, those that could. */
  readonly working: readonly number[];
  /**
   * Member slots of additional voters that only their peers report as working. They count for health, but not where an
   * action must be certain of the quorum.
   */
  readonly vouchedFor: readonly number[];
  /** Member slots of voters that are alive or whose state is unknown. */
  readonly possiblyAlive: readonly number[];
}

export function clusterStatusOf(all: ObservedCluster): ClusterStatus {
  const observed = inNewestGeneration(all);
  const configuration = newestConfiguration(observed);
  const members = observed.members.map((member) =>
    memberStatus(member, observed, standingOf(member.memberSlot, configuration)),
  );
  const voting = members.filter((member) => member.standing === 'voter');
  const voters = configuration?.voters ?? voting.map(slotOf);
  const evidence = members.map((member) => nodeEvidenceOf(member, observed));
  const { size, leader, working, vouchedFor } = quorumStatusOf({ voters, nodes: evidence });
  // Changes count only on nodes that follow the leader, even during an election.
  const following = voting.filter(
    (member) => working.includes(member.memberSlot) && (!leader || follows(member, leader)),
  );
  const cut = new CutLinks(possiblyActiveFaults(observed.faults).flatMap((fault) => fault.links));
  return {
    ...observed,
    // If the nodes reject this console's certificates, its probes say nothing about other clients.
    ...(memberWithNewerCa(members, observed.keys) && { consoleProbes: [] }),
    members,
    configId: configuration?.configId ?? 0,
    voters,
    quorumSize: size,
    cut,
    evidence,
    leader,
    working: leader === null && working.length === 0 ? largestGroup(voting, cut, size) : following.map(slotOf),
    vouchedFor,
    certificatesExpireAtUnixMs: firstExpiry(members, observed.certificatesExpireAtUnixMs),
    possiblyAlive: voting.filter((member) => member.alive !== false).map(slotOf),
  };
}

type Configuration = NodeSample['configuration'];

/** Also uses old observations, because configuration numbers only increase. */
export function newestConfiguration({ members, observations }: ObservedCluster): Configuration | null {
  const heard = members.flatMap(({ nodeId }) => observations.get(nodeId)?.sample?.configuration ?? []);
  return heard.reduce<Configuration | null>(
    (newest, one) => (one.configId > (newest?.configId ?? 0) ? one : newest),
    null,
  );
}

function standingOf(memberSlot: number, configuration: Configuration | null): MemberStanding {
  if (configuration === null || configuration.voters.includes(memberSlot)) return 'voter';
  return configuration.learners.includes(memberSlot) ? 'learner' : 'outside';
}

/** The nodes know the certificates that they use, and the console those that it hands to clients. */
function firstExpiry(members: readonly MemberStatus[], onConsole: number | null): number | null {
  const ends = [onConsole, ...members.map(({ sample }) => sample?.certificates.expireAtUnixMs ?? null)];
  const known = ends.filter((end) => end !== null);
  return known.length === 0 ? null : Math.min(...known);
}

function follows({ sample }: MemberStatus, leader: BelievedLeader): boolean {
  return sample?.believedLeader === leader.memberSlot && sample.leaderBallot === leader.ballot;
}

/** When no node reaches a quorum: the largest group of nodes that can communicate despite the injected faults. */
function largestGroup(voting: readonly MemberStatus[], cut: CutLinks, size: number): number[] {
  const alive = voting.filter(isVotingMember).map(slotOf);
  const { working } = availabilityOf({ alive, cut, size, leader: null });
  return working.length < size ? [...working] : [];
}

function slotOf(member: MemberStatus): number {
  return member.memberSlot;
}

/**
 * True if a quorum works with the leader, according to those nodes' own reports. null: it depends on voters that do not
 * report. Changes rely on this strict test, whereas the health verdict also weighs the peers' reports.
 */
export function isServing({ leader, working, members, voters, quorumSize }: ClusterStatus): boolean | null {
  const following = leader === null ? 0 : working.length;
  const unheard =
    voters.length - members.filter(({ standing, alive }) => standing === 'voter' && alive !== null).length;
  if (following >= quorumSize) return true;
  return following + unheard >= quorumSize ? null : false;
}

type Members = Pick<ClusterStatus, 'members'>;

export function memberById({ members }: Members, nodeId: string | null | undefined): MemberStatus | undefined {
  return members.find((member) => member.nodeId === nodeId);
}

export function memberBySlot({ members }: Members, slot: number | null | undefined): MemberStatus | undefined {
  return members.find((member) => member.memberSlot === slot);
}

/** null: no leader is known, or it is not one of the stored members. */
export function leaderMember(status: Pick<ClusterStatus, 'members' | 'leader'>): MemberStatus | null {
  return memberBySlot(status, status.leader?.memberSlot) ?? null;
}

export function memberNameLookup(status: ClusterStatus): (memberSlot: number) => string {
  return (slot) => memberBySlot(status, slot)?.name ?? `member ${slot}`;
}

function conditionOfService(service: ServiceState): NodeView['condition'] {
  return service.state === 'running' || service.state === 'restarting' ? 'starting' : service.state;
}

/** The node's condition, as one word for the screen. */
export function nodeConditionOf(member: MemberStatus, leader: BelievedLeader | null): NodeView['condition'] {
  const { service, sample } = member;
  if (service === null) return 'unknown';
  if (member.pausedBy !== null && service.state === 'running') return 'paused';
  if (sample === null && service.state === 'restarting' && member.disabledBy.length > 0) return 'stopped';
  if (sample === null) return isSilentMember(member) ? 'unknown' : conditionOfService(service);
  // A follower of the leader does not need to reach a quorum itself.
  if (!sample.quorumConnected && (leader === null || !follows(member, leader))) return 'minority';
  if (sample.role !== 'leader') return sample.role;
  // A node that has not yet noticed the higher ballot of a new leader no longer leads.
  return leader !== null && leader.memberSlot !== member.memberSlot ? 'follower' : 'leader';
}

/** The highest decided slot in recent samples. null: there are none. */
export function highestDecidedSlot(members: readonly MemberStatus[]): number | null {
  const heads = members.flatMap((member) => member.sample?.decidedUpTo ?? []);
  return heads.length === 0 ? null : Math.max(...heads);
}

/**
 * If the leader has heard a peer within this time, the two are compared by the leader's sample, not by two samples from
 * different times.
 */
const HEARD_RECENTLY_MS = 500;

/**
 * How many decided slots the member is behind the most advanced member. null: unknown. Hosts are sampled at different
 * times, and a busy cluster decides thousands of slots a second. So this uses the leader's view of its peers, which is
 * from a single sample, if possible. A new leader may itself be behind.
 */
export function slotsBehind(member: MemberStatus, status: ClusterStatus): number | null {
  if (member.sample === null) return null;
  const leading = leaderMember(status)?.sample;
  const heard = leading?.peers.filter(({ heardMsAgo }) => heardMsAgo !== null && heardMsAgo <= HEARD_RECENTLY_MS) ?? [];
  const atOnce = leading && heard.length > 0 ? [leading, ...heard] : [];
  const seen = atOnce.find((one) => one.memberSlot === member.memberSlot);
  if (seen) return Math.max(...atOnce.map(({ decidedUpTo }) => decidedUpTo)) - seen.decidedUpTo;
  const head = highestDecidedSlot(status.members) ?? member.sample.decidedUpTo;
  return Math.max(0, head - member.sample.decidedUpTo);
}

/** Sum over all nodes with a known rate. null: none is known. */
export function writesPerSecondOf(status: ClusterStatus): number | null {
  const rates = status.members.flatMap((member) => (member.sample ? (member.observation?.writesPerSecond ?? []) : []));
  return rates.length === 0 ? null : rates.reduce((sum, rate) => sum + rate, 0);
}

export function hostNameOf({ hosts }: Pick<ClusterStatus, 'hosts'>, { hostId }: { readonly hostId: string }): string {
  return hosts.get(hostId)?.name ?? hostId;
}

/** undefined: the cluster was never a standby, or no node reports. */
export function standbyReportOf({ members }: ClusterStatus): StandbyReport | undefined {
  return standbyReportIn(members.map(({ sample }) => sample?.serving));
}

/** 0: no node reports. */
export const highestRevisionOf = ({ members }: ClusterStatus) =>
  Math.max(0, ...members.map(({ sample }) => sample?.revision ?? 0));

export const isFrozenByStandby = ({ members }: ClusterStatus) => members.some(({ sample }) => sample?.serving.freeze);

export const isClosedToClients = ({ members }: ClusterStatus) =>
  isClosedIn(members.map(({ sample }) => sample?.serving));
