/**
 * Runs every change: admits it, starts its operation, takes the lock before the first step that changes a host, checks
 * the consent again before each risky step, and records the result in the audit log and on the hosts.
 */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import { asNextStep } from '../../state/failures/pure/advice.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { watchKnownClusterRecords } from '../../state/store/known-records.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import {
  admitChange,
  type ChangeJob,
  changeJobOf,
  observeAndPlanChange,
  type ChangeCall,
  withConflictRefusals,
} from './admission.ts';
import type {
  AnyChangePlanOutline,
  AnyChangePlan,
  AnyChangeStepContext,
  Change,
  ClusterLock,
  ChangeOutcome,
  ChangeSequenceLock,
  ChangeRunnerContext,
  ChangeStepContext,
} from './change.ts';
import { joinChangeOutcomes, stepResultOf } from './outcomes.ts';
import { markChangeFinished, markChangesInterrupted, withoutDoneSteps } from './progress.ts';
import { runChangeSteps, takesLock } from './run-steps.ts';

/** Returns without waiting for the operation. Throws the errors of `observe` and `admitChange`. */
export async function beginChange<
  Order,
  Facts,
  Context extends ChangeRunnerContext,
  Cluster extends StoredCluster | null,
>(deps: Context, change: Change<Order, Facts, Context, Cluster>, request: ChangeCall<Order>): Promise<Operation> {
  const job = changeJobOf(change, request);
  const { planLater } = job.change;
  const hasNewerRecord = planLater && watchKnownClusterRecords(deps.store);
  const plan = await (planLater?.outline(deps, request.order) ?? planOf(deps, job));
  if (plan.cluster && hasNewerRecord?.(plan.cluster.clusterId)) return beginChange(deps, change, request);
  const consent = admitChange(deps, withConflictRefusals(deps, plan, job), request);
  const { kind, title, cluster, nodeId = null, touches, roleToStop } = plan;
  const partOf = request.outer && request.askedBy;
  const spec = { ...touches, kind, title, clusterId: cluster?.clusterId ?? null, nodeId, partOf, roleToStop };
  return deps.operations.begin(spec, (run) => underLock({ deps, run, consent }, job, plan));
}

/** Runs a change, with a lock of its own, as part of the operation `run`. */
export async function runChangeInOperation<Order, Facts, Context extends ChangeRunnerContext>(
  deps: Context,
  change: Change<Order, Facts, Context>,
  { run, ...request }: ChangeCall<Order> & { readonly run: OperationRun },
): Promise<ChangeOutcome> {
  const job = changeJobOf(change, { ...request, askedBy: run.operationId });
  const plan = await planOf(deps, job);
  return underLock(
    { deps, run, consent: admitChange(deps, withConflictRefusals(deps, plan, job), request) },
    job,
    plan,
  );
}

/** Runs a change as a step of another change, which holds the lock and excludes other changes. */
export async function runNestedChange<Order, Facts, Context extends ChangeRunnerContext>(
  work: ChangeStepContext<Context>,
  change: Change<Order, Facts, Context>,
  request: ChangeCall<Order>,
): Promise<ChangeOutcome> {
  const { plan, consent } = await planWithin(work, changeJobOf(change, request));
  return carryOut({ ...work, cluster: plan.cluster, consent }, change.name, plan);
}

async function planOf(deps: ChangeRunnerContext, job: ChangeJob): Promise<AnyChangePlan> {
  return (await observeAndPlanChange(deps, job)).plan;
}

async function planWithin(work: AnyChangeStepContext, { change, request }: ChangeJob) {
  const row = change.planLater?.row;
  const read = async () => {
    const facts = await change.observe(work.deps, request.order, work);
    const plan = withoutDoneSteps(work.deps, change.plan(request.order, facts));
    const consent = admitChange(work.deps, plan, request);
    return { state: 'succeeded', detail: row?.detail(facts) ?? null, plan, consent } as const;
  };
  return row ? work.run.step({ hostId: null, host: null, step: row.step }, read) : read();
}

function underLock(
  { deps, run, consent }: Pick<AnyChangeStepContext, 'deps' | 'run' | 'consent'>,
  job: ChangeJob,
  admitted: AnyChangePlanOutline,
) {
  const { cluster, lock, unfinished, resume } = admitted;
  const { operationId } = run;
  const { why = null, outer, risks = [] } = job.request;
  const { name, planLater } = job.change;
  const { kind, title, plan: hash = null } = { ...admitted, ...admitted.audit };
  return deps.audit.of({ operationId, kind, title, cluster: cluster?.name ?? null, why, plan: hash }, async (log) => {
    const needs = lock === 'byStep' || !takesLock(lock) ? 'majority' : lock;
    const { order, skipsDone = false } = resume ?? {};
    const change = resume && { kind: admitted.kind, title: admitted.title, order, skipsDone };
    const claim: ClusterLock & { shared?: ChangeSequenceLock } = cluster
      ? deps.newClaim({ cluster, kind, title, needs, change, endsOrder: unfinished === 'ends' }, { run, log, outer })
      : lockForParts(deps.newLock(title, { run, log }), run);
    const asPart = { askedBy: operationId, outer: claim.shared, why, risks };
    const work = { deps, cluster, claim, run: claim.run, log, consent, accepted: risks, asPart };
    const checkPuts = checkPutsAfterChange(deps, admitted);
    const updateStandbys = async () =>
      cluster && takesLock(lock) && !job.request.isFollowing
        ? ((await deps.updateStandbys?.({ ...work, cluster, run }, { kind: admitted.kind, outer })) ?? [])
        : [];
    try {
      if (planLater) await runChangeSteps(work, { name, plan: admitted });
      const planned = planLater ? await planWithin(work, job) : { plan: admitted as AnyChangePlan, consent };
      const outcome = await carryOut(
        { ...work, consent: planned.consent, cluster: planned.plan.cluster },
        name,
        planned.plan,
      );
      const { detail } = stepResultOf(outcome);
      const stoppedPuts = checkPuts(detail);
      if (!stoppedPuts) await claim.succeed(detail).catch((error: unknown) => fail(work, planned.plan, { error }));
      // This must come last, because from here on the same command counts as a new request.
      if (typeof outcome === 'string') markChangeFinished(deps.store, planned.plan);
      if (stoppedPuts) throw stoppedPuts;
      return joinChangeOutcomes([outcome, ...(await updateStandbys())]);
    } catch (error) {
      const cause = claim.loss ?? error;
      if (cluster && takesLock(lock)) markChangesInterrupted(deps.store, cluster.clusterId);
      await claim.fail(failureOf(cause).message, isAbort(cause));
      // The change is in effect on the hosts that it has reached.
      if (failureOf(cause).kind === 'hostsLeft') await updateStandbys().catch(() => undefined);
      throw cause;
    }
  });
}

/** A change without a cluster records nothing. Its parts take the lock, and its end releases it. */
function lockForParts(shared: ChangeSequenceLock, run: OperationRun) {
  const release = () => shared.release();
  return { shared, run, isTaken: false, loss: null, take: async () => {}, succeed: release, fail: release };
}

async function carryOut(work: AnyChangeStepContext, name: string, plan: AnyChangePlan): Promise<ChangeOutcome> {
  let done: string | undefined;
  try {
    await runChangeSteps(work, { name, plan }, (sentence) => (done = sentence));
    return await plan.outcome(work);
  } catch (error) {
    return fail(work, plan, { error, done });
  }
}

async function fail(
  work: AnyChangeStepContext,
  plan: AnyChangePlan,
  { error, done }: { error: unknown; done?: string | undefined },
): Promise<never> {
  throw plan.onFailure ? await plan.onFailure(work, error, done) : error;
}

const isFull = ({ observation }: MemberStatus) =>
  observation?.sample?.activeAlarms.some(({ kind }) => kind === 'memoryShort');

/**
 * Detects a change that pushes the cluster over its quota. The test write does not, because it tolerates a full quota
 * so that repairs can run. Call this before the change and the returned function after it. That function returns null
 * unless the change has stopped puts.
 */
function checkPutsAfterChange({ store, nodes }: ChangeRunnerContext, { kind, cluster, touches }: AnyChangePlanOutline) {
  const stored = cluster && store.getCluster(cluster.clusterId);
  if (!stored || touches?.changes?.includes('members') === false) return () => null;
  const { clusterId, name } = stored;
  const before = new Set(nodes.status(clusterId).members.map(isFull));
  // Nodes without samples are assumed to have had room only if the change gives them different data or settings.
  const mayFill = touches?.changes?.includes('data') || stored.lifecycle !== 'provisioned' || stored.lastApplied;
  // A restore replaces the data, so it fails on a full quota even if the quota was full before.
  const hadRoom = kind === 'clusterRestore' || (!before.has(true) && (before.has(false) || mayFill));
  return (done: string): FailureError | null => {
    const full = hadRoom && store.getCluster(clusterId) ? nodes.status(clusterId).members.filter(isFull) : [];
    if (full.length === 0) return null;
    return new FailureError({
      kind: 'notServing',
      message: `${done} However, puts are refused on ${formatList(full.map((one) => one.name))}: the keys and history of ${name} exceed the quota.`,
      ...asNextStep(...nextStepsOf(nodes.status(clusterId))),
    });
  };
}
