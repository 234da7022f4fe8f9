/**
 * Every planned stop, restart or kill runs here: check the consent again, take the maintenance lock, stop, release the
 * lock. The engine's observations are always a little old, so the nodes have the last word: they grant the lock only
 * while the other voters are a quorum, and to one node at a time.
 */
import {
  NODE_STOP_LOCK_TTL_MS,
  MAINTENANCE_CALL_TIMEOUT_MS,
  type MaintenanceLockRefusal,
} from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, hostNameOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { requestMaintenanceLock } from './ask-for-lock.ts';
import { needsEveryVoter } from './consent.ts';
import { awaitHostReports, waitForStatus, memberOf } from './follow.ts';
import {
  maintenanceConflict,
  canSpareNode,
  isStopVerdictFinal,
  obstacleToStop,
  type PlannedNodeStop,
  staysWithoutQuorum,
} from './stop-obstacles.ts';
import { waitWhileProgressing, NodeProgressMonitor } from './progress-monitor.ts';

export type NodeStopRequest = PlannedNodeStop & { readonly signal: AbortSignal };

/** Longer than the lifetime of a maintenance lock that a killed console left behind. */
const FREE_WITHIN_MS = NODE_STOP_LOCK_TTL_MS + 5000;
const ASK_AGAIN_MS = 250;
const LATE_ANSWERS = 3;

/**
 * Runs `work`, which must stop the node first and may then wait until it is back. Throws FailureError
 * `consentOutdated`, `wouldLoseQuorum` and `busy` without running it.
 */
export async function stopVoter<T>(port: NodeAccess, stop: NodeStopRequest, work: () => Promise<T>): Promise<T> {
  const lockId = await admit(port, stop);
  try {
    return await work();
  } finally {
    if (lockId !== undefined) await release(port, stop, lockId);
  }
}

/** The engine's part of the check. Call it before work that only a stop would need, such as a hand-over. */
export async function checkNodeCanStop(port: NodeAccess, stop: NodeStopRequest): Promise<ClusterStatus> {
  const { clusterId } = stop.consent;
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.election, signal: stop.signal };
  const status =
    (await waitWhileProgressing(port, wait, (now) => (isStopVerdictFinal(stop, now) ? now : null))) ??
    port.status(clusterId);
  const obstacle = obstacleToStop(stop, status);
  if (obstacle !== null) throw obstacle;
  return status;
}

/** Returns the id of the lock to release afterwards, if there is one. */
async function admit(port: NodeAccess, stop: NodeStopRequest): Promise<string | undefined> {
  const { nodeId, consent, signal } = stop;
  const { clusterId } = consent;
  const watch = new NodeProgressMonitor(port.status(clusterId));
  let sinceUnixMs = port.clock();
  for (let lateAnswers = 0; ;) {
    const status = await checkNodeCanStop(port, stop);
    const { standing, memberSlot } = memberOf(status, nodeId);
    if (standing !== 'voter' || needsEveryVoter(status) || staysWithoutQuorum(status)) return undefined;
    if (consent.outage && !canSpareNode(status, nodeId)) return undefined;
    const askedAtUnixMs = port.clock();
    const result = await ask(status, nodeId, (asked) =>
      port.agents.call(asked.hostId, 'takeTurn', {
        ...about(asked, nodeId),
        forMs: NODE_STOP_LOCK_TTL_MS,
        allowsDegraded: true,
        isStop: true,
      }),
    );
    if (result.kind === 'done') {
      // If the console was suspended meanwhile, the lock may already have expired.
      const isLate = port.clock() - askedAtUnixMs > NODE_STOP_LOCK_TTL_MS / 2 && !consent.outage;
      // A node in maintenance keeps its lock.
      if (!isLate) return result.isChanged ? result.turnId : undefined;
      if (++lateAnswers < LATE_ANSWERS) continue;
      throw refusedByNodes(stop, status, { kind: 'noAnswer', reason: 'Their responses are too slow to rely on.' });
    }
    if (consent.outage) return undefined;
    // With too few voters, another console may have just removed a voter.
    if (result.kind === 'noAnswer' || result.kind === 'tooFewVoters') return checkOnNews(port, stop);
    if (result.inMaintenance !== undefined) {
      const obstacle = maintenanceConflict(stop, status, result.inMaintenance);
      if (obstacle !== null) throw obstacle;
      return undefined;
    }
    // The stop is harmless if both the nodes and the engine see that this node does not serve.
    if (result.isIdle && (status.leader === null || !status.working.includes(memberSlot))) return undefined;
    if (watch.hasProgressed(status)) sinceUnixMs = port.clock();
    const patienceMs = result.kind === 'held' ? FREE_WITHIN_MS : progressTimeoutsMs.election;
    if (port.clock() - sinceUnixMs >= patienceMs)
      throw refusedByNodes(stop, await checkNodeCanStop(port, stop), result);
    await waitForStatus(port, { clusterId, timeoutMs: ASK_AGAIN_MS, signal }, () => null);
  }
}

/** If the nodes cannot grant the lock, decide from samples that are taken after this call. */
async function checkOnNews(port: NodeAccess, stop: NodeStopRequest): Promise<undefined> {
  const { consent, signal } = stop;
  if (consent.outage) return;
  const sinceUnixMs = port.clock();
  const isNews = ({ fresh, observation }: MemberStatus) => !fresh || (observation?.observedAtUnixMs ?? 0) > sinceUnixMs;
  await awaitHostReports(port, { ...consent, signal }, ({ members }) => members.every(isNews));
  await checkNodeCanStop(port, stop);
}

/** If this fails, the lock expires. */
async function release(port: NodeAccess, { nodeId, consent }: NodeStopRequest, turnId: string): Promise<void> {
  await ask(port.status(consent.clusterId), nodeId, (asked) =>
    port.agents.call(asked.hostId, 'releaseTurn', { ...about(asked, nodeId), isForced: true, turnId }),
  );
}

/** Asks only live nodes, because a call to any other node would just time out. */
function ask(status: ClusterStatus, nodeId: string, call: Parameters<typeof requestMaintenanceLock>[1]) {
  const members = status.members.filter(({ alive }) => alive);
  return requestMaintenanceLock({ ...status, members }, call, (one) => one.nodeId !== nodeId);
}

function about(asked: MemberStatus, forNodeId: string) {
  return { nodeId: asked.nodeId, forNodeId, timeoutMs: MAINTENANCE_CALL_TIMEOUT_MS } as const;
}

function refusedByNodes(
  { nodeId, verb }: PlannedNodeStop,
  status: ClusterStatus,
  refusal: MaintenanceLockRefusal,
): FailureError {
  const member = memberOf(status, nodeId);
  const isHeld = refusal.kind === 'held';
  return new FailureError({
    kind: isHeld ? 'busy' : 'wouldLoseQuorum',
    host: hostNameOf(status, member),
    message: `The nodes do not allow this console to ${verb} ${member.name} now. ${refusal.reason}`,
    nextStep: `${isHeld ? 'Wait until that operation has finished' : 'Bring back the nodes that are not working'}, then run this again.`,
    remedies: [{ kind: 'showStatus', cluster: status.cluster.name }],
  });
}
