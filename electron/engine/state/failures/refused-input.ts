/**
 * Converts invalid input into a failure that names the field and its rule. It does not repeat the value, which may be a
 * secret.
 */
import { type ORPCError, ValidationError } from '@orpc/server';
import { FailureError } from './failure.ts';

const MAX_TOLD = 5;

/** Returns null if the error has a different reason. */
export function refusedInput(error: ORPCError<string, unknown>): FailureError | null {
  const { cause } = error;
  if (error.code !== 'BAD_REQUEST' || !(cause instanceof ValidationError)) return null;
  const told = cause.issues.slice(0, MAX_TOLD).map((issue) => {
    const field = (issue.path ?? []).map((part) => String(typeof part === 'object' ? part.key : part)).join('.');
    return field === '' ? issue.message : `${field}: ${issue.message}`;
  });
  const more = cause.issues.length - told.length;
  return new FailureError(
    {
      kind: 'badInput',
      message: `The input is not valid. ${told.join('; ')}${more > 0 ? `; and ${more} more` : ''}.`,
      nextStep: 'Nothing was changed. Correct the input, then try again.',
    },
    { cause },
  );
}
