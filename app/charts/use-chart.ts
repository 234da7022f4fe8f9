/** A chart's description, joined with the panel's recording. */
import { useContext, useMemo } from 'react';
import type { ChartRecording } from '../live/recording.ts';
import type { SampleRow } from '../live/rows.ts';
import { createStore, useStore } from '../state/store.ts';
import { type ValueAxisOptions, type AxisRange, axisRangeOf, type ChartSpike } from './axes.ts';
import { ComparisonPeriodContext, useShownRecording } from './chart-context.ts';
import type { ChartLine } from './chart-line.ts';
import { keepPeakSamples } from './curves.ts';
import type { TimelineSpan } from './spans.tsx';

/** A line that belongs to no node is a group by itself. */
export const chartLineGroupOf = ({ group, series }: ChartLine) => group ?? series;

/** Charts that have lines of this group show only those. null: all lines are shown. */
export const isolatedLineGroup = createStore<number | string | null>(null);

export interface ChartSpec extends ValueAxisOptions {
  readonly title: string;
  /** Unit of the recorded values. */
  readonly unit: string;
  readonly lines: readonly ChartLine[];
  readonly format: (value: number) => string;
  /** `format` includes the unit: "61 %". */
  readonly saysUnit?: boolean;
  /** Computes the drawn rows from the recorded ones. */
  readonly derive?: (rows: readonly SampleRow[]) => readonly SampleRow[];
  /** Returns labels for details that are too small to see in the curves. */
  readonly annotate?: (recording: ChartRecording, lines: readonly ChartLine[]) => TimelineSpan[];
}

/** `lines`: only those that are shown. */
export interface Chart extends ChartSpec, AxisRange {
  readonly recording: ChartRecording;
  /** What the curves show. It differs from `recording` in a long period. */
  readonly drawn: ChartRecording;
  readonly earlier: ChartRecording | null;
  readonly spike: ChartSpike | null;
}

export function useChart(spec: ChartSpec): Chart {
  const [recorded, compared, chosen] = [
    useShownRecording(),
    useContext(ComparisonPeriodContext),
    useStore(isolatedLineGroup),
  ];
  return useMemo(() => {
    const derived = (one: ChartRecording) => (spec.derive ? { ...one, rows: spec.derive(one.rows) } : one);
    // Counters get no comparison line, because the earlier values would lie far below the axis.
    const [recording, earlier] = [derived(recorded), compared && !spec.isCounter ? derived(compared) : null];
    const alone = spec.lines.filter((line) => chartLineGroupOf(line) === chosen);
    const lines = alone.length > 0 ? alone : spec.lines;
    const rows = earlier === null ? recording.rows : [...recording.rows, ...earlier.rows];
    const drawnOf = (one: ChartRecording) => (spec.derive || spec.isCounter ? one : keepPeakSamples(one, spec.lines));
    return {
      ...spec,
      lines,
      recording,
      drawn: drawnOf(recording),
      earlier: earlier && drawnOf(earlier),
      ...axisRangeOf(rows, lines, spec),
    };
  }, [spec, recorded, compared, chosen]);
}
