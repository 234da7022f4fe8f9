/** Determines a new node of a cluster, and what prevents it from running on its host. */
import { memberAddressSchema } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { maxDatabaseBytes } from '../../../../cluster-node/shared/contract/cluster/store-memory.ts';
import { formatDistinctByteSizes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { nodeAddressesOf } from '../../../contract/model/host-network.ts';
import type { MembershipChange } from '../../../contract/changes/members.ts';
import { memberById } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { newId } from '../../state/store/ids.ts';
import { loggedAddressOf, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { installModeConflicts, signingRefusalsForNodes, desiredHostsOf } from '../install/cluster/planning.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import type { DesiredHost } from '../install/host/desired-host.ts';
import { plannedHost } from '../install/host/planned-host.ts';
import { isSameMachineAndHome, type PlannedHost, planCluster } from '../install/plan/cluster-plan.ts';
import { unfinishedChangeError } from '../runner/conflicts.ts';
import { fetchLeaderConfiguration, memberIn } from './reconfigure.ts';
import { clusterForOneNode } from './work.ts';

export type NewMemberChange = Extract<MembershipChange, { hostId: string }>;

/**
 * Returns the node to add: the node of an interrupted change, the learner that an etcd client has registered at this
 * address, or else a new node. Until a node has joined, it gets the folder and ports of the latest request.
 */
export async function newMemberOf(
  { deps, cluster, run }: ClusterStepContext,
  change: NewMemberChange,
): Promise<StoredMember> {
  const { clusterId } = cluster;
  const at = { clusterId, signal: run.signal };
  const configuration = await fetchLeaderConfiguration(deps.nodes, at);
  const present = otherMemberOnHost(deps.store, change);
  if (present !== null) {
    if (memberIn(configuration, present.nodeId)) return present;
    if (present.memberSlot < configuration.nextMemberSlot) throw wasRemoved(cluster, present);
    return { ...present, ...portsFor(present, change), dataFolder: change.dataFolder };
  }
  const planned = await hostFor(deps, change);
  const addresses = nodeAddressesOf(planned.view);
  const registered = configuration.members.find(
    ({ nodeId, role, address, peerPort, clientPort }) =>
      role === 'learner' &&
      deps.store.getMember(nodeId) === null &&
      address === addresses.address &&
      peerPort === planned.peerPort &&
      clientPort === planned.clientPort,
  );
  const memberSlot = registered?.memberSlot ?? configuration.nextMemberSlot;
  refuseTakenMemberSlot(cluster, deps.store.listNodes(clusterId), memberSlot);
  const contacts = configuration.members
    .filter((member) => member !== registered)
    .map((member) => memberAddressSchema.parse(member));
  return {
    clusterId,
    hostId: change.hostId,
    nodeId: registered?.nodeId ?? newId('n'),
    memberSlot,
    name: `node-${memberSlot}`,
    ...addresses,
    peerPort: planned.peerPort,
    clientPort: planned.clientPort,
    dataFolder: change.dataFolder,
    joined: { contacts: contacts.filter(({ nodeId }) => nodeId !== replacedOn(deps.store, change)?.nodeId) },
    loggedAddress: null,
    ...(registered && addresses.clientAddress !== undefined && { loggedClientAddress: null }),
    isLeaving: false,
    moving: null,
  };
}

/**
 * Throws FailureError `unfinishedChange` if a node that has not finished joining has this member slot. The console
 * stores a member slot before the cluster assigns it.
 */
export function refuseTakenMemberSlot(
  { name }: StoredCluster,
  stored: readonly StoredMember[],
  memberSlot: number,
): void {
  const node = stored.find((one) => one.memberSlot === memberSlot)?.name;
  if (node === undefined) return;
  const text = `${node} has not finished joining ${name}. Continue that change or remove ${node}, then run this again.`;
  throw unfinishedChangeError(advice(text, { kind: 'removeNode', cluster: name, node }));
}

export async function desiredNewMemberHost(work: ClusterStepContext, member: StoredMember): Promise<DesiredHost> {
  const { store } = work.deps;
  const cluster = clusterForOneNode(work);
  const others = store.listMembers(cluster.clusterId).filter((one) => one.nodeId !== member.nodeId);
  // Compute the founders as `putMember` will store them, because each node's configuration file lists them.
  const founders = cluster.founders.length > 0 ? cluster.founders : others.map(loggedAddressOf);
  const [desired] = await desiredHostsOf(work.deps, { ...cluster, founders }, [member]);
  if (desired === undefined) throw new Error('one member gives one desired host');
  return { ...desired, isNewcomer: true, staysStopped: false };
}

/** Only the running node knows how much memory the other programs of its host leave. Throws FailureError `refused`. */
export function refuseIfShortOfMemory({ deps, cluster }: ClusterStepContext, { nodeId, name }: StoredMember): void {
  const status = deps.nodes.status(cluster.clusterId);
  const isFull = ({ sample }: MemberStatus) => !!sample && sample.store.bytes > (sample.store.quotaBytes ?? Infinity);
  const learner = memberById(status, nodeId);
  if (learner?.standing !== 'learner' || !isFull(learner)) return;
  // A cluster that refuses puts anyway must remain repairable.
  if (status.members.some((one) => one.standing === 'voter' && isFull(one))) return;
  const [used, spare] = formatDistinctByteSizes(
    learner.sample?.store.bytes ?? 0,
    learner.sample?.store.quotaBytes ?? 0,
  );
  throw new FailureError({
    kind: 'refused',
    message: `Keys and history use ${used}, but the host of ${name} can spare only ${spare}: as a voter, it would make the cluster refuse every put.`,
    nextStep: 'Free memory on that host, or choose another host.',
  });
}

function portsFor(present: StoredMember, change: NewMemberChange): Pick<StoredMember, 'peerPort' | 'clientPort'> {
  return { peerPort: change.peerPort ?? present.peerPort, clientPort: change.clientPort ?? present.clientPort };
}

export function memberPortsDiffer(present: StoredMember, change: NewMemberChange): boolean {
  const { peerPort, clientPort } = portsFor(present, change);
  return peerPort !== present.peerPort || clientPort !== present.clientPort;
}

/** Reasons why the host cannot get a node of this cluster now. */
export async function newHostRefusals(
  deps: ClusterContext,
  cluster: StoredCluster,
  change: NewMemberChange,
): Promise<Advice[]> {
  const { hosts, store, resources } = deps;
  const host = hosts.get(change.hostId);
  const present = otherMemberOnHost(store, change);
  if (present?.isLeaving)
    return [
      advice(
        `${host.name} still has the files of ${present.name}, which was removed. Remove the node again first, which deletes its files.`,
        { kind: 'removeNode', cluster: cluster.name, node: present.name },
      ),
    ];
  if (present?.joined === null)
    return [`${host.name} already hosts ${present.name}: one failure would take down both nodes. Choose another host.`];
  // This continues an interrupted change.
  if (present !== null && !memberPortsDiffer(present, change)) return [];
  // A failure appears in the host's reachability, which is then the reason for the refusal.
  await Promise.allSettled([hosts.gather(change.hostId, undefined, { again: true })]);
  const planned = await hostFor(deps, change);
  const { refusals, remedies } = planCluster({
    name: cluster.name,
    hosts: [planned],
    place: cluster.place,
    mayStayDown: true,
    takenNames: [],
    runtimeVersion: resources.runtimeVersion,
    releaseVersion: resources.nodeBundleVersion,
  });
  const members = store.listMembers(cluster.clusterId).filter(({ hostId }) => hostId !== change.hostId);
  const others = await Promise.all(members.map((member) => plannedHost(deps, member.hostId, member)));
  const same = others.filter((other) => isSameMachineAndHome(other, planned));
  const elsewhere = installModeConflicts(deps, change.hostId, cluster.place);
  const held = Math.max(
    0,
    ...deps.nodes.status(cluster.clusterId).members.map(({ sample }) => sample?.store.bytes ?? 0),
  );
  const { facts, memoryLimitBytes = Infinity } = hosts.gathered(change.hostId) ?? {};
  const spare = maxDatabaseBytes(Math.min(facts?.memoryBytes ?? Infinity, memoryLimitBytes));
  const [used, available] = formatDistinctByteSizes(held, spare);
  const tooSmall = `Keys and history use ${used}, but ${host.name} has memory for only ${available}: the cluster would refuse every put. Choose a host with more memory.`;
  return [
    ...(held > spare ? [tooSmall] : []),
    ...refusals.map((text) => ({ text, remedies })),
    ...elsewhere,
    ...(await signingRefusalsForNodes(deps, cluster, [nodeAddressesOf(host)])),
    ...same.map(
      ({ view }) =>
        `${host.name} and ${view.name} are the same machine and the same login: one failure would take down both nodes.`,
    ),
  ];
}

/** Returns the change with its implied data folder filled in. */
export function withResolvedDataFolder(store: FleetStore, change: MembershipChange): MembershipChange {
  const replaced = replacedOn(store, change);
  if (replaced === null || change.kind !== 'replace' || !change.keepsDisk || change.dataFolder !== null) return change;
  return { ...change, dataFolder: (otherMemberOnHost(store, change) ?? replaced).dataFolder };
}

/** The node on the same host that is replaced. null: the new node is on another host. */
function replacedOn(store: FleetStore, change: MembershipChange): StoredMember | null {
  const replaced = change.kind === 'replace' ? store.getMember(change.nodeId) : null;
  return change.kind === 'replace' && replaced?.hostId === change.hostId ? replaced : null;
}

/**
 * The host's other node of this cluster, apart from the replaced one. A removed node only counts if there is no
 * other.
 */
export function otherMemberOnHost(store: FleetStore, change: NewMemberChange): StoredMember | null {
  const replaced = replacedOn(store, change);
  const carried = store
    .listMembersOnHost(change.hostId)
    .filter(({ clusterId, nodeId }) => clusterId === change.clusterId && nodeId !== replaced?.nodeId);
  return carried.find((member) => !member.isLeaving) ?? carried[0] ?? null;
}

/** Uses the requested ports, or else the ports of an earlier attempt, of the replaced node, or of all other nodes. */
async function hostFor(deps: ClusterContext, change: NewMemberChange): Promise<PlannedHost> {
  const { store } = deps;
  const here = [otherMemberOnHost(store, change), replacedOn(store, change)].filter((one) => one !== null);
  const members = here.length === 0 ? store.listMembers(change.clusterId) : here.slice(0, 1);
  const common = (port: 'peerPort' | 'clientPort') => {
    const [first] = members;
    return first !== undefined && members.every((member) => member[port] === first[port]) ? first[port] : null;
  };
  const planned = await plannedHost(deps, change.hostId, {
    peerPort: change.peerPort ?? common('peerPort'),
    clientPort: change.clientPort ?? common('clientPort'),
  });
  const isFreed = ({ port }: { port: number }) => here.some((one) => port === one.peerPort || port === one.clientPort);
  const { gathered } = planned;
  return {
    ...planned,
    gathered: gathered && { ...gathered, listeners: gathered.listeners.filter((one) => !isFreed(one)) },
    memberPorts: planned.memberPorts.filter((one) => !isFreed(one)),
  };
}

function wasRemoved({ name }: StoredCluster, member: StoredMember): FailureError {
  return new FailureError({
    kind: 'wasRemoved',
    message: `${member.name} was a member of ${name} and was removed; its earlier votes must not count again. Nothing was changed.`,
    nextStep: 'Remove the node first, which deletes its files. Then add a new node.',
    remedies: [{ kind: 'removeNode', cluster: name, node: member.name }],
  });
}
