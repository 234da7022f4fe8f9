import { expect, it } from 'vitest';
import { diffMembers, dropsAllEndpoints, type PresentNode, type WantedNode } from './member-changes.ts';

type Node = string | (Partial<PresentNode> & { host: string });

const given = (node: Node) => (typeof node === 'string' ? { host: node } : node);
const presentNode = (node: Node, at: number): PresentNode => ({
  nodeId: `n${at + 1}`,
  name: `n${at + 1}`,
  memberSlot: at + 1,
  peerPort: 2380,
  clientPort: 2379,
  dataFolder: null,
  standing: 'voter',
  works: true,
  isReachable: true,
  moving: null,
  ...given(node),
});
const wantedNode = (node: Node): WantedNode => ({ peerPort: null, clientPort: null, dataFolder: null, ...given(node) });

function plan(present: readonly Node[], wanted: readonly Node[]): string[] {
  const { changes, left } = diffMembers(present.map(presentNode), wanted.map(wantedNode));
  const said = changes.map((change) => [
    change.kind,
    'node' in change && change.node.name,
    'coming' in change && [change.coming.host, change.coming.dataFolder].filter(Boolean).join(':'),
    change.kind === 'move' && (change.dataFolder ?? 'standard'),
  ]);
  return [...said.map((words) => words.filter(Boolean).join(' ')), ...left.map(({ name }) => `leave ${name}`)];
}

const dead = (host: string) => ({ host, works: false, isReachable: false });

it('a cluster file that lists the same hosts in another order plans no membership change', () => {
  expect(plan(['a', 'b', 'c'], ['c', { host: 'a', peerPort: 2380 }, 'b'])).toEqual([]);
});

it("applying a cluster's YAML file replaces the nodes that it no longer lists with its new hosts, beginning with the nodes that do not work", () => {
  expect(plan(['a', 'b', dead('c')], ['d', 'e', 'f', 'g'])).toEqual([
    'replace n3 d',
    'replace n1 e',
    'replace n2 f',
    'add g',
  ]);
  expect(plan(['a', 'b', 'c', dead('d'), dead('e')], ['a', 'b', 'f'])).toEqual([
    'remove n5',
    'replace n4 f',
    'remove n3',
  ]);
});

it('a cluster file changes ports and directories after adding nodes, and before removing any', () => {
  const wanted = [
    { host: 'a', clientPort: 1 },
    { host: 'b', dataFolder: '/x' },
  ];
  expect(plan(['a', 'b', 'c'], wanted)).toEqual(['replace n1 a', 'move n2 /x', 'remove n3']);
  expect(plan(['a'], wanted)).toEqual(['add b:/x', 'replace n1 a']);
});

it("applying a cluster's YAML file continues an interrupted membership change that matches the file, and reverts any other", () => {
  const learner = { host: 'd', standing: 'learner', dataFolder: '/x' } as const;
  const wanted = ['a', 'b', 'e', { host: 'd', dataFolder: '/y' }];
  expect(plan(['a', 'b', 'c', learner], wanted)).toEqual(['replace n3 d:/x', 'add e', 'move n4 /y']);
  expect(plan(['a', 'b', 'c', { ...learner, standing: 'outside' }], wanted)).toEqual(['replace n3 d:/y', 'add e']);
  expect(plan(['a', 'b', learner], ['a', 'b', 'c'])).toEqual(['remove n3', 'add c']);
  expect(plan(['a', { host: 'b', standing: 'removed' }], ['a', 'b'])).toEqual(['replace n2 b']);
  expect(plan(['a', 'd', learner], ['a', 'd'])).toEqual(['replace n2 d:/x', 'move n3 standard']);
  expect(plan([{ host: 'a', moving: { to: '/x' } }], ['a'])).toEqual(['move n1 /x', 'move n1 standard']);
});

it("applying a cluster's YAML file deletes the nodes that it removes from reachable hosts, but never an earlier ex-member that it merely omits", () => {
  const gone = [
    { host: 'b', standing: 'removed' },
    { ...dead('c'), standing: 'removed' },
    { host: 'd', standing: 'former' },
  ] as const;
  expect(plan(['a', ...gone], ['a'])).toEqual(['remove n2', 'leave n4', 'leave n3']);
});

it("applying a cluster's YAML file puts a new node on the same host in place of an ex-member, or of a node whose peer port changes", () => {
  expect(plan(['a', { host: 'b', standing: 'former' }], ['a', 'b'])).toEqual(['replace n2 b']);
  expect(plan(['a', 'b', 'c'], ['a', 'b', { host: 'c', peerPort: 3380 }])).toEqual(['replace n3 c']);
});

it.each<[Node[], boolean]>([
  [['c', 'd'], true],
  [[{ host: 'a', clientPort: 3379 }, 'c'], true],
  [[{ host: 'a', peerPort: 3380 }, 'c'], false],
  [['b', 'c'], false],
])('moving a cluster from hosts a and b to %j loses all its client endpoints: %s', (wanted, drops) => {
  expect(dropsAllEndpoints(['a', 'b'].map(presentNode), wanted.map(wantedNode))).toBe(drops);
});
