/** What frees a resource that one client holds too much of. The status and the explanations give the same advice. */
import {
  type Excess,
  excessesIn,
  type Resource,
  sumHoldings,
} from '../../../../cluster-node/shared/contract/clients/holdings.ts';
import type { Situation } from '../../../../cluster-node/shared/judgement/condition.ts';
import { largeHoldersIn } from '../../../../cluster-node/shared/judgement/large-holders.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';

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
export function adviceForHolders(status: ClusterStatus, situation: Situation, of: readonly Resource[]): Advice[] {
  return largeHoldersIn(situation)
    .filter(({ resource }) => of.includes(resource))
    .map((excess) => adviceForHolder(excess, { cluster: status.cluster.name }));
}

/** For a client that holds too many leases. This must not depend on the verdict, which itself asks for next steps. */
export function adviceForLeaseHolder({ members, cluster }: ClusterStatus): Advice | undefined {
  const holdings = sumHoldings(members.flatMap(({ sample }) => sample?.serving?.largeHolders ?? []));
  const excess = excessesIn(holdings).find(({ resource }) => resource === 'leases');
  return excess && adviceForHolder(excess, { cluster: cluster.name });
}
