/**
 * Adopts a cluster from the record on its hosts. The first step only looks and changes nothing. The second one adopts
 * exactly what was shown. If this console already has the cluster, updates it to the changes of another console.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Adoption, AdoptionRequest } from '../../../contract/adoption.ts';
import { hasOwnNetwork, networkFields } from '../../../contract/host-network.ts';
import { agentTarget } from '../../hosts/agents/agents.ts';
import { dropRevokedFiles } from '../../state/certificates/client-files.ts';
import { keepSecrets } from '../../state/certificates/duty-secrets.ts';
import { fingerprintOf } from '../../state/certificates/validity.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import type { StoredCluster, StoredHost, StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { ApplyContext, ClusterContext } from '../install/host/context.ts';
import type { ClusterRecord } from '../record/cluster-record.ts';
import { keepKnownRecord, knownRecord } from '../record/known-records.ts';
import { conflictOf } from '../runner/conflicts.ts';
import { keepAuthorities, keepNodeKeys, newestDuties } from './adopted-keys.ts';
import {
  believedAuthorities,
  clusterIdIn,
  differencesIn,
  type NewestRecord,
  newestRecord,
  trustedAuthorities,
} from './found-cluster.ts';
import { type FoundOnHost, findOnHost } from './found-on-host.ts';

interface Looked extends Pick<NewestRecord, 'rivals'> {
  readonly view: Adoption;
  readonly record: ClusterRecord;
  readonly found: readonly FoundOnHost[];
  /** Certificates of the authorities, as PEM. */
  readonly trusted: readonly string[];
}

/**
 * Throws FailureError with the obstacle: `noRecord`, `whichCluster`, `recordNotOurs`, `authoritiesDiffer`,
 * `wrongAuthority`, …
 */
export async function lookToAdopt(parts: ClusterContext, request: AdoptionRequest): Promise<Adoption> {
  return (await look(parts, request, { withKeys: false })).view;
}

/**
 * `digest`: digest of the approved record. Returns what was adopted. Throws the errors of `lookToAdopt`, and
 * FailureError `busy`, `recordChanged`.
 */
export async function adopt(parts: ApplyContext, request: AdoptionRequest & { digest: string }): Promise<Adoption> {
  const looked = await look(parts, request, { withKeys: true });
  const { view, record, found, trusted, rivals } = looked;
  const running = conflictOf(parts.operations, { cluster: view });
  if (running)
    throw new FailureError({
      kind: 'busy',
      message: `"${running.title}" is still running here.`,
      nextStep: 'Wait until that operation has finished.',
    });
  if (view.digest !== request.digest)
    throw new FailureError({
      kind: 'recordChanged',
      message: `${view.name} was changed by "${view.lastOperation.title}" (${view.lastOperation.who}) since it was read. Nothing was adopted.`,
      nextStep: 'Search again, and confirm the current record.',
    });
  const { clusterId } = view;
  const dir = join(parts.clustersDir, clusterId);
  await mkdir(dir, { recursive: true, mode: 0o700 });
  const keys = parts.keysOf(clusterId);
  await keepAuthorities(keys, trusted, record.issuer);
  const nodes = found.flatMap((one) => one.nodes).filter(({ config }) => config?.clusterId === clusterId);
  await keepNodeKeys(dir, nodes);
  await dropRevokedFiles(dir, record.cluster.trust?.revoked ?? []);
  if ((await keys.authorityHere()).pair !== null) await keys.ensure();
  const hostIds = await hostsFor(parts, record, found);
  const duties = newestDuties(nodes);
  const storeCluster = () => {
    keep(parts.store, record, { hostIds, duties: duties?.duties });
    keepKnownRecord(parts.store, clusterId, { sequence: view.sequence, digest: view.digest, rivals });
  };
  if (duties === null) storeCluster();
  else await keepSecrets(dir, duties, storeCluster);
  const cluster = parts.store.getCluster(clusterId);
  for (const hostId of new Set(hostIds.values())) {
    const host = parts.store.getHost(hostId);
    if (cluster && host) parts.agents.attach(agentTarget(host, cluster));
  }
  return (await look(parts, request, { withKeys: false })).view;
}

async function look(parts: ClusterContext, request: AdoptionRequest, options: { withKeys: boolean }): Promise<Looked> {
  const { store, hosts } = parts;
  const asked = request.hostIds.map((hostId) => hosts.get(hostId));
  const first = await findOn(parts, asked, options);
  // If no host answers, throws the first host's error, which says what to do.
  if (first.unreached.length === asked.length) throw first.unreached[0]?.error;
  const clusterId = clusterIdIn(first.found, request.cluster);
  const here = await parts.keysOf(clusterId).authorityHere();
  const input = { clusterId, here: here.certificates, fingerprint: request.authority };
  const { signed } = newestRecord(first.found, clusterId, believedAuthorities(first.found, input).authorities);
  const others = signed.record.members.flatMap((member) => hostOf(store, first.found, member) ?? []);
  const more = others.filter((host) => !asked.some((one) => one.hostId === host.hostId));
  const second = await findOn(parts, more, options);
  const found = [...first.found, ...second.found];
  const believed = believedAuthorities(found, input);
  const newest = newestRecord(found, clusterId, believed.authorities);
  refuseTakenName(store, newest.signed.record);
  const certificate = believed.authorities.find((one) => fingerprintOf(one) === newest.signed.authority) ?? '';
  const trusted = trustedAuthorities(found, clusterId, certificate);
  const unreached = [...first.unreached, ...second.unreached];
  const { record, digest } = newest.signed;
  const known = store.getCluster(clusterId) === null ? null : knownRecord(parts.store, clusterId);
  const isKnown = known?.digest === digest && newest.rivals.every((one) => known.rivals?.includes(one));
  const { title, who, startedAtUnixMs, result } = record.lastOperation;
  const members = record.members.map((member) =>
    memberView(store, member, { found, unreached: unreached.map(({ host }) => host.hostId) }),
  );
  const view: Adoption = {
    clusterId,
    name: record.cluster.name,
    place: record.cluster.place,
    sequence: record.sequence,
    digest,
    authority: newest.signed.authority,
    isAuthorityKnown: believed.isKnown,
    hasKey: here.pair !== null && trusted.includes(here.pair.certificate),
    standing: store.getCluster(clusterId) === null ? 'new' : isKnown ? 'same' : 'behind',
    lastOperation: { title, who, startedAtUnixMs, result },
    members,
    differences: [
      ...newest.differences,
      ...trusted
        .filter((one) => one !== certificate)
        .map((one) => `Its CA is being replaced: the nodes also trust ${fingerprintOf(one)}.`),
      ...differencesIn(record, found),
      ...record.members.flatMap((member) => {
        const moved = movedHost(store, found, member);
        return moved ? [`${moved.name} has moved from ${moved.address} to ${member.host.address}.`] : [];
      }),
      ...unreached.map(({ host, error }) => `${host.name} could not be inspected: ${failureOf(error).message}.`),
    ],
    newHosts: record.members.filter((_, at) => members[at]?.hostId === null).map(({ host }) => host),
  };
  return { rivals: newest.rivals, view, record, found, trusted };
}

async function findOn(parts: ClusterContext, hosts: readonly StoredHost[], { withKeys }: { withKeys: boolean }) {
  const signal = new AbortController().signal;
  const found: FoundOnHost[] = [];
  const unreached: { host: StoredHost; error: unknown }[] = [];
  const ends = await Promise.allSettled(hosts.map((host) => findOnHost(parts, host, { withKeys, signal })));
  for (const [at, end] of ends.entries()) {
    const host = hosts[at] as StoredHost;
    if (end.status === 'fulfilled') found.push(...end.value);
    else unreached.push({ host, error: end.reason });
  }
  return { found, unreached };
}

type RecordedMember = ClusterRecord['members'][number];

/**
 * The host on which the node was found. Otherwise the host that had it before, at its present address. Otherwise a
 * host with the address in the record.
 */
function hostOf(store: FleetStore, found: readonly FoundOnHost[], member: RecordedMember): StoredHost | null {
  const { address, port, user } = member.host;
  const isThere = (host: StoredHost) => host.address === address && host.port === port && host.user === user;
  const before = store.getMember(member.nodeId);
  return (
    hostOfNode(found, member.nodeId) ??
    (before ? store.getHost(before.hostId) : null) ??
    store.listHosts().find(isThere) ??
    null
  );
}

/** The node's previous host, if another console has changed its address and the known one does not have the node. */
function movedHost(store: FleetStore, found: readonly FoundOnHost[], member: RecordedMember): StoredHost | null {
  const before = store.getMember(member.nodeId);
  if (before === null || hostOfNode(found, member.nodeId)) return null;
  const host = store.getHost(before.hostId);
  const isWithNode = member.host.peerAddress === undefined;
  return (isWithNode ? before.address === member.address : host?.address === member.host.address) ? null : host;
}

function memberView(
  store: FleetStore,
  member: RecordedMember,
  { found, unreached }: { found: readonly FoundOnHost[]; unreached: readonly string[] },
): Adoption['members'][number] {
  const { nodeId, name, address } = member;
  const seenOn = hostOfNode(found, nodeId);
  const host = hostOf(store, found, member);
  const isUnknown = host === null || unreached.includes(host.hostId);
  return {
    nodeId,
    name,
    address,
    host: host?.name ?? member.host.name,
    hostId: host?.hostId ?? null,
    state: seenOn !== null ? 'seen' : isUnknown ? 'unknown' : 'absent',
  };
}

function hostOfNode(found: readonly FoundOnHost[], nodeId: string): StoredHost | null {
  return found.find(({ nodes }) => nodes.some((node) => node.nodeId === nodeId))?.host ?? null;
}

function refuseTakenName(store: FleetStore, { cluster }: ClusterRecord): void {
  const other = store
    .listClusters()
    .find(({ name, clusterId }) => name === cluster.name && clusterId !== cluster.clusterId);
  if (!other) return;
  throw new FailureError({
    kind: 'nameTaken',
    message: `This console has another cluster named ${cluster.name} (${other.clusterId}); the cluster on these hosts is ${cluster.clusterId}.`,
    nextStep: 'Adopt the cluster in a console with a different state directory.',
  });
}

/**
 * The hosts by node. Adds missing hosts to the fleet, with the settings of the record. Their reachability shows
 * whether they can be reached, and their keys must be confirmed.
 */
async function hostsFor(
  parts: ClusterContext,
  record: ClusterRecord,
  found: readonly FoundOnHost[],
): Promise<Map<string, string>> {
  const { store, hosts } = parts;
  const auth = found[0]?.host.auth ?? { kind: 'default' };
  const hostIds = new Map<string, string>();
  const usesLabels =
    record.cluster.settings?.leaderSite !== undefined || record.members.some(({ host }) => host.labels);
  for (const member of record.members) {
    const { nodeId, host } = member;
    const moved = movedHost(store, found, member);
    if (moved) await hosts.move(moved.hostId, { ...moved, address: host.address, port: host.port });
    const { hostId } =
      hostOf(store, found, member) ?? (await hosts.add({ ...host, auth, name: freeName(store, host.name) }));
    // The labels decide which nodes are in the leader's site, so all consoles must plan with the same.
    const known = hosts.get(hostId);
    if (usesLabels) store.putHost({ ...known, labels: host.labels });
    hostIds.set(nodeId, hostId);
    await takeNetwork(hosts, hostId, member);
  }
  return hostIds;
}

/** The host gets the addresses of its node. This console may log in at another address than the one on record. */
async function takeNetwork(hosts: ClusterContext['hosts'], hostId: string, member: RecordedMember): Promise<void> {
  const host = hosts.get(hostId);
  if (!hasOwnNetwork(host) && !hasOwnNetwork(member.host)) return;
  const { address, clientAddress, listenPeer, listenClient } = member;
  const peerAddress = address === host.address ? member.host.peerAddress : address;
  const wanted = { ...host, peerAddress, clientAddress, listenPeer, listenClient };
  if (networkFields.some((field) => wanted[field] !== host[field])) await hosts.move(hostId, wanted);
}

function freeName(store: FleetStore, wanted: string): string {
  const taken = new Set(store.listHosts().map((host) => host.name));
  let name = wanted;
  for (let number = 2; taken.has(name); number++) name = `${wanted.slice(0, 28)}-${number}`;
  return name;
}

function keep(
  store: FleetStore,
  record: ClusterRecord,
  { hostIds, duties }: { hostIds: ReadonlyMap<string, string>; duties: StoredCluster['duties'] },
): void {
  const { clusterId } = record.cluster;
  const before = store.getCluster(clusterId);
  const cluster: StoredCluster = {
    ...record.cluster,
    duties: duties ?? before?.duties,
    origin: before?.origin ?? 'operator',
    lifecycle: lifecycleAfter(record),
  };
  store.transaction(() => {
    store.putUnfinishedChanges(clusterId, []);
    store.putCluster(cluster);
    for (const { nodeId } of store.listNodes(clusterId)) if (!hostIds.has(nodeId)) store.removeMember(nodeId);
    for (const { host: _, ...member } of record.members) {
      const kept: StoredMember = { ...member, clusterId, hostId: hostIds.get(member.nodeId) ?? '' };
      store.putMember(kept);
    }
  });
}

/** An interrupted or failed operation must be continued, here as well. */
function lifecycleAfter({ lastOperation: { kind, result } }: ClusterRecord): StoredCluster['lifecycle'] {
  if (kind === 'clusterDestroy') return 'destroying';
  const needsNoApply = [
    'clusterRestart',
    'membersChange',
    'setAsideDelete',
    'certificatesRotate',
    'dutiesChange',
  ].includes(kind);
  return result === 'succeeded' || needsNoApply ? 'provisioned' : 'incomplete';
}
