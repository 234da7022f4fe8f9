/** Every call passes here first. It is denied unless its person has the role that the contract declares for its input. */
import { AsyncIteratorClass, os } from '@orpc/server';
import { type CallRules, type DeclaredCall, rulesFor } from '../contract/model/call.ts';
import type { Person } from '../contract/model/person.ts';
import { asPerson, type CallContext } from './state/computer/person.ts';
import { failedCallError } from './state/failures/failed-calls.ts';
import { requireRole } from './state/failures/role-needed.ts';

/** `procedure`: as a middleware gets it. */
export function rulesOfCall(procedure: object, input: unknown): CallRules {
  return rulesFor((procedure as DeclaredCall)['~orpc'].meta, input);
}

export const roleGate = os.$context<CallContext>().middleware(async ({ context, next, procedure }, input, answer) => {
  const { role } = rulesOfCall(procedure, input);
  // A shell that hands over no context has no person.
  const admit = () => requireRole((context as Partial<CallContext>).person?.() ?? null, role);
  const { output } = await asPerson(admit(), next);
  return answer(isStream(output) ? guarded(output, admit) : output);
});

const isStream = (output: unknown): output is AsyncIterableIterator<unknown> =>
  typeof output === 'object' && output !== null && Symbol.asyncIterator in output;

/** A stream ends at the first value that its person may no longer have. */
function guarded(stream: AsyncIterator<unknown>, admit: () => Person) {
  const admitted = () => {
    try {
      return admit();
    } catch (error) {
      throw failedCallError(error);
    }
  };
  return new AsyncIteratorClass(
    async () => {
      const result = await asPerson(admitted(), () => stream.next());
      admitted();
      return result;
    },
    async () => void (await stream.return?.()),
  );
}
