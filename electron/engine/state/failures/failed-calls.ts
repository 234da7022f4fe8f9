/** Answers failed calls with the contract's error `FAILED`, which contains a `Failure`. */
import { ORPCError, os } from '@orpc/server';
import { failureOf } from './failure.ts';
import { refusedInput } from './refused-input.ts';

export const answerFailures = os.middleware(async ({ next }) => {
  try {
    return await next();
  } catch (error) {
    const refused = error instanceof ORPCError ? refusedInput(error) : error;
    if (refused === null) throw error;
    throw failed(refused, error);
  }
});

/** The middleware sees only the beginning of a stream. */
export async function* failingAsCall<T>(stream: AsyncIterable<T>): AsyncGenerator<T, void, void> {
  try {
    yield* stream;
  } catch (error) {
    throw failed(error, error);
  }
}

function failed(error: unknown, cause: unknown) {
  const data = failureOf(error);
  return new ORPCError('FAILED', { message: data.message, data, defined: true, cause });
}
