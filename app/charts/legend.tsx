/** The names of a chart's lines, with their values at the selected time or the latest ones. */
import { type ReactNode, useContext } from 'react';
import { seriesValueAt, type SampleRow, sampleRowAt } from '../live/rows.ts';
import { useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { nodeColour } from '../ui/node-colour.ts';
import { ChartSubjectContext, hoveredTime } from './chart-context.ts';
import { type ChartLine, lineColourAt, lineExistsAt, formatNearestValue } from './chart-line.ts';
import { useDataGapLabel } from './gap-marks.tsx';
import { MAX_JOINED_SAMPLE_GAP_MS } from './gaps.ts';
import { type Chart, chartLineGroupOf, isolatedLineGroup } from './use-chart.ts';

/** The colours of the nodes, once for all charts of a panel. */
export function NodeLegend() {
  const { members } = useContext(ChartSubjectContext);
  return Array.from(new Map(members.map((member) => [member.memberSlot, member])), ([slot, member]) => (
    <Toggle key={slot} group={slot} title={`${member.name} on ${member.hostName}`}>
      <Stroke colour={nodeColour(slot)} />
      {member.name}
      {member.leftAtUnixMs !== undefined && ' (removed)'}
    </Toggle>
  ));
}

function Toggle({ group, title, children }: { group: number | string; title: string; children: ReactNode }) {
  const chosen = useStore(isolatedLineGroup);
  return (
    <button
      type="button"
      title={group === chosen ? 'Show all' : `Show only ${title}`}
      aria-pressed={group === chosen}
      onClick={() => isolatedLineGroup.set(group === chosen ? null : group)}
      className="flex h-6 items-center gap-1.5 rounded px-1 whitespace-nowrap text-dim hover:text-text aria-pressed:bg-accentwash aria-pressed:text-text"
    >
      {children}
    </button>
  );
}

/** All lines of a large chart, also the hidden ones. A click on one singles it out. */
export function ChartLineToggles({ lines }: { lines: readonly ChartLine[] }) {
  return lines
    .filter(({ isMinor }) => !isMinor)
    .map((line) => (
      <Toggle key={line.series} group={chartLineGroupOf(line)} title={line.name}>
        <Stroke colour={line.colour} />
        {line.name}
      </Toggle>
    ));
}

/** In a narrow chart, a node's value is marked only by its colour. `NodeLegend` and the tooltip have the names. */
export function ChartLegend({ chart }: { chart: Chart }) {
  const [at, { members }] = [useStore(hoveredTime), useContext(ChartSubjectContext)];
  const lines = mainLinesAt(chart, at);
  const nameIfRoom = lines.length > 4 ? '@max-2xl:sr-only' : '@max-md:sr-only';
  return (chart.annotate ? lines.slice(-1) : lines).map((line) => (
    <span
      key={line.series}
      title={line.name}
      className="name flex min-w-0 items-center gap-1 whitespace-nowrap text-dim"
    >
      <Stroke colour={line.colour} />
      <span className={cn('truncate', members.some(({ memberSlot }) => memberSlot === line.group) && nameIfRoom)}>
        {line.name}
      </span>
      <Value chart={chart} line={line} at={at} />
    </span>
  ));
}

function mainLinesAt({ lines, recording }: Chart, at: number | null): ChartLine[] {
  const row = sampleRowAt(recording.rows, at);
  return lines
    .filter((line) => !line.isMinor && (lineExistsAt(line, row) || seriesValueAt(row, line.series) !== null))
    .map((line) => ({ ...line, colour: lineColourAt(line, at) }));
}

/** All values at one time, beside the pointer. */
export function ChartValuesTooltip({ chart, at }: { chart: Chart; at: number }) {
  const { members } = useContext(ChartSubjectContext);
  const minors = chart.lines.filter(({ isMinor }) => isMinor);
  const nameOf = ({ name, group }: ChartLine) => {
    const node = members.find(({ memberSlot }) => memberSlot === group);
    return node ? `${node.name} on ${node.hostName}` : name;
  };
  const values = mainLinesAt(chart, at).map((line) => (
    <div key={line.series} className="flex items-center gap-1.5 whitespace-nowrap">
      <Stroke colour={line.colour} />
      <span className="name mr-auto pr-2">{nameOf(line)}</span>
      {[line, ...minors.filter(({ group }) => group === line.group)].map((one) => (
        <span key={one.series}>
          {one.part} <Value chart={chart} line={one} at={at} />
        </span>
      ))}
    </div>
  ));
  return (
    <>
      {values}
      {chart.limit && <p className="text-warn">{chart.limit.text}</p>}
    </>
  );
}

/** Counters from different times cannot be compared, so this finds the last row with the most values. */
function commonTime({ recording: { rows }, lines }: Chart, at: number | null): number | null {
  const end = sampleRowAt(rows, at)?.t ?? 0;
  const countIn = (row: SampleRow) => lines.filter(({ series }) => seriesValueAt(row, series) !== null).length;
  const near = rows.filter(({ t }) => t <= end && end - t < MAX_JOINED_SAMPLE_GAP_MS);
  return near.sort((a, b) => countIn(a) - countIn(b)).at(-1)?.t ?? at;
}

function Value({ chart, line, at: pointed }: { chart: Chart; line: ChartLine; at: number | null }) {
  const at = chart.isCounter ? commonTime(chart, pointed) : pointed;
  const { drawn, earlier, format } = chart;
  const gapText = useDataGapLabel()({ fromUnixMs: at ?? drawn.toUnixMs, toUnixMs: at ?? drawn.toUnixMs });
  const figure = formatNearestValue(line, { rows: drawn.rows, at }, format);
  return (
    <span className="min-w-5 text-left text-text tabular-nums">
      {figure === 'unknown' ? gapText : figure}
      {earlier !== null && (
        <span className="text-faint"> (was {formatNearestValue(line, { rows: earlier.rows, at }, format)})</span>
      )}
    </span>
  );
}

function Stroke({ colour }: { colour: string }) {
  return <span className="size-2 shrink-0 rounded-full" style={{ background: colour }} />;
}
