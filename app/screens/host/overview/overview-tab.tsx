import { lazy, Suspense } from 'react';
import type { HostHealth, HostHealthSummary } from '../../../../electron/contract/host-health.ts';
import type { HostView } from '../../../../electron/contract/model.ts';
import { DiskTable } from './disk-table.tsx';
import { FillingDisks } from './filling-disks.tsx';
import { Findings } from './findings.tsx';
import { HostFigures } from './host-figures.tsx';
import { HostNodes } from './host-nodes.tsx';

/** Loaded lazily, because the first screen does not need recharts. */
const HostCharts = lazy(() => import('../../../charts/host-charts.tsx'));

/** `details` null: not loaded. */
export function OverviewTab(props: { host: HostView; health: HostHealthSummary | null; details: HostHealth | null }) {
  const { host, health, details } = props;
  return (
    <>
      <div className="grid grid-cols-[minmax(0,1fr)_minmax(0,380px)] gap-3.5">
        <Findings health={health} />
        <HostNodes host={host} details={details} />
      </div>
      <HostFigures host={host} health={health} />
      <DiskTable host={host} details={details} />
      <FillingDisks details={details} />
      <Suspense>
        <HostCharts host={host} />
      </Suspense>
    </>
  );
}
