import { expect, it } from 'vitest';
import type { ClusterView, NodeView } from '../../../../electron/contract/model/model.ts';
import { linkKey, linkViews, linkPairsOf } from './links.ts';

function node(
  memberSlot: number,
  part: { hears?: number[]; isOld?: boolean; condition?: NodeView['condition'] },
): NodeView {
  const peers = [1, 2, 3]
    .filter((slot) => slot !== memberSlot)
    .map((slot) => ({
      memberSlot: slot,
      connected: true,
      roundTripMs: 0.4,
    }));
  return {
    memberSlot,
    condition: part.condition ?? 'follower',
    hears: part.hears ?? [1, 2, 3],
    sample: part.isOld ? null : { peers },
  } as unknown as NodeView;
}

const states = (nodes: NodeView[], cuts: { from: number; to: number }[] = []) => {
  const cluster = { nodes } as unknown as ClusterView;
  return Object.fromEntries(linkViews(cluster, [{ links: cuts }], true).map((link) => [linkKey(link), link.state]));
};

it('the topology view shows each direction of a link between nodes as up, down, cut or unknown, as the receiving node reports it', () => {
  const found = states([node(1, {}), node(2, { hears: [1] }), node(3, { isOld: true })], [{ from: 2, to: 1 }]);
  expect(found).toEqual({
    '1>2': 'up',
    '1>3': 'unknown',
    '2>1': 'cut',
    '2>3': 'unknown',
    '3>1': 'up',
    '3>2': 'down',
  });
});

it('the topology view shows a link as down if the receiving node hears nothing, despite an open connection and a round-trip time', () => {
  const cluster = { nodes: [node(1, { hears: [] }), node(2, {})] } as unknown as ClusterView;
  expect(linkViews(cluster, [], true)[1]).toEqual({ from: 2, to: 1, state: 'down', roundTripMs: null });
});

it('the topology view shows the links of a stopped node as stopped, not as cut by a partition', () => {
  const found = states([node(1, { condition: 'stopped' }), node(2, {}), node(3, {})], [{ from: 1, to: 2 }]);
  expect([found['1>2'], found['3>1'], found['2>3']]).toEqual(['stopped', 'stopped', 'up']);
});

it("the topology view shows all links between nodes as unknown while the console's backend does not answer", () => {
  const nodes = [node(1, { condition: 'stopped' }), node(2, {})];
  expect(linkViews({ nodes }, [], false).map(({ state }) => state)).toEqual(['unknown', 'unknown']);
});

it('the topology view combines the two directions of a link into one entry for the pair of nodes', () => {
  const cluster = { nodes: [node(1, {}), node(2, {}), node(3, {})] } as unknown as ClusterView;
  expect(linkPairsOf(linkViews(cluster, [], true))).toHaveLength(3);
});
