/** Which nodes can hold a fault now. */
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { ObservedCluster } from '../../monitoring/status/observed-cluster.ts';

/** Splits members into `holders`, which are running and reachable and so can apply a fault, and the `idle` rest. */
export function splitFaultTargets(
  { hosts }: ObservedCluster,
  ends: readonly MemberStatus[],
): { holders: MemberStatus[]; idle: MemberStatus[] } {
  const holds = (member: MemberStatus) => member.alive === true && hosts.get(member.hostId)?.agentConnected === true;
  return { holders: ends.filter(holds), idle: ends.filter((member) => !holds(member)) };
}

/** Why a member cannot apply a fault now, as a predicate: "is stopped". */
export function whyCannotInject({ hosts }: ObservedCluster, member: MemberStatus): string {
  if (member.service?.state === 'stopped') return 'is stopped';
  if (hosts.get(member.hostId)?.agentConnected !== true) return 'cannot be reached';
  if (member.pausedBy !== null) return 'is paused';
  if (member.disabledBy.some(({ disables }) => disables === 'process')) return 'is down because of an injected fault';
  return member.fresh ? 'does not respond' : 'is not reporting';
}
