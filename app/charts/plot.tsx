/** The plot of a chart: value axis, marks, curves, and what is written on them. */
import { memo } from 'react';
import { figureAt } from '../live/rows.ts';
import { cn } from '../ui/class-names.ts';
import { valueAxis } from './axes.ts';
import { isUnknown } from './chart-line.ts';
import { gapsIn } from './gaps.ts';
import { Marks } from './marks.tsx';
import { PlotLines } from './plot-lines.tsx';
import { Spans } from './spans.tsx';
import { percentAt, placeOf } from './time-axis.ts';
import type { Chart } from './use-chart.ts';

const label = 'absolute rounded-sm bg-panel/80 px-1 whitespace-nowrap';

export const Plot = memo(function Plot({ chart }: { chart: Chart }) {
  const { recording, lines, bottom, top, limit, spike } = chart;
  const { ticks, tickFormatter } = valueAxis(chart);
  const at = (value: number) => ({ top: `${Math.max(0, (100 * (top - value)) / (top - bottom))}%` });
  const gaps = gapsIn(recording, (row) => !isUnknown(lines, row));
  const isMeasured = recording.rows.some((row) => lines.some(({ series }) => figureAt(row, series) !== null));
  const lengthMs = recording.toUnixMs - recording.fromUnixMs;
  const spikeAt = spike === null ? 0 : percentAt(spike.t, recording);
  return (
    <div className="absolute inset-0 text-2xs text-faint" data-testid="plot">
      <Marks />
      {gaps.map((gap) => (
        <span
          key={gap.toUnixMs}
          data-testid="unknown-period"
          className="hatched absolute inset-y-0 flex items-center justify-center"
          style={placeOf(gap, recording)}
        >
          {gap.toUnixMs - gap.fromUnixMs > lengthMs / 6 && <span className={label}>unknown</span>}
        </span>
      ))}
      {ticks.map((tick) => (
        <div key={at(tick).top} className="absolute inset-x-0 border-t border-line" style={at(tick)}>
          <span className="absolute right-full -translate-y-1/2 pr-1.5 whitespace-nowrap">
            {isMeasured && tickFormatter(tick)}
          </span>
        </div>
      ))}
      {!isMeasured && gaps.length === 0 && (
        <span className={cn(label, 'top-1/2 left-1/2 -translate-1/2')}>nothing to measure</span>
      )}
      <PlotLines chart={chart} />
      {limit && isMeasured && (
        <div
          data-testid="limit"
          className={cn('absolute inset-x-0', limit.value <= top && 'border-t border-dashed border-warn text-warn')}
          style={at(limit.value)}
        >
          <span className={cn(label, limit.value < top / 2 && 'bottom-px')}>
            {limit.value > top && '↑ '}
            {limit.text}
          </span>
        </div>
      )}
      {spike && (
        <span
          className={cn(label, 'font-medium text-text', limit && spikeAt < 40 && 'top-4')}
          style={spikeAt > 70 ? { right: `${101 - spikeAt}%` } : { left: `${spikeAt + 1}%` }}
        >
          ↑ peak {chart.format(spike.value)}
        </span>
      )}
      {chart.annotate && (
        <div className="absolute inset-x-0 bottom-0.5 text-text">
          <Spans spans={chart.annotate(recording, lines)} axis={recording} />
        </div>
      )}
    </div>
  );
});
