/** Finds the nodes that a fault is aimed at, by role, label or name, for the console, the command line and drills. */
import { majorityOf } from '../../cluster-node/shared/contract/cluster/configuration.ts';
import { groupByLabel, labelKeysOf, labelOf } from '../contract/model/labels.ts';
import type { ClusterView, NodeView } from '../contract/model/model.ts';

type Target = Pick<NodeView, 'nodeId' | 'name' | 'memberSlot' | 'standing' | 'labels'>;

interface Candidates<N extends Target> {
  readonly nodes: readonly N[];
  /** Member slot. null: no leader is known. */
  readonly leader: number | null;
  /** Roles select only nodes that run. */
  readonly runs: (node: N) => boolean;
  /** Chooses among nodes that fit equally well. The list is never empty. */
  readonly pick: (choices: readonly N[]) => N;
}

export const nodeTargetRoles = ['leader', 'follower', 'any', 'minority', 'majority', 'all'] as const;

/**
 * `text` lists roles, labels such as rack=r1, names or ids, separated by commas. Case does not matter. A name wins over a role, and
 * "follower,follower" selects two nodes. Returns a sentence if there are no such nodes.
 */
export function findTargetNodes<N extends Target>(text: string, among: Candidates<N>): N[] | string {
  const found = new Set<N>();
  for (const word of text.split(',').map((part) => part.trim().toLowerCase())) {
    const named = among.nodes.find(({ name, nodeId }) => word === name || word === nodeId);
    const nodes = named ? [named] : word.includes('=') ? withLabel(word, among.nodes) : withRole(word, among, found);
    if (typeof nodes === 'string') return nodes;
    for (const node of nodes) found.add(node);
  }
  return [...found];
}

/** Like `findTargetNodes`, but takes the first of several equally suitable nodes. */
export function findTargetNodesIn({ nodes, leader }: ClusterView, text: string): NodeView[] | string {
  return findTargetNodes(text, {
    nodes,
    leader: leader?.memberSlot ?? null,
    runs: ({ condition }) => ['leader', 'follower', 'candidate', 'minority'].includes(condition),
    pick: ([first]) => first as NodeView,
  });
}

/** The labels of the nodes as targets, such as "rack=r1". */
export function nodeLabelSelectors(nodes: readonly Target[]): string[] {
  return labelKeysOf(nodes).flatMap((key) => groupByLabel(nodes, key).map(({ value }) => `${key}=${value}`));
}

/** Like names, a label also selects nodes that do not run. */
function withLabel<N extends Target>(word: string, nodes: readonly N[]): N[] | string {
  const [key = '', ...value] = word.split('=').map((part) => part.trim());
  const found = nodes.filter((node) => labelOf(node, key) === value.join('='));
  if (found.length > 0) return found;
  const known = nodeLabelSelectors(nodes);
  return `no node has the label "${word}"; ${known.length === 0 ? 'their hosts have no labels' : `labels are ${known.join(', ')}`}`;
}

function withRole<N extends Target>(role: string, among: Candidates<N>, taken: ReadonlySet<N>): N[] | string {
  const running = among.nodes.filter(among.runs);
  const leader = running.find(({ memberSlot }) => memberSlot === among.leader);
  const free = running.filter((node) => !taken.has(node));
  const followers = free.filter((node) => node !== leader && node.standing === 'voter');
  const voters = among.nodes.filter(({ standing }) => standing === 'voter').length;
  const quorum = majorityOf(voters);
  const fill = (count: number, choices: readonly N[], chosen: N[] = []) => {
    if (chosen.length + choices.length < count)
      return count === 1 ? 'no such node is running' : `too few nodes are running for a ${role} of ${count}`;
    while (chosen.length < count) chosen.push(among.pick(choices.filter((node) => !chosen.includes(node))));
    return chosen;
  };
  switch (role) {
    case 'leader':
      return leader ? [leader] : 'no leader is known';
    case 'follower':
      return fill(1, followers);
    case 'any':
      return fill(1, free);
    case 'minority':
      return voters > quorum ? fill(voters - quorum, followers) : 'a cluster with fewer than 3 voters has no minority';
    case 'majority':
      return fill(quorum, followers, leader ? [leader] : []);
    case 'all':
      return running.length > 0 ? running : 'no node is running';
    default:
      return `there is no node "${role}"; nodes are ${among.nodes.map(({ name }) => name).join(', ')}; roles are ${nodeTargetRoles.join(', ')}`;
  }
}
