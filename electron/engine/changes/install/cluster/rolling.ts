/**
 * Restarts running nodes one by one while the cluster keeps working. Followers come first, and the leader last, after
 * it has handed over. The next node waits until the previous one has caught up. If a node does not recover, all nodes
 * get their previous files back, and those that the quorum can spare are restarted with them.
 */
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { Consent } from '../../../../contract/changes/consent.ts';
import { inRestartOrder } from '../../../../shared/restart-order.ts';
import type { NodeAccess } from '../../../monitoring/live/node-port.ts';
import { type ClusterStatus, memberBySlot } from '../../../monitoring/status/cluster-status.ts';
import { isCutByFault } from '../../../monitoring/status/node-words.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { asNextStep } from '../../../state/failures/pure/advice.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import type { StoredMember } from '../../../state/store/records.ts';
import { leaderSuccessorOf, runFailover } from '../../actions/hand-over.ts';
import { awaitCatchUp, requireCatchUp } from '../../runner/catch-up.ts';
import { consentOf, needsEveryVoter } from '../../runner/consent.ts';
import { waitForStatus, catchUpTargetSlot, memberOf } from '../../runner/follow.ts';
import { canSpareNode, healFirstAdvice, staysWithoutQuorum } from '../../runner/stop-obstacles.ts';
import { checkNodeCanStop, type NodeStopRequest, stopVoter } from '../../runner/stop-voter.ts';
import { waitWhileProgressing } from '../../runner/progress-monitor.ts';

/** Number of unexpected changes of leader before the operation fails. */
const HAND_OVERS = 10;

export interface NodeRestart {
  readonly member: StoredMember;
  readonly host: { readonly hostId: string; readonly name: string };
  /** Throws FailureError. */
  readonly restart: () => Promise<void>;
  /** Restores the previous files, and returns how to restart the node with them. null: there are none. Throws FailureError. */
  readonly goBack: () => Promise<(() => Promise<void>) | null>;
}

export interface RollingRestart {
  readonly clusterId: string;
  readonly nodes: readonly NodeRestart[];
  /** If omitted, an outage is accepted only if the quorum needs every voter. */
  readonly consent?: Consent | undefined;
  /** Member slots of the nodes whose hosts were found not to answer. */
  readonly away?: readonly number[];
}

/** What the restarts of one operation share. */
type Restarts = Omit<NodeStopRequest, 'nodeId'>;

/**
 * Before each restart, may throw the errors of `stopVoter` or FailureError `cutByFault`. Also throws FailureError
 * `notLevel` and the errors of the restart itself.
 */
export async function runRollingRestart(port: NodeAccess, rolling: RollingRestart, run: OperationRun): Promise<void> {
  const { clusterId, away } = rolling;
  const restarted: NodeRestart[] = [];
  const left = [...rolling.nodes];
  let found = await leaderAwaited(port, clusterId, run);
  const consent = rolling.consent ?? consentOf(found, { outage: needsEveryVoter(found) });
  const restarts: Restarts = { verb: 'restart', consent, away, signal: run.signal };
  try {
    for (let lost = 0; left.length > 0;) {
      run.signal.throwIfAborted();
      const node = next(found, left);
      const stop = { ...restarts, nodeId: node.member.nodeId };
      // Even if an outage was accepted, waiting for a node that is about to recover can avoid it.
      if (consent.outage && !needsEveryVoter(found))
        await checkNodeCanStop(port, { ...stop, consent: { ...consent, outage: false } }).catch(() => undefined);
      const status = await checkNodeCanStop(port, stop);
      if (isKeptOut(status, node)) throw cutByFault(status, node);
      // If the leader has changed meanwhile, another node may be next.
      if (await handOver(port, { stop, isLast: ++lost === HAND_OVERS }, run)) {
        lost = 0;
        await stopVoter(port, stop, () => {
          left.splice(left.indexOf(node), 1);
          restarted.push(node);
          return restart(port, { clusterId, node }, run);
        });
      }
      if (left.length > 0) found = await leaderAwaited(port, clusterId, run);
    }
  } catch (error) {
    if (run.signal.aborted) throw error;
    throw await allBack(port, { restarts, restarted, left, error }, run);
  }
}

/** Returns the status once it shows a leader, or once there is no point in waiting for a leader. */
async function leaderAwaited(port: NodeAccess, clusterId: string, { signal }: OperationRun): Promise<ClusterStatus> {
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.election, signal };
  const status = await waitWhileProgressing(port, wait, (now) =>
    now.leader !== null || staysWithoutQuorum(now) ? now : null,
  );
  return status ?? port.status(clusterId);
}

function next({ working, leader }: ClusterStatus, left: readonly NodeRestart[]): NodeRestart {
  const [node] = inRestartOrder(left, ({ member: { memberSlot } }) => ({
    works: working.includes(memberSlot),
    leads: memberSlot === leader?.memberSlot,
  }));
  if (node === undefined) throw new RangeError('no node is left');
  return node;
}

/** Hands leadership over if the node leads and can be spared. Returns false if the leader has changed meanwhile. */
async function handOver(
  port: NodeAccess,
  at: { stop: NodeStopRequest; isLast: boolean },
  run: OperationRun,
): Promise<boolean> {
  const {
    nodeId,
    consent: { clusterId },
  } = at.stop;
  const status = port.status(clusterId);
  const { memberSlot } = memberOf(status, nodeId);
  const heir = leaderSuccessorOf(status, memberSlot);
  if (status.leader?.memberSlot !== memberSlot || !heir || !canSpareNode(status, nodeId)) return true;
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.election, signal: run.signal };
  try {
    await runFailover(port, run, { clusterId, target: heir.nodeId });
    return true;
  } catch (error) {
    const hasMoved = error instanceof FailureError && ['notLeader', 'transferFailed'].includes(error.failure.kind);
    if (at.isLast || !hasMoved) throw error;
    // The current samples predate the hand-over, so wait for newer samples that show the leader.
    await waitForStatus(port, wait, (now) => (isHeardAgain(now, status, memberSlot) ? now : null));
    return false;
  }
}

/** True if the node has sent a new sample, or others follow another leader. */
function isHeardAgain(now: ClusterStatus, before: ClusterStatus, memberSlot: number): boolean {
  const heardAt = (status: ClusterStatus) => memberBySlot(status, memberSlot)?.observation?.observedAtUnixMs ?? 0;
  return heardAt(now) > heardAt(before) || now.leader?.ballot !== before.leader?.ballot;
}

/**
 * True if writes stop anyway: with one or two voters, no node can be missing, and without a leader, there are no
 * writes.
 */
function isUnavoidable(status: ClusterStatus): boolean {
  return needsEveryVoter(status) || status.leader === null;
}

/** True if the node is cut off from its peers, so that it would not recover with either the old or the new files. */
function isKeptOut(status: ClusterStatus, { member: { memberSlot, nodeId } }: NodeRestart): boolean {
  // An injected fault is known shortly before its effect appears in the node's samples.
  const reached = status.voters.filter((other) => status.cut.bothDirections(memberSlot, other));
  if (reached.length < status.quorumSize) return true;
  return !status.working.includes(memberSlot) && isCutByFault(memberOf(status, nodeId), status);
}

function cutByFault(status: ClusterStatus, { member, host }: NodeRestart): FailureError {
  return new FailureError({
    kind: 'cutByFault',
    host: host.name,
    message: `An injected fault cuts ${member.name} off from the other nodes, so Synod would be unable to verify that it works after a restart.`,
    ...asNextStep(healFirstAdvice(status)),
  });
}

async function restart(
  port: NodeAccess,
  at: { clusterId: string; node: NodeRestart },
  run: OperationRun,
): Promise<void> {
  const { clusterId, node } = at;
  const before = port.status(clusterId);
  const exceptPid = memberOf(before, node.member.nodeId).service?.pid ?? null;
  const head = catchUpTargetSlot(before);
  await node.restart();
  await run.step({ ...node.host, host: node.host.name, step: 'Catch up' }, async (report) => {
    const wanted = { clusterId, nodeId: node.member.nodeId, head, exceptPid, report, signal: run.signal };
    try {
      return await requireCatchUp(port, { ...wanted, isPointless: isUnavoidable }, 'was restarted');
    } catch (error) {
      const status = port.status(clusterId);
      throw !run.signal.aborted && isKeptOut(status, node) ? cutByFault(status, node) : error;
    }
  });
}

/** Undoes the restarts in reverse order. Returns the original failure, extended by the rollback's result. */
async function allBack(
  port: NodeAccess,
  at: { restarts: Restarts; restarted: readonly NodeRestart[]; left: readonly NodeRestart[]; error: unknown },
  run: OperationRun,
): Promise<FailureError> {
  const failure = failureOf(at.error);
  const back: string[] = [];
  const needed: string[] = [];
  const failed: string[] = [];
  for (const node of [...at.restarted.toReversed(), ...at.left]) {
    const { name, nodeId } = node.member;
    try {
      const again = await node.goBack();
      if (again === null) continue;
      const isBack =
        !at.restarted.includes(node) || (await restartBack(port, { stop: { ...at.restarts, nodeId }, again }, run));
      (isBack ? back : needed).push(name);
    } catch (error) {
      failed.push(`${name} (${failureOf(error).message})`);
    }
  }
  const said = [
    back.length > 0 ? ` The previous files of ${back.join(', ')} were restored.` : '',
    needed.length > 0
      ? ` The previous files of ${formatList(needed)} were also restored, but take effect only with a restart, which could stop writes now.`
      : '',
    failed.length > 0 ? ` The rollback failed on ${failed.join(', ')}.` : '',
  ];
  return new FailureError({ ...failure, message: `${failure.message}${said.join('')}` }, { cause: at.error });
}

/** Returns false if the node may not be stopped. */
async function restartBack(
  port: NodeAccess,
  { stop, again }: { stop: NodeStopRequest; again: () => Promise<void> },
  run: OperationRun,
): Promise<boolean> {
  const {
    nodeId,
    consent: { clusterId },
  } = stop;
  const before = port.status(clusterId);
  const { service } = memberOf(before, nodeId);
  let isStopped = false;
  const work = async () => {
    isStopped = true;
    await again();
    await awaitCatchUp(port, {
      clusterId,
      nodeId,
      head: catchUpTargetSlot(before),
      exceptPid: service?.pid ?? null,
      signal: run.signal,
    });
  };
  try {
    // A stopped node is merely started, which may be exactly what the cluster needs.
    if (service !== null && service.pid === null) await work();
    else {
      await checkNodeCanStop(port, stop);
      await handOver(port, { stop, isLast: false }, run);
      await stopVoter(port, stop, work);
    }
    return true;
  } catch (error) {
    if (isStopped || run.signal.aborted) throw error;
    return false;
  }
}
