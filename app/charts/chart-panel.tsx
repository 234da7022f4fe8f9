/**
 * Charts with a common time axis, so that values, faults and changes of leader of one moment are aligned. The time
 * period is part of the address. The axis stays visible while scrolling.
 */
import { type ReactNode, useContext, useEffect, useMemo, useRef } from 'react';
import { recordingIn } from '../live/bundle.ts';
import { useFaultPeriods } from '../live/fault-periods.ts';
import { type PeriodChoice, parseChoice } from '../live/period-choice.ts';
import { type Recording, useRecording } from '../live/recording.ts';
import { useRouteQuery } from '../route/router.ts';
import { AboutContext, EarlierContext, InquiryContext, RecordingContext } from './chart-context.ts';
import { Crosshair } from './crosshair.tsx';
import { FaultLane } from './fault-lane.tsx';
import { Marks } from './marks.tsx';
import { TimeAxis } from './time-axis-row.tsx';
import { TimeBar } from './time-bar.tsx';

interface ChartPanelProps {
  /** Name of the cluster or host. */
  subject: string;
  /** All series of the charts inside. */
  series: readonly string[];
  /** The cluster whose faults and changes of leader are marked. null: none. */
  clusterId: string | null;
  /** Shown beside the selection of the period. */
  legend?: ReactNode;
  children: ReactNode;
}

export function ChartPanel({ subject, series, clusterId, legend, children }: ChartPanelProps) {
  const query = useRouteQuery();
  const choice = useMemo(() => parseChoice(query), [query]);
  const inquiry = useContext(InquiryContext);
  const { bundle = null, earlierByMs = 0, series: more } = inquiry ?? {};
  const wanted = useMemo(
    () => [...new Set([...series, ...(more ?? []), ...(clusterId === null ? [] : [`${clusterId}/leader`])])],
    [series, more, clusterId],
  );
  const bundled = useMemo(
    () => bundle && recordingIn(bundle, wanted, choice.kind === 'fixed' ? choice : bundle),
    [bundle, wanted, choice],
  );
  const recording = useRecording(wanted, bundle === null ? choice : null) ?? bundled;
  const earlier = useEarlier(wanted, choice, earlierByMs);
  const latest = useRef(recording);
  useEffect(() => {
    latest.current = recording;
  });
  const known = recording !== null && recording.rows.length > 0 ? recording : null;
  const liveFaults = useFaultPeriods(bundle === null ? clusterId : null, known);
  const faults = bundle?.faults ?? liveFaults;
  const about = useMemo(() => ({ subject, faults }), [subject, faults]);
  return (
    <RecordingContext value={recording}>
      <section aria-label="Over time" className="surface flex flex-col" data-testid="charts">
        <div className="sticky top-(--status-height) z-20 rounded-t-lg border-b border-line bg-panel">
          <TimeBar choice={choice} clusterId={clusterId} legend={legend} isKnown={recording !== null} latest={latest} />
          <TimeAxis />
          {inquiry?.scrubber}
        </div>
        <div className="relative flex flex-1 flex-col">
          {known !== null && <Marks recording={known} faults={faults} clusterId={clusterId} />}
          {recording?.notice && (
            <p role="alert" className="relative border-b border-line bg-warnwash px-3.5 py-1.5 text-warn">
              {recording.notice}
            </p>
          )}
          {clusterId !== null && <FaultLane faults={faults} />}
          <AboutContext value={about}>
            <EarlierContext value={earlier}>
              {inquiry?.lanes}
              {children}
            </EarlierContext>
          </AboutContext>
          <Crosshair />
        </div>
      </section>
    </RecordingContext>
  );
}

function useEarlier(keys: readonly string[], choice: PeriodChoice, byMs: number): Recording | null {
  const wanted =
    byMs === 0 || choice.kind !== 'fixed'
      ? null
      : { ...choice, fromUnixMs: choice.fromUnixMs - byMs, toUnixMs: choice.toUnixMs - byMs };
  const found = useRecording(keys, wanted);
  return useMemo(() => {
    // The recording of another period stays until the wanted one has arrived.
    if (choice.kind !== 'fixed' || found?.fromUnixMs !== choice.fromUnixMs - byMs) return null;
    return { ...found, ...choice, rows: found.rows.map(({ t, columns, index }) => ({ t: t + byMs, columns, index })) };
  }, [found, choice, byMs]);
}
