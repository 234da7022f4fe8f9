/** Ends a wait for a connection or a channel, before anything was sent. */
import { SshError } from './ssh-error.ts';

interface GivingUp {
  readonly host: string;
  readonly signal: AbortSignal | undefined;
  readonly abandon: (() => void) | undefined;
}

/** Waits for `promise` until `signal` aborts. Then calls `abandon`. */
export async function orGiveUp<T>(promise: Promise<T>, { host, signal, abandon }: GivingUp): Promise<T> {
  if (signal === undefined) return await promise;
  let onAbort = (): void => {};
  const aborted = new Promise<never>((_resolve, reject) => {
    onAbort = () => {
      abandon?.();
      reject(givenUp(host, signal));
    };
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort, { once: true });
  });
  promise.catch(() => {});
  try {
    return await Promise.race([aborted, promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}

export function givenUp(host: string, signal: AbortSignal): SshError {
  const timedOut = (signal.reason as Error | undefined)?.name === 'TimeoutError';
  return new SshError({
    kind: timedOut ? 'timeout' : 'aborted',
    host,
    problem: timedOut
      ? 'the timeout expired before the command could be sent'
      : 'it was cancelled before anything was sent',
    nextStep: timedOut
      ? 'Nothing was run. Check that the host is up and not overloaded; then try again.'
      : 'Nothing was run.',
  });
}
