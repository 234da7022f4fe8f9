import { setTimeout as sleep } from 'node:timers/promises';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { NodeStorage } from '../../storage/storage.ts';

/** The core records the decided slot once per heartbeat. This much longer is allowed for writing that record. */
const WRITE_MS = 2000;

export type DecidedSlotWaiter = (slot: Slot, stop: AbortSignal) => Promise<void>;

/**
 * Delays a snapshot until the log records its slot as decided, because a restart resets a log that is behind the snapshot.
 * The wait is limited: a stalled log may need the snapshot to replace its files.
 */
export function createDecidedSlotWaiter(
  log: Pick<NodeStorage, 'untilDecided'>,
  heartbeatMs: number,
): DecidedSlotWaiter {
  return async (slot, stop) => {
    const ended = new AbortController();
    const signal = AbortSignal.any([stop, ended.signal]);
    const limit = sleep(heartbeatMs + WRITE_MS, undefined, { signal });
    // Both reject only when the node stops.
    await Promise.race([log.untilDecided(slot), limit]).catch(() => undefined);
    ended.abort();
  };
}
