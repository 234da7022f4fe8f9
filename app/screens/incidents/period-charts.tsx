/** The clients' requests and the charts of the evidence, with incidents and events on the same axis. Other charts are shown on request. */
import { useContext, useMemo } from 'react';
import type { IncidentBundle } from '../../../electron/contract/incidents/bundle.ts';
import type { IncidentExplanation, PostMortem } from '../../../electron/contract/incidents/causes.ts';
import type { ClusterOutline, PeriodActivity } from '../../../electron/contract/incidents/incidents.ts';
import { incidentReportIn } from '../../../electron/shared/post-mortem.ts';
import {
  hoveredTime,
  type IncidentOverlay,
  IncidentOverlayContext,
  ChartRecordingContext,
  useShownRecording,
} from '../../charts/chart-context.ts';
import { seriesOfCharts } from '../../charts/chart-line.ts';
import ClusterCharts from '../../charts/cluster/cluster-charts.tsx';
import { chartsOfSeries, clientRequestsChart } from '../../charts/cluster/cluster-specs.ts';
import { ChartsOfHost } from '../../charts/host-charts.tsx';
import { ChartGrid, TimeChart } from '../../charts/time-chart.tsx';
import type { ChartSpec } from '../../charts/use-chart.ts';
import { periodDistanceMs } from '../../live/bundle.ts';
import { columnsToSampleRows, sampleRowAt, type SampleRow, seriesValueAt } from '../../live/rows.ts';
import { tabNeeds } from '../../route/needs.ts';
import { goToQuery, useLinkKeepingPeriod } from '../../route/router.ts';
import { isAllowed } from '../../state/person.ts';
import { useStore } from '../../state/store.ts';
import { Link } from '../../ui/link.tsx';
import { SegmentedControl } from '../../ui/segmented.tsx';
import { periodComparisonOptions, incidentPeriodUrl, selectTime, useIncidentSelection } from './address.ts';

/** The charts that prove `explanation` come first, unless the address names other evidence. */
export function PeriodCharts(props: {
  activity: PeriodActivity;
  explanation: IncidentExplanation | null;
  history?: PostMortem['history'] | undefined;
  bundle: IncidentBundle | null;
}) {
  const { activity, explanation, history, bundle } = props;
  const { outline } = activity;
  const { clusterId, name, members } = outline;
  const { comparison, hostId, series: chosen } = useIncidentSelection();
  const series = (chosen.length > 0 ? chosen : explanation ? incidentReportIn(explanation).series : []).join();
  const proof = useMemo(() => chartsOfSeries(series.split(','), members), [series, members]);
  const requests = useMemo(() => clientRequestsChart(clusterId), [clusterId]);
  const host = members.find((member) => member.hostId === hostId);
  const overlay = useMemo(
    (): IncidentOverlay => ({
      bundle,
      earlierByMs: bundle === null ? comparison.earlierByMs : 0,
      activity,
      proof: (
        <>
          <TimeChart spec={requests} isAligned />
          {proof.length > 0 && (
            <div id="evidence-charts" data-testid="evidence-chart">
              <EvidenceCharts specs={proof} history={history} />
            </div>
          )}
          <Choices outline={outline} bundle={bundle} />
        </>
      ),
      series: [
        ...seriesOfCharts([requests, ...proof]),
        ...outline.members.map(({ nodeId }) => `${nodeId}/decidedUpTo`),
      ],
      onPick: selectTime,
    }),
    [bundle, comparison, outline, activity, requests, proof, history],
  );
  return (
    <div id="period-charts">
      <IncidentOverlayContext value={overlay}>
        {host === undefined ? (
          <ClusterCharts
            clusterId={clusterId}
            name={name}
            members={members}
            only={hostId === clusterId ? 'all' : 'lanes'}
          />
        ) : (
          <ChartsOfHost
            clusterId={clusterId}
            name={host.hostName}
            hostId={host.hostId}
            members={members}
            disks={JSON.stringify(host.mountPoints)}
          />
        )}
      </IncidentOverlayContext>
    </div>
  );
}

/** Draws the series that were stored with the post-mortem, once the history has less detail than they do. */
function EvidenceCharts({
  specs,
  history,
}: {
  specs: readonly ChartSpec[];
  history: PostMortem['history'] | undefined;
}) {
  const shown = useContext(ChartRecordingContext);
  const recording = useMemo(() => {
    if (shown === null || history === undefined) return shown;
    const rows = columnsToSampleRows(history).filter(({ t }) => t >= shown.fromUnixMs && t <= shown.toUnixMs);
    const values = (among: readonly SampleRow[]) =>
      seriesOfCharts(specs).flatMap((key) => among.filter((row) => seriesValueAt(row, key) !== null)).length;
    return values(rows) > values(shown.rows) ? { ...shown, rows } : shown;
  }, [shown, history, specs]);
  return (
    <ChartRecordingContext value={recording}>
      <ChartGrid specs={specs} />
    </ChartRecordingContext>
  );
}

function LogLink({ clusterId, members }: Omit<ClusterOutline, 'name'>) {
  const row = sampleRowAt(useShownRecording().rows, useStore(hoveredTime));
  const linkTo = useLinkKeepingPeriod();
  const slot = Math.max(0, ...members.map(({ nodeId }) => seriesValueAt(row, `${nodeId}/decidedUpTo`) ?? 0));
  if (slot === 0 || !isAllowed(tabNeeds.log)) return null;
  return <Link href={linkTo({ screen: 'cluster', clusterId, tab: 'log', slot })}>Paxos log at this time</Link>;
}

/** Whose charts are shown, and the period that they are compared with. */
function Choices({
  outline: { clusterId, name, members },
  bundle,
}: {
  outline: ClusterOutline;
  bundle: IncidentBundle | null;
}) {
  const { comparison, hostId, choice, explained } = useIncidentSelection();
  const linkTo = useLinkKeepingPeriod();
  const host = members.find((member) => member.hostId === hostId);
  const subjects = new Map([
    ['', 'Evidence'],
    [clusterId, name],
    ...members.map((member) => [member.hostId, member.hostName] as const),
  ]);
  const own = host ? ({ screen: 'host', hostId: host.hostId } as const) : ({ screen: 'cluster', clusterId } as const);
  return (
    <div className="flex px-4 py-2 flex-wrap items-center gap-x-3 gap-y-1.5 text-xs text-dim">
      <SegmentedControl
        label="Charts of"
        value={hostId ?? ''}
        options={Array.from(subjects, ([value, label]) => ({ value, label }))}
        onChange={(value) => goToQuery({ host: value || null })}
      />
      {bundle === null && (
        <>
          <Link href={linkTo({ ...own, tab: 'overview' })}>Go to {host?.hostName ?? name}</Link>
          <LogLink clusterId={clusterId} members={members} />
          {choice.kind === 'fixed' && explained !== null && periodDistanceMs(choice, explained) > 0 && (
            <Link href={incidentPeriodUrl(choice)}>Explain the shown period</Link>
          )}
          <div
            className="ml-auto flex items-center gap-2 whitespace-nowrap"
            title="Draws an earlier period as dashed lines"
          >
            Compare with
            <SegmentedControl
              label="Compare with"
              value={comparison.value}
              options={periodComparisonOptions}
              onChange={(value) => goToQuery({ compare: value === 'none' ? null : value })}
            />
          </div>
        </>
      )}
    </div>
  );
}
