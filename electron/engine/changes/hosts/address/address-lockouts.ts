/** Which clients lose their only endpoint when a node serves them at another address. Pure. */
import {
  clientAddressOf,
  type NodeAddresses,
} from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type { Risk } from '../../../../contract/changes/risks.ts';
import { listClients, type RecentClients } from '../../../monitoring/clients/recent-clients.ts';

type MovingNode = NodeAddresses & { readonly nodeId: string; readonly name: string };

const ALL_INTERFACES = new Set(['0.0.0.0', '::']);

/** Whether the node stops listening at an address that clients may use. */
export function dropsClientAddress(before: NodeAddresses, after: NodeAddresses): boolean {
  if (clientAddressOf(before) !== clientAddressOf(after)) return true;
  return ALL_INTERFACES.has(before.listenClient ?? '') && !ALL_INTERFACES.has(after.listenClient ?? '');
}

export function addressLockouts(
  node: MovingNode,
  { isOnlyNode, recent }: { isOnlyNode: boolean; recent: Pick<RecentClients, 'clients' | 'runningNodeIds'> },
): Risk[] {
  // If the host has moved already, the change is the repair.
  if (!recent.runningNodeIds.includes(node.nodeId)) return [];
  // A client with several endpoints may have made its one call here, so among several nodes it must also be connected.
  const stranded = recent.clients
    .filter(({ nodeIds, isConnected }) => nodeIds.every((one) => one === node.nodeId) && (isOnlyNode || isConnected))
    .map(({ client }) => client);
  const text = `Only ${node.name} serves ${listClients(stranded)}, and it stops serving at its present address.`;
  return stranded.length === 0 ? [] : [{ kind: 'lockout', text }];
}
