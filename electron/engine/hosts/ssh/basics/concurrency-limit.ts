import type { LimitFunction } from 'p-limit';
import { raceWithAbort } from '../../../../shared/or-aborted.ts';

/** Waits for a free slot, and returns a function that releases it. Rejects with the signal's reason. */
export async function acquireConcurrencySlot(limit: LimitFunction, signal?: AbortSignal): Promise<() => void> {
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const entered = new Promise<void>((resolve) => void limit(() => (resolve(), released)));
  await raceWithAbort(entered, signal).catch((error: unknown) => (release(), Promise.reject(error)));
  return release;
}
