/** Ends a call at the deadline that its client has set, for clients that do not leave by themselves. */
import { grpcCode } from '../../../../kv/errors.ts';
import { GrpcError } from './errors.ts';
import type { CallObserver } from './methods.ts';

/** Node's timers fire at once if they are longer. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export function deadlineExceededError(): GrpcError {
  return new GrpcError(grpcCode.deadlineExceeded, 'context deadline exceeded');
}

/** An expired call counts as one whose client has left, so its write is no longer sent. Clear the timer when the call ends. */
export function startDeadline(
  counted: CallObserver,
  timeoutMs: number,
  fail: (error: GrpcError) => void,
): NodeJS.Timeout | undefined {
  if (timeoutMs > MAX_TIMER_MS) return undefined;
  return setTimeout(() => {
    counted.closed(timeoutMs);
    fail(deadlineExceededError());
  }, timeoutMs).unref();
}
