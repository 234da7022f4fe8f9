/** The plot of a chart: value axis, marks and curves. */
import { memo, useMemo } from 'react';
import { Curve } from 'recharts';
import type { ChartRecording } from '../live/recording.ts';
import { seriesValueAt } from '../live/rows.ts';
import { valueAxisProps } from './axes.ts';
import { type ChartLine, areAllLinesUnknown, lineSvgAttributes } from './chart-line.ts';
import {
  gapBridgePath,
  isolatedPointsPath,
  PLOT_HEIGHT,
  type PlotPoint,
  colouredCurvesOf,
  PLOT_WIDTH,
} from './curves.ts';
import { DataGapMarks } from './gap-marks.tsx';
import { findDataGaps } from './gaps.ts';
import { ChartMarks } from './marks.tsx';
import type { Chart } from './use-chart.ts';

const pen = { fill: 'none', strokeLinecap: 'round', vectorEffect: 'non-scaling-stroke' } as const;

/**
 * The lines of a chart. They use recharts' `Curve`, because its `Line` takes longer than one frame for all charts
 * (docs/internals/adr/0020-drawing.md).
 */
const PlotLines = memo(function PlotLines({ chart }: { chart: Chart }) {
  const curves = useMemo(() => {
    const curvesOf = (recording: ChartRecording, lines: readonly ChartLine[]) =>
      lines.flatMap((line) => colouredCurvesOf(recording, line, chart));
    const main = chart.lines.filter(({ isMinor }) => !isMinor);
    const minor = chart.lines.filter(({ isMinor }) => isMinor);
    return {
      main: curvesOf(chart.drawn, main),
      minor: curvesOf(chart.drawn, minor),
      ranges: chart.drawn === chart.recording ? [] : curvesOf(chart.recording, main),
      earlier: chart.earlier === null ? [] : curvesOf(chart.earlier, main),
    };
  }, [chart]);
  const { main, minor, ranges, earlier } = curves;
  // The SVG is stretched to the plot area, so the points do not depend on its size.
  return (
    <svg
      className="absolute size-full"
      viewBox={`0 0 ${PLOT_WIDTH} ${PLOT_HEIGHT}`}
      preserveAspectRatio="none"
      overflow="visible"
    >
      {ranges.map(({ id, line, points }) => (
        <Curve
          key={id}
          {...pen}
          {...lineSvgAttributes(line)}
          points={points}
          strokeOpacity={0.35 / Math.sqrt(ranges.length)}
        />
      ))}
      {earlier.map((curve) => (
        <g key={curve.id} opacity={0.55} strokeDasharray="5 4" data-testid="earlier-line">
          <PlotLine {...curve} isCounter={false} />
        </g>
      ))}
      {[...minor, ...main].map((curve) => (
        <PlotLine key={curve.id} {...curve} isCounter={chart.isCounter === true} />
      ))}
    </svg>
  );
});

export const Plot = memo(function Plot({ chart }: { chart: Chart }) {
  const { recording, lines, bottom, top, limit } = chart;
  const { ticks, tickFormatter } = valueAxisProps(chart);
  const at = (value: number) => ({ top: `${Math.max(0, (100 * (top - value)) / (top - bottom))}%` });
  const gaps = findDataGaps(recording, (row) => !areAllLinesUnknown(lines, row));
  const isMeasured = recording.rows.some((row) => lines.some(({ series }) => seriesValueAt(row, series) !== null));
  return (
    <div className="absolute inset-0 text-2xs text-faint" data-testid="plot">
      {ticks.map((tick) => (
        <div key={at(tick).top} className="absolute inset-x-0 border-t border-line" style={at(tick)}>
          <span className="absolute right-full -translate-y-1/2 pr-1.5 whitespace-nowrap">
            {isMeasured && tickFormatter(tick)}
          </span>
        </div>
      ))}
      <DataGapMarks gaps={gaps} hasLabels={!(chart.isCounter && isMeasured)} />
      <ChartMarks />
      {!isMeasured && gaps.length === 0 && (
        <span className="absolute top-1/2 left-1/2 -translate-1/2 bg-panel px-1">idle</span>
      )}
      <PlotLines chart={chart} />
      {limit && isMeasured && limit.value <= top && (
        <div
          data-testid="limit"
          className="absolute inset-x-0 border-t border-dashed border-warn/60"
          style={at(limit.value)}
        >
          <span className="absolute bottom-px rounded-sm bg-panel/85 px-1 leading-3.5 text-warn">{limit.text}</span>
        </div>
      )}
    </div>
  );
});

function PlotLine({ line, points, isCounter }: { line: ChartLine; points: PlotPoint[]; isCounter: boolean }) {
  const style = { ...lineSvgAttributes(line), ...pen };
  const dots = line.isMinor ? '' : isolatedPointsPath(points);
  return (
    <>
      {line.isFilled && (
        <Curve points={points} baseLine={PLOT_HEIGHT} fill={line.colour} fillOpacity={0.09} stroke="none" />
      )}
      <Curve {...style} points={points} strokeLinejoin="round" />
      {dots !== '' && <path {...style} d={dots} strokeWidth={4} />}
      {isCounter && <path {...style} d={gapBridgePath(points)} strokeDasharray="2 5" />}
    </>
  );
}
