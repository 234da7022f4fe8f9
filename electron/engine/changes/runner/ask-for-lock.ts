import type { LockResult } from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { failureOf } from '../../state/failures/failure.ts';

/**
 * Any member can ask for the maintenance lock. Tries those that work first, and among them `first`. The calls can be
 * repeated, so the next one also reads back a lost answer.
 */
export async function requestMaintenanceLock(
  { cluster, members, working }: ClusterStatus,
  call: (asked: MemberStatus) => Promise<LockResult>,
  first: (member: MemberStatus) => boolean,
): Promise<LockResult> {
  const rank = (one: MemberStatus) => 2 * Number(working.includes(one.memberSlot)) + Number(first(one));
  const problems: string[] = [];
  for (const asked of members.toSorted((a, b) => rank(b) - rank(a)))
    try {
      return await call(asked);
    } catch (error) {
      problems.push(failureOf(error).message);
    }
  return {
    kind: 'noAnswer',
    reason: `No node of ${cluster.name} can be queried. ${problems[0] ?? 'No node is running.'}`,
  };
}
