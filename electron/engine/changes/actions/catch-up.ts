/** Waits for a started node to catch up with the others. */

import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { awaitCatchUp } from '../runner/catch-up.ts';
import type { ChangeOutcome } from '../runner/change.ts';
import { catchUpTargetSlot } from '../runner/follow.ts';
import { describeNewLeader } from './next-leader.ts';
import { type NodeActionContext, hostStepName } from './node-service.ts';

/**
 * Waits until the node has reached the slot that the others had decided. Reports how long that took, or how far it got.
 */
export async function waitForNodeCatchUp(
  port: NodeAccess,
  run: OperationRun,
  at: { began: NodeActionContext; exceptPid: number | null; what: string },
): Promise<ChangeOutcome> {
  const { began } = at;
  const { name } = began.member;
  let outcome: ChangeOutcome = '';
  await run.step(hostStepName(began, 'Catch up'), async (report) => {
    const head = Math.max(began.head, catchUpTargetSlot(port.status(began.clusterId)));
    const since = port.clock();
    const isPointless = (status: ClusterStatus) => lacksQuorum(status, port.clock() - since);
    const level = await awaitCatchUp(port, {
      ...began,
      head,
      exceptPid: at.exceptPid,
      signal: run.signal,
      report,
      isPointless,
    });
    if (level.kind === 'pointless') {
      const { members } = port.status(began.clusterId);
      const running = members.filter((member) => member.alive).length;
      const waits = `is waiting for a quorum: ${running} of ${members.length} nodes are running`;
      outcome = `${name} ${at.what}; it ${waits}.`;
      return { state: 'skipped', detail: waits };
    }
    if ('why' in level) {
      const sentence = `${name} ${at.what}, but ${level.why}.`;
      outcome = { state: 'unknown', outcome: sentence };
      return { state: 'unknown', detail: sentence };
    }
    const seconds = ((port.clock() - began.atUnixMs) / 1000).toFixed(1);
    outcome = `${name} ${at.what}; it caught up with the others after ${seconds} s.${await describeNewLeader(port, run, began)}`;
    return { state: 'succeeded', detail: `applied up to slot ${level.appliedUpTo}` };
  });
  return outcome;
}

/** True if fewer voters than a quorum are known to be running, and silent hosts have had time to report. */
function lacksQuorum(status: ClusterStatus, waitedMs: number): boolean {
  if (status.possiblyAlive.length < status.quorumSize) return true;
  const running = status.members.filter((member) => member.alive).length;
  return running < status.quorumSize && waitedMs > progressTimeoutsMs.reports;
}
