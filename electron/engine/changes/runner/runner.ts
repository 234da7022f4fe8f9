/**
 * Runs every change: admits it, starts its operation, takes the lock before the first step that changes a host, checks
 * the consent again before each risky step, and records the result in the audit log and on the hosts.
 */
import type { Consent } from '../../../contract/consent.ts';
import type { Operation } from '../../../contract/model.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import { type Advice, asNextStep, joined, nextStepOf, remediesOf, textOf } from '../../state/failures/pure/advice.ts';
import { asSentence } from '../../state/failures/pure/wording.ts';
import type { OperationRun, StepResult } from '../../state/operations/operations.ts';
import { admit, planChange, type Request } from './admission.ts';
import type { Change, LockNeeds, Outcome, OuterLock, Plan, RunnerContext, Step, Work } from './change.ts';
import { consentOf, refuseOutdated } from './consent.ts';
import { runSteps } from './run-steps.ts';
import { stopVoter } from './stop-voter.ts';

interface Admitted<Context extends RunnerContext> {
  readonly name: string;
  readonly plan: Plan<Context>;
  readonly consent: Consent | undefined;
  readonly why: string | null;
  readonly outer?: OuterLock | undefined;
}

/** Returns without waiting for the operation. Throws the errors of `observe` and `admit`. */
export async function beginChange<Order, Facts, Context extends RunnerContext>(
  parts: Context,
  change: Change<Order, Facts, Context>,
  request: Request<Order>,
): Promise<Operation> {
  const { plan } = await planChange(parts, change, request);
  const { why = null, outer, askedBy } = request;
  const admitted = { name: change.name, plan, consent: admit(parts, plan, request), why, outer };
  const { kind, title, cluster, nodeId = null } = plan;
  return parts.operations.begin(
    { kind, title, clusterId: cluster.clusterId, nodeId, partOf: outer && askedBy },
    (run) => underLock(parts, admitted, run),
  );
}

/** Runs a change, with a lock of its own, as part of the operation `run`. */
export async function runChange<Order, Facts, Context extends RunnerContext>(
  parts: Context,
  change: Change<Order, Facts, Context>,
  { run, ...given }: Request<Order> & { readonly run: OperationRun },
): Promise<Outcome> {
  const request = { ...given, askedBy: run.operationId };
  const { plan } = await planChange(parts, change, request);
  const consent = admit(parts, plan, request);
  return underLock(parts, { name: change.name, plan, consent, why: request.why ?? null }, run);
}

/** Runs a change as a step of another one, under that one's lock. */
export async function runNested<Order, Facts, Context extends RunnerContext>(
  outer: Work<Context>,
  change: Change<Order, Facts, Context>,
  given: Request<Order>,
): Promise<Outcome> {
  const request = { ...given, askedBy: outer.run.operationId };
  const { plan } = await planChange(outer.parts, change, request);
  const consent = admit(outer.parts, plan, request);
  return carryOut({ ...outer, cluster: plan.cluster, consent }, change.name, plan);
}

/** The outcome of a change that was one row of an operation. */
export function resultOf(outcome: Outcome): StepResult {
  return typeof outcome === 'string'
    ? { state: 'succeeded', detail: outcome }
    : { state: 'unknown', detail: outcome.outcome };
}

/** Unknown if one of them is. */
export function joinOutcomes(outcomes: readonly Outcome[]): Outcome {
  const outcome = outcomes.map((one) => (typeof one === 'string' ? one : one.outcome)).join(' ');
  return outcomes.every((one) => typeof one === 'string') ? outcome : { state: 'unknown', outcome };
}

function underLock<Context extends RunnerContext>(
  parts: Context,
  { name, plan, consent, why, outer }: Admitted<Context>,
  run: OperationRun,
): Promise<Outcome> {
  const { kind, recordedAs: title = plan.title, cluster, lock, hash = null } = plan;
  const entry = { operationId: run.operationId, kind, title, cluster: cluster.name, why, plan: hash };
  const endsOrder = plan.unfinished === 'ends';
  return parts.audit.of(entry, async (log) => {
    const needs = isTaken(lock) ? lock : 'majority';
    const claim = parts.newClaim(
      { cluster, kind, title, needs, endsOrder },
      { run, log, outer },
    ) as Work<Context>['claim'];
    const work = { parts, cluster, claim, run: claim.run, log, consent };
    try {
      const outcome = await carryOut(work, name, plan);
      await claim.succeed(typeof outcome === 'string' ? outcome : outcome.outcome).catch((error: unknown) => {
        plan.onUnrecorded?.(work);
        throw error;
      });
      // Last of all: from here on, the same command is a new order.
      if (endsOrder) parts.store.putCluster({ ...parts.store.cluster(cluster.clusterId), order: undefined });
      return outcome;
    } catch (error) {
      const cause = claim.loss ?? error;
      await claim.fail(failureOf(cause).message);
      throw cause;
    }
  });
}

/** Runs the steps of a plan that was admitted. */
export async function carryOut<Context extends RunnerContext>(
  work: Work<Context>,
  name: string,
  plan: Plan<Context>,
): Promise<Outcome> {
  const { cluster, run } = work;
  let done: string | undefined;
  let isChanging = false;
  try {
    await runSteps(work, { change: name, cluster: cluster.name, steps: plan.steps }, async (step) => {
      if (step.risk !== 'none') {
        run.signal.throwIfAborted();
        if (!isChanging) await beforeFirstChange(work, plan);
        isChanging = true;
        if (isTaken(plan.lock) && plan.needsLock?.(work) !== false) await work.claim.take();
      }
      await runStep(work, plan, step);
      done = typeof step.done === 'function' ? step.done(work) : (step.done ?? done);
    });
    return await plan.outcome(work);
  } catch (error) {
    const wayOn = done !== undefined && (typeof plan.wayOn === 'function' ? plan.wayOn(work, error) : plan.wayOn);
    const told = done !== undefined && wayOn ? midway(error, { done, wayOn }) : error;
    throw plan.onFailure ? await plan.onFailure(work, told) : told;
  }
}

function isTaken(lock: Plan<RunnerContext>['lock']): lock is LockNeeds {
  return lock !== 'respect' && lock !== 'ignore';
}

async function beforeFirstChange<Context extends RunnerContext>(
  { parts, cluster, consent }: Work<Context>,
  { lock }: Plan<Context>,
): Promise<void> {
  if (lock === 'respect') await parts.refuseWhileHeld(cluster);
  if (consent !== undefined && lock !== 'ignore') refuseOutdated(consent, parts.nodes.status(cluster.clusterId));
}

async function runStep<Context extends RunnerContext>(
  work: Work<Context>,
  plan: Plan<Context>,
  step: Step<Context>,
): Promise<void> {
  const { parts, cluster, run } = work;
  if (step.risk === 'stopsVoter' || step.risk === 'touchesData') await plan.checkConsent?.(work, step);
  if (step.stops === undefined) return void (await step.run(work));
  const consent = work.consent ?? consentOf(parts.nodes.status(cluster.clusterId), { outage: false });
  await stopVoter(parts.nodes, { ...step.stops, consent, signal: run.signal }, async () => step.run(work));
}

/** Adds to a failure what was already done and how to go on. */
export function midway(error: unknown, { done, wayOn }: { done: string; wayOn: Advice }): unknown {
  // An abort stays one, because then the operation ends as unknown.
  if (isAbort(error))
    return Object.assign(new Error(done, { cause: error }), {
      name: 'AbortError',
      kind: 'stoppedMidway',
      nextStep: textOf(wayOn),
      ...remediesOf([wayOn]),
    });
  const failure = failureOf(error);
  const message = `${asSentence(failure.message)} ${done}`;
  return new FailureError(
    { ...failure, message, ...asNextStep(joined([nextStepOf(failure), wayOn])) },
    { cause: error },
  );
}
