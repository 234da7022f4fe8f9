/** Turns any error of a call to the engine into a failure that can be shown. */
import { type Failure, failureSchema } from '../../electron/contract/model/model.ts';

export function failureOf(error: unknown): Failure {
  const carried = failureSchema.safeParse((error as { data?: unknown } | null)?.data);
  if (carried.success) return carried.data;
  const message = error instanceof Error ? error.message : String(error);
  return {
    kind: 'engine',
    message: message === '' ? "The console's engine did not respond." : message,
    host: null,
    step: null,
    command: null,
    exitCode: null,
    stderr: null,
    nextStep: 'If you requested a change, check whether it was applied before you try again.',
  };
}
