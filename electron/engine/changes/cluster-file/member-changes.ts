/** Which changes of members lead from the present nodes to the wanted ones, and in which order. Pure. */
import type { StoredMember } from '../../state/store/records.ts';

/** What the file says of a host's node. null ports: any. */
export interface WantedNode {
  readonly host: string;
  readonly peerPort: number | null;
  readonly clientPort: number | null;
  readonly dataFolder: string | null;
}

export interface PresentNode extends WantedNode, Pick<StoredMember, 'nodeId' | 'name' | 'memberSlot'> {
  /** `outside`: it has not joined yet. `removed`: only its files are left. `former`: a recovery has left it behind. */
  readonly standing: 'voter' | 'learner' | 'outside' | 'removed' | 'former';
  readonly works: boolean;
  readonly isReachable: boolean;
  /** The target of an unfinished move of the node's data. */
  readonly moving: { readonly to: string | null } | null;
}

export type NodeChange =
  | { readonly kind: 'add'; readonly coming: WantedNode }
  | { readonly kind: 'remove'; readonly node: PresentNode }
  | { readonly kind: 'replace'; readonly node: PresentNode; readonly coming: WantedNode }
  | { readonly kind: 'move'; readonly node: PresentNode; readonly dataFolder: string | null };

/**
 * `present`: oldest first. Nodes that do not work leave first and working ones last, so that the cluster tolerates as
 * many failures as possible throughout. `left`: nodes outside the cluster whose files stay on their hosts.
 */
export function diffMembers(
  present: readonly PresentNode[],
  wanted: readonly WantedNode[],
): { changes: NodeChange[]; left: PresentNode[] } {
  const onHosts = wanted.map((node) => onHost(present, node));
  const unwanted = present.filter(({ host }) => !wanted.some((node) => node.host === host));
  const those = (standing: PresentNode['standing']) => unwanted.filter((node) => node.standing === standing);
  const remove = (node: PresentNode): NodeChange => ({ kind: 'remove', node });
  const going = those('voter').toSorted((a, b) => Number(a.works) - Number(b.works));
  const arrivals = onHosts.flatMap(({ arrival }) => arrival ?? []).toSorted((a, b) => a.rank - b.rank);
  const unpaired = going.slice(arrivals.length);
  const joins = arrivals.map(({ coming }, at): NodeChange => {
    const node = going[at];
    return node === undefined ? { kind: 'add', coming } : { kind: 'replace', node, coming };
  });
  const changes = [
    ...[...those('learner'), ...those('outside')].map(remove),
    ...onHosts.flatMap(({ first }) => first),
    ...unpaired.filter(({ works }) => !works).map(remove),
    ...joins,
    ...onHosts.flatMap(({ later }) => later),
    ...unpaired.filter(({ works }) => works).map(remove),
    ...those('removed').flatMap((node) => (node.isReachable ? [remove(node)] : [])),
  ];
  return { changes, left: [...those('former'), ...those('removed').filter(({ isReachable }) => !isReachable)] };
}

/** Whether the changes leave no voter at its host and client port. */
export function dropsAllEndpoints(present: readonly PresentNode[], wanted: readonly WantedNode[]): boolean {
  const voters = present.filter(({ standing }) => standing === 'voter');
  const stays = ({ host, clientPort }: PresentNode) =>
    wanted.some((one) => one.host === host && (one.clientPort ?? clientPort) === clientPort);
  return voters.length > 0 && !voters.some(stays);
}

interface OnHost {
  /** Changes that restore a missing voter. */
  readonly first: NodeChange[];
  /** A node must join on this host. A node that has already begun to join goes first. */
  readonly arrival?: { readonly coming: WantedNode; readonly rank: number };
  readonly later: NodeChange[];
}

function onHost(present: readonly PresentNode[], wanted: WantedNode): OnHost {
  const [old, next] = present.filter(({ host }) => host === wanted.host);
  if (old === undefined) return { first: [], arrival: { coming: wanted, rank: 1 }, later: [] };
  if (next === undefined && old.standing === 'voter') return { first: [], later: adjusted(old, wanted) };
  // A node that has joined keeps its ports and folder until it votes. Then they are adjusted.
  const joined = [next ?? old].find(({ standing }) => standing === 'learner' || standing === 'voter');
  const [coming, later] = joined === undefined ? [wanted, []] : [joined, adjusted(joined, wanted)];
  const isReplaced = next !== undefined || old.standing === 'removed' || old.standing === 'former';
  return isReplaced
    ? { first: [{ kind: 'replace', node: old, coming }], later }
    : { first: [], arrival: { coming, rank: 0 }, later };
}

function adjusted(node: PresentNode, wanted: WantedNode): NodeChange[] {
  if (hasOtherPorts(node, wanted)) return [{ kind: 'replace', node, coming: wanted }];
  const folders = node.moving === null ? [] : [node.moving.to];
  if ((node.moving === null ? node.dataFolder : node.moving.to) !== wanted.dataFolder) folders.push(wanted.dataFolder);
  return folders.map((dataFolder) => ({ kind: 'move', node, dataFolder }));
}

function hasOtherPorts(node: WantedNode, { peerPort, clientPort }: WantedNode): boolean {
  return (peerPort ?? node.peerPort) !== node.peerPort || (clientPort ?? node.clientPort) !== node.clientPort;
}
