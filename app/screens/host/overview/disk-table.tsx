/** All disks with their space, forecast and latency. */

import type { ReactNode } from 'react';
import { formatBytes, formatPercent } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DiskForecast, HostHealth } from '../../../../electron/contract/monitoring/host-health.ts';
import type { HostView } from '../../../../electron/contract/model/model.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { lastKnownHostState } from '../../../live/last-known.ts';
import { useNowInSeconds } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { AgeLabelIfStale, MetricValue, type ObservationTime, PercentBar } from '../../../ui/figures.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatMs } from '../../../words/format.ts';
import { diskForecastText } from './forecast.ts';

type Disk = NonNullable<HostView['sample']>['disks'][number];

export function DiskTable({ host, details }: { host: HostView; details: HostHealth | null }) {
  const { sample, ...seen } = lastKnownHostState(host);
  const disks = sample?.disks ?? [];
  return (
    <Card title="Disks" testId="disks" aside={<AgeLabelIfStale seen={seen} />}>
      {disks.length === 0 && <p className="text-dim">Synod has no data about this host's disks.</p>}
      {disks.length > 0 && (
        <div className="overflow-x-auto">
          <Table className="whitespace-nowrap" rows={disks} columns={diskColumns(seen, details)} />
        </div>
      )}
    </Card>
  );
}

function diskColumns(seen: ObservationTime, details: HostHealth | null): TableColumns<Disk, ReactNode> {
  // null: there was no such request in the last second, or the kernel does not measure it.
  const figure = (value: number | null, format: (value: number) => string, unit?: string) => (
    <MetricValue seen={seen} {...(value === null ? { value: notReported } : { value: format(value), unit })} />
  );
  return {
    disk: (disk) => (
      <>
        <span className="font-medium" title={`${disk.device} · ${disk.fileSystem}`}>
          {disk.mountPoint}
        </span>
        {disk.holdsData && <span className="ml-2 rounded border border-line px-1.5 text-xs text-dim">nodes' data</span>}
        {disk.readOnly === true && <span className="ml-2 text-warn">read-only</span>}
      </>
    ),
    used: ({ mountPoint, totalBytes, freeBytes }) => {
      const ratio = shareOf(totalBytes, freeBytes);
      const isFound = details?.reasons.some(
        ({ figure: about, subject }) => about === 'diskSpace' && subject === `disk ${mountPoint}`,
      );
      return <PercentBar ratio={ratio} seen={seen} isHigh={isFound === true} />;
    },
    free: ({ totalBytes, freeBytes }) => (
      <>
        {figure(freeBytes, formatBytes)}
        {totalBytes !== null && <span className="text-faint"> of {formatBytes(totalBytes)}</span>}
      </>
    ),
    full: ({ mountPoint }) => <Full forecast={details?.disks.find((one) => one.mountPoint === mountPoint)?.forecast} />,
    inodes: (one) => figure(shareOf(one.inodesTotal, one.inodesFree), formatPercent),
    read: (one) => figure(one.readLatencyMs, formatMs, 'ms'),
    write: (one) => figure(one.writeLatencyMs, formatMs, 'ms'),
    flush: (one) => figure(one.flushLatencyMs, formatMs, 'ms'),
    queue: (one) => figure(one.queueDepth, (depth) => depth.toFixed(1)),
    busy: (one) => figure(one.busyRatio, formatPercent),
  };
}

const notReported = <span className="text-faint">–</span>;

function Full({ forecast }: { forecast: DiskForecast | undefined }) {
  const now = useNowInSeconds();
  if (!forecast) return <span className="text-faint">…</span>;
  const { basis, text } = diskForecastText(forecast, now);
  return (
    <span className="whitespace-normal" title={basis}>
      {text}
    </span>
  );
}

function shareOf(total: number | null, free: number | null): number | null {
  return total === null || free === null || total <= 0 ? null : 1 - free / total;
}
