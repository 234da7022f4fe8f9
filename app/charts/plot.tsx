/** The plot of a chart: value axis, marks and curves. Nothing is written where a curve can be. */
import { memo } from 'react';
import { figureAt } from '../live/rows.ts';
import { valueAxis } from './axes.ts';
import { isUnknown } from './chart-line.ts';
import { GapMarks } from './gap-marks.tsx';
import { gapsIn } from './gaps.ts';
import { Marks } from './marks.tsx';
import { PlotLines } from './plot-lines.tsx';
import type { Chart } from './use-chart.ts';

export const Plot = memo(function Plot({ chart }: { chart: Chart }) {
  const { recording, lines, bottom, top, limit } = chart;
  const { ticks, tickFormatter } = valueAxis(chart);
  const at = (value: number) => ({ top: `${Math.max(0, (100 * (top - value)) / (top - bottom))}%` });
  const gaps = gapsIn(recording, (row) => !isUnknown(lines, row));
  const isMeasured = recording.rows.some((row) => lines.some(({ series }) => figureAt(row, series) !== null));
  return (
    <div className="absolute inset-0 text-2xs text-faint" data-testid="plot">
      {ticks.map((tick) => (
        <div key={at(tick).top} className="absolute inset-x-0 border-t border-line" style={at(tick)}>
          <span className="absolute right-full -translate-y-1/2 pr-1.5 whitespace-nowrap">
            {isMeasured && tickFormatter(tick)}
          </span>
        </div>
      ))}
      <GapMarks gaps={gaps} hasLabels={!(chart.isCounter && isMeasured)} />
      <Marks />
      {!isMeasured && gaps.length === 0 && (
        <span className="absolute top-1/2 left-1/2 -translate-1/2 bg-panel px-1">idle</span>
      )}
      {limit && isMeasured && limit.value <= top && (
        <div
          data-testid="limit"
          className="absolute inset-x-0 border-t border-dashed border-warn/60"
          style={at(limit.value)}
        />
      )}
      <PlotLines chart={chart} />
    </div>
  );
});
