/** A cluster's current and recent health at a glance. */
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { ConnectCard } from '../access/connect-card.tsx';
import { LazyCharts } from '../lazy-charts.tsx';
import { KeyFigures } from './key-figures.tsx';
import { NodeSummary } from './node-summary.tsx';
import { KeyCopyTip, ClusterTips } from './tips.tsx';
import { TrialSteps } from './trial-steps.tsx';

export function OverviewTab({ cluster }: { cluster: ClusterView }) {
  const isUnused = cluster.health.level === 'ok' && cluster.nodes.every(({ sample }) => sample?.keys === 0);
  return (
    <div className="-my-1.5 flex flex-col gap-2.5">
      <TrialSteps cluster={cluster} />
      {isUnused && <ConnectCard cluster={cluster} />}
      <ClusterTips cluster={cluster} />
      <LazyCharts cluster={cluster} only="overview" />
      <div className="grid gap-2.5 min-[1100px]:grid-cols-[2fr_1fr]">
        <NodeSummary cluster={cluster} />
        <div className="grid grid-rows-[1fr] gap-1.5">
          <KeyFigures cluster={cluster} />
          <KeyCopyTip cluster={cluster} />
        </div>
      </div>
    </div>
  );
}
