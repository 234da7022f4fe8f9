/** Shared by the actions on one node: finds the node, checks that its host answers, and predicts the effect of its loss. */
import type { NodeView } from '../../contract/model.ts';
import { type Advice, failureAsAdvice, joined } from '../status/advice.ts';
import { type Course, courseNow, outlookAt } from '../status/connectivity.ts';
import { conditionOf, type MemberPicture, type Picture } from '../status/cluster-status.ts';
import { listed } from '../status/wording.ts';
import type { Draft } from './draft.ts';

/** Time until a restarted node answers: its runtime starts, and it reads its log. */
const RESTART_MS = 1500;

/** Builds the draft for a node of the cluster. Refuses if there is no such node. */
export function onNode(picture: Picture, nodeId: string, draft: (member: MemberPicture) => Draft): Draft {
  const member = picture.members.find((one) => one.nodeId === nodeId);
  return member ? draft(member) : refused(picture, noSuchNode(picture, nodeId));
}

export function noSuchNode(picture: Picture, nodeId: string): string {
  return `There is no node ${nodeId} in ${picture.situation.cluster.name}.`;
}

export function refused(picture: Picture, reason: string): Draft {
  const after = courseNow(picture);
  return { refusals: [reason], warnings: [], runs: [], after, interruptionMs: 0, quorumBackMs: null, undo: null };
}

export function nameOf({ members }: Picture, nodeId: string): string {
  return members.find((member) => member.nodeId === nodeId)?.name ?? nodeId;
}

/** Nodes that were last observed in one of these conditions. */
export function nodesThatAre({ members, leader }: Picture, ...conditions: NodeView['condition'][]): MemberPicture[] {
  return members.filter((member) => conditions.includes(conditionOf(member, leader)));
}

/** Nodes that run, or of which nothing is known. */
export function nodesNotDown(picture: Picture): MemberPicture[] {
  const down = nodesThatAre(picture, 'stopped', 'failed');
  return picture.members.filter((member) => !down.includes(member));
}

/** Time until a restarted node has caught up. */
export function backMs(picture: Picture): number {
  return RESTART_MS + picture.situation.cluster.electionTimeoutMs;
}

export function backSeconds(picture: Picture): number {
  return Math.ceil(backMs(picture) / 1000);
}

/** How long writes stop if this node stops: not at all for a follower, one election for the leader. */
export function interruptionMs(picture: Picture, member: MemberPicture): number {
  return picture.leader?.memberSlot === member.memberSlot ? electionMs(picture) : 0;
}

export function electionMs(picture: Picture): number {
  const { electionTimeoutMs, heartbeatMs } = picture.situation.cluster;
  return electionTimeoutMs + heartbeatMs;
}

export function leaderWarning(picture: Picture, member: MemberPicture, after: Course): string[] {
  if (picture.leader?.memberSlot !== member.memberSlot) return [];
  const candidates = outlookAt(after, picture.quorumSize).candidates;
  const names = picture.members.filter((one) => candidates.includes(one.memberSlot)).map((one) => one.name);
  if (names.length === 0) return [];
  return [`${member.name} leads. Writes stop for about ${electionMs(picture)} ms, until ${listed(names, 'or')} leads.`];
}

export function goneFrom(course: Course, memberSlot: number): Course {
  return {
    ...course,
    alive: without(course.alive, memberSlot),
    unheard: without(course.unheard, memberSlot),
    leader: course.leader === memberSlot ? null : course.leader,
  };
}

function without(memberSlots: readonly number[], gone: number): number[] {
  return memberSlots.filter((one) => one !== gone);
}

export function unaskable(picture: Picture, member: MemberPicture): Advice[] {
  const host = picture.situation.hosts.get(member.hostId);
  if (host?.agentConnected) return [];
  const refusal = `${host?.name ?? member.hostId} cannot be reached now, so nothing can be done to ${member.name} on it.`;
  return [host?.failure ? joined([refusal, failureAsAdvice(host.failure)]) : refusal];
}

/** The line that says what is run on a member's host. */
export function runsOn(picture: Picture, member: MemberPicture, what: string): Draft['runs'][number] {
  return { host: picture.situation.hosts.get(member.hostId)?.name ?? member.hostId, what };
}
