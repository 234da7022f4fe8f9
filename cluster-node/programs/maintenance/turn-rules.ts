/** Whether a node may go down, by what the members have just answered. */
import {
  type Configuration,
  type Member,
  majorityOf,
  quorumSizesOf,
} from '../../shared/contract/cluster/configuration.ts';
import type { Turn, TurnRefusal } from '../../shared/contract/services/maintenance.ts';
import { formatDuration, listed, roughly } from '../../shared/contract/common/wording.ts';

/** The keys are member slots. */
export type Answers = ReadonlyMap<number, { readonly works: boolean; readonly turn: Turn | null }>;

interface Request {
  readonly cluster: string;
  readonly configuration: Configuration;
  readonly member: Member;
  readonly allowsDegraded: boolean;
  readonly isStop?: boolean | undefined;
}

export function refusalOf(
  { cluster, configuration, member, allowsDegraded, isStop }: Request,
  answers: Answers,
): TurnRefusal | null {
  const voters = configuration.members.filter(({ role }) => role === 'voter');
  const others = voters.filter(({ nodeId }) => nodeId !== member.nodeId);
  const { phase1, phase2 } = quorumSizesOf(configuration);
  const needed = Math.max(phase1, phase2, majorityOf(voters.length));
  const loses = `${cluster} would lose its quorum without ${member.name}`;
  if (others.length < needed) return { kind: 'tooFewVoters', reason: `${loses}: it has no voter to spare.` };

  const rival = turnsIn(answers).find(({ nodeId }) => nodeId !== member.nodeId);
  const held = rival && heldBy(rival, { cluster, configuration });
  // A stop may be accepted beside a maintenance, so it must hear first whether the quorum remains.
  if (held && (!isStop || rival.isStop)) return held;

  const missing = others.filter(({ memberSlot }) => !answers.get(memberSlot)?.works);
  const why = listed(missing.map((one) => sayMissing(one, answers)));
  const idle = isStop && { isIdle: !answers.get(member.memberSlot)?.works };
  if (others.length - missing.length < needed) return { kind: 'wouldLoseQuorum', reason: `${loses}: ${why}.`, ...idle };
  if (held) return { ...held, inMaintenance: rival.nodeId };
  if (missing.length > 0 && !allowsDegraded)
    return { kind: 'degraded', reason: `${cluster} is already missing a node: ${why}.` };
  return null;
}

function heldBy(rival: Turn, { cluster, configuration }: Pick<Request, 'cluster' | 'configuration'>): TurnRefusal {
  const holder = configuration.members.find(({ nodeId }) => nodeId === rival.nodeId);
  const name = holder ? `${holder.name} (${holder.address})` : rival.nodeId;
  const state = rival.isStop
    ? 'is being stopped or restarted'
    : `is in maintenance, for up to ${formatDuration(roughly(rival.remainingMs))} more`;
  return { kind: 'held', reason: `${name} of ${cluster} ${state}.` };
}

export function turnsIn(answers: Answers): Turn[] {
  return [...answers.values()].flatMap(({ turn }) => turn ?? []);
}

/** Without a quorum, even a sound node cannot show that it has caught up. */
export function sayNotLevel(member: Member, { members }: Configuration, answers: Answers): string {
  const voters = members.filter(({ role }) => role === 'voter');
  const silent = voters.filter(({ memberSlot }) => !answers.has(memberSlot));
  if (voters.length - silent.length >= majorityOf(voters.length)) return sayMissing(member, answers);
  return `${member.name} cannot catch up without a quorum: ${listed(silent.map((one) => sayMissing(one, answers)))}`;
}

function sayMissing({ name, memberSlot }: Member, answers: Answers): string {
  return `${name} ${answers.has(memberSlot) ? 'is behind or unhealthy' : 'does not respond'}`;
}
