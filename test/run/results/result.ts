/** The result of one step of a run, and how a program tells the run about it. */
import { z } from 'zod';

export const resultSchema = z.object({
  /** A test file, or a script with its options. */
  name: z.string(),
  /** `notRun`: it was skipped in whole or in part, or must run again. */
  outcome: z.enum(['passed', 'failed', 'notRun']),
  detail: z.string(),
});
export type Result = z.infer<typeof resultSchema>;

/** Sends a result to the run that has started this process, if there is one. */
export function reportResult(result: Result): Promise<unknown> {
  return new Promise((resolve) => (process.send ? process.send(result, resolve) : resolve(null)));
}
