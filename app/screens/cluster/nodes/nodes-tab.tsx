/**
 * Which node is sick, and why: what each node reports about itself and the cluster, who reaches whom, and the ways to
 * change the members. For a node that does not answer, the last known values are shown in grey with their age.
 */
import type { ClusterView } from '../../../../electron/contract/model.ts';
import type { MembersKind } from '../../../actions/members/members-form.tsx';
import { openDialog } from '../../../actions/requests.ts';
import { Card } from '../../../ui/card.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { plural } from '../../../words/format.ts';
import { Placement, TopologyCard } from '../topology/topology-card.tsx';
import { ClientPorts } from './client-ports.tsx';
import { columns, NodeRow } from './node-row.tsx';
import { PeerMatrix } from './peer-matrix.tsx';

export function NodesTab({ cluster }: { cluster: ClusterView }) {
  return (
    <>
      <Card title="Reported by each node" aside="≠ differs from the majority" className="pb-0">
        <div className="-mx-3.5 overflow-x-auto rounded-b-lg">
          <table className="w-full border-collapse text-left whitespace-nowrap">
            <TableHead columns={columns} className="first:pl-3.5" withActions />
            {cluster.nodes.map((node) => (
              <NodeRow key={node.nodeId} node={node} cluster={cluster} />
            ))}
          </table>
        </div>
      </Card>
      <div className="flex flex-wrap gap-3.5 *:flex-auto">
        <TopologyCard cluster={cluster} className="w-72">
          <Placement cluster={cluster} />
        </TopologyCard>
        <div className="grid w-md">
          <MembersCard cluster={cluster} />
        </div>
        <PeerMatrix cluster={cluster} />
        <ClientPorts cluster={cluster} />
      </div>
    </>
  );
}

const rows: readonly { kind: MembersKind; title: string; verb: string; said: string; danger?: true }[] = [
  {
    kind: 'add',
    title: 'Add a node',
    verb: 'Add',
    said: 'The new node copies the database first, and becomes a voting member once it has caught up.',
  },
  {
    kind: 'replace',
    title: 'Replace a node',
    verb: 'Replace',
    said: 'Replaces a node that is dead or has damaged data. The new node can be on the same host or another host.',
  },
  {
    kind: 'move',
    title: 'Move a node to another disk',
    verb: 'Move',
    said: 'Stops the node, copies its data to the new disk, and verifies the copy.',
  },
  {
    kind: 'remove',
    title: 'Remove a node',
    verb: 'Remove',
    said: 'Removes the node from the cluster, then deletes its data.',
    danger: true,
  },
];

/** The ways to change a cluster's members. Each shows a preview first. */
function MembersCard({ cluster }: { cluster: ClusterView }) {
  const { voters, size } = cluster.quorum;
  return (
    <Card
      title="Members"
      testId="members-card"
      className="min-[1700px]:basis-100!"
      aside={`${plural(voters, 'voter')}, quorum ${size}`}
    >
      <ul>
        {rows.map(({ kind, danger, ...words }) => (
          <WorkRow
            key={kind}
            {...words}
            danger={danger === true}
            testId={`members-${kind}`}
            onClick={() => openDialog({ kind: 'members', clusterId: cluster.clusterId, change: kind, nodeId: '' })}
          />
        ))}
      </ul>
    </Card>
  );
}
