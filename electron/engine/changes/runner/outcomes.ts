/** How changes report their end. */
import { asSentence } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { FailureError, failureOf, isAbort } from '../../state/failures/failure.ts';
import {
  type Advice,
  asNextStep,
  joinAdvice,
  nextStepOf,
  remediesOf,
  adviceText,
} from '../../state/failures/pure/advice.ts';
import type { OperationStepResult } from '../../state/operations/operations.ts';
import type { ChangeOutcome, ChangeStep } from './change.ts';

/** The outcome of a change that was one row of an operation. */
export function stepResultOf(outcome: ChangeOutcome): OperationStepResult & { detail: string } {
  return typeof outcome === 'string'
    ? { state: 'succeeded', detail: outcome }
    : { state: 'unknown', detail: outcome.outcome };
}

/** The combined outcome is unknown if any outcome is unknown. */
export function joinChangeOutcomes(outcomes: readonly ChangeOutcome[]): ChangeOutcome {
  const outcome = outcomes.map((one) => (typeof one === 'string' ? one : one.outcome)).join(' ');
  return outcomes.every((one) => typeof one === 'string') ? outcome : { state: 'unknown', outcome };
}

/** Adds to a failure what was already done and how to go on, if both are known. */
export function withPartialProgress(error: unknown, done: string | undefined, nextAction: Advice | null): unknown {
  if (done === undefined || nextAction === null) return error;
  // An abort must remain an abort, so that the operation ends as unknown.
  if (isAbort(error))
    return Object.assign(new Error(done, { cause: error }), {
      name: 'AbortError',
      kind: 'stoppedMidway',
      nextStep: adviceText(nextAction),
      ...remediesOf([nextAction]),
    });
  const failure = failureOf(error);
  const message = `${asSentence(failure.message)} ${done}`;
  return new FailureError(
    { ...failure, message, ...asNextStep(joinAdvice([nextStepOf(failure), nextAction])) },
    { cause: error },
  );
}

/** The step, with each of its errors replaced by what `explain` makes of it. */
export function mapStepErrors<Given>(
  step: ChangeStep<Given>,
  explain: (error: unknown, work: Given) => unknown,
): ChangeStep<Given> {
  const run = async (work: Given) => step.run(work);
  return { ...step, run: (work) => run(work).catch((error: unknown) => Promise.reject(explain(error, work))) };
}
