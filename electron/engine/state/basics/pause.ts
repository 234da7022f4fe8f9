import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for this long, or until the signal aborts. Never rejects. */
export function abortableSleep(milliseconds: number, signal: AbortSignal | undefined): Promise<void> {
  return sleep(milliseconds, undefined, { signal }).catch(() => undefined);
}
