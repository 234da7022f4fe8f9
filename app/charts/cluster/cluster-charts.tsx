/** The charts of a cluster, from what its clients get down to the disks of its hosts. */

import { memo, useMemo } from 'react';
import { formatBytes, formatPercent } from '../../../cluster-node/contract/wording.ts';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { useHosts } from '../../live/fleet.ts';
import { useLinkAtTime } from '../../route/router.ts';
import { formatCompact, formatMs } from '../../words/format.ts';
import { seriesOf } from '../chart-line.ts';
import { ChartPanel } from '../chart-panel.tsx';
import { TimeChart } from '../time-chart.tsx';
import { type ChartedMember, fromLowestSlot, linesOf, recordedSeries, withLag } from './chart-lines.ts';
import { ClientsLane } from './clients-lane.tsx';
import { LeaderLanes } from './leader-lanes.tsx';
import { NodeHighlight } from './node-highlight.tsx';

export default function ClusterCharts({ cluster, only }: { cluster: ClusterView; only?: Part }) {
  return (
    <MemberCharts
      clusterId={cluster.clusterId}
      name={cluster.name}
      identity={useMembersIdentity(cluster)}
      only={only}
    />
  );
}

/** The members as JSON, so that charts render only when they change, not with each snapshot of the fleet. */
export function useMembersIdentity(cluster: ClusterView): string {
  const hosts = useHosts();
  const members: readonly ChartedMember[] = cluster.nodes.map(({ memberSlot, nodeId, name, hostId }) => ({
    memberSlot,
    nodeId,
    name,
    hostId,
    hostName: hosts.find((host) => host.hostId === hostId)?.name ?? hostId,
  }));
  return JSON.stringify(members);
}

export function CallCharts({ lines }: { lines: ReturnType<typeof linesOf> }) {
  return (
    <>
      <TimeChart title="Requests" unit="per second" lines={lines.calls} format={formatCompact} whole />
      <TimeChart title="Errors" unit="per second" lines={lines.errors} format={formatRate} />
      <TimeChart title="Request latency" unit="ms" lines={lines.latency} format={formatMs} />
    </>
  );
}

/** One error in ten seconds must not be shown as 0. */
const formatRate = (rate: number) => (rate < 10 ? String(Number(rate.toFixed(2))) : formatCompact(rate));
const formatGain = (slots: number) => `+${formatCompact(slots)}`;

/** `overview`: log, disk and host. `service`: what clients got, and who led. `data`: when it changed, and its size. */
type Part = 'overview' | 'service' | 'data';

/** `identity`: the members as JSON. Without `only`, it shows `service` and what each node and its host did. */
export const MemberCharts = memo(function MemberCharts(props: {
  clusterId: string;
  name: string;
  identity: string;
  only?: Part | undefined;
}) {
  const { clusterId, name, identity, only } = props;
  const members = useMemo(() => JSON.parse(identity) as readonly ChartedMember[], [identity]);
  const lines = useMemo(() => linesOf(members, clusterId), [members, clusterId]);
  const series = useMemo(() => {
    if (only === 'overview')
      return [...seriesOf([...lines.sync, ...lines.progress, ...lines.cpu]), `${clusterId}/ballot`];
    return only === 'data'
      ? seriesOf([lines.writes, lines.data, lines.disk].flat())
      : recordedSeries(members, clusterId);
  }, [only, lines, members, clusterId]);
  const toAll = useLinkAtTime()({ screen: 'cluster', clusterId, tab: 'charts' });
  const legend =
    only === 'overview' ? (
      <a className="text-xs text-accent underline" href={toAll}>
        All charts
      </a>
    ) : (
      <NodeHighlight members={members} />
    );
  const share = { unit: 'ratio', saysUnit: true, format: formatPercent, max: 1 } as const;
  return (
    <ChartPanel subject={name} series={series} clusterId={clusterId} legend={legend}>
      {only === 'overview' && (
        <>
          <LeaderLanes clusterId={clusterId} members={members} />
          <TimeChart
            title="Log progress"
            unit="slots"
            lines={lines.progress}
            format={formatGain}
            derive={fromLowestSlot}
            whole
            isLow
          />
          <TimeChart title="Disk sync" unit="ms, p99" lines={lines.sync} format={formatMs} isLow />
          <TimeChart {...share} title="Host CPU" lines={lines.cpu} isLow />
        </>
      )}
      {(only ?? 'service') === 'service' && (
        <>
          <ClientsLane clusterId={clusterId} />
          <LeaderLanes clusterId={clusterId} members={members} withNodes />
          <CallCharts lines={lines} />
          <TimeChart title="Writes" unit="per second" lines={lines.writes} format={formatCompact} whole />
        </>
      )}
      {only === undefined && (
        <>
          <TimeChart title="Commit latency" unit="ms" lines={lines.commit} format={formatMs} />
          <TimeChart title="Disk sync" unit="ms" lines={lines.fsync} format={formatMs} />
          <TimeChart title="Lag" unit="slots" lines={lines.behind} format={formatCompact} derive={withLag} whole />
          <TimeChart {...share} title="CPU" lines={lines.cpu} />
          <TimeChart {...share} title="Memory" lines={lines.memory} />
          <TimeChart {...share} title="Disk used" lines={lines.disk} />
        </>
      )}
      {only === 'data' && (
        <>
          <TimeChart title="Writes" unit="per second" lines={lines.writes} format={formatCompact} whole />
          <TimeChart title="Data folder" unit="size" lines={lines.data} format={formatBytes} whole />
          <TimeChart {...share} title="Disk used" lines={lines.disk} />
        </>
      )}
    </ChartPanel>
  );
});
