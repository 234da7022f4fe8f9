/** Removes a node: first from the configuration, so that the cluster no longer needs it, then from its host. */
import { follow } from '../../actions/follow.ts';
import { heirOf, runFailover } from '../../actions/hand-over.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import { wayToForget } from '../../hosts/host-in-use.ts';
import { advice, asNextStep, joined, nextStepOf } from '../../status/advice.ts';
import { asSentence } from '../../status/wording.ts';
import type { StoredMember } from '../../store/records.ts';
import { HostApply, hostStepsOf, stepName } from '../apply/host-apply.ts';
import { goneWish, prove } from '../rollout/removal.ts';
import { WHOLE } from '../rollout/rollout.ts';
import { memberIn } from './join.ts';
import { reconfigure } from './reconfigure.ts';
import { clusterNow, leads, type MembersWork, putMember } from './work.ts';

const HAND_OVERS = 10;
const SETTLED_WITHIN_MS = 5000;

export const REMOVE = 'Remove from the cluster';

export function stepsOfCleaning(host: { hostId: string; name: string }, place: 'home' | 'system') {
  return hostStepsOf('gone', place).map((step) => stepName(host, step));
}

/** If the node leads, hands leadership over first. After a FailureError, it is still a member. */
export async function leave(work: MembersWork, member: StoredMember): Promise<void> {
  const { parts, claim, cluster } = work;
  const { run } = claim;
  const { clusterId } = cluster;
  const { memberSlot, nodeId, name } = member;
  await handOver(work, member);
  await run.step({ ...WHOLE, step: REMOVE }, async () => {
    const { configId } = await reconfigure(
      parts.nodes,
      { clusterId, signal: run.signal },
      {
        isDone: (now) => memberIn(now, nodeId) === undefined,
        change: { kind: 'remove', memberSlot },
        failed: `${name} could not be removed`,
      },
    );
    putMember(work, { ...member, isLeaving: true });
    return { state: 'succeeded', detail: `configuration ${configId}` };
  });
}

/** Hands over again if the node has become leader again meanwhile. */
export async function handOver({ parts, claim: { run }, cluster }: MembersWork, member: StoredMember): Promise<void> {
  const { clusterId } = cluster;
  const wait = { clusterId, timeoutMs: SETTLED_WITHIN_MS, signal: run.signal };
  for (let tries = 1; leads(parts.nodes.status(clusterId), member); tries++) {
    const before = parts.nodes.status(clusterId);
    // A node that has just become a voter may not have reported that yet.
    const heir = await follow(parts.nodes, wait, (now) => heirOf(now, member.memberSlot)?.nodeId ?? null);
    if (heir === null) throw noHeir(member);
    try {
      await runFailover(parts.nodes, run, { clusterId, target: heir });
      return;
    } catch (error) {
      const hasMoved = error instanceof FailureError && ['notLeader', 'transferFailed'].includes(error.failure.kind);
      if (!hasMoved || tries === HAND_OVERS) throw error;
      await follow(parts.nodes, wait, (now) =>
        now.leader !== null && now.leader.ballot !== before.leader?.ballot ? now : null,
      );
    }
  }
}

function noHeir({ name }: StoredMember): FailureError {
  return new FailureError({
    kind: 'noHeir',
    message: `${name} leads, and no other node can take over now.`,
    nextStep: 'Bring back another node, then run this again.',
  });
}

/** Like `takeOff`, then forgets the node. */
export async function clean(work: MembersWork, member: StoredMember): Promise<string> {
  const proof = await takeOff(work, member);
  work.parts.store.removeMember(member.nodeId);
  return proof;
}

/** Removes the node's files. Returns one sentence that proves it, or "". Throws FailureError `notCleaned`. */
export async function takeOff(work: MembersWork, member: StoredMember): Promise<string> {
  const { parts, claim, log, cluster } = work;
  const wish = goneWish(parts, clusterNow(work), member);
  const apply = new HostApply(parts, wish, { run: claim.run, log, fence: claim.fenceOfLeaving, isMidway: true });
  try {
    await apply.check();
    await apply.remove();
    await apply.verify();
    const proof = await prove(parts, apply);
    return proof === null ? '' : ` ${proof}`;
  } catch (error) {
    if (claim.run.signal.aborted) throw error;
    const failure = failureOf(error);
    const { hostId, name } = wish.host;
    const again = advice('Then remove the node again, which cleans the host.', {
      kind: 'removeNode',
      cluster: cluster.name,
      node: member.name,
    });
    const otherwise = parts.hosts.isReachable(hostId) ? [] : [wayToForget(name)];
    throw new FailureError(
      {
        ...failure,
        kind: 'notCleaned',
        message: `${member.name} is out of ${cluster.name}, and ${name} is not cleaned: ${asSentence(failure.message)}`,
        ...asNextStep(joined([nextStepOf(failure), again]), ...otherwise),
      },
      { cause: error },
    );
  }
}
