import { ChevronDown } from 'lucide-react';
import { groupedBy, labelKeysOf } from '../../../../electron/contract/labels.ts';
import type { ClusterView, Link } from '../../../../electron/contract/model.ts';
import { deafen, isolate, mute, namedPartition, type PartitionName } from '../../../../electron/contract/partitions.ts';
import { Button } from '../../../ui/button.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';
import { Swatch } from '../../../ui/swatch.tsx';

const labels: readonly (readonly [string, PartitionName])[] = [
  ['Isolate leader', 'isolate'],
  ['Leader in minority', 'leader-in-minority'],
  ['Halves', 'halves'],
  ['Bridge', 'bridge'],
  ['Ring', 'ring'],
  ['Chain', 'chain'],
  ['All links', 'all'],
];

/** Draws a typical partition with one click. Shapes that would cut no link in this cluster are disabled. */
export function GeneratorBar({ cluster, onDraw }: { cluster: ClusterView; onDraw: (links: readonly Link[]) => void }) {
  const slots = cluster.nodes.map((node) => node.memberSlot);
  const leader = cluster.leader?.memberSlot ?? null;
  const shapes = labels.map(([label, name]) => {
    const links = namedPartition(name, { members: slots, leader });
    return [label, typeof links === 'string' ? [] : links] as const;
  });
  const places = labelKeysOf(cluster.nodes).flatMap((key) =>
    groupedBy(cluster.nodes, key).flatMap(({ value, members }) => {
      const targets = members.map(({ memberSlot }) => memberSlot);
      const links = namedPartition('isolate', { members: slots, leader, targets });
      return typeof links === 'string' ? [] : [{ name: `${key} ${value}`, links }];
    }),
  );
  return (
    <div className="flex flex-wrap gap-1.5">
      <Menu
        trigger={
          <Button size="sm">
            Isolate <ChevronDown aria-hidden className="size-3.5 text-faint" />
          </Button>
        }
      >
        {cluster.nodes.map((node) => (
          <MenuItem key={node.nodeId} onClick={() => onDraw(isolate(node.memberSlot, slots))}>
            <Swatch memberSlot={node.memberSlot} />
            {node.name}
          </MenuItem>
        ))}
        {places.map(({ name, links }) => (
          <MenuItem key={name} onClick={() => onDraw(links)}>
            {name}
          </MenuItem>
        ))}
      </Menu>
      <Menu
        trigger={
          <Button size="sm">
            One way <ChevronDown aria-hidden className="size-3.5 text-faint" />
          </Button>
        }
      >
        {cluster.nodes.map((node) => (
          <MenuItem key={`mute ${node.nodeId}`} onClick={() => onDraw(mute(node.memberSlot, slots))}>
            <Swatch memberSlot={node.memberSlot} />
            All links from {node.name}
          </MenuItem>
        ))}
        {cluster.nodes.map((node) => (
          <MenuItem key={`deafen ${node.nodeId}`} onClick={() => onDraw(deafen(node.memberSlot, slots))}>
            <Swatch memberSlot={node.memberSlot} />
            All links to {node.name}
          </MenuItem>
        ))}
      </Menu>
      {shapes.map(([name, links]) => (
        <Button key={name} size="sm" disabled={links.length === 0} onClick={() => onDraw(links)}>
          {name}
        </Button>
      ))}
      <Button size="sm" look="ghost" onClick={() => onDraw([])}>
        Clear
      </Button>
    </div>
  );
}
