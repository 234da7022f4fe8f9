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
    const data = failureOf(refused);
    throw new ORPCError('FAILED', { message: data.message, data, defined: true, cause: error });
  }
});
