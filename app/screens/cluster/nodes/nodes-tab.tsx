/** What each node reports. For a node that does not answer, the last known values are shown in grey with their age. */
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { openDialog } from '../../../dialogs/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { NodeConnectivityCard } from './connections-card.tsx';
import { nodeTableColumns, NodeRow } from './node-row.tsx';

export function NodesTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId, quorum, leaving } = cluster;
  const aside = (
    <span className="flex items-center gap-3">
      {pluralizeWithCommas(quorum.voters, 'voter')}, quorum {quorum.size}
      <Button
        needs="membersChange"
        size="sm"
        data-testid="members-add"
        onClick={() => openDialog({ kind: 'members', clusterId, change: 'add', nodeId: '' })}
      >
        Add a node…
      </Button>
    </span>
  );
  return (
    <>
      <Card title="Nodes" aside={aside} className="pb-0" testId="members-card">
        <div className="-mx-3.5 overflow-x-auto rounded-b-lg">
          <table className="w-full border-collapse text-left whitespace-nowrap">
            <TableHead columns={nodeTableColumns} className="first:pl-3.5" withActions />
            <tbody>
              {cluster.nodes.map((node) => (
                <NodeRow key={node.nodeId} node={node} cluster={cluster} />
              ))}
            </tbody>
          </table>
        </div>
        {leaving.map(({ nodeId, name }) => (
          <p key={nodeId} className="flex items-center justify-between border-t border-line py-2 text-dim">
            {name} was removed, but its files are still on its host.
            <Button
              needs="membersChange"
              size="sm"
              onClick={() => openDialog({ kind: 'members', clusterId, change: 'remove', nodeId })}
            >
              Remove…
            </Button>
          </p>
        ))}
      </Card>
      <NodeConnectivityCard cluster={cluster} />
    </>
  );
}
