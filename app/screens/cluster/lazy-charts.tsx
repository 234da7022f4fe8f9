import { type ComponentProps, lazy, Suspense } from 'react';
import { Busy } from '../../ui/busy.tsx';

const ClusterCharts = lazy(() => import('../../charts/cluster/cluster-charts.tsx'));

/** A cluster's charts. They are loaded lazily, because the first screen does not need recharts. */
export function LazyCharts(props: ComponentProps<typeof ClusterCharts>) {
  return (
    <Suspense fallback={<Busy className="surface min-h-40 justify-center">Loading the charts…</Busy>}>
      <ClusterCharts {...props} />
    </Suspense>
  );
}
