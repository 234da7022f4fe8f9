/** How long a client's request may wait at this node for a leader, in election timeouts. */
import type { PaxosCoreOptions } from './interface.ts';

const GIVE_BACK_AFTER_TIMEOUTS = 4;

/** Milliseconds after which a request that found no leader is refused. */
export function noLeaderTimeoutMs({ electionTimeoutMs }: PaxosCoreOptions): number {
  return GIVE_BACK_AFTER_TIMEOUTS * electionTimeoutMs;
}
