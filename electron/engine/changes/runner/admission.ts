/** Plans a change, and decides whether it may begin. */
import type { Consent } from '../../../contract/consent.ts';
import type { Operation } from '../../../contract/model.ts';
import type { Remedy } from '../../../contract/remedies.ts';
import { orderInTheWay } from '../../monitoring/status/unfinished-order.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { objections, textOf } from '../../state/failures/pure/advice.ts';
import type { Accepted, Change, Looking, Plan, RunnerContext, Step } from './change.ts';
import { conflictRefusals, isConflict, refuseBeside, refuseConflict } from './conflicts.ts';
import { consentOf, refuseOutdated } from './consent.ts';

export interface Request<Order> extends Accepted {
  readonly order: Order;
}

export interface Planned<Facts, Context extends RunnerContext> {
  readonly facts: Facts;
  readonly plan: Plan<Context>;
}

/** For a preview. Observes again if another change of the cluster has ended meanwhile, since the facts may be from before. */
export async function planChange<Order, Facts, Context extends RunnerContext>(
  parts: Looking<Context>,
  change: Change<Order, Facts, Context>,
  { order, askedBy }: Request<Order>,
): Promise<Planned<Facts, Context>> {
  for (;;) {
    const ended: Operation[] = [];
    const stop = parts.operations.onChange((other) => other.endedAtUnixMs !== null && ended.push(other));
    const facts = await (async () => change.observe(parts, order))().finally(stop);
    const plan = change.plan(order, facts);
    if (ended.some((other) => isConflict({ ...plan, askedBy }, other))) continue;
    if (!plan.previewsConflicts) return { facts, plan };
    const conflicts = [
      ...conflictRefusals(parts.operations, { ...plan, askedBy }),
      unfinishedBeside(parts, plan) ?? [],
    ];
    return { facts, plan: { ...plan, refusals: [...conflicts.flat(), ...(plan.refusals ?? [])] } };
  }
}

/** The fields that all previews have. */
export function previewOfPlan<Context extends RunnerContext>(plan: Plan<Context>) {
  const { title, refusals = [], warnings = [], consent } = plan;
  return { title, runs: runsOf(plan), ...objections(refusals, warnings), consent };
}

/** A plan's steps as every preview shows them. */
export function runsOf({
  steps,
}: {
  readonly steps: readonly Pick<Step<RunnerContext>, 'says' | 'isDone'>[];
}): string[] {
  return steps.flatMap(({ says = [], isDone }) => (isDone ? [] : says));
}

/**
 * Returns the consent under which the change runs. Nothing may be awaited between this and the start of its operation.
 * Throws FailureError `busy`, `unfinishedChange`, `refused`, `consentOutdated`, `notAgreed`, `notConfirmed`, and the
 * plan's obstacle. Then nothing was changed.
 */
export function admit<Context extends RunnerContext>(
  parts: Context,
  plan: Plan<Context>,
  { consent: given, acceptOutage, confirmName, askedBy }: Accepted,
): Consent | undefined {
  const { refusals = [], warnings = [], consent, confirms, obstacle } = plan;
  const status = () => parts.nodes.status(plan.cluster.clusterId);
  if (plan.previewsConflicts && refusals.length > 0) throw refusedBy(objections(refusals, warnings));
  refuseConflict(parts.operations, { ...plan, askedBy });
  refuseBeside(unfinishedBeside(parts, plan));
  if (refusals.length > 0) throw refusedBy(objections(refusals, warnings));
  if (consent !== undefined) refuseOutdated(given, status(), consent);
  if (consent?.outage && acceptOutage === false)
    throw new FailureError({
      kind: 'notAgreed',
      message: `${warnings.map(textOf).join(' ')} Nothing was changed.`,
      nextStep: 'Accept that writes may stop, or bring back nodes first.',
    });
  if (confirms && confirmName !== confirms.name)
    throw new FailureError({
      kind: 'notConfirmed',
      message: confirms.refusal,
      nextStep: `Type ${confirms.name} to confirm.`,
    });
  if (obstacle) throw obstacle;
  plan.admit?.(parts);
  if (given !== undefined || acceptOutage === undefined) return given;
  return { ...consentOf(status(), { outage: acceptOutage }), serving: consent?.serving ?? [] };
}

function unfinishedBeside<Context extends RunnerContext>({ store, nodes }: Looking<Context>, plan: Plan<Context>) {
  const { clusterId } = plan.cluster;
  return plan.unfinished || store.getCluster(clusterId) === null ? null : orderInTheWay(nodes.status(clusterId));
}

/** Converts the refusals of a plan or preview to one failure. */
export function refusedBy(refused: { refusals: readonly string[]; remedies?: readonly Remedy[] | undefined }) {
  return new FailureError({
    kind: 'refused',
    message: refused.refusals.join(' '),
    nextStep: 'Nothing was changed. Fix the problem, then run it again.',
    remedies: refused.remedies,
  });
}
