/** The action for a fault between clients and nodes. Each node, or its host's kernel, applies the fault. */
import {
  type Fault,
  type FaultOf,
  faultSchema,
  faultTitle,
} from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import {
  type FaultLayer,
  faultLayerLabels,
} from '../../../../../cluster-node/shared/contract/faults/fault-description.ts';
import { faultLayersOf } from '../../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import { ALL_NETWORKS, isIpOrCidr } from '../../../../../cluster-node/shared/contract/faults/fault-traffic.ts';
import {
  clientAddressOf,
  isWildcardAddress,
} from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { hostNetworkFields } from '../../../../contract/model/host-network.ts';
import type { FaultTraits } from '../../../monitoring/faults/pure/fault-state.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { availabilityAt, connectivityNow } from '../../../monitoring/status/connectivity.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import type { FleetHost } from '../../../monitoring/status/observed-cluster.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import type { ActionKind, ActionOf, ActionDeps, FaultKind } from '../action-kind.ts';
import type { ConsequenceDraft } from '../draft.ts';
import { whyCannotInject } from '../holders.ts';
import { describeFaultExpiry } from '../inject.ts';
import { noSuchNodeMessage, refusedConsequence, hostCommandPreview, unreachableRefusals } from '../on-node.ts';
import { faultActionDefaults, injectAndVerifyFault } from './verify-fault.ts';
import {
  trafficFaultDescription,
  isSystemInstall,
  faultLayerNotes,
  rootRequiredMessage,
  faultEffectChecks,
  sourceAddressesOf,
  sshPortOf,
  faultSummaryOf,
} from './traffic.ts';

type Kind = Extract<Fault, { clients: unknown }>['kind'];
type Order = ActionOf<Kind>;
type Named = readonly { readonly name: string }[];

/** Calls are likely to time out if this share of the packets is lost in each direction. */
const HOPELESS_LOSS = 0.3;
const LOOPBACK = ['127.0.0.1', '::1'];

function title(status: ClusterStatus, order: Order): string {
  return `${trafficFaultDescription(order).verb} ${whose(order, targetsOf(status, order))}`;
}

export const clientFaultAction: ActionKind<Order> & FaultKind<Kind> = {
  ...faultActionDefaults,
  title,
  words: (status, order) => ({
    title: `${title(status, order)} for ${formatDuration(order.ttlMs)}`,
    run: faultTitle(order.kind),
    targetId: order.nodeIds.join(' '),
    tone: 'fault',
  }),
  consequence,
  nature: (fault, { nodeId, alsoOn = [], members }) =>
    natureOf(
      fault,
      members.filter((one) => one.nodeId === nodeId || alsoOn.includes(one.nodeId)),
    ),
  run: inject,
};

function targetsOf({ members }: ClusterStatus, { nodeIds }: Order): MemberStatus[] {
  return members.filter(({ nodeId }) => nodeIds.includes(nodeId));
}

function whose({ clients = [] }: Pick<Order, 'clients'>, nodes: Named): string {
  const names = formatList(nodes.map(({ name }) => name)) || 'no node';
  return clients.length === 0 ? `all clients of ${names}` : `clients of ${names} from ${formatList(clients)}`;
}

function layerOf(status: ClusterStatus, { kind, actsIn }: Order): FaultLayer {
  return actsIn ?? faultLayersOf(kind).find((layer) => layer === 'node' || isSystemInstall(status)) ?? 'kernel';
}

function shutsOutClients(fault: Order | FaultOf<Kind>): boolean {
  const { clients = [] } = fault;
  const lost = trafficFaultDescription(fault).loses(fault);
  const hitsAll = clients.length === 0 || clients.some((network) => network.endsWith('/0'));
  return hitsAll && (lost === 'all' || lost >= HOPELESS_LOSS);
}

function natureOf(fault: FaultOf<Kind>, nodes: Named): FaultTraits {
  const { kind, actsIn } = fault;
  const title = `${whose(fault, nodes)} (${faultSummaryOf(fault, actsIn)})`;
  return { kind, links: [], pausesNodes: false, title, actsIn, shutsOutClients: shutsOutClients(fault) };
}

function hostsNamed({ fleet = [] }: ClusterStatus, clients: readonly string[] = []): FleetHost[] {
  return fleet.filter(({ name, hostId }) => clients.some((one) => [name, hostId].includes(one.toLowerCase())));
}

function addressesOf(host: FleetHost): string[] {
  const all = [host.address, ...hostNetworkFields.flatMap((field) => host[field] ?? [])];
  return [...new Set(all.filter((address) => !isWildcardAddress(address)))];
}

function knownAs(host: FleetHost): string {
  const addresses = addressesOf(host);
  const known = `${host.name} is known as ${formatList(addresses)}.`;
  return addresses.every((address) => address.startsWith('127.'))
    ? `${known} Clients on a loopback host usually connect from 127.0.0.1; specify that address to affect them on every node.`
    : known;
}

function flawOf(status: ClusterStatus, order: Order): string | null {
  const layer = layerOf(status, order);
  const missing = order.nodeIds.find((id) => !status.members.some(({ nodeId }) => nodeId === id));
  if (missing) return noSuchNodeMessage(status, missing);
  const unknown = order.clients?.find((one) => !isIpOrCidr(one) && hostsNamed(status, [one]).length === 0);
  if (unknown) return `"${unknown}" is neither an IP address, nor a network, nor one of this console's hosts.`;
  if (!faultLayersOf(order.kind).includes(layer))
    return `"${faultTitle(order.kind)}" cannot be injected ${faultLayerLabels[layer]}.`;
  return layer === 'kernel' && !isSystemInstall(status)
    ? rootRequiredMessage(status, 'clients can be cut off, slowed and reset')
    : null;
}

function consequence(status: ClusterStatus, order: Order): ConsequenceDraft {
  const flaw = flawOf(status, order);
  if (flaw !== null) return refusedConsequence(status, flaw);
  const [actsIn, targets, now] = [layerOf(status, order), targetsOf(status, order), connectivityNow(status)];
  const deadline = `set a deadline in ${formatDuration(order.ttlMs)}`;
  return {
    refusals: targets.flatMap((member) =>
      actsIn === 'node' && member.alive !== true
        ? `${member.name} ${whyCannotInject(status, member)}, so the fault cannot be injected there.`
        : unreachableRefusals(status, member),
    ),
    warnings: [
      faultLayerNotes[actsIn],
      'Requests of these clients may fail although the cluster keeps writing.',
      ...hostsNamed(status, order.clients).map(knownAs),
      ...(order.clients?.length
        ? ["Behind an SSH tunnel, a proxy or NAT, a node sees the intermediary's address instead of the client's."]
        : []),
    ],
    runs: targets.map((member) =>
      hostCommandPreview(
        status,
        member,
        `${deadline}, then on port ${member.clientPort}: ${faultSummaryOf(order, actsIn)}`,
      ),
    ),
    after: now,
    quorumBackMs: availabilityAt(now, status.quorumSize).candidates.length > 0 ? order.ttlMs : null,
    undo: describeFaultExpiry(order.ttlMs),
    shutsOut: shutsOutClients(order) ? targets.map(({ memberSlot }) => memberSlot) : [],
    actsIn,
  };
}

/** The addresses of a host's clients as a node sees them. Throws FailureError if the fault would spare them. */
export async function clientAddressesSeenBy(
  faults: ActionDeps['faults'],
  holder: MemberStatus,
  host: FleetHost,
): Promise<string[]> {
  const sources = await sourceAddressesOf(faults, host.hostId, clientAddressOf(holder));
  const foreign = sources.filter((source) => !LOOPBACK.includes(source));
  const all = [...addressesOf(host), ...foreign, ...(host.hostId === holder.hostId ? LOOPBACK : [])];
  if (all.some(isIpOrCidr)) return all;
  const routes = await Promise.all(all.map((name) => sourceAddressesOf(faults, holder.hostId, name)));
  if (routes.flat().length > 0) return all;
  throw new FailureError({
    kind: 'notInjected',
    message: `The host of ${holder.name} cannot resolve ${host.name} (${formatList(all)}), so its clients would not be affected.`,
    nextStep: 'Specify the IP address of these clients instead.',
  });
}

async function inject({ nodes, faults }: ActionDeps, run: OperationRun, order: Order) {
  const { clusterId, ttlMs, clients = [] } = order;
  const status = nodes.status(clusterId);
  const [actsIn, holders] = [layerOf(status, order), targetsOf(status, order)];
  const fault = faultSchema.parse({ ...order, clients, actsIn, networks: ALL_NETWORKS }) as FaultOf<Kind>;
  const nature = natureOf(fault, holders);
  const ownOf = async (holder: MemberStatus) => {
    const ofHosts = await Promise.all(
      hostsNamed(status, clients).map((host) => clientAddressesSeenBy(faults, holder, host)),
    );
    const networks = clients.length === 0 ? ALL_NETWORKS : [...clients.filter(isIpOrCidr), ...ofHosts.flat()];
    const aim = { sshPort: sshPortOf(status, holder), senders: [] };
    return [holder.nodeId, { fault: { ...fault, networks }, aim }] as const;
  };
  return injectAndVerifyFault(faults, run, {
    clusterId,
    fault,
    nature,
    ttlMs,
    holders,
    own: new Map(await Promise.all(holders.map(ownOf))),
    step: `Set the deadline and apply the fault to the clients ${faultLayerLabels[actsIn]}`,
    proof: faultEffectChecks[actsIn],
  });
}
