/** The names of a chart's lines, with their values at the selected moment or the latest ones. */
import { figureAt, type Row, rowAt } from '../live/rows.ts';
import { useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { pointedAt } from './chart-context.ts';
import { type ChartLine, figureNear } from './chart-line.ts';
import { JOINED_MS } from './gaps.ts';
import { groupOf, singledOut } from './highlight.ts';
import type { Chart } from './use-chart.ts';

/** `lines`: also the hidden ones. A click on a name singles it out. */
export function Legend(props: { chart: Chart; lines: readonly ChartLine[]; hasValues: boolean; className: string }) {
  const { chart, lines, hasValues } = props;
  const at = useStore(pointedAt, (value) => (hasValues ? value : null));
  const chosen = useStore(singledOut);
  return (
    <div className={cn('flex min-w-0 flex-wrap gap-x-2.5 text-2xs', props.className)}>
      {lines
        .filter(({ isMinor }) => !isMinor)
        .map((line) => (
          <button
            key={line.series}
            type="button"
            title={groupOf(line) === chosen ? 'Show all' : `Show only ${line.name}`}
            aria-pressed={groupOf(line) === chosen}
            onClick={() => singledOut.set(groupOf(line) === chosen ? null : groupOf(line))}
            className="flex max-w-full items-center gap-1 whitespace-nowrap text-faint hover:text-text aria-pressed:text-text"
          >
            <Stroke line={line} />
            <span className={cn('truncate', !chart.lines.includes(line) && 'line-through')}>{line.name}</span>
            {hasValues && <Value chart={chart} line={line} at={at} />}
          </button>
        ))}
    </div>
  );
}

/** All values of one moment, beside the pointer. */
export function Values({ chart, at }: { chart: Chart; at: number }) {
  const minors = chart.lines.filter(({ isMinor }) => isMinor);
  return chart.lines
    .filter(({ isMinor }) => !isMinor)
    .map((line) => (
      <div key={line.series} className="flex items-center gap-1.5 whitespace-nowrap">
        <Stroke line={line} />
        <span className="name mr-auto pr-2">{line.name}</span>
        {[line, ...minors.filter(({ group }) => group === line.group)].map((one) => (
          <span key={one.series}>
            {one.part} <Value chart={chart} line={one} at={at} />
          </span>
        ))}
      </div>
    ));
}

/** Counts of different moments cannot be compared, so this goes back to the last row that has the most of them. */
function commonMoment({ recording: { rows }, lines }: Chart, at: number | null): number | null {
  const end = rowAt(rows, at)?.t ?? 0;
  const countIn = (row: Row) => lines.filter(({ series }) => figureAt(row, series) !== null).length;
  const near = rows.filter(({ t }) => t <= end && end - t < JOINED_MS);
  return near.sort((a, b) => countIn(a) - countIn(b)).at(-1)?.t ?? at;
}

function Value({ chart, line, at: pointed }: { chart: Chart; line: ChartLine; at: number | null }) {
  const at = chart.isCounter ? commonMoment(chart, pointed) : pointed;
  const { drawn, earlier, format } = chart;
  return (
    <span className="min-w-5 text-left text-text tabular-nums">
      {figureNear(line, { rows: drawn.rows, at }, format)}
      {earlier !== null && (
        <span className="text-faint"> (was {figureNear(line, { rows: earlier.rows, at }, format)})</span>
      )}
    </span>
  );
}

function Stroke({ line }: { line: ChartLine }) {
  return <span className="h-1 w-3 shrink-0 rounded-full" style={{ background: line.colour }} />;
}
