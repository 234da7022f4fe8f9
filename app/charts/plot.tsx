/** The plot of a chart: value axis, grid and lines. */
import { memo } from 'react';
import { valueAxis } from './axes.ts';
import type { ChartLine } from './chart-line.ts';
import { PlotLines } from './plot-lines.tsx';

interface PlotProps {
  lines: readonly ChartLine[];
  /** End of the value axis. */
  top: number;
  format: (value: number) => string;
}

/** Renders again only when the axis changes. New data reaches the lines through the context. */
export const Plot = memo(function Plot({ lines, top, format }: PlotProps) {
  const { ticks, tickFormatter, width } = valueAxis({ top, format });
  return (
    <div className="absolute inset-y-2.5 left-0" style={{ right: width }} data-testid="plot">
      {ticks.map((tick) => (
        <div
          key={tick}
          className="absolute inset-x-0 border-t border-line"
          style={{ top: `${100 - (100 * tick) / top}%` }}
        >
          <span className="absolute left-full -translate-y-1/2 pl-2 text-2xs whitespace-nowrap text-faint">
            {tickFormatter(tick)}
          </span>
        </div>
      ))}
      <PlotLines lines={lines} top={top} />
    </div>
  );
});
