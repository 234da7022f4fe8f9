import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { ClusterChartSet } from '../../charts/cluster/cluster-charts.tsx';
import { useHistoryCoverage } from '../../live/coverage.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { lazyContent } from '../../ui/lazy-content.tsx';

const ClusterCharts = lazyContent(() => import('../../charts/cluster/cluster-charts.tsx'));

/** A cluster's charts. They are loaded lazily, because the first screen does not need recharts. */
export function LazyClusterCharts({
  cluster: { clusterId, name },
  only = 'all',
}: {
  cluster: ClusterView;
  only?: ClusterChartSet;
}) {
  const { data, error } = useHistoryCoverage();
  if (data === undefined && error !== null) return <FailureNote failure={error} />;
  const members = data?.find((one) => one.clusterId === clusterId)?.members;
  const busy = <BusyIndicator className="surface min-h-140 justify-center">Loading the charts…</BusyIndicator>;
  return <ClusterCharts props={members && { clusterId, name, members, only }} placeholder={busy} />;
}
