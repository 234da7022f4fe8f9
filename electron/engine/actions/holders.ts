/** Which nodes can hold a fault now. */
import type { MemberPicture } from '../picture/picture.ts';
import type { Situation } from '../picture/situation.ts';

/** The members that run and can be asked can hold a fault; the others are idle. */
export function holdersOf(
  { hosts }: Situation,
  ends: readonly MemberPicture[],
): { holders: MemberPicture[]; idle: MemberPicture[] } {
  const holds = (member: MemberPicture) => member.alive === true && hosts.get(member.hostId)?.agentConnected === true;
  return { holders: ends.filter(holds), idle: ends.filter((member) => !holds(member)) };
}

/** Why a member cannot hold a fault now, as what is said of it: "is stopped". */
export function whyIdle({ hosts }: Situation, member: MemberPicture): string {
  if (member.service?.state === 'stopped') return 'is stopped';
  if (hosts.get(member.hostId)?.agentConnected !== true) return 'cannot be reached';
  if (member.pausedBy !== null) return 'is paused';
  if (member.disabledBy.some(({ disables }) => disables === 'process')) return 'is down because of an injected fault';
  return member.fresh ? 'does not answer' : 'is not reporting';
}
