/**
 * The lines of a chart. They use recharts' `Curve`, because its `Line` takes longer than one frame for all charts
 * (docs/internals/adr/0020-drawing.md).
 */
import { memo, useContext } from 'react';
import { Curve } from 'recharts';
import type { Recording } from '../live/recording.ts';
import { figureAt } from '../live/rows.ts';
import { useStore } from '../state/store.ts';
import { EarlierContext, useShownRecording } from './chart-context.ts';
import { type ChartLine, lineLook } from './chart-line.ts';
import { highlightedGroup } from './highlight.ts';

/** `top` is the end of the value axis. */
export function PlotLines({ lines, top }: { lines: readonly ChartLine[]; top: number }) {
  const recording = useShownRecording();
  const earlier = useContext(EarlierContext);
  const highlighted = useStore(highlightedGroup);
  // The SVG is stretched to the plot area, so the points do not depend on its size.
  return (
    <svg
      className="absolute size-full"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      overflow="visible"
    >
      {lines.map((line) => (
        <g key={line.series} opacity={isDimmed(line.group, highlighted) ? 0.14 : 1}>
          {earlier !== null && line.isMinor !== true && (
            <g opacity={0.55} strokeDasharray="5 4" data-testid="earlier-line">
              <PlotLine line={line} top={top} recording={earlier} />
            </g>
          )}
          <PlotLine line={line} top={top} recording={recording} />
        </g>
      ))}
    </svg>
  );
}

/** Lines that belong to no node are never dimmed. */
function isDimmed(group: number | null, highlighted: number | null): boolean {
  return highlighted !== null && group !== null && group !== highlighted;
}

const PlotLine = memo(function PlotLine(props: { line: ChartLine; top: number; recording: Recording }) {
  const { line, top, recording } = props;
  const points = pointsOf(recording, line.series, top);
  const look = { ...lineLook(line), fill: 'none', strokeLinecap: 'round', vectorEffect: 'non-scaling-stroke' } as const;
  const dots = dotsOf(points);
  return (
    <>
      <Curve {...look} points={points} strokeLinejoin="round" />
      {dots !== '' && line.isMinor !== true && <path {...look} d={dots} strokeWidth={4} />}
    </>
  );
});

const WIDTH = 1000;
const HEIGHT = 100;

/** Unknown values are gaps. Values outside the axis are drawn at its end. */
export function pointsOf({ rows, fromUnixMs, toUnixMs }: Recording, series: string, top: number) {
  return rows.map((row) => {
    const value = row.t < fromUnixMs ? null : figureAt(row, series);
    return {
      x: tenth(((row.t - fromUnixMs) / (toUnixMs - fromUnixMs)) * WIDTH),
      y: value === null ? null : tenth((1 - Math.min(1, Math.max(0, value / top))) * HEIGHT),
    };
  });
}

/** A path of the values that stand between two gaps, as a rare write's sync does. A line would hardly show them. */
function dotsOf(points: ReturnType<typeof pointsOf>): string {
  const isGap = (at: number) => (points[at]?.y ?? null) === null;
  const lone = points.filter((_, at) => !isGap(at) && isGap(at - 1) && isGap(at + 1));
  return lone.map(({ x, y }) => `M${x},${y}h0`).join('');
}

/** Rounds, to keep the SVG paths short. */
function tenth(value: number): number {
  return Math.round(value * 10) / 10;
}
