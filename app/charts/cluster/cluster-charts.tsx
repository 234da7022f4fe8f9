/** The panel with a cluster's charts. */
import { memo, useMemo } from 'react';
import type { ClusterView } from '../../../electron/contract/model.ts';
import { seriesKey } from '../../../electron/contract/series.ts';
import { useHosts } from '../../live/fleet.ts';
import { useLinkAtTime } from '../../route/router.ts';
import { seriesOf } from '../chart-line.ts';
import { ChartPanel } from '../chart-panel.tsx';
import { reignSeries } from '../reigns.ts';
import { ChartGrid, TimeChart } from '../time-chart.tsx';
import type { ChartSpec } from '../use-chart.ts';
import { type ChartedMember, chartGroups } from './cluster-specs.ts';
import { ClientsLane, LeaderLanes } from './lanes.tsx';

type Part = keyof ReturnType<typeof chartGroups>;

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
  const hasAllLanes = only === 'service' || only === 'lanes' || only === 'all';
  const members = useMemo(() => JSON.parse(identity) as readonly ChartedMember[], [identity]);
  const groups = useMemo(
    () => Object.entries<ChartSpec[]>(chartGroups(clusterId, members)[only]),
    [members, clusterId, only],
  );
  const series = useMemo(
    () => [
      ...seriesOf(groups.flatMap(([, specs]) => specs)),
      ...(hasAllLanes
        ? [seriesKey(clusterId, 'clientService'), ...members.flatMap(({ nodeId }) => reignSeries(nodeId))]
        : []),
    ],
    [groups, hasAllLanes, members, clusterId],
  );
  const toAll = useLinkAtTime()({ screen: 'cluster', clusterId, tab: 'charts' });
  const aside = isOverview && (
    <a className="text-xs text-accent underline" href={toAll}>
      All charts
    </a>
  );
  const lanes = (
    <>
      {hasAllLanes && <ClientsLane clusterId={clusterId} />}
      <LeaderLanes clusterId={clusterId} members={members} withDissent={hasAllLanes} />
    </>
  );
  return (
    <ChartPanel subject={name} series={series} clusterId={clusterId} aside={aside} lanes={lanes}>
      {groups.map(([title, specs]) =>
        isOverview ? (
          specs.map((spec) => <TimeChart key={spec.title} spec={spec} shape="strip" />)
        ) : (
          <ChartGrid key={title} title={title} specs={specs} />
        ),
      )}
    </ChartPanel>
  );
});
