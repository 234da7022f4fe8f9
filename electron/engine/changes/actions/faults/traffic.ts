/** Shared by the faults of packets and of clients. */
import { type Fault, faultName } from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  type FaultLayer,
  faultLayerLabels,
  type FaultEffectCheck,
  type TrafficFaultDescription,
} from '../../../../../cluster-node/shared/contract/faults/fault-description.ts';
import {
  faultDescriptions,
  type FaultKindInLayer,
} from '../../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { possiblyActiveFaults } from '../../../monitoring/status/observed-cluster.ts';
import type { ConsequenceDraft } from '../draft.ts';
import type { FaultAccess } from '../fault-port.ts';

interface TrafficFault {
  readonly kind: FaultKindInLayer<'kernel'> | Extract<Fault, { clients: unknown }>['kind'];
}

export const faultEffectChecks: Readonly<Record<FaultLayer, FaultEffectCheck>> = {
  kernel: { withinMs: 1000, seen: 'the kernel is blocking packets', unseen: 'no packet has been blocked yet' },
  node: {
    withinMs: 1000,
    seen: 'client connections are affected',
    unseen: 'no matching client has sent a request yet',
  },
};

export const faultLayerNotes: Readonly<Record<FaultLayer, string>> = {
  kernel: 'The fault acts on real packets, in the kernel (nftables). SSH is not affected.',
  node: 'The fault acts inside the node, not on packets: TCP and TLS handshakes still succeed.',
};

export function trafficFaultDescription({ kind }: TrafficFault): TrafficFaultDescription {
  return faultDescriptions[kind];
}

/** "lose packets, 10 %, in the kernel". */
export function faultSummaryOf(fault: TrafficFault, layer: FaultLayer): string {
  return [faultName(fault.kind), trafficFaultDescription(fault).figures?.(fault) ?? [], faultLayerLabels[layer]]
    .flat()
    .join(', ');
}

/** In the `home` installation mode, Synod changes only its own files, even if the SSH user is root. */
export function isSystemInstall({ cluster }: ClusterStatus): boolean {
  return cluster.place === 'system';
}

export function rootRequiredMessage({ cluster }: ClusterStatus, instead: string): string {
  return `A fault in the kernel needs root, which Synod uses only in the installation mode "system"; ${cluster.name} uses "home". Without root, ${instead} inside the node.`;
}

export function sshPortOf({ fleet }: ClusterStatus, { hostId }: MemberStatus): number {
  return fleet?.find((host) => host.hostId === hostId)?.port ?? 22;
}

/**
 * Asks the agent for the host's source addresses, which on a host with several addresses may be unknown to Synod.
 * Empty: no agent can answer.
 */
export async function sourceAddressesOf({ agents }: FaultAccess, hostId: string, towards: string): Promise<string[]> {
  if (agents.stateOf(hostId)?.kind !== 'ready') return [];
  return (await agents.call(hostId, 'sourceAddresses', { towards })).sources;
}

export const NO_CLIENT_SERVED_MESSAGE = 'the cluster keeps its quorum, but no running node is certain to serve clients';

/** True if the action, together with the active faults, cuts clients off from every running node. */
export function servesNoClient(
  { faults, members }: ClusterStatus,
  { after, shutsOut = [] }: Pick<ConsequenceDraft, 'after' | 'shutsOut'>,
): boolean {
  const held = possiblyActiveFaults(faults).flatMap(({ shutsOutClients, nodes }) => (shutsOutClients ? nodes : []));
  const serves = ({ memberSlot, nodeId }: MemberStatus) =>
    after.alive.includes(memberSlot) &&
    !shutsOut.includes(memberSlot) &&
    !held.some((node) => node.nodeId === nodeId && node.state !== 'healed');
  return shutsOut.length > 0 && !members.some(serves);
}
