import type { ReactNode } from 'react';
import type { ClusterView, Link } from '../../../../electron/contract/model.ts';
import { waysOf } from '../../../actions/remedy-ways.ts';
import { isHolding } from '../../../live/fault-state.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FindingIcon } from '../../../ui/condition.tsx';
import { LinkLegend } from './link-legend.tsx';
import { linkViews } from './links.ts';
import { TopologyGraph } from './topology-graph.tsx';

/** `drawn`: links that are shown as cut, because the operator is about to cut them. */
export function TopologyCard(props: {
  cluster: ClusterView;
  drawn?: readonly Link[];
  className?: string;
  children?: ReactNode;
}) {
  const { cluster, drawn = [], className = '', children } = props;
  const isCurrent = useEngineReached();
  const links = linkViews(cluster, [...cluster.faults.filter(isHolding), { links: [...drawn] }], isCurrent);
  return (
    <Card
      title={drawn.length > 0 ? 'Topology with the partition' : 'Topology'}
      aside="round trip, ms"
      className={className}
    >
      <TopologyGraph cluster={cluster} links={links} isCurrent={isCurrent} />
      <LinkLegend links={links} cluster={cluster} isCurrent={isCurrent} />
      {children}
    </Card>
  );
}

/** Which racks and sites the cluster can lose, and whether its leader is in the preferred site. */
export function Placement({ cluster }: { cluster: ClusterView }) {
  const { survival = [], leaderSite } = cluster;
  if (survival.length === 0 && leaderSite === undefined) return null;
  return (
    <ul data-testid="placement" className="name mt-2.5 grid gap-1.5 border-t border-line pt-2.5">
      {survival.map(({ key, text, stopsWrites, unknown }) => (
        <li key={key} className="grid grid-cols-[auto_1fr] items-start gap-2">
          <FindingIcon level={stopsWrites.length > 0 ? 'warn' : unknown.length > 0 ? 'unknown' : 'ok'} />
          {text}
        </li>
      ))}
      {leaderSite && (
        <li className="grid grid-cols-[auto_1fr] items-start gap-2">
          <FindingIcon level={leaderSite.isThere === null ? 'unknown' : leaderSite.isThere ? 'ok' : 'warn'} />
          {leaderSite.text}
          {waysOf(leaderSite.remedies, cluster).map(({ label, run }) => (
            <Button key={label} needsEngine size="sm" className="col-start-2 justify-self-start" onClick={run}>
              {label}
            </Button>
          ))}
        </li>
      )}
    </ul>
  );
}
