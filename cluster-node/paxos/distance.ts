/** When extra messages are worth the round trip that they save. */
import type { PaxosCoreOptions } from './interface.ts';

/**
 * The round-trip time from which a node counts as far. It doubles under load, because queues then look like distance,
 * and CPU time is scarce.
 */
export function farFromMs({ farMs = Number.POSITIVE_INFINITY }: PaxosCoreOptions, isBusy: boolean): number {
  return isBusy ? 2 * farMs : farMs;
}
