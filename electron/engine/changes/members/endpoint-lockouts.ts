/**
 * A node cannot tell which other endpoints its clients know, so removing one node of several only gets a warning. A change
 * that leaves none of the present endpoints certainly cuts the clients off. Pure.
 */
import type { Risk } from '../../../contract/changes/risks.ts';
import { listClients, type RecentClient } from '../../monitoring/clients/recent-clients.ts';

export function lastEndpointLockouts(cluster: string, clients: readonly Pick<RecentClient, 'client'>[]): Risk[] {
  if (clients.length === 0) return [];
  const names = listClients(clients.map(({ client }) => client));
  const text = `No present endpoint of ${cluster} remains, which cuts off ${names}. To avoid that, first add a node and give the clients its endpoint.`;
  return [{ kind: 'lockout', text }];
}
