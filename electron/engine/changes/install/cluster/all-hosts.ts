import pLimit from 'p-limit';

/**
 * The number of hosts that are worked on in parallel. The limit for opening connections is lower, but open connections
 * cost little.
 */
const HOSTS_AT_ONCE = 16;

/** Runs `work` for all items, with a limited number in parallel. Waits for all of them, then throws the first error. */
export async function mapHostsInParallel<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const limit = pLimit(HOSTS_AT_ONCE);
  const ends = await Promise.allSettled(items.map((item) => limit(work, item)));
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
  return ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value] : []));
}
