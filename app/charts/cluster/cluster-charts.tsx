/** The panel with a cluster's charts. */
import { memo, useMemo } from 'react';
import type { MembershipPeriod } from '../../../electron/contract/monitoring/history.ts';
import { seriesOfCharts } from '../chart-line.ts';
import { ChartPanel } from '../chart-panel.tsx';
import { leaderSeriesKeys } from '../leader-terms.ts';
import { ChartGrid } from '../time-chart.tsx';
import type { ChartSpec } from '../use-chart.ts';
import { useMembersOfPeriod } from '../use-members.ts';
import { clusterChartGroups } from './cluster-specs.ts';
import { AvailabilityLane, LeaderLanes } from './lanes.tsx';

export type ClusterChartSet = keyof ReturnType<typeof clusterChartGroups>;

/** `members`: present and former members. */
export default memo(function ClusterCharts(props: {
  clusterId: string;
  name: string;
  members: readonly MembershipPeriod[];
  only: ClusterChartSet;
}) {
  const { clusterId, name, only } = props;
  const members = useMembersOfPeriod(props.members);
  const withDissent = only === 'lanes' || only === 'all';
  const groups = useMemo(
    () => Object.entries<ChartSpec[]>(clusterChartGroups(clusterId, members)[only]),
    [members, clusterId, only],
  );
  const series = useMemo(
    () => [
      ...seriesOfCharts(groups.flatMap(([, specs]) => specs)),
      ...(withDissent ? members.flatMap(({ nodeId }) => leaderSeriesKeys(nodeId)) : []),
    ],
    [groups, withDissent, members],
  );
  const lanes = (
    <>
      <AvailabilityLane clusterId={clusterId} />
      {only !== 'clients' && <LeaderLanes clusterId={clusterId} withDissent={withDissent} />}
    </>
  );
  return (
    <ChartPanel subject={name} {...{ series, clusterId, members, lanes }}>
      {groups.map(([title, specs]) => (
        <ChartGrid key={title} title={title} specs={specs} />
      ))}
    </ChartPanel>
  );
});
