/** Answers failed calls with the contract's error `FAILED`, which contains a `Failure`. */
import { ORPCError, os, ValidationError } from '@orpc/server';
import { FailureError, failureOf } from './failure.ts';

const MAX_REPORTED = 5;

export const failureMiddleware = os.middleware(async ({ next }) => {
  try {
    return await next();
  } catch (error) {
    const refused = error instanceof ORPCError ? inputValidationError(error) : error;
    if (refused === null) throw error;
    throw failedCallError(refused, error);
  }
});

/** Converts errors that occur in the middle of a stream. The middleware sees only the stream's start. */
export async function* mapStreamErrors<T>(stream: AsyncIterable<T>): AsyncGenerator<T, void, void> {
  try {
    yield* stream;
  } catch (error) {
    throw failedCallError(error);
  }
}

export function failedCallError(error: unknown, cause = error) {
  const data = failureOf(error);
  return new ORPCError('FAILED', { message: data.message, data, defined: true, cause });
}

/**
 * Converts invalid input into a failure that names the field and its rule. It does not repeat the value, which may be a
 * secret.
 * Returns null if the error has a different reason.
 */
function inputValidationError(error: ORPCError<string, unknown>): FailureError | null {
  const { cause } = error;
  if (error.code !== 'BAD_REQUEST' || !(cause instanceof ValidationError)) return null;
  const reported = cause.issues.slice(0, MAX_REPORTED).map((issue) => {
    const field = (issue.path ?? []).map((part) => String(typeof part === 'object' ? part.key : part)).join('.');
    return field === '' ? issue.message : `${field}: ${issue.message}`;
  });
  const more = cause.issues.length - reported.length;
  return new FailureError(
    {
      kind: 'badInput',
      message: `The input is not valid. ${reported.join('; ')}${more > 0 ? `; and ${more} more` : ''}.`,
      nextStep: 'Nothing was changed. Correct the input, then try again.',
    },
    { cause },
  );
}
