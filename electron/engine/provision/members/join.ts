/**
 * Adds a node to a running cluster: installs it, adds it as a learner, which does not vote, and makes it a voter when
 * it has caught up. A failure on the way does not affect the cluster.
 */
import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import type { Configuration } from '../../../../cluster-node/contract/configuration.ts';
import { follow, headNow, isLevel, memberOf } from '../../actions/follow.ts';
import { FailureError } from '../../failures/failure.ts';
import { advice, asNextStep, seeLog } from '../../status/advice.ts';
import { loggedOf, type StoredMember } from '../../store/records.ts';
import { HostApply, hostStepsOf, stepName } from '../apply/host-apply.ts';
import type { HostWish } from '../apply/host-wish.ts';
import { capture } from '../rollout/phases.ts';
import { WHOLE } from '../rollout/rollout.ts';
import { enlist } from './enlist.ts';
import { reconfigure } from './reconfigure.ts';
import { clusterNow, type MembersWork, putMember, stopped } from './work.ts';

export const TAKE_IN = 'Take in as a learner';
export const CATCH_UP = 'Catch up';
export const PROMOTE = 'Make it a voter';

/**
 * How long a learner may make no progress before the operation fails. As long as it makes progress, it may take any
 * time.
 */
const PROGRESS_WITHIN_MS = 60_000;

export function stepsOfJoining(host: { hostId: string; name: string }, place: 'home' | 'system') {
  const steps = hostStepsOf('present', place);
  return [
    ...steps.slice(0, -2).map((step) => stepName(host, step)),
    { ...WHOLE, step: TAKE_IN },
    ...steps.slice(-2).map((step) => stepName(host, step)),
    stepName(host, CATCH_UP),
  ];
}

/** Waits until the node is a learner that has caught up. Throws FailureError with how to continue. */
export async function join(work: MembersWork, member: StoredMember): Promise<StoredMember> {
  // Before the lock, because that is the first file that Synod creates there.
  const apply = await checked(work, member);
  await enlist(work, member);
  try {
    await bringIn(work, apply);
    return member;
  } catch (error) {
    throw stopped(error, {
      done: `${member.name} does not vote, so the cluster is as safe as before.`,
      goOn: advice('Run this again to continue, or remove the node.', {
        kind: 'removeNode',
        cluster: work.cluster.name,
        node: member.name,
      }),
    });
  }
}

/** Checks the node's host, and records its state for the comparison after a removal. Throws FailureError. */
export async function checked(work: MembersWork, member: StoredMember): Promise<HostApply> {
  const { parts, claim, log } = work;
  const at = { run: claim.run, log, fence: claim.fence, isMidway: claim.isTaken };
  const apply = new HostApply(parts, await newcomerWish(work, member), at);
  await apply.check();
  await capture(parts, [apply]);
  return apply;
}

/** Installs the node, starts it as a learner, and waits until it has caught up. Throws FailureError. */
export async function bringIn(work: MembersWork, apply: HostApply): Promise<void> {
  const { member } = apply.wish;
  const keys = work.parts.keysOf(member.clusterId);
  await keys.ensure();
  await apply.useKeys(await keys.ofNode(member));
  await apply.put();
  await takeIn(work, member);
  await apply.start();
  await apply.verify();
  await catchUp(work, member);
}

export async function newcomerWish(work: MembersWork, member: StoredMember): Promise<HostWish> {
  const { store, planning } = work.parts;
  const cluster = clusterNow(work);
  const others = store.listMembers(cluster.clusterId).filter((one) => one.nodeId !== member.nodeId);
  // Same as it will be stored: each node's configuration file contains the cluster's first members.
  const founders = cluster.founders.length > 0 ? cluster.founders : others.map(loggedOf);
  const [wish] = await planning.wishes({ ...cluster, founders }, [member]);
  if (wish === undefined) throw new Error('one member gives one wish');
  return { ...wish, isNewcomer: true };
}

async function takeIn(work: MembersWork, member: StoredMember): Promise<void> {
  const { claim, parts, cluster } = work;
  const { run } = claim;
  await run.step({ ...WHOLE, step: TAKE_IN }, async () => {
    const { nodeId, name } = member;
    const { memberSlot: _, ...joining } = loggedOf(member);
    const now = await reconfigure(
      parts.nodes,
      { clusterId: cluster.clusterId, signal: run.signal },
      {
        isDone: (configuration) => memberIn(configuration, nodeId) !== undefined,
        change: { kind: 'addLearner', member: joining },
        failed: `${name} could not be taken in`,
      },
    );
    const memberSlot = memberIn(now, nodeId)?.memberSlot ?? member.memberSlot;
    if (memberSlot !== member.memberSlot) {
      putMember(work, { ...member, memberSlot });
      throw new FailureError({
        kind: 'changedMeanwhile',
        message: `Somebody else changed the members of ${cluster.name} meanwhile: ${name} is member ${memberSlot}, not ${member.memberSlot}.`,
        nextStep: 'Find out who did: another console, or somebody with an etcd client.',
      });
    }
    return { state: 'succeeded', detail: `configuration ${now.configId}` };
  });
}

export function memberIn({ members }: Configuration, nodeId: string) {
  return members.find((member) => member.nodeId === nodeId);
}

async function catchUp({ parts, claim: { run }, cluster }: MembersWork, member: StoredMember): Promise<void> {
  const { clusterId } = cluster;
  const { nodes, hosts } = parts;
  await run.step(stepName(hosts.get(member.hostId), CATCH_UP), async () => {
    const head = headNow(nodes.status(clusterId));
    const wait = { clusterId, timeoutMs: PROGRESS_WITHIN_MS, signal: run.signal };
    for (let reached = -1; ; ) {
      const seen = await follow(nodes, wait, (now) => {
        const { sample } = memberOf(now, member.nodeId);
        if (isLevel(memberOf(now, member.nodeId), { head, exceptPid: null })) return 'level';
        return sample !== null && sample.decidedUpTo > reached ? sample.decidedUpTo : null;
      });
      if (seen === 'level') return { state: 'succeeded', detail: `decided up to ${head}` };
      if (seen === null) {
        const host = hosts.get(member.hostId).name;
        throw standsStill(memberOf(nodes.status(clusterId), member.nodeId), { cluster, host, reached, head });
      }
      reached = seen;
    }
  });
}

function standsStill(
  { name, sample, service }: ReturnType<typeof memberOf>,
  at: { cluster: { name: string }; host: string; reached: number; head: number },
) {
  const why = sample?.behind ?? service?.reason ?? (sample === null ? 'it does not answer' : 'it does not say why');
  return new FailureError({
    kind: 'notLevel',
    host: at.host,
    message: `${name} has decided ${Math.max(0, at.reached)} of ${at.head} slots and stood still for ${formatDuration(PROGRESS_WITHIN_MS)}: ${why}.`,
    ...asNextStep(seeLog({ cluster: at.cluster.name, node: name })),
  });
}

/** Throws FailureError. */
export async function promote({ parts, claim: { run }, cluster }: MembersWork, member: StoredMember): Promise<void> {
  const { memberSlot, nodeId, name } = member;
  await run.step({ ...WHOLE, step: PROMOTE }, async () => {
    const { configId } = await reconfigure(
      parts.nodes,
      { clusterId: cluster.clusterId, signal: run.signal },
      {
        isDone: (now) => memberIn(now, nodeId)?.role === 'voter',
        change: { kind: 'promote', memberSlot },
        failed: `${name} could not be made a voter`,
      },
    );
    return { state: 'succeeded', detail: `configuration ${configId}` };
  });
}
