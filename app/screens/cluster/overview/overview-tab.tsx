/** A cluster at a glance. With five nodes it fits a window of 1280 x 800; the charts take the height that is left. */
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { isHolding } from '../../../live/fault-state.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { useSoon } from '../../../ui/use-soon.ts';
import { LazyCharts } from '../lazy-charts.tsx';
import { linkViews } from '../topology/links.ts';
import { TopologyCard } from '../topology/topology-card.tsx';
import { KeyFigures } from './key-figures.tsx';
import { NodeSummary } from './node-summary.tsx';
import { Tips } from './tips.tsx';
import { TrialSteps } from './trial-steps.tsx';

export function OverviewTab({ cluster }: { cluster: ClusterView }) {
  // The lower part is rendered later, so that no single frame renders everything.
  const isWhole = useSoon(true, false);
  const links = linkViews(cluster, cluster.faults.filter(isHolding), useEngineReached());
  const isSlowed = cluster.faults.some((fault) => isHolding(fault) && (fault.impairs?.links.length ?? 0) > 0);
  const hasBadLink = isSlowed || links.some(({ state }) => state === 'cut' || state === 'down');
  return (
    <div className="-my-1.5 flex min-h-[calc(100cqh-var(--status-height)-20px)] flex-col gap-2.5">
      <TrialSteps cluster={cluster} />
      <Tips cluster={cluster} />
      <KeyFigures cluster={cluster} />
      <NodeSummary cluster={cluster} />
      {isWhole && (
        <div className="flex flex-1 gap-2.5 max-[1199px]:flex-col-reverse">
          <div className="grid min-w-0 flex-1 grid-cols-1">
            <LazyCharts cluster={cluster} only="overview" />
          </div>
          {hasBadLink && <TopologyCard cluster={cluster} className="min-[1200px]:w-[27%]" />}
        </div>
      )}
    </div>
  );
}
