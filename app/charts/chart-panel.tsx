/** Charts of one period, with one crosshair. The period is part of the address. */
import { type ReactNode, useContext, useEffect, useMemo, useRef } from 'react';
import { formatDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { MembershipPeriod } from '../../electron/contract/monitoring/history.ts';
import { concernsCluster } from '../../electron/contract/incidents/incidents.ts';
import { recordingInBundle } from '../live/bundle.ts';
import { useHistoryCoverage } from '../live/coverage.ts';
import { useFaultPeriods } from '../live/fault-periods.ts';
import { fleetStore } from '../live/fleet.ts';
import { incidentsStore } from '../live/incidents/incidents.ts';
import { useChartMarks } from '../live/marks.ts';
import { type PeriodChoice, parsePeriodChoice, selectedTimeInQuery } from '../live/period-choice.ts';
import { type ChartRecording, useChartRecording } from '../live/recording.ts';
import { useRouteQuery } from '../route/router.ts';
import { useDerivedFromNow } from '../state/clock.ts';
import { useStore } from '../state/store.ts';
import {
  ChartControlsContext,
  ChartSubjectContext,
  ComparisonPeriodContext,
  hoveredTime,
  IncidentOverlayContext,
  ChartRecordingContext,
} from './chart-context.ts';
import { Crosshair, CrosshairKeys } from './crosshair.tsx';
import { EventLane } from './event-lane.tsx';
import { leaderSeriesKeys } from './leader-terms.ts';
import { NodeLegend } from './legend.tsx';
import { ZonedTimeAxis } from './time-axis-row.tsx';
import { PeriodToolbar } from './time-bar.tsx';
import { seriesStartTime, trimBeforeCreation } from './trim-before-creation.ts';
import { isolatedLineGroup } from './use-chart.ts';

/** For a new cluster, the requested period grows in steps of this size. */
const GROWTH_MS = 5 * 60_000;
const FEW_SAMPLES = 10;
const none: readonly never[] = [];

interface ChartPanelProps {
  /** Name of the cluster or host. */
  subject: string;
  /** All series of the charts inside. */
  series: readonly string[];
  /** The cluster whose faults and changes are marked. null: none. */
  clusterId: string | null;
  /** Set if the subject is a host. A host's history may begin before its cluster was created. */
  hostId?: string;
  /** The nodes of the period. */
  members: readonly MembershipPeriod[];
  lanes?: ReactNode;
  children: ReactNode;
}

export function ChartPanel(props: ChartPanelProps) {
  const { subject, clusterId, members, lanes, children } = props;
  const query = useRouteQuery();
  const choice = useMemo(() => parsePeriodChoice(query), [query]);
  const overlay = useContext(IncidentOverlayContext);
  const bundle = overlay?.bundle ?? null;
  const live = bundle === null ? clusterId : null;
  const loading = useHistoryCoverage(live !== null).data?.find((one) => one.clusterId === live)?.loading ?? none;
  const { recording, earlier } = useRecordings(props, choice, JSON.stringify(loading));
  const latest = useRef(recording);
  useEffect(() => {
    latest.current = recording;
  });
  useSelections(selectedTimeInQuery(query));
  const [liveFaults, liveMarks] = [useFaultPeriods(live, recording), useChartMarks(live)];
  const { faults = liveFaults, marks = liveMarks } = bundle ?? {};
  const [known, activity] = [useStore(incidentsStore), overlay?.activity];
  const about = useMemo(() => {
    const notes = (activity?.notes ?? []).map(({ text, atUnixMs }) => ({
      title: `Note: ${text}`,
      fromUnixMs: atUnixMs,
      toUnixMs: atUnixMs,
    }));
    const own = activity?.incidents ?? known.filter((one) => concernsCluster(one, clusterId ?? '', members));
    return { subject, clusterId, members, loading, faults, marks: [...marks, ...notes], incidents: own };
  }, [subject, clusterId, members, loading, faults, marks, known, activity]);
  const isLoading = recording === null || recording.isOutdated === true;
  const controls = useMemo(
    () => (
      <>
        <div className="sticky top-(--status-height) z-20 flex flex-wrap items-center gap-x-2 gap-y-1 rounded-t-lg bg-panel px-4 py-2">
          <PeriodToolbar choice={choice} clusterId={clusterId} isLoading={isLoading} latest={latest} />
          <span className="ml-auto flex flex-wrap gap-x-1">
            <NodeLegend />
          </span>
        </div>
        <ZonedTimeAxis />
        <EventLane omitsOutages={lanes !== undefined}>
          <Crosshair />
        </EventLane>
        {lanes}
      </>
    ),
    [choice, clusterId, isLoading, lanes],
  );
  return (
    <ChartRecordingContext value={recording}>
      <ChartSubjectContext value={about}>
        <section aria-label="Over time" className="surface relative" data-testid="charts">
          {controls}
          <CrosshairKeys />
          {recording?.notice && (
            <p role="alert" className="bg-warnwash px-4 py-1.5 text-warn">
              {recording.notice}
            </p>
          )}
          {overlay === null && recording && <Resolution recording={recording} />}
          <ChartControlsContext value={controls}>
            <ComparisonPeriodContext value={earlier}>
              {overlay?.proof}
              {children}
            </ComparisonPeriodContext>
          </ChartControlsContext>
        </section>
      </ChartSubjectContext>
    </ChartRecordingContext>
  );
}

/** Explains why an old period has few points or none. */
function Resolution({ recording: { fromUnixMs, toUnixMs, resolutionMs = 1000 } }: { recording: ChartRecording }) {
  if (resolutionMs <= 1000 || toUnixMs - fromUnixMs > FEW_SAMPLES * resolutionMs) return null;
  return (
    <p className="px-3.5 pb-1 text-xs text-dim">
      For a period this far back, the history keeps only one sample per {formatDuration(resolutionMs)}. Zoom out to see
      more samples.
    </p>
  );
}

/** Selects the time given in the URL. Selections are cleared when the panel unmounts. */
function useSelections(heldUnixMs: number | null): void {
  useEffect(() => {
    hoveredTime.set(heldUnixMs);
    return () => hoveredTime.set(null);
  }, [heldUnixMs]);
  useEffect(() => () => isolatedLineGroup.set(null), []);
}

function useRecordings({ series, clusterId, hostId }: ChartPanelProps, choice: PeriodChoice, revision: string) {
  const { bundle = null, earlierByMs = 0, series: more } = useContext(IncidentOverlayContext) ?? {};
  const wanted = useMemo(
    () => [
      ...new Set([
        ...series,
        ...(more ?? []),
        ...(clusterId === null ? [] : [...leaderSeriesKeys(clusterId), `${clusterId}/clientService`]),
      ]),
    ],
    [series, more, clusterId],
  );
  const createdAt = useStore(
    fleetStore,
    (value) => value?.clusters.find((one) => one.clusterId === clusterId)?.createdAtUnixMs ?? 0,
  );
  // Request no more than the cluster's age, because the engine returns a shorter period at a higher resolution.
  const ageMs = useDerivedFromNow((now) => Math.max(1, Math.ceil((now - createdAt) / GROWTH_MS)) * GROWTH_MS);
  const asked =
    choice.kind === 'latest' && hostId === undefined
      ? { ...choice, lengthMs: Math.min(choice.lengthMs, ageMs) }
      : choice;
  const read = useChartRecording(wanted, bundle === null ? asked : null, revision);
  const recording = useMemo(() => {
    if (bundle !== null) return recordingInBundle(bundle, wanted, choice.kind === 'fixed' ? choice : bundle);
    const first = hostId === undefined ? `${clusterId}/leader` : `${hostId}/cpuRatio`;
    if (read === null) return null;
    if (choice.kind === 'latest' || read.isOutdated) return trimBeforeCreation(read, createdAt, first);
    return hostId === undefined ? { ...read, startedAtUnixMs: seriesStartTime(read, createdAt, first) } : read;
  }, [bundle, wanted, choice, read, createdAt, clusterId, hostId]);
  return { recording, earlier: useEarlier(wanted, choice, earlierByMs) };
}

function useEarlier(keys: readonly string[], choice: PeriodChoice, byMs: number): ChartRecording | null {
  const wanted =
    byMs === 0 || choice.kind !== 'fixed'
      ? null
      : { ...choice, fromUnixMs: choice.fromUnixMs - byMs, toUnixMs: choice.toUnixMs - byMs };
  const found = useChartRecording(keys, wanted);
  return useMemo(() => {
    if (choice.kind !== 'fixed' || found === null || found.isOutdated) return null;
    return { ...found, ...choice, rows: found.rows.map(({ t, columns, index }) => ({ t: t + byMs, columns, index })) };
  }, [found, choice, byMs]);
}
