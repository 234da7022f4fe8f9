/** Plans a change, and decides whether it may begin. */
import type { Consent } from '../../../contract/changes/consent.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { blockingChangeAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { failureAsAdvice, isRisk, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import type { RunningOperation } from '../../state/operations/operations.ts';
import { watchKnownClusterRecords } from '../../state/store/known-records.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import {
  type ChangeCaller,
  type AnyChangePlanOutline,
  type Change,
  type ReadOnlyChangeContext,
  type ChangeRunnerContext,
  type ChangeStep,
} from './change.ts';
import {
  operationConflictError,
  findConflictingOperation,
  conflictsWithOperation,
  unfinishedChangeError,
} from './conflicts.ts';
import { refuseOutdatedConsent } from './consent.ts';
import { withoutDoneSteps } from './progress.ts';
import { refuseUnacceptedRisks } from './risks.ts';
import { takesLock } from './run-steps.ts';

export interface ChangeCall<Order> extends ChangeCaller {
  readonly order: Order;
}

/** A change with its request. The runner only passes the request and the facts on, so it need not know their types. */
export interface ChangeJob {
  readonly change: Change<unknown, unknown, ChangeRunnerContext, StoredCluster | null>;
  readonly request: ChangeCall<unknown>;
}

export const changeJobOf = (change: { readonly name: string }, request: ChangeJob['request']) =>
  ({ change, request }) as ChangeJob;

/** For a preview: the plan has all refusals with which the call would fail now. */
export async function planChange<
  Order,
  Facts,
  Context extends ChangeRunnerContext,
  Cluster extends StoredCluster | null,
>(
  deps: ReadOnlyChangeContext<Context>,
  change: Change<Order, Facts, Context, Cluster>,
  request: ChangeCall<Order>,
): Promise<{ facts: Facts; plan: AnyChangePlanOutline }> {
  const job = changeJobOf(change, request);
  const { facts, plan } = await observeAndPlanChange(deps, job);
  return { facts: facts as Facts, plan: withConflictRefusals(deps, plan, job) };
}

/** Observes again if a conflicting operation ended or a newer record was imported meanwhile: the facts may be stale. */
export async function observeAndPlanChange(
  deps: ReadOnlyChangeContext<ChangeRunnerContext>,
  { change, request }: ChangeJob,
) {
  for (;;) {
    const seen = new Map<string, RunningOperation>();
    const noteRunning = () => deps.operations.running().map((one) => seen.set(one.operationId, one));
    noteRunning();
    const hasNewerRecord = watchKnownClusterRecords(deps.store);
    const stop = deps.operations.onChange(({ operationId }) => seen.has(operationId) || noteRunning());
    const facts = await (async () => change.observe(deps, request.order))().finally(stop);
    const plan = withoutDoneSteps(deps, change.plan(request.order, facts));
    for (const { operationId } of deps.operations.running()) seen.delete(operationId);
    const hasEnded = [...seen.values()].some((other) =>
      conflictsWithOperation({ ...plan, askedBy: request.askedBy }, other),
    );
    if (!hasEnded && !hasNewerRecord(plan.cluster?.clusterId ?? null)) return { facts, plan };
  }
}

/** Adds conflicts to the plan's refusals: a running operation, an unfinished change, or an unimportable record. */
export function withConflictRefusals(
  deps: ReadOnlyChangeContext<ChangeRunnerContext>,
  plan: AnyChangePlanOutline,
  { request }: ChangeJob,
): AnyChangePlanOutline {
  const { cluster, refusals = [] } = plan;
  const behind = behindFor(deps, plan);
  // Report only the outdated record, because other refusals may concern members that the cluster no longer has.
  if (behind !== null) return { ...plan, refusals: [behind] };
  const running = findConflictingOperation(deps.operations, { ...plan, askedBy: request.askedBy });
  // A running change is stored in the same way as an unfinished change.
  const isJudged = running || plan.unfinished || cluster === null || !deps.store.getCluster(cluster.clusterId);
  const unfinished = isJudged ? null : blockingChangeAdvice(deps.nodes.status(cluster.clusterId));
  const conflicts = [
    running && operationConflictError(running, cluster),
    unfinished && unfinishedChangeError(unfinished),
  ];
  return { ...plan, refusals: [...new Set([...conflicts.filter((one) => one !== null), ...refusals])] };
}

/**
 * The refusal for an outdated record, if any. Exempts emergency commands, which take no lock, and recoveries, which
 * check only the hosts that they keep.
 */
function behindFor(
  { store, nodes }: ReadOnlyChangeContext<ChangeRunnerContext>,
  { cluster, lock, kind, resume }: AnyChangePlanOutline,
): FailureError | null {
  if (cluster === null || typeof lock !== 'string' || !takesLock(lock) || !store.getCluster(cluster.clusterId))
    return null;
  const { behind } = nodes.status(cluster.clusterId);
  const advised = behind?.remedies?.map((one) => one.kind) ?? [];
  const isAdvised =
    (kind === 'clusterDestroy' && advised.includes('destroyCluster')) ||
    (resume?.order?.kind === 'keepCluster' && advised.includes('keepCluster'));
  return behind && !isAdvised ? new FailureError(behind) : null;
}

type Shown = Pick<AnyChangePlanOutline, 'title' | 'refusals' | 'warnings' | 'risks' | 'consent'> & {
  readonly steps: readonly ChangeStep<never>[];
};

/** The fields that all previews have. */
export function previewOfPlan(plan: Shown) {
  const { title, refusals = [], warnings = [], risks = [], consent } = plan;
  const texts = refusals.map((one) => (one instanceof FailureError ? failureAsAdvice(one.failure) : one));
  const failure = refusals[0] instanceof FailureError && { failure: refusals[0].failure };
  return {
    title,
    runs: previewStepsOf(plan),
    ...refusalAndWarningFields(texts, [...warnings, ...risks]),
    ...(consent && { consent }),
    ...failure,
  };
}

/** A plan's steps as every preview shows them. */
export function previewStepsOf({ steps }: Pick<Shown, 'steps'>): string[] {
  return steps.flatMap(({ says = [], isDone }) => (isDone === true ? [] : says));
}

/**
 * Returns the consent under which nodes are stopped. Nothing may be awaited between this and the start of the operation.
 * Throws FailureError for a refusal, an outdated consent, or a risk that was not accepted. Then nothing was changed.
 */
export function admitChange(
  deps: ChangeRunnerContext,
  plan: AnyChangePlanOutline,
  { consent: given, risks: accepted = [] }: ChangeCaller,
): Consent | undefined {
  const { refusals: [refusal] = [], warnings = [], risks = [], consent, cluster } = plan;
  if (refusal !== undefined) throw refusal instanceof FailureError ? refusal : refusalError(previewOfPlan(plan));
  // Report an outdated consent first, so that nobody is asked to accept a risk of a plan that they have not seen.
  if (consent) refuseOutdatedConsent(given, deps.nodes.status(cluster?.clusterId ?? ''), consent);
  refuseUnacceptedRisks([...warnings.filter(isRisk), ...risks], accepted);
  plan.admit?.(deps);
  // Without a preview, nobody has seen the warning about a node in maintenance.
  const agreed = given ?? (consent && { ...consent, maintenance: undefined });
  // A consent to data loss does not say which nodes serve. The steps of a restore or recovery check it themselves.
  if (agreed === undefined || agreed.data) return undefined;
  // The consent comes from the caller. By itself, it must not turn off the checks that protect the quorum.
  const mayStopWrites = (consent?.outage ?? true) || accepted.some(({ kind }) => kind === 'outage');
  return { ...agreed, outage: agreed.outage && mayStopWrites };
}

/** For `observe`: returns a check's failure as a fact for the plan's refusals. null: the check passed. */
export function catchRefusal(check: Promise<unknown>): Promise<FailureError | null> {
  return check.then(
    () => null,
    (error: unknown) => (error instanceof FailureError ? error : Promise.reject(error)),
  );
}

/** Converts the refusals of a plan or preview to one failure. */
export function refusalError(refused: { refusals: readonly string[]; remedies?: readonly Remedy[] | undefined }) {
  return new FailureError({
    kind: 'refused',
    message: refused.refusals.join(' '),
    nextStep: 'Nothing was changed. Fix the problem, then run it again.',
    remedies: refused.remedies,
  });
}
