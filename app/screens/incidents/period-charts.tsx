/** The charts of the cluster or of one of its hosts, with scrubber, incidents, events and evidence on the same axis. */
import { useMemo } from 'react';
import type { Bundle } from '../../../electron/contract/bundle.ts';
import type { Explanation } from '../../../electron/contract/causes.ts';
import type { Happenings, Outline } from '../../../electron/contract/incidents.ts';
import { reportIn } from '../../../electron/contract/post-mortem.ts';
import { type Inquiry, InquiryContext } from '../../charts/chart-context.ts';
import { seriesOf } from '../../charts/chart-line.ts';
import { MemberCharts } from '../../charts/cluster/cluster-charts.tsx';
import { chartsOfSeries } from '../../charts/cluster/cluster-specs.ts';
import { type Charted, ChartsOfHost } from '../../charts/host-charts.tsx';
import { ChartGrid } from '../../charts/time-chart.tsx';
import { goToQuery, useLinkAtTime } from '../../route/router.ts';
import { Segmented } from '../../ui/segmented.tsx';
import { comparisons, holdMoment, useSelection } from './address.ts';
import { Lanes, Scrubber } from './lanes.tsx';

/** The charts that prove `explanation` come first, unless the address names other evidence. */
export function PeriodCharts(props: {
  happenings: Happenings;
  explanation: Explanation | null;
  bundle: Bundle | null;
}) {
  const { happenings, explanation, bundle } = props;
  const { outline } = happenings;
  const { clusterId, name, members } = outline;
  const { comparison, hostId, series: chosen } = useSelection();
  const series = (chosen.length > 0 ? chosen : explanation ? reportIn(explanation).series : []).join();
  const proof = useMemo(() => chartsOfSeries(series.split(','), members), [series, members]);
  const host = members.find((member) => member.hostId === hostId);
  const inquiry = useMemo(
    (): Inquiry => ({
      bundle,
      earlierByMs: bundle === null ? comparison.earlierByMs : 0,
      proof: proof.length > 0 && (
        <div className="mb-1.5 border-b border-line" data-testid="evidence-chart">
          <ChartGrid specs={proof} />
        </div>
      ),
      lanes: (
        <>
          <Lanes happenings={happenings} />
          <Scrubber outline={outline} isLive={bundle === null} />
          <Choices outline={outline} bundle={bundle} />
        </>
      ),
      series: [...seriesOf(proof), ...outline.members.map(({ nodeId }) => `${nodeId}/decidedUpTo`)],
      onPick: holdMoment,
    }),
    [bundle, comparison, outline, happenings, proof],
  );
  return (
    <div id="period-charts">
      <InquiryContext value={inquiry}>
        {host === undefined ? (
          <MemberCharts clusterId={clusterId} name={name} identity={JSON.stringify(members)} />
        ) : (
          <ChartsOfHost clusterId={clusterId} name={host.hostName} charted={JSON.stringify(chartedOf(host, outline))} />
        )}
      </InquiryContext>
    </div>
  );
}

function chartedOf({ hostId, mountPoints }: Outline['members'][number], { members }: Outline): Charted {
  return { hostId, mountPoints, nodes: members.filter((member) => member.hostId === hostId) };
}

/** Whose charts are shown, and the period that they are compared with. */
function Choices({ outline: { clusterId, name, members }, bundle }: { outline: Outline; bundle: Bundle | null }) {
  const { comparison, hostId } = useSelection();
  const linkTo = useLinkAtTime();
  const host = members.find((member) => member.hostId === hostId);
  const subjects = new Map([['', name], ...members.map((member) => [member.hostId, member.hostName] as const)]);
  const own = host ? ({ screen: 'host', hostId: host.hostId } as const) : ({ screen: 'cluster', clusterId } as const);
  return (
    <div className="flex px-3.5 py-2 flex-wrap items-center gap-x-3 gap-y-1.5 text-xs text-dim *:flex-wrap">
      <Segmented
        label="Charts of"
        value={host?.hostId ?? ''}
        options={Array.from(subjects, ([value, label]) => ({ value, label }))}
        onChange={(value) => goToQuery({ host: value || null })}
      />
      {bundle === null && (
        <>
          <a className="text-accent underline" href={linkTo({ ...own, tab: 'overview' })}>
            Go to {host?.hostName ?? name}
          </a>
          <span className="ml-auto">Compare, in dashed lines, with</span>
          <Segmented
            label="Compare with"
            value={comparison.value}
            options={comparisons}
            onChange={(value) => goToQuery({ compare: value === 'none' ? null : value })}
          />
        </>
      )}
    </div>
  );
}
