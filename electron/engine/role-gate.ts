/**
 * Every call passes here first. It is denied unless its person has the role that the contract declares for its input.
 * All that goes back to a viewer passes `viewer-filter.ts`.
 */
import { getEventIteratorSchemaDetails } from '@orpc/contract';
import { AsyncIteratorClass, ORPCError, os } from '@orpc/server';
import { applyJsonDiff, diffJson, type JsonDiff, jsonDiffSchema } from '../contract/basics/json-diff.ts';
import { type CallRules, type DeclaredCall, rulesFor } from '../contract/model/call.ts';
import type { Failure } from '../contract/model/model.ts';
import type { Person } from '../contract/model/person.ts';
import { asPerson, type CallContext } from './state/computer/person.ts';
import { failedCallError } from './state/failures/failed-calls.ts';
import { FailureError, failureOf } from './state/failures/failure.ts';
import { requireRole } from './state/failures/role-needed.ts';
import { createViewerFilter } from './viewer-filter.ts';

/** `procedure`: as a middleware gets it. */
export function rulesOfCall(procedure: object, input: unknown): CallRules {
  return rulesFor((procedure as DeclaredCall)['~orpc'].meta, input);
}

export const roleGate = os.$context<CallContext>().middleware(async ({ context, next, procedure }, input, answer) => {
  const { role } = rulesOfCall(procedure, input);
  // A shell that hands over no context has no person.
  const admit = () => requireRole((context as Partial<CallContext>).person?.() ?? null, role);
  const person = admit();
  const { output } = await asPerson(person, next).catch((error: unknown) => Promise.reject(errorFor(person, error)));
  if (!isStream(output)) return answer(isViewer(person) ? createViewerFilter()(output) : output);
  const hasDiffs = getEventIteratorSchemaDetails(procedure['~orpc'].outputSchema)?.yields === jsonDiffSchema;
  const filter = hasDiffs ? createDiffFilter() : createViewerFilter();
  // A viewer's stream stays filtered. Any other ends if its person becomes a viewer, because it cannot start anew.
  if (isViewer(person)) return answer(guarded(output, admit, filter));
  return answer(guarded(output, () => requireRole(admit(), 'operator')));
});

const isViewer = ({ role }: Person) => role === 'viewer';

const isStream = (output: unknown): output is AsyncIterableIterator<unknown> =>
  typeof output === 'object' && output !== null && Symbol.asyncIterator in output;

function errorFor(person: Person, error: unknown): unknown {
  const isOfTransport = error instanceof ORPCError && error.code !== 'FAILED';
  if (!isViewer(person) || isOfTransport) return error;
  const failure = error instanceof ORPCError ? (error.data as Failure) : failureOf(error);
  return new FailureError(createViewerFilter()(failure));
}

/** A diff does not show to which record its fields belong, so the filter gets the whole value. */
function createDiffFilter(): (diff: unknown) => JsonDiff {
  const filter = createViewerFilter();
  let whole: unknown;
  let shown: unknown;
  return (diff) => {
    const before = shown;
    whole = applyJsonDiff(whole, diff as JsonDiff);
    shown = filter(whole);
    return diffJson(before, shown) ?? { of: {} };
  };
}

/** A stream ends at the first value that its person may no longer have. */
function guarded(stream: AsyncIterator<unknown>, admit: () => Person, filter = (value: unknown) => value) {
  const next = async () => {
    const person = admit();
    const { done, value } = (await asPerson(person, () => stream.next()).catch((error: unknown) =>
      Promise.reject(errorFor(person, error)),
    )) as IteratorResult<unknown, undefined>;
    admit();
    return done ? { done, value } : { value: filter(value) };
  };
  return new AsyncIteratorClass(
    () =>
      next().catch((error: unknown) => Promise.reject(error instanceof FailureError ? failedCallError(error) : error)),
    async () => void (await stream.return?.()),
  );
}
