/**
 * Holds a lease and renews it late, each time through the next node. A lease lasts its time from the moment at which its
 * last acknowledged renewal was sent. An answer that it has ended, received before that, is a violation however slow anybody is.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import type { Checked } from '../../../contract/drills.ts';
import type { EtcdClient } from '../../etcd/client.ts';

const LEASE_MS = 2000;
const RENEW_AFTER_MS = 1500;
/** The clocks of two computers do not run at the same speed. */
const CLOCK_DOUBT_MS = 100;
const RETRY_MS = 100;

interface LeaseParts {
  readonly clientAt: (turn: number) => Pick<EtcdClient, 'grantLease' | 'renewLease'>;
  readonly isStopped: () => boolean;
  readonly pause?: (ms: number) => Promise<unknown>;
  readonly stopwatch?: () => () => number;
}

/** The monotonic clock stands still while a laptop sleeps, and the other one may be set back. */
function longerOfClocks(): () => number {
  const [monotonicMs, unixMs] = [performance.now(), Date.now()];
  return () => Math.max(performance.now() - monotonicMs, Date.now() - unixMs);
}

/** Resolves when the drill has stopped. The last lease expires by itself. */
export async function checkLeases({
  clientAt,
  isStopped,
  pause = delay,
  stopwatch = longerOfClocks,
}: LeaseParts): Promise<Checked> {
  const early: string[] = [];
  let checks = 0;
  let lease: { id: bigint; ageMs: () => number } | null = null;
  for (let turn = 0; !isStopped(); turn++)
    try {
      lease ??= { ageMs: stopwatch(), id: await clientAt(turn).grantLease(LEASE_MS / 1000) };
      await pause(Math.max(0, RENEW_AFTER_MS - lease.ageMs()));
      const sinceSent = stopwatch();
      if (await clientAt(turn + 1).renewLease(lease.id)) {
        checks += 1;
        lease.ageMs = sinceSent;
        continue;
      }
      const ageMs = lease.ageMs();
      if (ageMs < LEASE_MS - CLOCK_DOUBT_MS)
        early.push(`a lease of ${formatDuration(LEASE_MS)} was gone after ${formatDuration(ageMs)}`);
      lease = null;
    } catch {
      await pause(RETRY_MS);
    }
  checks += early.length;
  return { checks, violations: checks === 0 ? null : early.length, first: early[0] ?? null };
}
