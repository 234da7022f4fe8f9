/**
 * Abandons an unfinished restore or recovery. Once the new generation has begun, only the disks of all its nodes can
 * prove that it acknowledged no write, and that proof is final only after those nodes can no longer start.
 */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { continueInsteadAdvice, describeAbandonRefusal } from '../../../monitoring/status/unfinished-order.ts';
import { baseGenerationOf } from '../../../state/store/pure/reseed-states.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import type { StoredReseedRequest, StoredCluster, StoredMember } from '../../../state/store/records.ts';
import { findNodeDisks } from '../data-folders/find-disks.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import {
  type ClusterStep,
  type ClusterStepContext,
  type ProvisioningDeps,
  CLUSTER_WIDE_STEP,
} from '../../install/cluster/rollout.ts';
import { previewStepsOf } from '../../runner/admission.ts';
import type { Change } from '../../runner/change.ts';
import { classifyAttempt, type DiskEvidence, hasBegunGeneration, judgeRerun } from './attempt.ts';
import { setClusterLifecycleStep } from './phases.ts';
import { endAttempt, putDataBack, type Rollback, startPreviousNodes, stopForGood, storeBefore } from './rollback.ts';

interface Abandon {
  readonly clusterId: string;
  /** The cluster's stored restore or recovery request. */
  readonly order: StoredReseedRequest;
}

interface AbandonGenerationFacts {
  readonly cluster: StoredCluster;
  readonly members: readonly StoredMember[];
}

/** Fails with `refused` if the attempt has committed or may have. */
export const abandonGenerationChange: Change<Abandon, AbandonGenerationFacts, ProvisioningDeps> = {
  name: 'abandonReseed',
  observe: ({ store }, { clusterId }) => ({ cluster: store.cluster(clusterId), members: store.listMembers(clusterId) }),
  plan({ order }, { cluster, members }) {
    const isBegun = hasBegunGeneration(cluster);
    const rollback: Rollback = { order: isBegun ? withAllFenced(order, members) : order, left: [], down: [] };
    const stop: ClusterStep = {
      id: 'stopNewGeneration',
      title: 'Stop the nodes of the new generation',
      effect: 'stopsVoter',
      says: 'stop the nodes, unless the new data has received a write',
      run: (work) => mapHostsInParallel(members, (member) => stopForGood(work, order, member)),
    };
    const recheck = refuseUnlessUncommitted('Check for writes that arrived before the stop', order);
    return {
      kind: 'membersChange',
      title: `Abandon the unfinished change to ${cluster.name}`,
      cluster,
      // This change always runs inside an operation that excludes other changes.
      touches: { needs: [] },
      unfinished: 'judged',
      lock: 'some',
      steps: [
        ...(order.abandon ? [] : [refuseUnlessUncommitted('Check for new writes', order)]),
        ...(isBegun ? [setClusterLifecycleStep('provisioning'), stop, recheck] : []),
        {
          id: 'restoreRecord',
          title: 'Store and record the cluster from before',
          run: (work) => storeBefore(work, rollback),
        },
        {
          id: 'restorePreviousData',
          title: 'Restore the previous data',
          effect: 'touchesData',
          says: 'restore the previous data',
          run: (work) => putDataBack(work, rollback),
        },
        {
          id: 'startPreviousNodes',
          title: 'Start the nodes that were running',
          says: 'start the nodes that were running before',
          run: (work) => startPreviousNodes(work, rollback),
        },
        { id: 'endOrder', title: 'End the attempt', effect: 'none', run: (work) => endAttempt(work, rollback) },
      ],
      outcome: (work) => outcomeOf(work, rollback),
    };
  },
};

export function previewAbandonGeneration(cluster: StoredCluster): string[] {
  const { clusterId, order, lifecycle } = cluster;
  if (!order || lifecycle === 'destroying') return [];
  return previewStepsOf(abandonGenerationChange.plan({ clusterId, order }, { cluster, members: [] }));
}

/**
 * Treats all members as fenced: a node whose host was unreachable has fenced itself if it has since contacted the new
 * generation.
 */
function withAllFenced(order: StoredReseedRequest, members: readonly StoredMember[]): StoredReseedRequest {
  const others = members.filter(({ nodeId }) => !order.fenced.some((one) => one.nodeId === nodeId));
  return { ...order, fenced: [...order.fenced, ...others.map(({ nodeId }) => ({ nodeId, didRun: true }))] };
}

function refuseUnlessUncommitted(title: string, order: StoredReseedRequest): ClusterStep {
  const run = ({ deps, cluster, claim: { run: operation }, log }: ClusterStepContext) =>
    operation.step({ ...CLUSTER_WIDE_STEP, step: 'Check for new writes' }, async () => {
      const search = { cluster, since: baseGenerationOf(order) + 1, signal: operation.signal, log };
      const asked = deps.store
        .listNodes(cluster.clusterId)
        .filter(
          ({ hostId, isLeaving }) => deps.hosts.isReachable(hostId) || (hasBegunGeneration(cluster) && !isLeaving),
        );
      const state = classifyAttempt(cluster, await Promise.all(asked.map((one) => findNodeDisks(deps, one, search))));
      if (judgeRerun(cluster, 'abandon', state) === 'discards') return { state: 'succeeded', detail: 'no new writes' };
      throw cannotAbandonError({ cluster, members: deps.store.listMembers(cluster.clusterId) }, order, state);
    });
  return { id: 'checkForWrites', title, effect: 'none', run };
}

export function cannotAbandonError(
  { cluster: { name: cluster }, members }: AbandonGenerationFacts,
  { command }: StoredReseedRequest,
  { seen, unproven }: DiskEvidence,
): FailureError {
  const away = unproven.flatMap(({ host, trouble }) => (trouble?.kind === 'away' ? host : []));
  const causes = unproven.map(({ host, trouble }) => `${host}: ${trouble?.text ?? 'its data is gone or replaced'}`);
  const doubt = seen === 'unknown' && causes.length > 0 ? ` Not every disk can be checked (${causes.join('; ')}).` : '';
  const message = `${describeAbandonRefusal(cluster, seen === 'committed')}${doubt} No data was changed.`;
  const canContinue = command.kind === 'recover' || isMajority(members.length - unproven.length, members.length);
  const goOn = canContinue
    ? continueInsteadAdvice(cluster, command)
    : advice('Recover the cluster from the remaining nodes.', { kind: 'recoverCluster', cluster });
  const wait = advice(`To abandon the change, bring ${formatList(away)} back first.`, {
    kind: 'checkHosts',
    hosts: away,
  });
  const nextStep = seen === 'unknown' && away.length > 0 ? asNextStep(wait, goOn) : asNextStep(goOn);
  return new FailureError({ kind: 'refused', message, ...nextStep });
}

function outcomeOf({ run, cluster: { name: cluster } }: ClusterStepContext, { order, left, down }: Rollback): string {
  const what = order.command.kind === 'recover' ? 'recovery' : 'restore';
  const namesOf = (members: readonly StoredMember[]) => formatList(members.map(({ name }) => name).toSorted());
  const sentences = [`The ${what} of ${cluster} was abandoned. The nodes have their previous data.`];
  if (left.length > 0) {
    run.recommend([{ kind: 'abandonChange', cluster }]);
    sentences.push(`${namesOf(left)} cannot start yet: abandon the change again when all hosts respond.`);
  }
  if (down.length > 0) {
    run.recommend([{ kind: 'showStatus', cluster }]);
    sentences.push(`${namesOf(down)} did not start: see the cluster's status.`);
  }
  return sentences.join(' ');
}
