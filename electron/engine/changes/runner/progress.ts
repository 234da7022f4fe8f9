/**
 * Stores the request, the consent and the progress of a change, so that the status names it and repeating the request
 * resumes it.
 *
 * A cluster has an entry for each kind of change, and for each host that is receiving a node, because a CA rotation can
 * be paused for days while a node is replaced.
 */
import type { UnfinishedWork } from '../../monitoring/status/unfinished.ts';
import { isAbort } from '../../state/failures/failure.ts';
import { withRequestFinished } from '../../state/store/pure/reseed-states.ts';
import { type StoredCluster, type UnfinishedChange } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { unfinishedChangesOf } from '../../state/store/unfinished-change.ts';
import type {
  AnyChangePlanOutline,
  AnyChangePlan,
  AnyChangeStepContext,
  ReadOnlyChangeContext,
  ChangeRunnerContext,
  ChangeStep,
} from './change.ts';
import { clusterIdentityChanges } from './consent.ts';

type AnyStep = ChangeStep<AnyChangeStepContext>;

/**
 * Marks or removes the steps that an interrupted run has completed. Each stored entry matches only one of several
 * identical steps.
 */
export function withoutDoneSteps(
  { store, nodes }: ReadOnlyChangeContext<ChangeRunnerContext>,
  plan: AnyChangePlan,
): AnyChangePlan {
  const { cluster, resume, steps, warnings = [] } = plan;
  if (!cluster || !resume || !(resume.skipsDone || steps.some(({ isDone }) => isDone === 'ifStored'))) return plan;
  const isSame = ({ order }: UnfinishedChange) =>
    (['kind', 'node', 'host', 'folder'] as const).every((field) => order?.[field] === resume.order?.[field]);
  const { done = [], consent } = unfinishedChangesOf(store, cluster.clusterId, nodes.clock()).find(isSame) ?? {};
  if (done.length === 0) return plan;
  const unmatched = [...done];
  const wasDone = (step: AnyStep) => {
    const at = unmatched.indexOf(step.id);
    return at >= 0 && unmatched.splice(at, 1).length > 0;
  };
  const continued = { ...plan, resume: { ...resume, done } };
  if (!resume.skipsDone)
    return {
      ...continued,
      steps: steps.map((one) => (one.isDone === 'ifStored' ? { ...one, isDone: wasDone(one) } : one)),
    };
  if (consent && clusterIdentityChanges(consent, nodes.status(cluster.clusterId)).length > 0) return plan;
  return {
    ...continued,
    steps: steps.slice(steps.findIndex((one) => !wasDone(one))),
    warnings: [...warnings, 'This continues an interrupted run and skips the completed steps.'],
  };
}

/** Call `begin` before the first change, and `note` after each step, with the step or the key of a sub-step. */
export function trackChangeProgress(
  { deps: { store, clock }, consent: given }: AnyChangeStepContext,
  plan: AnyChangePlanOutline,
) {
  const consent = given ?? plan.consent;
  const { kind, title, steps, resume: { order, skipsDone = false, progress, done: before = [] } = {} } = plan;
  const done = [...before];
  const last = steps.findLast(({ effect }) => effect !== 'none');
  let reached: string | undefined;
  let [isStored, isOver] = [false, false];
  const put = () => {
    isStored = true;
    const change = { kind, title, order, consent, skipsDone, done, reached, progress, atUnixMs: clock() };
    putChange(store, plan, isOver ? null : change);
  };
  const note = (step: AnyStep | string) => {
    const key = typeof step === 'string' ? step : step.id;
    if (skipsDone || !done.includes(key)) done.push(key);
    if (typeof step !== 'string' && step.says?.length) reached = step.title;
    isOver ||= skipsDone && step === last;
    put();
  };
  const fail = (error: unknown) => {
    // If no step completed, a rerun has nothing to skip, so forget the change. The status shows any node left down.
    if (skipsDone && isStored && done.length === 0 && !isAbort(error)) putChange(store, plan, null);
    throw error;
  };
  return { begin: put, note, fail };
}

type NamedChange = Pick<UnfinishedChange, 'kind' | 'order'>;

/** A cluster has one change of each kind, and one new node for each host. */
export function isSameChange(stored: NamedChange, { kind, order }: NamedChange): boolean {
  return (stored.kind ?? kind) === kind && stored.order?.host === order?.host;
}

/** null: the change is no longer unfinished. */
function putChange(
  store: FleetStore,
  { kind, cluster, resume }: Pick<AnyChangePlanOutline, 'kind' | 'cluster' | 'resume'>,
  change: UnfinishedChange | null,
): void {
  const key = resume && (resume.key ?? cluster?.clusterId);
  if (key === undefined) return;
  const others = store.listUnfinishedChanges(key).filter((one) => !isSameChange(one, { kind, order: resume?.order }));
  store.putUnfinishedChanges(key, change ? [change, ...others] : others);
}

/** Call after the hosts have recorded the change's success. Replacing the data also ends all earlier changes. */
export function markChangeFinished(store: FleetStore, plan: AnyChangePlanOutline): void {
  const { cluster, unfinished } = plan;
  putChange(store, plan, null);
  if (!cluster || unfinished !== 'ends') return;
  store.putUnfinishedChanges(cluster.clusterId, []);
  store.putCluster(withRequestFinished(store.cluster(cluster.clusterId)));
}

/** Forgets these changes. If some hosts still need an apply, stores the abandonment in place of the unfinished apply. */
export function markChangesAbandoned(
  { store, clock }: ChangeRunnerContext,
  cluster: StoredCluster,
  given: readonly UnfinishedWork[],
) {
  const { clusterId, name, lifecycle } = cluster;
  const isKept = (one: UnfinishedChange) => !given.some(({ stored }) => stored?.title === one.title);
  store.putUnfinishedChanges(clusterId, store.listUnfinishedChanges(clusterId).filter(isKept));
  const order = { kind: 'abandonChange', cluster: name } as const;
  const change = { kind: 'clusterCreate', title: '', order, skipsDone: false, done: [], atUnixMs: clock() };
  if (lifecycle === 'incomplete') putChange(store, { kind: 'clusterCreate', cluster, resume: {} }, change);
}

/** Called after a failure, and when the engine starts, because the previous engine may have been killed. */
export function markChangesInterrupted(store: FleetStore, clusterId: string): void {
  const cluster = store.getCluster(clusterId);
  if (cluster?.lifecycle === 'provisioning') store.putCluster({ ...cluster, lifecycle: 'incomplete' });
}
