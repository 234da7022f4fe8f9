/**
 * The lines of a chart. They use recharts' `Curve`, because its `Line` takes longer than one frame for all charts
 * (docs/internals/adr/0020-drawing.md).
 */
import { memo, useMemo } from 'react';
import { Curve } from 'recharts';
import type { Recording } from '../live/recording.ts';
import { type ChartLine, lineLook } from './chart-line.ts';
import { bridgesOf, dotsOf, HEIGHT, type Point, pointsOf, WIDTH } from './curves.ts';
import type { Chart } from './use-chart.ts';

const pen = { fill: 'none', strokeLinecap: 'round', vectorEffect: 'non-scaling-stroke' } as const;

export const PlotLines = memo(function PlotLines({ chart }: { chart: Chart }) {
  const curves = useMemo(() => {
    const curvesOf = (recording: Recording, lines: readonly ChartLine[]) =>
      lines.map((line) => ({ line, points: pointsOf(recording, line, chart) }));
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
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      overflow="visible"
    >
      {ranges.map(({ line, points }) => (
        <Curve
          key={line.series}
          {...pen}
          {...lineLook(line)}
          points={points}
          strokeOpacity={0.35 / Math.sqrt(ranges.length)}
        />
      ))}
      {earlier.map((curve) => (
        <g key={curve.line.series} opacity={0.55} strokeDasharray="5 4" data-testid="earlier-line">
          <PlotLine {...curve} isCounter={false} />
        </g>
      ))}
      {[...minor, ...main].map((curve) => (
        <PlotLine key={curve.line.series} {...curve} isCounter={chart.isCounter === true} />
      ))}
    </svg>
  );
});

function PlotLine({ line, points, isCounter }: { line: ChartLine; points: Point[]; isCounter: boolean }) {
  const look = { ...lineLook(line), ...pen };
  const dots = line.isMinor ? '' : dotsOf(points);
  return (
    <>
      {line.isFilled && <Curve points={points} baseLine={HEIGHT} fill={line.colour} fillOpacity={0.09} stroke="none" />}
      <Curve {...look} points={points} strokeLinejoin="round" />
      {dots !== '' && <path {...look} d={dots} strokeWidth={4} />}
      {isCounter && <path {...look} d={bridgesOf(points)} strokeDasharray="2 5" />}
    </>
  );
}
