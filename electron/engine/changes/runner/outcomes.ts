/** How changes report their end. */
import { asSentence } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import { type Advice, asNextStep, joined, nextStepOf, remediesOf, textOf } from '../../state/failures/pure/advice.ts';
import type { StepResult } from '../../state/operations/operations.ts';
import type { Outcome, Step } from './change.ts';
/** The outcome of a change that was one row of an operation. */
export function resultOf(outcome: Outcome): StepResult & { detail: string } {
  return typeof outcome === 'string'
    ? { state: 'succeeded', detail: outcome }
    : { state: 'unknown', detail: outcome.outcome };
}

/** Unknown if one of them is. */
export function joinOutcomes(outcomes: readonly Outcome[]): Outcome {
  const outcome = outcomes.map((one) => (typeof one === 'string' ? one : one.outcome)).join(' ');
  return outcomes.every((one) => typeof one === 'string') ? outcome : { state: 'unknown', outcome };
}

/** Adds to a failure what was already done and how to go on, if both are known. */
export function midway(error: unknown, done: string | undefined, wayOn: Advice | null): unknown {
  if (done === undefined || wayOn === null) return error;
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

/** The step, with each of its errors replaced by what `explain` makes of it. */
export function explained<Given>(step: Step<Given>, explain: (error: unknown, work: Given) => unknown): Step<Given> {
  const run = async (work: Given) => step.run(work);
  return { ...step, run: (work) => run(work).catch((error: unknown) => Promise.reject(explain(error, work))) };
}
