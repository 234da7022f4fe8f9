/**
 * Applies a cluster file by running other changes under one lock. Each of those changes can be resumed, so nothing is
 * stored here: the next plan starts from the state that was reached.
 */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ApplyClusterFileRequest, ClusterFilePlan } from '../../../contract/changes/cluster-files.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { advice } from '../../state/failures/pure/advice.ts';
import { CLUSTER_WIDE_STEP } from '../install/cluster/rollout.ts';
import { awaitSubOperation } from '../runner/await-part.ts';
import { type Change, type ChangePlan } from '../runner/change.ts';
import type { ClusterFileDeps, ClusterFileApplyContext, ClusterFilePlanStep } from './parts.ts';
import { type ClusterFileFacts, observeClusterFile, clusterFilePlanOf } from './plan-file.ts';

/** The call fails with `badClusterFile`, `refused`, `stalePlan` or an unaccepted risk, before any change. */
export const applyClusterFileChange: Change<ApplyClusterFileRequest, ClusterFileFacts, ClusterFileDeps, null> = {
  name: 'clusterFile',
  observe: observeClusterFile,
  plan(order, facts) {
    const { cluster, steps } = facts;
    const shown = clusterFilePlanOf(facts);
    const [first, ...more] = shown.refusals;
    const notPlanned = [whyNotPlanned(shown, order) ?? []].flat();
    const done: Operation[] = [];
    return {
      kind: 'clusterCreate',
      title: shown.title,
      cluster: null,
      lock: 'ignore',
      touches: { reserves: cluster ? [cluster.clusterId] : [] },
      risks: shown.risks ?? [],
      refusals: first === undefined ? notPlanned : [advice(first, ...(shown.remedies ?? [])), ...more],
      steps: steps.map((step, at) => {
        const isLast = steps.slice(at + 1).every(({ isDuty }) => isDuty);
        return rowOf(step, { number: at + 1, isLast, done });
      }),
      outcome({ deps }) {
        failIfHostsAreLeft(deps, done);
        return [`${shown.name} matches the file.`, ...steps.flatMap(({ outcome = [] }) => outcome)].join(' ');
      },
    };
  },
};

export async function previewClusterFile(deps: ClusterFileDeps, order: ApplyClusterFileRequest) {
  return clusterFilePlanOf(await observeClusterFile(deps, order));
}

function whyNotPlanned(plan: ClusterFilePlan, order: ApplyClusterFileRequest): FailureError | null {
  const failure = (kind: FailureKind, message: string, nextStep: string) =>
    new FailureError({ kind, message: `${message} Nothing was changed.`, nextStep });
  const missing = plan.newHosts.map(({ name }) => name);
  if (missing.length > 0)
    return failure(
      'refused',
      `These hosts are not in the fleet or have no trusted host key: ${formatList(missing)}.`,
      'Add the hosts first.',
    );
  if (plan.hash !== order.plan)
    return failure(
      'stalePlan',
      `${plan.name} or its file has changed since the plan was created.`,
      'Create a new plan.',
    );
  return null;
}

/** Adds the step's operations to `done`. `isLast`: no later step finishes hosts that this step skips. */
function rowOf(
  step: ClusterFilePlanStep,
  { number, isLast, done }: { number: number; isLast: boolean; done: Operation[] },
): ChangePlan<ClusterFileDeps, null>['steps'][number] {
  const row = { ...CLUSTER_WIDE_STEP, step: `${number}. ${step.title}` };
  return {
    id: 'applyPart',
    title: 'Apply a change from the file',
    effect: 'none',
    rows: [row],
    run: (work) =>
      work.run.step(row, async (report) => {
        const ended = await Promise.all((await step.begin(work)).map((part) => awaitSubOperation(work, part, report)));
        for (const part of ended) failUnlessDone(work, part, isLast);
        done.push(...ended);
        return { state: 'succeeded', detail: ended.map(({ outcome }) => outcome).join(' ') || null };
      }),
  };
}

function failUnlessDone(
  { deps, run }: ClusterFileApplyContext,
  { state, failure, title, remedies }: Operation,
  isLast: boolean,
) {
  if (state === 'succeeded' || isDone(deps, { failure, isLast }))
    return run.recommend(remedies ?? (failure?.kind === 'notCleaned' ? failure.remedies : undefined));
  run.signal.throwIfAborted();
  const message = `The outcome of "${title}" is unknown.`;
  throw new FailureError(failure ?? { kind: 'unknownOutcome', message, nextStep: 'Apply the file again.' });
}

/**
 * Fails if a cluster still has skipped hosts. A step may leave hosts to a later step, but only an apply to the same
 * cluster completes them.
 */
function failIfHostsAreLeft({ store }: ClusterFileDeps, done: readonly Operation[]): void {
  for (const { clusterId, failure } of done.toReversed()) {
    const isUnfinished = clusterId !== null && store.getCluster(clusterId)?.lifecycle === 'incomplete';
    if (failure?.kind === 'hostsLeft' && isUnfinished) throw new FailureError(failure);
  }
}

/**
 * Whether a failed step still counts as done: a later step will finish the hosts that it skipped, or an unreachable
 * host only keeps the files of a removed node.
 */
function isDone(
  { store, hosts }: ClusterFileDeps,
  { failure, isLast }: Pick<Operation, 'failure'> & { isLast: boolean },
) {
  if (failure?.kind === 'hostsLeft') return !isLast;
  const host = store.listHosts().find(({ name }) => name === failure?.host);
  return failure?.kind === 'notCleaned' && host !== undefined && !hosts.isReachable(host.hostId);
}
