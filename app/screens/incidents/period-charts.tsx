/** The charts of the evidence, with incidents and events on the same axis. Other charts are shown on request. */
import { useContext, useMemo } from 'react';
import type { Bundle } from '../../../electron/contract/bundle.ts';
import type { Explanation, PostMortem } from '../../../electron/contract/causes.ts';
import type { Happenings, Outline } from '../../../electron/contract/incidents.ts';
import { reportIn } from '../../../electron/shared/post-mortem.ts';
import {
  type Inquiry,
  InquiryContext,
  pointedAt,
  RecordingContext,
  useShownRecording,
} from '../../charts/chart-context.ts';
import { seriesOf } from '../../charts/chart-line.ts';
import ClusterCharts from '../../charts/cluster/cluster-charts.tsx';
import { chartsOfSeries } from '../../charts/cluster/cluster-specs.ts';
import { ChartsOfHost } from '../../charts/host-charts.tsx';
import { ChartGrid } from '../../charts/time-chart.tsx';
import type { ChartSpec } from '../../charts/use-chart.ts';
import { distanceMs } from '../../live/bundle.ts';
import { figureAt, type Row, rowAt, rowsOf } from '../../live/rows.ts';
import { goToQuery, useLinkAtTime } from '../../route/router.ts';
import { useStore } from '../../state/store.ts';
import { Segmented } from '../../ui/segmented.tsx';
import { addressOfPeriod, comparisons, holdMoment, useSelection } from './address.ts';

/** The charts that prove `explanation` come first, unless the address names other evidence. */
export function PeriodCharts(props: {
  happenings: Happenings;
  explanation: Explanation | null;
  history?: PostMortem['history'] | undefined;
  bundle: Bundle | null;
}) {
  const { happenings, explanation, history, bundle } = props;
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
      happenings,
      proof: (
        <>
          {proof.length > 0 && (
            <div data-testid="evidence-chart">
              <EvidenceCharts specs={proof} history={history} />
            </div>
          )}
          <Choices outline={outline} bundle={bundle} />
        </>
      ),
      series: [...seriesOf(proof), ...outline.members.map(({ nodeId }) => `${nodeId}/decidedUpTo`)],
      onPick: holdMoment,
    }),
    [bundle, comparison, outline, happenings, proof, history],
  );
  return (
    <div id="period-charts">
      <InquiryContext value={inquiry}>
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
      </InquiryContext>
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
  const shown = useContext(RecordingContext);
  const recording = useMemo(() => {
    if (shown === null || history === undefined) return shown;
    const rows = rowsOf(history).filter(({ t }) => t >= shown.fromUnixMs && t <= shown.toUnixMs);
    const values = (among: readonly Row[]) =>
      seriesOf(specs).flatMap((key) => among.filter((row) => figureAt(row, key) !== null)).length;
    return values(rows) > values(shown.rows) ? { ...shown, rows } : shown;
  }, [shown, history, specs]);
  return (
    <RecordingContext value={recording}>
      <ChartGrid specs={specs} />
    </RecordingContext>
  );
}

function LogLink({ clusterId, members }: Omit<Outline, 'name'>) {
  const row = rowAt(useShownRecording().rows, useStore(pointedAt));
  const linkTo = useLinkAtTime();
  const slot = Math.max(0, ...members.map(({ nodeId }) => figureAt(row, `${nodeId}/decidedUpTo`) ?? 0));
  if (slot === 0) return null;
  return (
    <a className="text-accent underline" href={linkTo({ screen: 'cluster', clusterId, tab: 'log', slot })}>
      Paxos log at this time
    </a>
  );
}

/** Whose charts are shown, and the period that they are compared with. */
function Choices({ outline: { clusterId, name, members }, bundle }: { outline: Outline; bundle: Bundle | null }) {
  const { comparison, hostId, choice, explained } = useSelection();
  const linkTo = useLinkAtTime();
  const host = members.find((member) => member.hostId === hostId);
  const subjects = new Map([
    ['', 'Evidence only'],
    [clusterId, name],
    ...members.map((member) => [member.hostId, member.hostName] as const),
  ]);
  const own = host ? ({ screen: 'host', hostId: host.hostId } as const) : ({ screen: 'cluster', clusterId } as const);
  return (
    <div className="flex px-4 py-2 flex-wrap items-center gap-x-3 gap-y-1.5 text-xs text-dim">
      <Segmented
        label="Charts of"
        value={hostId ?? ''}
        options={Array.from(subjects, ([value, label]) => ({ value, label }))}
        onChange={(value) => goToQuery({ host: value || null })}
      />
      {bundle === null && (
        <>
          <a className="text-accent underline" href={linkTo({ ...own, tab: 'overview' })}>
            Go to {host?.hostName ?? name}
          </a>
          <LogLink clusterId={clusterId} members={members} />
          {choice.kind === 'fixed' && explained !== null && distanceMs(choice, explained) > 0 && (
            <a className="text-accent underline" href={addressOfPeriod(choice)}>
              Explain the shown period
            </a>
          )}
          <span className="ml-auto">Compare with</span>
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
