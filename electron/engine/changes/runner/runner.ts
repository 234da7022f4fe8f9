/**
 * Runs every change: admits it, starts its operation, takes the lock before the first step that changes a host, checks
 * the consent again before each risky step, and records the result in the audit log and on the hosts.
 */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { Operation } from '../../../contract/model.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { nextStepsOf } from '../../monitoring/status/next-steps.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import { asNextStep } from '../../state/failures/pure/advice.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { watchKnownRecords } from '../../state/store/known-records.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import {
  admitChange,
  type ChangeJob,
  changeJobOf,
  observeAndPlan,
  type ChangeRequest,
  withConflicts,
} from './admission.ts';
import type {
  AnyPlanOutline,
  AnyPlan,
  AnyStepContext,
  Change,
  ClusterLock,
  ChangeOutcome,
  OuterLock,
  RunnerContext,
  StepContext,
} from './change.ts';
import { stepResultOf } from './outcomes.ts';
import { markChangeFinished, markInterrupted, withoutDoneSteps } from './progress.ts';
import { runSteps, takesLock } from './run-steps.ts';

/** Returns without waiting for the operation. Throws the errors of `observe` and `admitChange`. */
export async function beginChange<Order, Facts, Context extends RunnerContext, Cluster extends StoredCluster | null>(
  parts: Context,
  change: Change<Order, Facts, Context, Cluster>,
  request: ChangeRequest<Order>,
): Promise<Operation> {
  const job = changeJobOf(change, request);
  const { planLater } = job.change;
  const hasNewerRecord = planLater && watchKnownRecords(parts.store);
  const plan = await (planLater?.outline(parts, request.order) ?? planOf(parts, job));
  if (plan.cluster && hasNewerRecord?.(plan.cluster.clusterId)) return beginChange(parts, change, request);
  const consent = admitChange(parts, withConflicts(parts, plan, job), request);
  const { kind, title, cluster, nodeId = null, touches } = plan;
  const partOf = request.outer && request.askedBy;
  const spec = { ...touches, kind, title, clusterId: cluster?.clusterId ?? null, nodeId, partOf };
  return parts.operations.begin(spec, (run) => underLock({ parts, run, consent }, job, plan));
}

/** Runs a change, with a lock of its own, as part of the operation `run`. */
export async function runChange<Order, Facts, Context extends RunnerContext>(
  parts: Context,
  change: Change<Order, Facts, Context>,
  { run, ...request }: ChangeRequest<Order> & { readonly run: OperationRun },
): Promise<ChangeOutcome> {
  const job = changeJobOf(change, { ...request, askedBy: run.operationId });
  const plan = await planOf(parts, job);
  return underLock({ parts, run, consent: admitChange(parts, withConflicts(parts, plan, job), request) }, job, plan);
}

/** Runs a change as a step of another change, which holds the lock and excludes other changes. */
export async function runNested<Order, Facts, Context extends RunnerContext>(
  work: StepContext<Context>,
  change: Change<Order, Facts, Context>,
  request: ChangeRequest<Order>,
): Promise<ChangeOutcome> {
  const { plan, consent } = await planWithin(work, changeJobOf(change, request));
  return carryOut({ ...work, cluster: plan.cluster, consent }, change.name, plan);
}

async function planOf(parts: RunnerContext, job: ChangeJob): Promise<AnyPlan> {
  return (await observeAndPlan(parts, job)).plan;
}

async function planWithin(work: AnyStepContext, { change, request }: ChangeJob) {
  const row = change.planLater?.row;
  const read = async () => {
    const facts = await change.observe(work.parts, request.order, work);
    const plan = withoutDoneSteps(work.parts, change.plan(request.order, facts));
    const consent = admitChange(work.parts, plan, request);
    return { state: 'succeeded', detail: row?.detail(facts) ?? null, plan, consent } as const;
  };
  return row ? work.run.step({ hostId: null, host: null, step: row.step }, read) : read();
}

function underLock(
  { parts, run, consent }: Pick<AnyStepContext, 'parts' | 'run' | 'consent'>,
  job: ChangeJob,
  admitted: AnyPlanOutline,
) {
  const { cluster, lock, unfinished, resume } = admitted;
  const { operationId } = run;
  const { why = null, outer, acceptDowngrade } = job.request;
  const { name, planLater } = job.change;
  const { kind, title, plan: hash = null } = { ...admitted, ...admitted.audit };
  return parts.audit.of({ operationId, kind, title, cluster: cluster?.name ?? null, why, plan: hash }, async (log) => {
    const needs = lock === 'byStep' || !takesLock(lock) ? 'majority' : lock;
    const { order, skipsDone = false } = resume ?? {};
    const change = resume && { kind: admitted.kind, title: admitted.title, order, skipsDone };
    const claim: ClusterLock & { shared?: OuterLock } = cluster
      ? parts.newClaim({ cluster, kind, title, needs, change, endsOrder: unfinished === 'ends' }, { run, log, outer })
      : lockForParts(parts.newLock(title, { run, log }), run);
    const asPart = { askedBy: operationId, outer: claim.shared, why };
    const work = { parts, cluster, claim, run: claim.run, log, consent, acceptDowngrade, asPart };
    const checkPuts = checkPutsAfterChange(parts, admitted);
    try {
      if (planLater) await runSteps(work, { name, plan: admitted });
      const planned = planLater ? await planWithin(work, job) : { plan: admitted as AnyPlan, consent };
      const outcome = await carryOut(
        { ...work, consent: planned.consent, cluster: planned.plan.cluster },
        name,
        planned.plan,
      );
      const { detail } = stepResultOf(outcome);
      const stoppedPuts = checkPuts(detail);
      if (!stoppedPuts) await claim.succeed(detail).catch((error: unknown) => fail(work, planned.plan, { error }));
      // This must come last, because from here on the same command counts as a new request.
      if (typeof outcome === 'string') markChangeFinished(parts.store, planned.plan);
      if (stoppedPuts) throw stoppedPuts;
      return outcome;
    } catch (error) {
      const cause = claim.loss ?? error;
      if (cluster && takesLock(lock)) markInterrupted(parts.store, cluster.clusterId);
      await claim.fail(failureOf(cause).message, isAbort(cause));
      throw cause;
    }
  });
}

/** A change without a cluster records nothing. Its parts take the lock, and its end releases it. */
function lockForParts(shared: OuterLock, run: OperationRun) {
  const release = () => shared.release();
  return { shared, run, isTaken: false, loss: null, take: async () => {}, succeed: release, fail: release };
}

async function carryOut(work: AnyStepContext, name: string, plan: AnyPlan): Promise<ChangeOutcome> {
  let done: string | undefined;
  try {
    await runSteps(work, { name, plan }, (sentence) => (done = sentence));
    return await plan.outcome(work);
  } catch (error) {
    return fail(work, plan, { error, done });
  }
}

async function fail(
  work: AnyStepContext,
  plan: AnyPlan,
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
function checkPutsAfterChange({ store, nodes }: RunnerContext, { kind, cluster, touches }: AnyPlanOutline) {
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
