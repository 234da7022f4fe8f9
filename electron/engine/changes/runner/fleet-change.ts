/**
 * A change that is not about one stored cluster: it works on hosts, or is a sequence of other changes. Those are its
 * parts. Each has its own admission, operation and audit entry, and together they hold one lock.
 */
import type { Operation } from '../../../contract/model.ts';
import { objections } from '../../state/failures/pure/advice.ts';
import type { OperationRun, StepReport } from '../../state/operations/operations.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { refusedBy } from './admission.ts';
import type { Accepted, ClaimPlace, Looking, OuterLock, Plan, RunnerContext, Step } from './change.ts';
import { conflictRefusals, refuseWorkOn } from './conflicts.ts';
import { runSteps } from './run-steps.ts';

export interface FleetContext extends Pick<RunnerContext, 'operations' | 'audit' | 'port' | 'nodes' | 'log'> {
  /** Contacts no host. */
  readonly newLock: (title: string, at: ClaimPlace) => OuterLock;
}

/** Like `Change`. */
export interface FleetChange<Order, Facts, Context extends FleetContext> {
  readonly name: string;
  readonly observe: (parts: Looking<Context>, order: Order) => Facts | Promise<Facts>;
  /** Pure. */
  plan(order: Order, facts: Facts): FleetPlan<Context>;
}

export interface FleetPlan<Context extends FleetContext>
  extends Pick<Plan<RunnerContext>, 'kind' | 'title' | 'refusals' | 'obstacle'> {
  /** Its kind in the audit log, if that is another one. */
  readonly auditKind?: string;
  /** No other change of these hosts runs beside it. */
  readonly hostIds?: readonly string[];
  /** The cluster of its parts, if that exists already. No other change of it runs beside them. */
  readonly cluster?: StoredCluster | null;
  readonly steps: readonly FleetStep<Context>[];
  /** One sentence, after the last step. */
  readonly outcome: (work: FleetWork<Context>) => string;
}

export interface FleetStep<Context extends FleetContext> extends Pick<Step<RunnerContext>, 'title' | 'says' | 'rows'> {
  /** An error ends the change. */
  readonly run: (work: FleetWork<Context>) => unknown;
}

export interface FleetWork<Context extends FleetContext> {
  readonly parts: Context;
  readonly run: OperationRun;
  readonly why: string | null;
  /** In a request to `beginChange`, it makes that change a part of this one. All parts must be of one cluster. */
  readonly asPart: Pick<Accepted, 'askedBy' | 'outer' | 'why'>;
}

/** Returns without waiting for the operation. Throws FailureError `refused`, `busy`, and the plan's obstacle. */
export async function beginFleetChange<
  Order extends { readonly why: string | null },
  Facts,
  Context extends FleetContext,
>(parts: Context, change: FleetChange<Order, Facts, Context>, order: Order): Promise<Operation> {
  const plan = change.plan(order, await change.observe(parts, order));
  const { kind, auditKind = kind, title, hostIds = [], cluster, steps } = plan;
  const { why } = order;
  const entry = { kind: auditKind, title, cluster: null, why, plan: null };
  admit(parts, plan);
  return parts.operations.begin(
    { kind, title, reserves: [...hostIds, ...(cluster ? [cluster.clusterId] : [])] },
    (run) =>
      parts.audit.of({ ...entry, operationId: run.operationId }, async (log) => {
        const outer = parts.newLock(title, { run, log });
        const work = { parts, run, why, asPart: { askedBy: run.operationId, outer, why } };
        try {
          await runSteps(work, { change: change.name, cluster: cluster?.name, steps }, (step) => step.run(work));
          return plan.outcome(work);
        } finally {
          await outer.release();
        }
      }),
  );
}

/** Nothing may be awaited between this and the start of the operation. */
function admit<Context extends FleetContext>({ operations }: Context, plan: FleetPlan<Context>): void {
  const { refusals = [], hostIds = [], cluster, obstacle } = plan;
  const reasons = refusals.length === 0 && cluster ? conflictRefusals(operations, { cluster }) : refusals;
  if (reasons.length > 0) throw refusedBy(objections(reasons, []));
  refuseWorkOn(operations, hostIds);
  if (obstacle) throw obstacle;
}

/** Shows a part's progress in a row of the whole until it ends. It is stopped together with the whole. */
export async function awaitPart(
  { parts: { operations }, run }: FleetWork<FleetContext>,
  { operationId }: Operation,
  report: StepReport,
): Promise<Operation> {
  const stop = () => void operations.stop(operationId);
  if (run.signal.aborted) stop();
  run.signal.addEventListener('abort', stop);
  try {
    for await (const { steps } of operations.watch(operationId)) {
      const running = steps.filter(({ state }) => state === 'running');
      const doing = running.map(({ host, step }) => (host === null ? step : `${host}: ${step}`)).join(', ');
      const done = steps.filter(({ endedAtUnixMs }) => endedAtUnixMs !== null).length;
      if (running.length > 0) report.progress(done / steps.length, doing);
    }
    return await operations.settled(operationId);
  } finally {
    run.signal.removeEventListener('abort', stop);
  }
}
