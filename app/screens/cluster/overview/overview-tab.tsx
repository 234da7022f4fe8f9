import { useMemo } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { isHolding } from '../../../live/fault-state.ts';
import { useSecond } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { useSoon } from '../../../ui/use-soon.ts';
import { LazyCharts } from '../lazy-charts.tsx';
import { LinkLegend } from '../topology/link-legend.tsx';
import { linkViews } from '../topology/links.ts';
import { TopologyGraph } from '../topology/topology-graph.tsx';
import { Cautions } from './cautions.tsx';
import { Events } from './events.tsx';
import { KeyFigures } from './key-figures.tsx';
import { KeysNotice } from './keys-notice.tsx';
import { NodeSummary } from './node-summary.tsx';
import { Placement } from './placement.tsx';
import { ServiceFigures } from './service-figures.tsx';
import { TrialSteps } from './trial-steps.tsx';

export function OverviewTab({ cluster }: { cluster: ClusterView }) {
  // The lower part is rendered later, so that no single frame renders everything.
  const isWhole = useSoon(true, false);
  return (
    <>
      <TrialSteps cluster={cluster} />
      <Cautions cluster={cluster} />
      <ServiceFigures cluster={cluster} />
      <KeyFigures cluster={cluster} />
      <div className="overview-areas grid gap-3.5">
        <div className="grid min-w-0 [grid-area:topology]">
          <Topology cluster={cluster} />
        </div>
        <div className="grid min-w-0 [grid-area:log]">
          <NodeSummary cluster={cluster} />
        </div>
        {isWhole && (
          <>
            <div className="grid grid-cols-[minmax(0,1fr)] content-start gap-3.5 [grid-area:charts]">
              <KeysNotice cluster={cluster} />
              <LazyCharts cluster={cluster} />
            </div>
            <div className="min-w-0 [grid-area:events]">
              <Events clusterId={cluster.clusterId} />
            </div>
          </>
        )}
      </div>
    </>
  );
}

function Topology({ cluster }: { cluster: ClusterView }) {
  const second = useSecond();
  const links = useMemo(() => linkViews(cluster, cluster.faults.filter(isHolding), second), [cluster, second]);
  return (
    <Card title="Topology" aside="round-trip, ms">
      <TopologyGraph cluster={cluster} links={links} nowUnixMs={second} />
      <LinkLegend links={links} cluster={cluster} nowUnixMs={second} />
      <Placement cluster={cluster} />
    </Card>
  );
}
