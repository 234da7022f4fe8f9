/** The charts of a cluster, from what its clients get down to the disks of its hosts. */

import { memo, useMemo } from 'react';
import { formatBytes, formatPercent } from '../../../cluster-node/contract/wording.ts';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { clusterMetrics, seriesKey } from '../../../electron/contract/series.ts';
import { useHosts } from '../../live/fleet.ts';
import { useLinkAtTime } from '../../route/router.ts';
import { formatCompact, formatMs } from '../../words/format.ts';
import { seriesOf } from '../chart-line.ts';
import { ChartPanel } from '../chart-panel.tsx';
import { TimeChart } from '../time-chart.tsx';
import { type ChartedMember, fromLowestSlot, linesOf, withLag } from './chart-lines.ts';
import { ClientsLane } from './clients-lane.tsx';
import { LeaderLanes } from './leader-lanes.tsx';
import { NodeHighlight } from './node-highlight.tsx';

/** One error in ten seconds must not be shown as 0. */
const formatRate = (rate: number) => (rate < 10 ? String(Number(rate.toFixed(2))) : formatCompact(rate));
const formatGain = (slots: number) => `+${formatCompact(slots)}`;
const count = { format: formatCompact, whole: true };
const bytes = { format: formatBytes, whole: true };
const time = { unit: 'ms', format: formatMs };
const share = { unit: 'ratio', saysUnit: true, format: formatPercent, max: 1 };

/** Keyed by the name of their lines. */
const charts = {
  calls: { ...count, title: 'Requests', unit: 'per second' },
  errors: { title: 'Errors', unit: 'per second', format: formatRate },
  latency: { ...time, title: 'Request latency' },
  received: { ...bytes, title: 'Received', unit: 'per second' },
  sent: { ...bytes, title: 'Sent', unit: 'per second' },
  connections: { ...count, title: 'Connections', unit: 'open' },
  watchers: { ...count, title: 'Watchers', unit: 'open' },
  writes: { ...count, title: 'Writes', unit: 'per second' },
  commit: { ...time, title: 'Commit latency' },
  fsync: { ...time, title: 'Disk sync' },
  sync: { ...time, title: 'Disk sync', unit: 'ms, p99' },
  progress: { ...count, title: 'Log progress', unit: 'slots', format: formatGain, derive: fromLowestSlot },
  behind: { ...count, title: 'Lag', unit: 'slots', derive: withLag },
  data: { ...bytes, title: 'Data folder', unit: 'size' },
  cpu: { ...share, title: 'Host CPU' },
  memory: { ...share, title: 'Memory' },
  disk: { ...share, title: 'Disk used' },
};

const parts = {
  overview: ['progress', 'sync', 'cpu'],
  clients: ['calls', 'errors', 'latency', 'received', 'sent', 'connections', 'watchers'],
  service: ['calls', 'errors', 'latency', 'writes'],
  data: ['writes', 'data', 'disk'],
  all: ['calls', 'errors', 'latency', 'writes', 'commit', 'fsync', 'behind', 'cpu', 'memory', 'disk'],
} as const;
type Part = keyof typeof parts;

export default function ClusterCharts({ cluster, only = 'all' }: { cluster: ClusterView; only?: Part }) {
  const hosts = useHosts();
  const members = cluster.nodes.map(({ memberSlot, nodeId, name, hostId }): ChartedMember => {
    const hostName = hosts.find((host) => host.hostId === hostId)?.name ?? hostId;
    return { memberSlot, nodeId, name, hostId, hostName };
  });
  const identity = JSON.stringify(members);
  return <MemberCharts clusterId={cluster.clusterId} name={cluster.name} identity={identity} only={only} />;
}

/** `identity`: the members as JSON, so that charts render only when they change, not with each snapshot of the fleet. */
export const MemberCharts = memo(function MemberCharts(props: {
  clusterId: string;
  name: string;
  identity: string;
  only?: Part;
}) {
  const { clusterId, name, identity, only = 'all' } = props;
  const isOverview = only === 'overview';
  const hasLanes = only === 'service' || only === 'all';
  const members = useMemo(() => JSON.parse(identity) as readonly ChartedMember[], [identity]);
  const lines = useMemo(() => linesOf(members, clusterId), [members, clusterId]);
  const series = useMemo(
    () => [
      // The lag is derived from the progress.
      ...seriesOf(parts[only].flatMap((chart) => lines[chart === 'behind' ? 'progress' : chart])),
      ...clusterMetrics.map((metric) => seriesKey(clusterId, metric)),
      ...(hasLanes ? members.map(({ nodeId }) => seriesKey(nodeId, 'believedLeader')) : []),
    ],
    [only, hasLanes, lines, members, clusterId],
  );
  const toAll = useLinkAtTime()({ screen: 'cluster', clusterId, tab: 'charts' });
  const legend = isOverview ? (
    <a className="text-xs text-accent underline" href={toAll}>
      All charts
    </a>
  ) : (
    <NodeHighlight members={members} />
  );
  return (
    <ChartPanel subject={name} series={series} clusterId={clusterId} legend={legend}>
      {hasLanes && <ClientsLane clusterId={clusterId} />}
      {(hasLanes || isOverview) && <LeaderLanes clusterId={clusterId} members={members} withNodes={hasLanes} />}
      {parts[only].map((chart) => (
        <TimeChart key={chart} {...charts[chart]} lines={lines[chart]} isLow={isOverview} />
      ))}
    </ChartPanel>
  );
});
