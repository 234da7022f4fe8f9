/** A cluster's current and recent health at a glance. */
import { isStandbyStage } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { cn } from '../../../ui/class-names.ts';
import { ClientConnectionCard } from '../access/connect-card.tsx';
import { LazyClusterCharts } from '../lazy-charts.tsx';
import { ClusterHeadlineMetrics } from './key-figures.tsx';
import { NodeSummary } from './node-summary.tsx';
import { CaKeyBackupTip, ClusterTips } from './tips.tsx';
import { TrialClusterSteps } from './trial-steps.tsx';

export function ClusterOverviewTab({ cluster }: { cluster: ClusterView }) {
  const isStandby = isStandbyStage(cluster.standby?.stage);
  const isUnused =
    !isStandby && cluster.health.level === 'ok' && cluster.nodes.every(({ sample }) => sample?.keys === 0);
  return (
    <div className="-my-1.5 flex flex-col gap-2.5">
      <TrialClusterSteps cluster={cluster} />
      <div className="grid gap-2.5 min-[1100px]:grid-cols-[2fr_1fr]">
        <NodeSummary cluster={cluster} />
        <div className={cn('grid grid-rows-[1fr] gap-1.5', cluster.nodes.length > 3 && '[&_dl]:flex-col')}>
          <ClusterHeadlineMetrics cluster={cluster} />
          <CaKeyBackupTip cluster={cluster} />
        </div>
      </div>
      <ClusterTips cluster={cluster} />
      {isUnused && <ClientConnectionCard cluster={cluster} />}
      <LazyClusterCharts cluster={cluster} only={isStandby ? 'standby' : 'overview'} />
    </div>
  );
}
