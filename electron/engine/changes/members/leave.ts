/** Removes a node: first from the configuration, so that the cluster no longer needs it, then from its host. */
import { asSentence } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { adviceToForgetHost } from '../../hosts/registry/host-in-use.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { type Advice, advice, asNextStep, joinAdvice, nextStepOf } from '../../state/failures/pure/advice.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import { leaderSuccessorOf, runFailover } from '../actions/hand-over.ts';
import { fenceOutdatedNode } from '../generations/steps/fence-outdated.ts';
import { describeCleanHosts, desiredHostAfterRemoval, verifyHostClean } from '../install/cluster/removal.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  stepNamesForHosts,
  CLUSTER_WIDE_STEP,
} from '../install/cluster/rollout.ts';
import { HostApplier, hostStepTitlesOf } from '../install/host/host-apply.ts';
import { sharedStepValue } from '../runner/change.ts';
import { changesSinceConsent, consentOutdatedError, currentConsent } from '../runner/consent.ts';
import { awaitHostReports, waitForStatus } from '../runner/follow.ts';
import { type MembershipFacts, outgoingMemberOf } from './facts.ts';
import { describeKeepingBackups, keepBackupsOf } from './keep-backups.ts';
import { memberIn, reconfigureMembers } from './reconfigure.ts';
import { currentCluster, putMember } from './work.ts';

const HAND_OVERS = 10;
const REMOVE = { ...CLUSTER_WIDE_STEP, step: 'Remove from the cluster' };

interface Cleaning {
  /** A sentence, with a leading space, confirming that the host is clean. Otherwise "". */
  readonly proof: string;
  /** Which files are left, and why. null: none are. */
  readonly left: string | null;
}

interface Leaving extends Record<'handOver' | 'remove' | 'clean' | 'forget', ClusterStep> {
  /** Known after `clean`. */
  readonly cleaning: () => Cleaning;
}

/** The steps for the node that leaves. A replaced node's host may be dead, so its failed cleanup is only reported. */
export function leaveSteps(facts: MembershipFacts, { ifNotCleaned }: { ifNotCleaned: 'fail' | 'report' }): Leaving {
  const { member, host } = outgoingMemberOf(facts);
  const { cluster } = facts;
  const [cleaning, setCleaning] = sharedStepValue<Cleaning>();
  const isOut = member.isLeaving && !member.isAbandoned;
  return {
    cleaning,
    handOver: {
      id: 'transferLeadership',
      title: 'Transfer leadership',
      effect: 'stopsVoter',
      checkConsent: (work) => checkConsent(work, member),
      says: `transfer leadership if ${member.name} is the leader`,
      isDone: isOut,
      run: (work) => refuseNewRival(work, member).then(() => handOverLeadership(work, member)),
    },
    remove: {
      id: 'removeMember',
      title: REMOVE.step,
      effect: 'stopsVoter',
      checkConsent: (work) => checkConsent(work, member),
      says: `remove ${member.name} from the configuration`,
      isDone: isOut,
      rows: [REMOVE],
      done: `${member.name} was removed from ${cluster.name}.`,
      run: (work) => remove(work, member),
    },
    clean: {
      id: 'deleteOldNode',
      title: 'Delete the old node',
      effect: 'touchesData',
      says: [
        describeKeepingBackups(member),
        `${host.name}: stop ${member.name} and delete it with its data, if the host is reachable`,
      ],
      rows: stepNamesForHosts([host], ...hostStepTitlesOf('gone', cluster.place)),
      async run(work) {
        try {
          setCleaning({ proof: await takeOff(work, { ...member, isLeaving: true }), left: null });
        } catch (error) {
          if (ifNotCleaned === 'fail' || work.run.signal.aborted || !(error instanceof FailureError)) throw error;
          work.run.recommend(error.failure.remedies);
          const { message, nextStep } = failureOf(error.cause);
          const left = `${host.name} was not cleaned up, and still has the files of ${member.name}: ${asSentence(message)}`;
          // The operator replaces a node on a dead host knowingly, and needs no advice about SSH.
          setCleaning({ proof: '', left: work.deps.hosts.isReachable(host.hostId) ? `${left} ${nextStep}` : left });
        }
      },
    },
    forget: {
      id: 'forgetOldNode',
      title: 'Forget the old node',
      effect: 'none',
      applies: () => cleaning().left === null,
      run: ({ deps }) => deps.store.removeMember(member.nodeId),
    },
  };
}

/** If the node leads, hands leadership over first. After a FailureError, it is still a member. */
export async function leaveCluster(work: ClusterStepContext, member: StoredMember): Promise<void> {
  await handOverLeadership(work, member);
  await remove(work, member);
}

function remove(work: ClusterStepContext, member: StoredMember): Promise<void> {
  return reconfigureMembers(work, REMOVE, {
    isDone: (now) => memberIn(now, member.nodeId) === undefined,
    change: { kind: 'remove', memberSlot: member.memberSlot },
    failed: `${member.name} could not be removed`,
    onDone: () => putMember(work, { ...member, isLeaving: true }),
  });
}

/**
 * A removal needs no maintenance lock: the node stops only after it has lost its vote, and the leader refuses a removal
 * that would break the quorum.
 */
async function checkConsent({ deps, run, consent }: ClusterStepContext, member: StoredMember) {
  if (consent === undefined) return;
  const { clusterId } = consent;
  const changesIn = (now: ClusterStatus) => {
    const facts = currentConsent(now);
    // The members were compared at the start. Since then, only this operation has changed them.
    return changesSinceConsent({ ...consent, members: facts.members }, facts, now);
  };
  // If another console stops a node, the audit log shows that before the samples or the leader do.
  const sinceUnixMs = deps.nodes.clock();
  const isStopUnseen = ({ members, stops }: ClusterStatus) =>
    members.some(
      ({ nodeId, observation }) =>
        stops?.has(nodeId) && consent.serving.includes(nodeId) && (observation?.observedAtUnixMs ?? 0) <= sinceUnixMs,
    );
  const status = await awaitHostReports(
    deps.nodes,
    { clusterId, signal: run.signal },
    (now) => changesIn(now).length === 0 && !isStopUnseen(now),
  );
  if (changesIn(status).length > 0)
    throw consentOutdatedError(status, changesIn(status), `${member.name} was not removed.`);
}

/** A fenced former member is not monitored, but another console may since have recovered the cluster on that node. */
async function refuseNewRival({ deps, cluster, run }: ClusterStepContext, member: StoredMember): Promise<void> {
  if (!member.former?.hasStoodDown || !deps.hosts.isReachable(member.hostId)) return;
  const outdated = { cluster, member, generation: generationOf(cluster) };
  // Ignore a host that does not answer here. Deleting the node's files reports that later.
  if ((await fenceOutdatedNode(deps, outdated, { signal: run.signal }).catch(() => null)) !== 'rival') return;
  const change = `Another console has recovered ${cluster.name} on ${member.name}, which may have accepted writes since then.`;
  throw consentOutdatedError(deps.nodes.status(cluster.clusterId), [change], `${member.name} was not removed.`);
}

/** Hands over again if the node has become leader again meanwhile. */
export async function handOverLeadership(
  { deps, run, cluster }: ClusterStepContext,
  member: StoredMember,
): Promise<void> {
  const { clusterId } = cluster;
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.reports, signal: run.signal };
  for (let tries = 1; deps.nodes.status(clusterId).leader?.memberSlot === member.memberSlot; tries++) {
    const before = deps.nodes.status(clusterId);
    // A node that has just become a voter may not have reported that yet.
    const heir = await waitForStatus(
      deps.nodes,
      wait,
      (now) => leaderSuccessorOf(now, member.memberSlot)?.nodeId ?? null,
    );
    if (heir === null) throw noHeir(member);
    try {
      await runFailover(deps.nodes, run, { clusterId, target: heir });
      return;
    } catch (error) {
      const hasMoved = error instanceof FailureError && ['notLeader', 'transferFailed'].includes(error.failure.kind);
      if (!hasMoved || tries === HAND_OVERS) throw error;
      await waitForStatus(deps.nodes, wait, (now) =>
        now.leader !== null && now.leader.ballot !== before.leader?.ballot ? now : null,
      );
    }
  }
}

function noHeir({ name }: StoredMember): FailureError {
  return new FailureError({
    kind: 'noHeir',
    message: `${name} is the leader, and no other node can take over now.`,
    nextStep: 'Bring back another node, then run this again.',
  });
}

/** Like `takeOff`, then forgets the node. */
export async function cleanUpMember(work: ClusterStepContext, member: StoredMember): Promise<void> {
  await takeOff(work, member);
  work.deps.store.removeMember(member.nodeId);
}

export function retryRemovalAdvice(
  cluster: StoredCluster,
  member: StoredMember,
  more: Pick<Remedy, 'isRemoved'> = {},
): Advice {
  return advice('Then remove the node again to clean up the host.', {
    ...more,
    kind: 'removeNode',
    cluster: cluster.name,
    node: member.name,
  });
}

/** Removes the node's files. Returns one sentence that proves it, or "". Throws FailureError `notCleaned`. */
async function takeOff(work: ClusterStepContext, member: StoredMember): Promise<string> {
  const { deps, claim, run, log, cluster } = work;
  const desired = desiredHostAfterRemoval(deps, currentCluster(work), member);
  const apply = new HostApplier(deps, desired, { run, log, fence: claim.fenceOfLeaving, isMidway: true });
  try {
    await apply.check();
    await keepBackupsOf(work, member);
    await apply.remove();
    await apply.verify();
    const proof = await verifyHostClean(deps, apply);
    return proof === null ? '' : ` ${describeCleanHosts([proof])}`;
  } catch (error) {
    if (run.signal.aborted) throw error;
    const failure = failureOf(error);
    const { hostId, name } = desired.host;
    const otherwise = deps.hosts.isReachable(hostId) ? [] : [adviceToForgetHost(name)];
    throw new FailureError(
      {
        ...failure,
        kind: 'notCleaned',
        message: `${member.name} was removed from ${cluster.name}, but ${name} was not cleaned up: ${asSentence(failure.message)}`,
        ...asNextStep(
          joinAdvice([nextStepOf(failure), retryRemovalAdvice(cluster, member, { isRemoved: true })]),
          ...otherwise,
        ),
      },
      { cause: error },
    );
  }
}
