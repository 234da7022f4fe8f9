/** One chart of a panel: title, values at the moment under the pointer, and plot. */
import { memo, type ReactNode, useCallback, useContext, useEffect, useMemo, useRef, useState } from 'react';
import { figureAt, heldValues, type Row } from '../live/rows.ts';
import { createStore, useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { topOf } from './axes.ts';
import { EarlierContext, panelColumns, RecordingContext, useShownRecording } from './chart-context.ts';
import { ChartFigures } from './chart-figures.tsx';
import { type ChartLine, figureOf, isUnknown, lineName } from './chart-line.ts';
import { ChartMenu } from './export/chart-menu.tsx';
import { Plot } from './plot.tsx';
import { placeOf } from './time-axis.ts';

export interface TimeChartProps {
  title: string;
  /** Unit of the recorded values. */
  unit: string;
  lines: readonly ChartLine[];
  format: (value: number) => string;
  /** End of the value axis. Default: the highest value, rounded up. */
  max?: number;
  /** The values are whole numbers. */
  whole?: boolean;
  /** `format` includes the unit: "61 %". */
  saysUnit?: boolean;
  /** As low as its figures allow, unless the panel has height to spare. */
  isLow?: boolean;
  /** Computes the drawn rows from the recorded ones. Must be the same function on each render. */
  derive?: (rows: readonly Row[]) => readonly Row[];
}

export const TimeChart = memo(function TimeChart(props: TimeChartProps) {
  const { title, unit, lines, format, derive, whole } = props;
  const recorded = useShownRecording();
  const recording = useMemo(
    () => (derive === undefined ? recorded : { ...recorded, rows: derive(recorded.rows) }),
    [derive, recorded],
  );
  const compared = useContext(EarlierContext);
  const earlier = useMemo(
    () => (compared && derive ? { ...compared, rows: derive(compared.rows) } : compared),
    [derive, compared],
  );
  const rows = earlier === null ? recording.rows : [...recording.rows, ...earlier.rows];
  const top = props.max ?? topOf(rows, lines, whole === true);
  const isMeasured = rows.some((row) => lines.some(({ series }) => figureAt(row, series) !== null));
  const chart = { title, unit, lines, format, top, recording };
  const latest = useRef(chart);
  useEffect(() => {
    latest.current = chart;
  });
  return (
    <RecordingContext value={recording}>
      <EarlierContext value={earlier}>
        <figure
          aria-label={summary(props, recording.rows.at(-1))}
          className={cn(
            panelColumns,
            'relative grow border-t border-line',
            !props.isLow && 'min-h-24 min-[1700px]:min-h-28',
          )}
        >
          <div className={cn('flex flex-col pl-3.5', props.isLow ? 'py-1' : 'gap-1 py-2')}>
            <div className="flex items-center gap-1.5 pr-1">
              <h3 className="text-xs font-semibold whitespace-nowrap text-dim">{title}</h3>
              {props.saysUnit !== true && <span className="truncate text-2xs text-faint">{unit}</span>}
              <ChartMenu title={title} latest={latest} />
            </div>
            <ChartFigures lines={lines} format={format} />
          </div>
          {recording.rows.length > 0 && (
            <InSight className="relative col-span-2">
              {isMeasured && <Plot lines={lines} top={top} format={format} />}
              <UnknownPeriods lines={lines} />
            </InSight>
          )}
        </figure>
      </EarlierContext>
    </RecordingContext>
  );
});

function summary({ title, unit, lines, format }: TimeChartProps, last: Row | undefined): string {
  const latest = lines.map((line) => `${lineName(line)} ${figureOf(line, last, format)}`);
  return `${title}, ${unit}. Latest: ${latest.join(', ')}.`;
}

/**
 * Renders its children only while it is visible or about to be scrolled into view. A store per element spreads the
 * work, so that no frame builds several charts.
 */
function InSight({ className, children }: { className: string; children: ReactNode }) {
  const [inSight] = useState(() => createStore(false));
  const watch = useCallback(
    (element: Element | null) => {
      if (element === null) return;
      const observer = new IntersectionObserver((entries) => inSight.set(entries.at(-1)?.isIntersecting === true), {
        scrollMargin: '200px',
      });
      observer.observe(element);
      return () => observer.disconnect();
    },
    [inSight],
  );
  return (
    <div ref={watch} aria-hidden className={className}>
      {useStore(inSight) && children}
    </div>
  );
}

/**
 * Marks the times for which no line has data, including the time before the first row and after the last, unless it is
 * very short.
 */
function UnknownPeriods({ lines }: { lines: readonly ChartLine[] }) {
  const recording = useShownRecording();
  const { rows, fromUnixMs, toUnixMs } = recording;
  const lengthMs = toUnixMs - fromUnixMs;
  const ends = [
    { fromUnixMs, toUnixMs: rows[0]?.t ?? toUnixMs },
    { fromUnixMs: rows.at(-1)?.t ?? toUnixMs, toUnixMs },
  ].filter((end) => end.toUnixMs - end.fromUnixMs > lengthMs / 50);
  const within = heldValues(rows, (row) => isUnknown(lines, row)).filter(({ value }) => value);
  return (
    <div className="absolute inset-y-0 right-[58px] left-0">
      {[...within, ...ends].map((period) => (
        <span
          key={period.fromUnixMs}
          className="hatched absolute inset-y-0.5 flex items-center justify-center overflow-hidden text-2xs text-faint"
          style={placeOf(period, recording)}
        >
          {period.toUnixMs - period.fromUnixMs > lengthMs / 8 && (
            <span className="rounded-sm bg-panel px-1.5">unknown</span>
          )}
        </span>
      ))}
    </div>
  );
}
