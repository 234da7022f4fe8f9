import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import { generationHasServed } from '../../shared/contract/cluster/generation.ts';
import type { NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { PaxosCoreStatus } from '../../paxos/interface.ts';

/**
 * Whether this node may propose lease expiries and compactions. It leaves a new generation's first slot to a request,
 * because writing that slot supersedes the earlier generation, and a timer alone must not stop an old majority that has
 * returned.
 */
export function mayProposeHousekeeping(
  { role, decidedUpTo }: Pick<PaxosCoreStatus, 'role' | 'decidedUpTo'>,
  config: Pick<NodeConfig, 'generation' | 'seed'>,
): boolean {
  return role === 'leader' && isOnlyServingGeneration(decidedUpTo, config);
}

/** Until this generation has served, an earlier generation may still serve, and renew its leases. */
export function isOnlyServingGeneration(
  upTo: Slot,
  { generation, seed }: Pick<NodeConfig, 'generation' | 'seed'>,
): boolean {
  return generation === undefined || generationHasServed(upTo, seed);
}
