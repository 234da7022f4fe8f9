/** The charts of a host. The sync latency of its nodes is shown together with that of their disk. */
import { memo, useMemo } from 'react';
import type { MembershipPeriod } from '../../electron/contract/monitoring/history.ts';
import { diskMetricSubject, type MetricName } from '../../electron/contract/monitoring/metrics.ts';
import type { HostView } from '../../electron/contract/model/model.ts';
import { useHistoryCoverage } from '../live/coverage.ts';
import { isUnsampledHost, lastKnownHostState } from '../live/last-known.ts';
import { themedChartLine, seriesOfCharts } from './chart-line.ts';
import { ChartPanel } from './chart-panel.tsx';
import { chartStyleOf } from './chart-styles.ts';
import { chartOfMetric } from './cluster/cluster-specs.ts';
import { ChartGrid } from './time-chart.tsx';
import type { ChartSpec } from './use-chart.ts';
import { useMembersOfPeriod } from './use-members.ts';

/** A host that never had a node has no charts. */
export default function HostCharts({ host }: { host: HostView }) {
  const { hostId, name } = host;
  const coverage = useHistoryCoverage().data;
  const members = useMemo(() => coverage?.flatMap((one) => one.members), [coverage]);
  const clusterId = coverage?.find((one) => one.members.some((member) => member.hostId === hostId))?.clusterId ?? null;
  if (members === undefined || (clusterId === null && isUnsampledHost(host) && host.lastKnown === null)) return null;
  const disks = (lastKnownHostState(host).sample?.disks ?? []).toSorted(
    (a, b) => Number(b.holdsData) - Number(a.holdsData),
  );
  return (
    <ChartsOfHost
      {...{ hostId, name, clusterId, members }}
      disks={JSON.stringify(disks.map((one) => one.mountPoint))}
    />
  );
}

export const ChartsOfHost = memo(function ChartsOfHost(props: {
  hostId: string;
  name: string;
  clusterId: string | null;
  members: readonly MembershipPeriod[];
  /** The mount points, those with node data first. Passed as JSON, so that a new sample does not re-render the charts. */
  disks: string;
}) {
  const { hostId, name, clusterId, disks } = props;
  const members = useMembersOfPeriod(props.members.filter((member) => member.hostId === hostId));
  const specs = useMemo(() => chartsOf(hostId, JSON.parse(disks) as string[], members), [hostId, disks, members]);
  const series = useMemo(() => seriesOfCharts(specs), [specs]);
  return (
    <ChartPanel subject={name} {...{ series, clusterId, hostId, members }}>
      <ChartGrid specs={specs} />
    </ChartPanel>
  );
});

function chartsOf(
  hostId: string,
  [dataDisk, ...others]: readonly string[],
  members: readonly MembershipPeriod[],
): ChartSpec[] {
  const line = (metric: MetricName, name: string, colour: string) =>
    themedChartLine(`${hostId}/${metric}`, name, colour);
  const chart = (metric: MetricName, name: string, more: ChartSpec['lines'] = []): ChartSpec => ({
    ...chartStyleOf(metric),
    lines: [{ ...line(metric, name, 'accent'), isFilled: true }, ...more],
  });
  const pressures = [line('memoryPressureRatio', 'memory', 'text'), line('ioPressureRatio', 'disk', 'unknown')];
  const syncs = chartOfMetric('fsyncP99Ms', members);
  const device =
    dataDisk === undefined
      ? []
      : [
          themedChartLine(`${diskMetricSubject(hostId, dataDisk)}/flushLatencyMs`, 'flush', 'text'),
          themedChartLine(`${diskMetricSubject(hostId, dataDisk)}/writeLatencyMs`, 'write', 'unknown'),
        ];
  const disks = others
    .slice(0, 2)
    .map((disk, at) =>
      themedChartLine(`${diskMetricSubject(hostId, disk)}/usedRatio`, disk, at === 0 ? 'text' : 'unknown'),
    );
  return [
    chart('cpuRatio', 'busy'),
    chart('memoryUsedRatio', 'used'),
    { ...chart('cpuPressureRatio', 'CPU', pressures), title: 'Pressure' },
    { ...syncs, unit: 'ms', lines: [...syncs.lines.map((one) => ({ ...one, part: 'p99' })), ...device] },
    // The data disk's line uses the host-level series, because flight records do not fill the per-disk series.
    chart('diskUsedRatio', dataDisk ?? 'data', disks),
    {
      ...chart('networkReceiveBytesPerSecond', 'received', [line('networkSendBytesPerSecond', 'sent', 'text')]),
      title: 'Network',
    },
  ];
}
