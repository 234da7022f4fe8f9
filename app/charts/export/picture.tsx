/** Draws a chart as a PNG for reports, in the console's colours, with times in UTC. */
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';
import { CartesianGrid, Line, LineChart, ReferenceArea, ReferenceLine, XAxis, YAxis } from 'recharts';
import { timeAxisProps, valueAxisProps } from '../axes.ts';
import { areAllLinesUnknown, lineSvgAttributes, chartLineName } from '../chart-line.ts';
import { PLOT_HEIGHT, curvePointsOf, PLOT_WIDTH } from '../curves.ts';
import { findDataGaps } from '../gaps.ts';
import { layoutTimelineSpans, type TimelineSpan } from '../spans.tsx';
import type { Chart } from '../use-chart.ts';

const size = { width: 1200, height: 400 };
/** Pixels per unit. 2 keeps the picture sharp in print. */
const SCALE = 2;
const margin = { top: 108, right: 44, bottom: 8, left: 24 };

interface Pictured {
  readonly subject: string;
  readonly chart: Chart;
  readonly spans: readonly TimelineSpan[];
}

export async function renderChartImage(pictured: Pictured): Promise<Blob> {
  const holder = document.createElement('div');
  const root = createRoot(holder);
  flushSync(() => root.render(<Picture {...pictured} />));
  const svg = holder.querySelector('svg');
  if (svg === null) throw new Error('The picture could not be drawn');
  Object.assign(svg.style, { background: 'var(--color-panel)', fontFamily: 'sans-serif' });
  const drawn = new XMLSerializer().serializeToString(svg);
  root.unmount();
  const image = new Image();
  image.src = `data:image/svg+xml,${encodeURIComponent(drawn.replace(/var\(--[\w-]+\)/g, colourOf))}`;
  await image.decode();
  const canvas = document.createElement('canvas');
  canvas.width = size.width * SCALE;
  canvas.height = size.height * SCALE;
  canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height);
  return new Promise((resolve, reject) =>
    canvas.toBlob((blob) => (blob === null ? reject(new Error('The picture could not be created')) : resolve(blob))),
  );
}

function Picture({ subject, chart, spans }: Pictured) {
  const { title, unit, lines, recording, bottom, top, limit } = chart;
  const { fromUnixMs, toUnixMs } = recording;
  const gaps = findDataGaps(recording, (row) => !areAllLinesUnknown(lines, row)).map((gap) => ({
    ...gap,
    text: 'unknown',
    colour: 'var(--color-dim)',
  }));
  const plotLeft = margin.left + valueAxisProps(chart).width;
  const plotWidth = size.width - margin.right - plotLeft;
  const isLong = toUnixMs - fromUnixMs > 86_400_000;
  return (
    <LineChart {...size} margin={margin} accessibilityLayer={false}>
      <text x={24} y={32} fontSize={18} fontWeight={600} fill="var(--color-text)">
        {subject} · {title} ({unit}){chart.spike && `, peak ${chart.format(chart.spike.value)}`}
      </text>
      <text x={size.width - 24} y={32} fontSize={13} textAnchor="end" fill="var(--color-dim)">
        {inUtc(fromUnixMs)} UTC to {inUtc(toUnixMs)} UTC
      </text>
      <text x={24} y={60} fontSize={13}>
        {lines.map((line) => (
          <tspan key={line.series} dx={line === lines[0] ? 0 : 16} fill={line.colour}>
            {line.isMinor === true ? '┄' : '━'} {chartLineName(line)}
          </tspan>
        ))}
        <tspan dx={16} fill="var(--color-warn)">
          {limit?.text}
        </tspan>
      </text>
      <CartesianGrid vertical={false} stroke="var(--color-line)" />
      <XAxis
        {...timeAxisProps(recording)}
        tickFormatter={(t: number) => inUtc(t).slice(...(isLong ? [5, 16] : [11]))}
      />
      <YAxis {...valueAxisProps(chart)} />
      {layoutTimelineSpans(
        [...spans, ...gaps, ...(chart.annotate?.(recording, lines) ?? [])],
        recording,
        plotWidth,
      ).map(({ span, row, nameAt }) => (
        <g key={`${span.fromUnixMs} ${span.text}`}>
          <ReferenceArea
            x1={Math.max(fromUnixMs, span.fromUnixMs)}
            x2={span.toUnixMs}
            ifOverflow="hidden"
            fill={span.colour}
            fillOpacity={0.16}
          />
          {nameAt !== null && (
            <text
              x={plotLeft + (plotWidth * nameAt) / 100}
              y={margin.top - 6 - 14 * row}
              fontSize={11}
              fill={span.colour}
            >
              {span.text}
            </text>
          )}
        </g>
      ))}
      {limit && <ReferenceLine y={limit.value} stroke="var(--color-warn)" strokeDasharray="4 4" />}
      {lines.map((line) => (
        <Line
          key={line.series}
          {...lineSvgAttributes(line)}
          data={curvePointsOf(chart.drawn, line, chart).map(({ x, y }) => ({
            t: fromUnixMs + ((toUnixMs - fromUnixMs) * x) / PLOT_WIDTH,
            value: y === null ? null : top - ((top - bottom) * y) / PLOT_HEIGHT,
          }))}
          dataKey="value"
          dot={false}
          isAnimationActive={false}
        />
      ))}
    </LineChart>
  );
}

function inUtc(unixMs: number): string {
  return new Date(unixMs).toISOString().slice(0, 19).replace('T', ' ');
}

/** Resolves a colour variable of the current theme, because the picture has no access to variables. */
function colourOf(variable: string): string {
  const probe = document.createElement('i');
  probe.style.color = variable;
  document.body.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
