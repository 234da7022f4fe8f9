/** The steps that add, remove and replace a node, in their order. */
import type { Remedy } from '../../../contract/model/remedies.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStep, ClusterStepContext } from '../install/cluster/rollout.ts';
import { withPartialProgress } from '../runner/outcomes.ts';
import { checkInPlaceReplacement } from './check-in-place.ts';
import { isInPlaceReplacement, replacesOnlyVoter } from './consequences.ts';
import { type MembershipFacts, outgoingMemberOf } from './facts.ts';
import { type JoinSteps, joinSteps } from './join.ts';
import { describeKeepingBackups } from './keep-backups.ts';
import { leaveSteps, retryRemovalAdvice } from './leave.ts';
import { checkServingStep, type StepSequence, reportFaultTolerance } from './work.ts';

/** The command that repeats this request. */
export function retryMembershipChangeRemedy({ change, cluster, member, begun, hosts }: MembershipFacts): Remedy {
  const folder = ('dataFolder' in change && (change.dataFolder ?? begun?.dataFolder)) || undefined;
  const host = hosts.coming ?? undefined;
  return { kind: `${change.kind}Node`, cluster: cluster.name, node: member?.name, host, folder };
}

export function addNodeSequence(facts: MembershipFacts): StepSequence {
  const come = joinSteps(facts);
  return {
    steps: [...asLearner(come), come.promote, checkServingStep(come.node)],
    onFailure: (work, error, done) => (done ? withPartialProgress(error, done, goOnJoining(work, come)) : error),
    outcome: async (work) =>
      `${come.node().name} on ${facts.hosts.coming} is now a voter. ${await reportFaultTolerance(work)}`,
  };
}

export function removeNodeSequence(facts: MembershipFacts): StepSequence {
  const { member, host } = outgoingMemberOf(facts);
  const { cluster } = facts;
  const go = leaveSteps(facts, { ifNotCleaned: 'fail' });
  return {
    steps: [go.handOver, go.remove, checkServingStep(), go.clean, go.forget],
    onFailure: (_, error, done) =>
      failureOf(error).kind === 'notCleaned'
        ? error
        : withPartialProgress(error, done, retryRemovalAdvice(cluster, member)),
    outcome: async (work) =>
      `${member.name} was removed from ${cluster.name} and deleted from ${host.name}.${go.cleaning().proof} ${await reportFaultTolerance(work)}`,
  };
}

export function replaceNodeSequence(facts: MembershipFacts): StepSequence {
  return isInPlaceReplacement(facts.change, facts.member) ? replacingInPlace(facts) : replacingElsewhere(facts);
}

/** The old node leaves before the new one votes: it may be dead, and one more voter could raise the quorum. */
function replacingElsewhere(facts: MembershipFacts): StepSequence {
  const { member, host } = outgoingMemberOf(facts);
  const come = joinSteps(facts);
  const go = leaveSteps(facts, { ifNotCleaned: 'report' });
  const promote = { ...come.promote, says: 'promote the new node to a voter' };
  return {
    steps: [
      ...asLearner(come),
      ...(replacesOnlyVoter(facts) ? [promote, go.handOver, go.remove] : [go.handOver, go.remove, promote]),
      checkServingStep(come.node),
      go.clean,
      go.forget,
    ],
    onFailure: (work, error, done) => (done ? withPartialProgress(error, done, goOnJoining(work, come)) : error),
    async outcome(work) {
      const { proof, left } = go.cleaning();
      const votes = `${come.node().name} on ${facts.hosts.coming} has replaced ${member.name} as a voter.`;
      return `${votes} ${await reportFaultTolerance(work)} ${left ?? `${member.name} was deleted from ${host.name}.${proof}`}`;
    },
  };
}

/**
 * For a node whose data is lost or damaged. The old node goes first, because the new one uses its ports. So the host is
 * checked before anything is removed. The store has both nodes until the end, so that the change can resume.
 */
function replacingInPlace(facts: MembershipFacts): StepSequence {
  const { member, host } = outgoingMemberOf(facts);
  const cluster = facts.cluster.name;
  const come = joinSteps(facts);
  const go = leaveSteps(facts, { ifNotCleaned: 'report' });
  const oneLess = (data: string) =>
    `${member.name} was removed from ${cluster}${data}. Until ${come.node().name} is a voter, the cluster has one voter fewer.`;
  return {
    steps: [
      come.choose,
      checkInPlaceReplacement(host, member, come.node),
      come.enlist,
      go.handOver,
      { ...go.remove, done: () => oneLess('') },
      {
        ...go.clean,
        says: [describeKeepingBackups(member), `${host.name}: stop ${member.name} and delete it with its data`],
        isDone: come.takeIn.isDone === true || 'ifStored',
        done: () => oneLess(go.cleaning().left === null ? ' and its data was deleted' : ''),
      },
      come.check,
      come.install,
      come.takeIn,
      come.start,
      come.promote,
      checkServingStep(come.node),
      go.forget,
    ],
    onFailure: (_, error, done) =>
      withPartialProgress(
        error,
        done,
        advice(`Replace ${member.name} again to continue.`, retryMembershipChangeRemedy(facts)),
      ),
    async outcome(work) {
      const votes = `${come.node().name} has replaced ${member.name} as a voter, on the same host ${host.name}.`;
      return [votes, await reportFaultTolerance(work), go.cleaning().left ?? []].flat().join(' ');
    },
  };
}

/** The steps up to the new node's catch-up, for a cluster in which no voter was removed first. */
function asLearner({ node, choose, check, enlist, install, takeIn, start }: JoinSteps): ClusterStep[] {
  return [
    choose,
    // Check before locking, because the lock is the first file that Synod creates on the host.
    check,
    { ...enlist, done: () => `${node().name} does not vote, so the cluster is as safe as before.` },
    install,
    takeIn,
    { ...start, done: () => `${node().name} has joined and caught up.` },
  ];
}

function goOnJoining({ deps, cluster }: ClusterStepContext, { node }: JoinSteps): Advice {
  const { name, memberSlot } = node();
  if (deps.nodes.status(cluster.clusterId).voters.includes(memberSlot)) return 'Run this again to continue.';
  return advice('Run this again to continue, or remove the node.', {
    kind: 'removeNode',
    cluster: cluster.name,
    node: name,
  });
}
