/** The charts of a host. The nodes' fsync latency is shown together with that of their disk. */
import { memo, useMemo } from 'react';
import { formatBytes, formatPercent } from '../../cluster-node/contract/wording.ts';
import { diskSubject } from '../../electron/contract/metrics.ts';
import type { HostView } from '../../electron/contract/model.ts';
import { fleet } from '../live/fleet.ts';
import { knownOfHost } from '../live/last-known.ts';
import { useStore } from '../state/store.ts';
import { nodeColour } from '../ui/node-colour.ts';
import { formatMs } from '../words/format.ts';
import { type ChartLine, seriesOf } from './chart-line.ts';
import { ChartPanel } from './chart-panel.tsx';
import { TimeChart } from './time-chart.tsx';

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
  const lines = useMemo(() => linesOf(JSON.parse(props.charted) as Charted), [props.charted]);
  const series = useMemo(() => seriesOf(Object.values(lines).flat()), [lines]);
  const share = { unit: 'ratio', saysUnit: true, format: formatPercent } as const;
  return (
    <ChartPanel subject={props.name} series={series} clusterId={props.clusterId}>
      <TimeChart {...share} title="CPU" lines={lines.cpu} max={1} />
      <TimeChart {...share} title="Memory" lines={lines.memory} max={1} />
      <TimeChart {...share} title="Pressure (waiting work)" lines={lines.pressure} />
      <TimeChart title="Sync latency" unit="ms" lines={lines.syncs} format={formatMs} />
      <TimeChart {...share} title="Disks used" lines={lines.disks} max={1} />
      <TimeChart title="Network" unit="bytes/s" lines={lines.network} format={formatBytes} whole />
    </ChartPanel>
  );
});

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
      lines(diskSubject(hostId, mountPoint), { usedRatio: mountPoint }).map((line) => ({
        ...line,
        colour: colours[at] ?? '',
      })),
    ),
    network: lines(hostId, { networkReceiveBytesPerSecond: 'received', networkSendBytesPerSecond: 'sent' }),
  };
}
