/** The plot of a chart: value axis, grid and lines. */
import { memo } from 'react';
import { CartesianGrid, LineChart, YAxis } from 'recharts';
import { valueAxis } from './axes.ts';
import type { ChartLine } from './chart-line.ts';
import { PlotLines } from './plot-lines.tsx';

const margin = { top: 10, right: 0, bottom: 10, left: 0 };
const whole = { position: 'absolute', width: '100%', height: '100%' } as const;

interface PlotProps {
  lines: readonly ChartLine[];
  /** End of the value axis. */
  top: number;
  format: (value: number) => string;
}

/**
 * Renders again only when the axis changes. New data reaches the lines through the context, without work for recharts.
 */
export const Plot = memo(function Plot({ lines, top, format }: PlotProps) {
  return (
    <LineChart responsive style={whole} margin={margin} accessibilityLayer={false}>
      <YAxis {...valueAxis({ top, format })} />
      <CartesianGrid vertical={false} stroke="var(--color-line)" />
      <PlotLines lines={lines} top={top} />
    </LineChart>
  );
});
