import { type ClusterView, mayBeActiveFault, type Link } from '../../../../electron/contract/model/model.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { Card } from '../../../ui/card.tsx';
import { LinkLegend } from './link-legend.tsx';
import { linkViews } from './links.ts';
import { TopologyGraph } from './topology-graph.tsx';

/** `drawn`: links that are shown as cut, because the operator is about to cut them. */
export function TopologyCard({ cluster, drawn }: { cluster: ClusterView; drawn: readonly Link[] }) {
  const isCurrent = useEngineConnected();
  const links = linkViews(cluster, [...cluster.faults.filter(mayBeActiveFault), { links: [...drawn] }], isCurrent);
  return (
    <Card title={drawn.length > 0 ? 'Topology with the partition' : 'Topology'} aside="round trip, ms">
      <TopologyGraph cluster={cluster} links={links} isCurrent={isCurrent} />
      <LinkLegend links={links} cluster={cluster} isCurrent={isCurrent} />
    </Card>
  );
}
