import type { MaintenanceLockResult } from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { failureOf } from '../../state/failures/failure.ts';

/**
 * Any member can request the maintenance lock. Tries working members first, beginning with `first`. The calls are
 * idempotent, so the next call also recovers the result of a lost reply.
 */
export async function requestMaintenanceLock(
  { cluster, members, working }: ClusterStatus,
  call: (asked: MemberStatus) => Promise<MaintenanceLockResult>,
  first: (member: MemberStatus) => boolean,
): Promise<MaintenanceLockResult> {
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
