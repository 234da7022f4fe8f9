/** The charts of the cluster or of one of its hosts, with scrubber, incidents, events and evidence on the same axis. */
import { useMemo } from 'react';
import { formatBytes, formatPercent } from '../../../cluster-node/contract/wording.ts';
import type { Bundle } from '../../../electron/contract/bundle.ts';
import type { Explanation } from '../../../electron/contract/causes.ts';
import type { Happenings, Outline } from '../../../electron/contract/incidents.ts';
import { type Metric, metricsOf, splitSeriesKey, subjectKindOf } from '../../../electron/contract/metrics.ts';
import { type Inquiry, InquiryContext } from '../../charts/chart-context.ts';
import type { ChartLine } from '../../charts/chart-line.ts';
import { MemberCharts } from '../../charts/cluster/cluster-charts.tsx';
import { type Charted, ChartsOfHost } from '../../charts/host-charts.tsx';
import { TimeChart } from '../../charts/time-chart.tsx';
import { goToQuery, useLinkAtTime } from '../../route/router.ts';
import { nodeColour } from '../../ui/node-colour.ts';
import { Segmented } from '../../ui/segmented.tsx';
import { formatCompact, formatMs } from '../../words/format.ts';
import { comparisons, holdMoment, useSelection } from './address.ts';
import { Lanes, Scrubber } from './lanes.tsx';
import { proofOf } from './proof.ts';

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
  const series = useMemo(() => (chosen.length > 0 ? chosen : proofOf(explanation)), [chosen, explanation]);
  const linkTo = useLinkAtTime();
  const host = members.find((member) => member.hostId === hostId);
  const inquiry = useMemo(
    (): Inquiry => ({
      bundle,
      earlierByMs: bundle === null ? comparison.earlierByMs : 0,
      scrubber: <Scrubber outline={outline} isLive={bundle === null} />,
      lanes: (
        <>
          <EvidenceCharts outline={outline} series={series} />
          <Lanes happenings={happenings} />
        </>
      ),
      series: [...series, ...outline.members.map(({ nodeId }) => `${nodeId}/decidedUpTo`)],
      onPick: holdMoment,
    }),
    [bundle, comparison, outline, happenings, series],
  );
  const subjects = new Map([['', name], ...members.map((member) => [member.hostId, member.hostName] as const)]);
  const own = host ? ({ screen: 'host', hostId: host.hostId } as const) : ({ screen: 'cluster', clusterId } as const);
  return (
    <>
      <div
        id="period-charts"
        className="flex scroll-mt-2 flex-wrap items-center gap-x-3 gap-y-1.5 text-xs text-dim *:flex-wrap"
      >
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
      <InquiryContext value={inquiry}>
        {host === undefined ? (
          <MemberCharts clusterId={clusterId} name={name} identity={JSON.stringify(members)} />
        ) : (
          <ChartsOfHost clusterId={clusterId} name={host.hostName} charted={JSON.stringify(chartedOf(host, outline))} />
        )}
      </InquiryContext>
    </>
  );
}

function chartedOf({ hostId, mountPoints }: Outline['members'][number], { members }: Outline): Charted {
  return { hostId, mountPoints, nodes: members.filter((member) => member.hostId === hostId) };
}

const formats: Partial<Record<Metric['unit'], (value: number) => string>> = {
  ms: formatMs,
  ratio: formatPercent,
  bytes: formatBytes,
  bytesPerSecond: formatBytes,
};

/** One chart for each metric among the series that a piece of evidence names. */
function EvidenceCharts({ outline, series }: { outline: Outline; series: readonly string[] }) {
  return Array.from(
    Map.groupBy(series, (key) => splitSeriesKey(key).metric),
    ([name, keys]) => {
      const kind = subjectKindOf(splitSeriesKey(keys[0] ?? '').subject) ?? 'node';
      const { unit = 'count', help } = new Map(metricsOf(kind)).get(name) ?? {};
      return (
        <div key={name} className="relative mb-1.5 bg-accent/5 [&>figure]:border-t-0" data-testid="evidence-chart">
          <p className="border-t border-line px-3.5 pt-1.5 text-xs font-medium">{help}</p>
          <TimeChart
            title="Evidence"
            unit={unit}
            saysUnit={unit !== 'ms'}
            lines={keys.map((key) => lineOf(key, outline))}
            format={formats[unit] ?? formatCompact}
          />
        </div>
      );
    },
  );
}

function lineOf(series: string, { name, members }: Outline): ChartLine {
  const member = members.find(({ nodeId, hostId }) => series.startsWith(nodeId) || series.startsWith(hostId));
  if (member === undefined) return { series, name, colour: 'var(--color-accent)', group: null };
  const line = { series, colour: nodeColour(member.memberSlot), group: member.memberSlot };
  if (series.startsWith(member.hostId)) return { ...line, name: member.hostName };
  return { ...line, name: member.name, idleWhile: `${member.nodeId}/decidedUpTo` };
}
