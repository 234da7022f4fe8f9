/** Where the nodes are on the ring. Those with the same label are neighbours. */
import { groupByLabel, type Labelled, labelKeysOf, labelOf } from '../../../../electron/contract/model/labels.ts';

export const TOPOLOGY_RING_WIDTH = 360;

export interface TopologyRingPoint {
  readonly x: number;
  readonly y: number;
}

/** Three nodes need less height, and a different centre. */
export function topologyRingSize(count: number): { height: number; middle: number; reach: number } {
  return count <= 3 ? { height: 262, middle: 152, reach: 108 } : { height: 316, middle: 160, reach: 114 };
}

/** `index` may lie between two nodes. `outside`: the distance from the ring. */
export function topologyRingPosition(index: number, count: number, outside = 0): TopologyRingPoint {
  const angle = (index / count) * 2 * Math.PI - Math.PI / 2;
  const { middle, reach } = topologyRingSize(count);
  return {
    x: TOPOLOGY_RING_WIDTH / 2 + (124 + outside) * Math.cos(angle),
    y: middle + (reach + outside) * Math.sin(angle),
  };
}

/** The label keys by which nodes can be grouped, the key with the most groups first. */
export function groupingLabelKeys(nodes: readonly Labelled[]): string[] {
  return labelKeysOf(nodes).sort((a, b) => groupByLabel(nodes, b).length - groupByLabel(nodes, a).length);
}

/** The nodes in their order on the ring, and the positions of each group. Nodes without the label come last. */
export function layoutTopologyRing<N extends Labelled>(nodes: readonly N[], key: string | undefined) {
  if (key === undefined) return { order: nodes, groups: [] };
  const groups = groupByLabel(nodes, key);
  const order = [
    ...groups.flatMap(({ members }) => members),
    ...nodes.filter((node) => labelOf(node, key) === undefined),
  ];
  return {
    order,
    groups: groups.map(({ value, members }) => ({ value, at: members.map((one) => order.indexOf(one)) })),
  };
}
