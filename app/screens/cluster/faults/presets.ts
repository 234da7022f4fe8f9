import { groupedBy, labelKeysOf } from '../../../../electron/contract/labels.ts';
import type { ClusterView, Link } from '../../../../electron/contract/model.ts';
import { isolate, namedPartition } from '../../../../electron/shared/partitions.ts';
import { linkKey } from '../topology/links.ts';

const shapes = [
  ['Leader in minority', 'leader-in-minority'],
  ['Halves', 'halves'],
  ['Bridge', 'bridge'],
  ['Ring', 'ring'],
  ['Chain', 'chain'],
  ['All links', 'all'],
] as const;

const keyOf = (links: readonly Link[]) => links.map(linkKey).sort().join();

/** Typical partitions of this cluster. A shape that only isolates one node is omitted, because the matrix has a button for that. */
export function presetsOf({
  nodes,
  leader,
}: Pick<ClusterView, 'nodes' | 'leader'>): { label: string; links: Link[] }[] {
  const layout = { members: nodes.map(({ memberSlot }) => memberSlot), leader: leader?.memberSlot ?? null };
  const isolations = new Set(layout.members.map((slot) => keyOf(isolate(slot, layout.members))));
  const ofShapes = shapes.flatMap(([label, name]) => {
    const links = namedPartition(name, layout);
    return typeof links === 'string' || isolations.has(keyOf(links)) ? [] : { label, links };
  });
  const ofLabels = labelKeysOf(nodes).flatMap((key) =>
    groupedBy(nodes, key).flatMap(({ value, members }) => {
      const links = namedPartition('isolate', { ...layout, targets: members.map(({ memberSlot }) => memberSlot) });
      return typeof links === 'string' ? [] : { label: `Isolate ${key} ${value}`, links };
    }),
  );
  return [...ofShapes, ...ofLabels];
}
