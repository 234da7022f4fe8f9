/** Waits for a started node to catch up with the others. */

import { formatDuration } from '../../../cluster-node/contract/wording.ts';
import type { OperationRun } from '../operations/operations.ts';
import type { ClusterStatus, MemberStatus } from '../status/cluster-status.ts';
import type { Outcome } from './action-kind.ts';
import { follow, headNow, isLevel, memberOf } from './follow.ts';
import { newLeader } from './next-leader.ts';
import type { NodePort } from './node-port.ts';
import { type Began, onHost } from './node-service.ts';

/** How long to wait for a node to catch up. After that, the operation reports how far it got. */
const LEVEL_WITHIN_MS = 60_000;
/** How long to wait for a host that has not reported yet. Right after the engine starts, none has. */
export const HEARD_WITHIN_MS = 5000;

/**
 * Waits until the node has reached the slot that the others had decided. Reports how long that took, or how far it got.
 */
export async function catchUp(
  port: NodePort,
  run: OperationRun,
  at: { began: Began; exceptPid: number | null; what: string },
): Promise<Outcome> {
  const { began } = at;
  const { name } = began.member;
  let outcome: Outcome = '';
  await run.step(onHost(began, 'Catch up'), async () => {
    const head = Math.max(began.head, headNow(port.status(began.clusterId)));
    const wait = { clusterId: began.clusterId, timeoutMs: LEVEL_WITHIN_MS, signal: run.signal };
    const since = port.clock();
    const level = await follow(port, wait, (status) => {
      const member = memberOf(status, began.nodeId);
      if (isLevel(member, { head, exceptPid: at.exceptPid })) return member;
      const isNew = member.sample !== null && member.sample.pid !== at.exceptPid;
      return isNew && lacksQuorum(status, port.clock() - since) ? 'too few' : null;
    });
    if (level === 'too few') {
      const { members } = port.status(began.clusterId);
      const running = members.filter((member) => member.alive).length;
      const waits = `waits for a quorum: ${running} of ${members.length} nodes are running`;
      outcome = `${name} ${at.what}; it ${waits}.`;
      return { state: 'skipped', detail: waits };
    }
    if (level === null) {
      const status = port.status(began.clusterId);
      const member = memberOf(status, began.nodeId);
      const sentence = `${name} ${at.what}, but has not caught up after ${formatDuration(LEVEL_WITHIN_MS)}: ${sayDistance(member, head)}.`;
      outcome = { state: 'unknown', outcome: sentence };
      return { state: 'unknown', detail: sentence };
    }
    const seconds = ((port.clock() - began.atUnixMs) / 1000).toFixed(1);
    outcome = `${name} ${at.what}; it caught up with the others after ${seconds} s.${await newLeader(port, run, began)}`;
    return { state: 'succeeded', detail: `decided up to ${level.sample?.decidedUpTo ?? head}` };
  });
  return outcome;
}

/** True if fewer voters than a quorum are known to be running, and silent hosts have had time to report. */
function lacksQuorum(status: ClusterStatus, waitedMs: number): boolean {
  if (status.possiblyAlive.length < status.quorumSize) return true;
  const running = status.members.filter((member) => member.alive).length;
  return running < status.quorumSize && waitedMs > HEARD_WITHIN_MS;
}

function sayDistance(member: MemberStatus, head: number): string {
  if (!member.fresh) return 'it is not reporting';
  if (member.sample === null) return `its service is ${member.service?.state ?? 'unknown'} and it does not answer`;
  if (!member.sample.quorumConnected) return 'it cannot reach a quorum';
  return `decided up to ${member.sample.decidedUpTo} of ${head}`;
}
