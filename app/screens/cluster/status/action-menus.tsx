/** The menus in the head of a cluster's screen. Each action opens a preview first. */
import { ChevronDown, Crown, EllipsisVertical, Scissors } from 'lucide-react';
import { faultTtl } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { isolate } from '../../../../electron/contract/partitions.ts';
import { ask } from '../../../actions/requests.ts';
import { goTo } from '../../../route/router.ts';
import { Button } from '../../../ui/button.tsx';
import { NodeCondition } from '../../../ui/condition.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';
import { openedRunbook } from '../../../ui/runbook-link.tsx';
import { Swatch } from '../../../ui/swatch.tsx';

export function FailoverMenu({ cluster }: { cluster: ClusterView }) {
  return (
    <Menu
      trigger={
        <Button needsEngine disabled={(cluster.quorum.tolerates ?? 0) < 0}>
          <Crown aria-hidden className="size-4" /> Fail over <ChevronDown aria-hidden className="size-3.5 text-faint" />
        </Button>
      }
    >
      {cluster.nodes.map((node) => (
        <MenuItem
          needsEngine
          key={node.nodeId}
          disabled={node.condition !== 'follower' || node.standing !== 'voter'}
          onClick={() => ask({ kind: 'failover', clusterId: cluster.clusterId, target: node.nodeId })}
        >
          <Swatch memberSlot={node.memberSlot} />
          To {node.name}
          <NodeCondition condition={node.condition} className="ml-auto pl-4 text-xs" />
        </MenuItem>
      ))}
    </Menu>
  );
}

export function PartitionMenu({ cluster: { clusterId, nodes } }: { cluster: ClusterView }) {
  const slots = nodes.map(({ memberSlot }) => memberSlot);
  return (
    <Menu
      trigger={
        <Button needsEngine disabled={nodes.length < 2}>
          <Scissors aria-hidden className="size-4" /> Partition{' '}
          <ChevronDown aria-hidden className="size-3.5 text-faint" />
        </Button>
      }
    >
      {nodes.map(({ nodeId, memberSlot, name, condition }) => (
        <MenuItem
          needsEngine
          key={nodeId}
          onClick={() =>
            ask({ kind: 'partition', clusterId, links: isolate(memberSlot, slots), ttlMs: faultTtl.usual })
          }
        >
          <Swatch memberSlot={memberSlot} />
          Isolate {name}
          <NodeCondition condition={condition} className="ml-auto pl-4 text-xs" />
        </MenuItem>
      ))}
      <MenuItem onClick={() => goTo({ screen: 'cluster', clusterId, tab: 'faults' })}>Choose links…</MenuItem>
    </Menu>
  );
}

/** Less frequent actions on a cluster. */
export function ClusterMenu({ cluster: { clusterId, name } }: { cluster: ClusterView }) {
  return (
    <Menu
      trigger={
        <Button size="icon" className="size-8" aria-label={`More actions for ${name}`}>
          <EllipsisVertical aria-hidden className="size-4" />
        </Button>
      }
    >
      <MenuItem onClick={() => openedRunbook.set('no-quorum')}>Runbooks…</MenuItem>
      <MenuItem needsEngine danger onClick={() => ask({ kind: 'clusterDestroy', clusterId, confirmName: '' })}>
        Destroy the cluster…
      </MenuItem>
    </Menu>
  );
}
