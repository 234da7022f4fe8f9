/** Stops waiting when the signal aborts, but does not cancel the shared work. Throws the signal's reason. */
export async function raceWithAbort<T>(shared: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return await shared;
  const { promise, reject } = Promise.withResolvers<never>();
  const onAbort = () => reject(signal.reason as Error);
  if (signal.aborted) onAbort();
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    return await Promise.race([promise, shared]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
