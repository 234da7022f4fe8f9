/** What frees a resource that one client holds too much of. The status and the explanations give the same advice. */
import type { Excess, Resource } from '../../../../cluster-node/shared/contract/clients/holdings.ts';
import { largeHoldersIn } from '../../../../cluster-node/shared/judgement/large-holders.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { verdictOf } from './verdict.ts';

const steps: Readonly<Record<Resource, string>> = {
  watches: ', which frees its watches. Then make it cancel the watches that it no longer needs.',
  connections: ', which closes its surplus connections. Then make it reuse one connection.',
  bufferedBytes: ', which frees its buffers. Then make it read its responses and send fewer concurrent requests.',
  leases: ' and revoke its leases. Then make it reuse or revoke the leases that it creates.',
};

export function adviceForHolder({ client, resource }: Excess, names: { readonly cluster?: string } = {}): Advice {
  return advice(
    `Block ${client}${steps[resource]}`,
    { kind: 'limitClient', ...names, client, rate: 0 },
    ...(resource === 'leases' ? [{ kind: 'revokeLeases', ...names, client } as const] : []),
  );
}

/** For the clients that hold too much of these resources now. */
export function adviceForHolders(status: ClusterStatus, of: readonly Resource[]): Advice[] {
  return largeHoldersIn(verdictOf(status).situation)
    .filter(({ resource }) => of.includes(resource))
    .map((excess) => adviceForHolder(excess, { cluster: status.cluster.name }));
}
