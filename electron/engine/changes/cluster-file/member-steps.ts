/** The steps that bring a cluster's nodes to the file's hosts, ports and folders, each with its usual preview. */
import type { ClusterFile } from '../../../contract/changes/cluster-file-format.ts';
import type { MembershipChange } from '../../../contract/changes/members.ts';
import { type ClusterStatus, memberById } from '../../monitoring/status/cluster-status.ts';
import { advice, refusalAndWarningFields } from '../../state/failures/pure/advice.ts';
import { lastEndpointLockouts } from '../members/endpoint-lockouts.ts';
import type { AssumedQuorum } from '../members/facts.ts';
import { membershipChangesByKind, nodeDeletionRisk, previewMembershipChange } from '../members/members.ts';
import { type ClusterFileHost, isHostReady } from './file-hosts.ts';
import {
  diffMembers,
  dropsAllEndpoints,
  type NodeChange,
  type PresentNode,
  type WantedNode,
} from './member-changes.ts';
import { beginSubChange, type ClusterFilePlanContext, type PlanObjections, type ClusterFilePlanStep } from './parts.ts';
import type { Risk } from '../../../contract/changes/risks.ts';

interface DesiredMembers {
  readonly file: ClusterFile;
  readonly hosts: readonly ClusterFileHost[];
  readonly status: ClusterStatus;
  /** The quorum before the first change. */
  readonly quorum: AssumedQuorum;
}

export function wantedNode(file: ClusterFile, { entry }: ClusterFileHost): WantedNode {
  return {
    host: entry.name,
    peerPort: entry['peer-port'] ?? file['peer-port'] ?? null,
    clientPort: entry['client-port'] ?? file['client-port'] ?? null,
    dataFolder: entry['data-dir'] ?? file['data-dir'] ?? null,
  };
}

export async function planMembershipSteps(
  deps: ClusterFilePlanContext,
  desired: DesiredMembers,
): Promise<{ steps: ClusterFilePlanStep[] } & PlanObjections> {
  const { file, hosts, status } = desired;
  const cluster = status.cluster.name;
  const wanted = hosts.map((host) => wantedNode(file, host));
  const present = presentNodes(deps, desired);
  const { changes, left } = diffMembers(present, wanted);
  const cutOff = dropsAllEndpoints(present, wanted)
    ? (await deps.recentClientsOf(status.cluster.clusterId)).clients
    : [];
  let { quorum } = desired;
  const steps = changes.map((change, at) => {
    const assumed = quorum;
    quorum = after(quorum, change, -1 - at);
    // A preview sees the hosts only as they are now, so it cannot check a host that an earlier step changes.
    const isTouched = (host: string) => changes.slice(0, at).some((earlier) => hostsIn(earlier).includes(host));
    const isOpen = (name: string) => hosts.some((host) => host.entry.name === name && !isHostReady(deps, host));
    const isKnown = !hostsIn(change).some((name) => isTouched(name) || isOpen(name));
    return stepOf(deps, { change, file, status, assumed, isKnown });
  });
  const stays = ({ name: node, host, standing }: PresentNode) =>
    standing === 'former'
      ? advice(`The former member ${node} stays on ${host} with its data.`, { kind: 'removeNode', cluster, node })
      : advice(`${host} does not respond, so the files of ${node} stay there.`, { kind: 'forgetHost', host });
  const warnings = [...left.map(stays), ...lastEndpointLockouts(cluster, cutOff)];
  return { steps: await Promise.all(steps), ...refusalAndWarningFields([], warnings) };
}

function presentNodes(
  { store, hosts }: ClusterFilePlanContext,
  { hosts: wanted, status, quorum }: DesiredMembers,
): PresentNode[] {
  const { clusterId } = status.cluster;
  const members = store.listNodes(clusterId);
  return members
    .toSorted((a, b) => a.memberSlot - b.memberSlot)
    .map(({ hostId, former, ...member }) => ({
      ...member,
      host: wanted.find(({ stored }) => stored?.hostId === hostId)?.entry.name ?? hosts.get(hostId).name,
      standing: former ? 'former' : (memberById(status, member.nodeId)?.standing ?? 'removed'),
      works: quorum.working.includes(member.memberSlot),
      isReachable: hosts.isReachable(hostId),
    }));
}

function hostsIn(change: NodeChange): string[] {
  return [...('node' in change ? [change.node.host] : []), ...('coming' in change ? [change.coming.host] : [])];
}

/** The quorum after `change`. `slot`: a placeholder member slot for a new node. */
function after({ voters, working }: AssumedQuorum, change: NodeChange, slot: number): AssumedQuorum {
  if (change.kind === 'move') return { voters, working };
  const changed = (slots: readonly number[]) => [
    ...slots.filter((one) => change.kind === 'add' || one !== change.node.memberSlot),
    ...(change.kind === 'remove' ? [] : [slot]),
  ];
  return { voters: changed(voters), working: changed(working) };
}

async function stepOf(
  deps: ClusterFilePlanContext,
  at: { change: NodeChange; file: ClusterFile; status: ClusterStatus; assumed: AssumedQuorum; isKnown: boolean },
): Promise<ClusterFilePlanStep> {
  const { change, file, status, assumed, isKnown } = at;
  const { store } = deps;
  const asked = (): MembershipChange => {
    const coming = 'coming' in change ? change.coming.host : null;
    const named = store.listHosts().find(({ name }) => name === coming);
    const order = membersChangeOf(change, status.cluster.clusterId, named?.hostId ?? '');
    return order.kind === 'remove' ? order : { ...order, allowUnsafeDisk: file['allow-unsafe-disk'] };
  };
  const isNamed = !('coming' in change) || store.listHosts().some(({ name }) => name === change.coming.host);
  const preview = isKnown && isNamed ? await previewMembershipChange(deps, { ...asked(), assumed }) : null;
  const stopsWrites = preview?.stopsWrites ?? (change.kind === 'move' && assumed.voters.length < 3);
  const title = titleOf(change);
  const foreseen: Risk[] = [
    ...(change.kind === 'remove' || change.kind === 'replace' ? [nodeDeletionRisk(change.node.name)] : []),
    ...(stopsWrites ? [{ kind: 'outage', text: `Writes stop during this step: ${title}.` } as const] : []),
  ];
  return {
    ...(preview ?? refusalAndWarningFields([], foreseen)),
    title,
    stopsWrites,
    begin: (work) => beginSubChange(work, membershipChangesByKind[change.kind], { order: asked() }),
  };
}

function membersChangeOf(change: NodeChange, clusterId: string, hostId: string): MembershipChange {
  if (change.kind === 'remove') return { kind: 'remove', clusterId, nodeId: change.node.nodeId };
  if (change.kind === 'move')
    return { kind: 'move', clusterId, nodeId: change.node.nodeId, dataFolder: change.dataFolder };
  const { peerPort, clientPort, dataFolder } = change.coming;
  const node = { clusterId, hostId, peerPort, clientPort, dataFolder };
  return change.kind === 'add' ? { kind: 'add', ...node } : { kind: 'replace', nodeId: change.node.nodeId, ...node };
}

function titleOf(change: NodeChange): string {
  if (change.kind === 'add') return `Add a node on ${change.coming.host}`;
  const { name, host, peerPort, clientPort } = change.node;
  if (change.kind === 'remove') return `Remove ${name} on ${host}`;
  if (change.kind === 'move')
    return `Move the data of ${name} on ${host} to ${change.dataFolder ?? 'the default directory'}`;
  const { coming } = change;
  if (coming.host !== host) return `Replace ${name} on ${host} with a node on ${coming.host}`;
  return `Replace ${name} on ${host} with a node that has peer-port ${coming.peerPort ?? peerPort} and client-port ${coming.clientPort ?? clientPort}`;
}
