/** Matches the hosts that a record names with those of this fleet, which may have other names and logins. */
import { isDeepStrictEqual } from 'node:util';
import { hasNetworkOverrides, hostNetworkFields, nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import { knownClusterRecord } from '../../../state/store/known-records.ts';
import type { StoredHost } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import type { ClusterRecord } from '../record/cluster-record.ts';
import type { HostScanResult } from './found-on-host.ts';

export type ClusterRecordMember = ClusterRecord['members'][number];

export interface MemberSearch {
  readonly found: readonly HostScanResult[];
  readonly record: Pick<ClusterRecord, 'members'>;
}

/**
 * Prefers the host on which the node was found, then the node's previous host at its current address, then a host with
 * the address in the record, then the host of a node with the same recorded host, then an emptied host.
 */
export function hostOfMember(
  store: FleetStore,
  { found, record }: MemberSearch,
  member: ClusterRecordMember,
): StoredHost | null {
  const { address, port, user } = member.host;
  const isThere = (host: StoredHost) => host.address === address && host.port === port && host.user === user;
  const before = store.getMember(member.nodeId);
  return (
    hostOfNode(found, member.nodeId) ??
    (before ? store.getHost(before.hostId) : null) ??
    store.listHosts().find(isThere) ??
    sharedHost({ found, record }, member) ??
    emptiedHost(store, found, member)
  );
}

/** The host on which another node with the same recorded host was found. A replacement may not be installed yet. */
function sharedHost({ found, record }: MemberSearch, member: ClusterRecordMember): StoredHost | null {
  const neighbours = record.members.filter(({ host }) => isDeepStrictEqual(host, member.host));
  return neighbours.map(({ nodeId }) => hostOfNode(found, nodeId)).find((host) => host !== null) ?? null;
}

/**
 * The only host that matches the node's addresses, although this console reaches it at another SSH port. null if that
 * host has other nodes, because the two ports may then lead to different machines.
 */
function emptiedHost(
  store: FleetStore,
  found: readonly HostScanResult[],
  member: ClusterRecordMember,
): StoredHost | null {
  const [only, ...others] = store.listHosts().filter((host) => nodeAddressesOf(host).address === member.address);
  if (only?.address !== member.host.address || only.user !== member.host.user || others.length > 0) return null;
  return found.some(({ host, nodes }) => host.hostId === only.hostId && nodes.length > 0) ? null : only;
}

/** The hosts on which to look for the node. This console may log in to its host at another address or as another user. */
export function candidateHostsFor(store: FleetStore, search: MemberSearch, member: ClusterRecordMember): StoredHost[] {
  const host = hostOfMember(store, search, member);
  if (host !== null) return [host];
  const addresses = new Set([member.address, member.host.address]);
  return store.listHosts().filter((one) => addresses.has(nodeAddressesOf(one).address));
}

/** The record's members, without those that have left the cluster and whose hosts this console has forgotten since. */
export function remainingMembers(store: FleetStore, { cluster, members }: ClusterRecord): ClusterRecordMember[] {
  const { nodes = {} } = knownClusterRecord(store, cluster.clusterId) ?? {};
  return members.filter(
    ({ nodeId, isLeaving }) => !isLeaving || !(nodeId in nodes) || store.getMember(nodeId) !== null,
  );
}

/** The node's previous host, if another console has changed its address and the node is not at the old address. */
export function movedHost(
  store: FleetStore,
  found: readonly HostScanResult[],
  member: ClusterRecordMember,
): StoredHost | null {
  const before = store.getMember(member.nodeId);
  if (before === null || hostOfNode(found, member.nodeId)) return null;
  const host = store.getHost(before.hostId);
  if (member.host.peerAddress === undefined) return before.address === member.address ? null : host;
  // This console's SSH address may differ from the recorded address, so only a change in the record counts as a move.
  const recorded = knownClusterRecord(store, before.clusterId)?.nodes?.[member.nodeId]?.address ?? member.host.address;
  return recorded === member.host.address || host?.address === member.host.address ? null : host;
}

export function hostOfNode(found: readonly HostScanResult[], nodeId: string): StoredHost | null {
  return found.find(({ nodes }) => nodes.some((node) => node.nodeId === nodeId))?.host ?? null;
}

/**
 * Returns the host of each node. Adds missing hosts to the fleet with the record's settings. Connection failures appear
 * in their reachability, and the operator must confirm their host keys.
 */
export async function resolveMemberHosts(
  deps: ClusterContext,
  record: ClusterRecord,
  found: readonly HostScanResult[],
): Promise<Map<string, string>> {
  const { store, hosts } = deps;
  const auth = found[0]?.host.auth ?? { kind: 'default' };
  const hostIds = new Map<string, string>();
  const usesLabels =
    record.cluster.settings?.leaderSite !== undefined || record.members.some(({ host }) => host.labels);
  const { nodes: before = {} } = knownClusterRecord(store, record.cluster.clusterId) ?? {};
  for (const member of remainingMembers(store, record)) {
    const { nodeId, host } = member;
    const moved = movedHost(store, found, member);
    if (moved) await hosts.move(moved.hostId, { ...moved, address: host.address, port: host.port });
    const { hostId } =
      hostOfMember(store, { found, record }, member) ??
      (await hosts.add({ ...host, auth, name: freeName(store, host.name) }));
    // Import changed labels: they decide which nodes are in the leader's site, so all consoles must plan with the same
    // labels.
    const isUnchanged = nodeId in before && isDeepStrictEqual(before[nodeId]?.labels, host.labels);
    if (!isUnchanged && (usesLabels || before[nodeId]?.labels))
      store.putHost({ ...hosts.get(hostId), labels: host.labels });
    hostIds.set(nodeId, hostId);
    await takeNetwork(hosts, hostId, member);
  }
  return hostIds;
}

/** Copies the node's addresses to its host. This console's SSH address may differ from the recorded address. */
async function takeNetwork(hosts: ClusterContext['hosts'], hostId: string, member: ClusterRecordMember): Promise<void> {
  const host = hosts.get(hostId);
  if (!hasNetworkOverrides(host) && !hasNetworkOverrides(member.host)) return;
  const { address, clientAddress, listenPeer, listenClient } = member;
  const peerAddress = address === host.address ? member.host.peerAddress : address;
  const wanted = { ...host, peerAddress, clientAddress, listenPeer, listenClient };
  if (hostNetworkFields.some((field) => wanted[field] !== host[field])) await hosts.move(hostId, wanted);
}

function freeName(store: FleetStore, wanted: string): string {
  const taken = new Set(store.listHosts().map((host) => host.name));
  let name = wanted;
  for (let number = 2; taken.has(name); number++) name = `${wanted.slice(0, 28)}-${number}`;
  return name;
}
