/** Decides from the members' latest replies whether a node may go down. */
import {
  type Configuration,
  type Member,
  majorityOf,
  quorumSizesOf,
} from '../../shared/contract/cluster/configuration.ts';
import type { MaintenanceLock, MaintenanceLockRefusal } from '../../shared/contract/services/maintenance.ts';
import { formatDuration, formatList, roundDuration } from '../../shared/contract/common/wording.ts';

/** The keys are member slots. */
export type MaintenanceLockReplies = ReadonlyMap<
  number,
  { readonly works: boolean; readonly obstacle?: string | undefined; readonly turn: MaintenanceLock | null }
>;

interface Request {
  readonly cluster: string;
  readonly configuration: Configuration;
  readonly member: Member;
  readonly allowsDegraded: boolean;
  readonly isStop?: boolean | undefined;
}

export function maintenanceLockRefusalOf(
  { cluster, configuration, member, allowsDegraded, isStop }: Request,
  answers: MaintenanceLockReplies,
): MaintenanceLockRefusal | null {
  const voters = configuration.members.filter(({ role }) => role === 'voter');
  const others = voters.filter(({ nodeId }) => nodeId !== member.nodeId);
  const { phase1, phase2 } = quorumSizesOf(configuration);
  const needed = Math.max(phase1, phase2, majorityOf(voters.length));
  const loses = `${cluster} would lose its quorum without ${member.name}`;
  if (others.length < needed) return { kind: 'tooFewVoters', reason: `${loses}: it has no voter to spare.` };

  const rival = heldMaintenanceLocksIn(answers).find(({ nodeId }) => nodeId !== member.nodeId);
  const held = rival && heldBy(rival, { cluster, configuration });
  // A stop may be allowed during another node's maintenance, so in that case check the quorum before reporting the lock.
  if (held && (!isStop || rival.isStop)) return held;

  const missing = others.filter(({ memberSlot }) => !answers.get(memberSlot)?.works);
  const why = formatList(missing.map((one) => describeMissing(one, answers)));
  const idle = isStop && { isIdle: !answers.get(member.memberSlot)?.works };
  if (others.length - missing.length < needed) return { kind: 'wouldLoseQuorum', reason: `${loses}: ${why}.`, ...idle };
  if (held) return { ...held, inMaintenance: rival.nodeId };
  if (missing.length > 0 && !allowsDegraded)
    return { kind: 'degraded', reason: `${cluster} is already missing a node: ${why}.` };
  return null;
}

function heldBy(
  rival: MaintenanceLock,
  { cluster, configuration }: Pick<Request, 'cluster' | 'configuration'>,
): MaintenanceLockRefusal {
  const holder = configuration.members.find(({ nodeId }) => nodeId === rival.nodeId);
  const name = holder ? `${holder.name} (${holder.address})` : rival.nodeId;
  const state = rival.isStop
    ? 'is being stopped or restarted'
    : `is in maintenance, for up to ${formatDuration(roundDuration(rival.remainingMs))} more`;
  return { kind: 'held', reason: `${name} of ${cluster} ${state}.` };
}

export function heldMaintenanceLocksIn(answers: MaintenanceLockReplies): MaintenanceLock[] {
  return [...answers.values()].flatMap(({ turn }) => turn ?? []);
}

/** Explains why a member is not in sync. A missing quorum comes first: without it, even a healthy node cannot catch up. */
export function describeNotInSync(member: Member, { members }: Configuration, answers: MaintenanceLockReplies): string {
  const voters = members.filter(({ role }) => role === 'voter');
  const silent = voters.filter(({ memberSlot }) => !answers.has(memberSlot));
  if (voters.length - silent.length >= majorityOf(voters.length)) return describeMissing(member, answers);
  return `${member.name} cannot catch up without a quorum: ${formatList(silent.map((one) => describeMissing(one, answers)))}`;
}

function describeMissing({ name, memberSlot }: Member, answers: MaintenanceLockReplies): string {
  const answer = answers.get(memberSlot);
  return `${name} ${answer ? (answer.obstacle ?? 'is behind or unhealthy') : 'does not respond'}`;
}
