/**
 * Which node is sick, and why: what each node reports about itself and the cluster, who reaches whom, and the ways to
 * change the members. For a node that does not answer, the last known values are shown in grey with their age.
 */
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { Card } from '../../../ui/card.tsx';
import { TableHead } from '../../../ui/table-head.tsx';
import { Placement, TopologyCard } from '../topology/topology-card.tsx';
import { ClientPorts } from './client-ports.tsx';
import { MembersCard } from './members-card.tsx';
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
