/** The menu in the head of a cluster's screen. Each action opens a preview first. */
import { ChevronDown } from 'lucide-react';
import { isStandbyStage } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import type { Action } from '../../../../electron/contract/changes/actions.ts';
import type { ClusterView, NodeView } from '../../../../electron/contract/model/model.ts';
import { openChangeDialog } from '../../../dialogs/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { NodeCondition } from '../../../ui/condition.tsx';
import { Menu, MenuItem } from '../../../ui/menu.tsx';
import { openedRunbook } from '../../../ui/runbook-link.tsx';
import { NodeColourSwatch } from '../../../ui/swatch.tsx';
import { isolateAction } from '../isolate-action.ts';

export function ClusterMenu({ cluster }: { cluster: ClusterView }) {
  const { clusterId, name, nodes, quorum } = cluster;
  const item = (verb: string, node: NodeView, action: Action) => (
    <MenuItem needs={action} key={node.nodeId} onClick={() => openChangeDialog(action)}>
      <NodeColourSwatch memberSlot={node.memberSlot} />
      {verb} {node.name}…
      <NodeCondition condition={node.condition} className="ml-auto pl-4" />
    </MenuItem>
  );
  const canLead = ({ condition, standing }: NodeView) =>
    (quorum.tolerates ?? 0) >= 0 && condition === 'follower' && standing === 'voter';
  return (
    <Menu
      trigger={
        <Button aria-label={`More actions for ${name}`}>
          Actions <ChevronDown aria-hidden className="size-3.5 text-faint" />
        </Button>
      }
    >
      {nodes
        .filter(canLead)
        .map((node) => item('Fail over to', node, { kind: 'failover', clusterId, target: node.nodeId }))}
      <hr className="my-1 first:hidden [hr+&]:hidden" />
      {nodes.length > 1 && nodes.map((node) => item('Isolate', node, isolateAction(node, cluster)))}
      <hr className="my-1 first:hidden [hr+&]:hidden" />
      {isStandbyStage(cluster.standby?.stage) && !cluster.pair?.successor && (
        <MenuItem
          needs="standbyPromote"
          onClick={() => openChangeDialog({ kind: 'standbyPromote', clusterId }, 'Promote')}
        >
          Promote the standby…
        </MenuItem>
      )}
      {cluster.standby?.stage === 'promoted' && (
        <MenuItem
          needs="standbyDetach"
          onClick={() => openChangeDialog({ kind: 'standbyDetach', clusterId }, 'Detach')}
        >
          Detach the former source…
        </MenuItem>
      )}
      <MenuItem onClick={() => openedRunbook.set('no-quorum')}>Runbooks…</MenuItem>
      <MenuItem
        needs="clusterDestroy"
        danger
        onClick={() => openChangeDialog({ kind: 'clusterDestroy', clusterId }, 'Destroy')}
      >
        Destroy the cluster…
      </MenuItem>
    </Menu>
  );
}
