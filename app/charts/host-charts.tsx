/** The charts of a host. The nodes' fsync latency is shown together with that of their disk. */
import { memo, useMemo } from 'react';
import { diskSubject } from '../../electron/contract/metrics.ts';
import type { HostView } from '../../electron/contract/model.ts';
import { fleet } from '../live/fleet.ts';
import { knownOfHost } from '../live/last-known.ts';
import { useStore } from '../state/store.ts';
import { nodeColour } from '../ui/node-colour.ts';
import { type ChartLine, seriesOf } from './chart-line.ts';
import { ChartPanel } from './chart-panel.tsx';
import { metricLooks, units } from './metric-looks.ts';
import { ChartGrid } from './time-chart.tsx';
import type { ChartSpec } from './use-chart.ts';

export interface Charted {
  readonly hostId: string;
  /** Disks with node data come first. */
  readonly mountPoints: readonly string[];
  readonly nodes: readonly { readonly nodeId: string; readonly name: string; readonly memberSlot: number }[];
}

export default function HostCharts({ host }: { host: HostView }) {
  const clusters = useStore(fleet, (value) => value?.clusters) ?? [];
  const here = clusters.filter(({ nodes }) => nodes.some(({ hostId }) => hostId === host.hostId));
  const disks = (knownOfHost(host).sample?.disks ?? []).toSorted((a, b) => Number(b.holdsData) - Number(a.holdsData));
  const charted: Charted = {
    hostId: host.hostId,
    mountPoints: disks.map(({ mountPoint }) => mountPoint),
    nodes: here
      .flatMap(({ nodes }) => nodes.filter(({ hostId }) => hostId === host.hostId))
      .map(({ nodeId, name, memberSlot }) => ({ nodeId, name, memberSlot })),
  };
  return <ChartsOfHost name={host.name} charted={JSON.stringify(charted)} clusterId={here[0]?.clusterId ?? null} />;
}

/** `charted` is text, so that the memo works: the host object changes with each sample. */
export const ChartsOfHost = memo(function ChartsOfHost(props: {
  name: string;
  charted: string;
  clusterId: string | null;
}) {
  const charted = useMemo(() => JSON.parse(props.charted) as Charted, [props.charted]);
  const specs = useMemo(() => chartsOf(charted), [charted]);
  const series = useMemo(() => seriesOf(specs), [specs]);
  return (
    <ChartPanel subject={props.name} series={series} clusterId={props.clusterId} hostId={charted.hostId}>
      <ChartGrid specs={specs} />
    </ChartPanel>
  );
});

function chartsOf(charted: Charted): ChartSpec[] {
  const lines = linesOf(charted);
  return [
    { ...metricLooks.cpuRatio, title: 'CPU', lines: lines.cpu },
    { ...metricLooks.memoryUsedRatio, lines: lines.memory },
    { ...units.share, title: 'Pressure (waiting work)', lines: lines.pressure },
    { ...metricLooks.fsyncP99Ms, title: 'Sync latency', unit: 'ms', lines: lines.syncs },
    { ...metricLooks.diskUsedRatio, title: 'Disks used', lines: lines.disks },
    { ...units.traffic, title: 'Network', lines: lines.network },
  ];
}

/** Colours for lines that belong to no node. They also differ in lightness. */
const colours = ['var(--color-accent)', 'var(--color-text)', 'var(--color-unknown)'];

function linesOf({ hostId, mountPoints, nodes }: Charted) {
  const lines = (subject: string, parts: Readonly<Record<string, string>>): readonly ChartLine[] =>
    Object.entries(parts).map(([metric, name], at) => ({
      series: `${subject}/${metric}`,
      name,
      colour: colours[at % colours.length] ?? '',
      group: null,
    }));
  const [dataDisk] = mountPoints;
  return {
    cpu: lines(hostId, { cpuRatio: 'busy' }),
    memory: lines(hostId, { memoryUsedRatio: 'used' }),
    pressure: lines(hostId, {
      cpuPressureRatio: 'CPU',
      memoryPressureRatio: 'memory',
      ioPressureRatio: 'disk',
    }),
    syncs: [
      ...nodes.map(({ nodeId, name, memberSlot }) => ({
        series: `${nodeId}/fsyncP99Ms`,
        name: `${name} p99`,
        colour: nodeColour(memberSlot),
        group: memberSlot,
        idleWhile: `${nodeId}/decidedUpTo`,
      })),
      ...(dataDisk === undefined
        ? []
        : lines(diskSubject(hostId, dataDisk), { flushLatencyMs: 'disk flush', writeLatencyMs: 'disk write' })),
    ],
    disks: mountPoints.slice(0, colours.length).flatMap((mountPoint, at) =>
      // Flight records fill only the host's own series for the data disk.
      (at === 0
        ? lines(hostId, { diskUsedRatio: mountPoint })
        : lines(diskSubject(hostId, mountPoint), { usedRatio: mountPoint })
      ).map((line) => ({
        ...line,
        colour: colours[at] ?? '',
      })),
    ),
    network: lines(hostId, { networkReceiveBytesPerSecond: 'received', networkSendBytesPerSecond: 'sent' }),
  };
}
