/** Finds out which node takes over after the leader has gone down. */
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { leaderMember } from '../../monitoring/status/cluster-status.ts';
import { closedRoleOf } from '../../monitoring/status/pair-status.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { describeLeaderChange, leaderChangeAfter, waitForStatus } from '../runner/follow.ts';
import { clusterStepName, type NodeActionContext } from './node-service.ts';

export async function awaitLeaderChange(
  port: NodeAccess,
  run: OperationRun,
  began: NodeActionContext,
  { withinMs = progressTimeoutsMs.election, effect = 'writes have stopped' } = {},
): Promise<string> {
  let sentence = ` No other node has become the leader${closedRoleOf(port.status(began.clusterId)) ? '' : `: ${effect}`}.`;
  await run.step(clusterStepName('Wait for a new leader'), async () => {
    const now = port.status(began.clusterId);
    const left = now.possiblyAlive.filter((slot) => slot !== began.member.memberSlot).length;
    if (left < now.quorumSize) return { state: 'skipped', detail: 'too few voters are left to elect another leader' };
    const wait = {
      clusterId: began.clusterId,
      timeoutMs: Math.min(withinMs, progressTimeoutsMs.election),
      signal: run.signal,
    };
    const status = await waitForStatus(port, wait, (now) =>
      now.leader !== null && now.leader.memberSlot !== began.member.memberSlot ? now : null,
    );
    if (status === null) return { state: 'unknown', detail: 'no other node has become the leader' };
    const leader = leaderMember(status);
    sentence = (await describeNewLeader(port, run, began)) || ` ${leader?.name ?? 'Another node'} is the leader.`;
    return { state: 'succeeded', detail: sentence.trim() };
  });
  return sentence;
}

/** A sentence that names the new leader, if this node was the leader. */
export async function describeNewLeader(
  port: NodeAccess,
  run: OperationRun,
  began: NodeActionContext,
): Promise<string> {
  if (!began.led) return '';
  const at = { clusterId: began.clusterId, sinceUnixMs: began.atUnixMs, signal: run.signal };
  return describeLeaderChange(port.status(began.clusterId), await leaderChangeAfter(port, at));
}
