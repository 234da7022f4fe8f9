/** Periods as bars with a name each. A name is shown whole or not at all; the crosshair shows every name. */
import type { Period } from '../../electron/contract/basics/period.ts';
import { axisPercentAt, positionOnAxis } from './time-axis.ts';
import { useElementWidth } from './use-width.ts';

export interface TimelineSpan extends Period {
  readonly text: string;
  /** A CSS colour. */
  readonly colour: string;
  /** Where names compete for room, the higher priority wins. Default: 0. */
  readonly priority?: number;
  /** The page that the name links to. */
  readonly href?: string | undefined;
}

const LETTER_PX = 6.4;
const ROWS = [0, 1];
const ROW_PX = 20;
const BAR_PX = 5;

/** A span in its row. `from` and `to` enclose its bar and its name, in percent. */
interface PlacedSpan {
  readonly span: TimelineSpan;
  readonly row: number;
  readonly from: number;
  readonly to: number;
  /** Where the name begins. null: there is no room for it, and the bar lies below all rows. */
  readonly nameAt: number | null;
}

/** Spans are placed by priority, then newest first. No name lies over another span. */
export function layoutTimelineSpans(spans: readonly TimelineSpan[], axis: Period, widthPx: number): PlacedSpan[] {
  const letter = (100 * LETTER_PX) / widthPx;
  const placed: PlacedSpan[] = [];
  const isFree = ({ row, from, to }: PlacedSpan) =>
    !placed.some((other) => other.row === row && other.from < to + letter && from < other.to + letter);
  const ordered = spans
    .filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs)
    .sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0) || b.fromUnixMs - a.fromUnixMs);
  for (const span of ordered) {
    const [from, to] = [axisPercentAt(span.fromUnixMs, axis), axisPercentAt(span.toUnixMs, axis)];
    const width = span.text.length * letter;
    // A name begins or ends with its bar, and stays within the axis.
    const starts = [Math.min(from, 100 - width), to - width].filter((start) => start >= 0);
    const named = ROWS.flatMap((row) =>
      starts.map((nameAt) => ({ span, row, nameAt, from: Math.min(from, nameAt), to: Math.max(to, nameAt + width) })),
    );
    placed.push(named.find(isFree) ?? { span, row: -1, nameAt: null, from, to });
  }
  return placed;
}

export function TimelineSpans({ spans, axis }: { spans: readonly TimelineSpan[]; axis: Period }) {
  const [widthPx, measure] = useElementWidth();
  const placed = layoutTimelineSpans(spans, axis, widthPx);
  const rows = 1 + Math.max(0, ...placed.map(({ row }) => row));
  const height = rows * ROW_PX + (placed.some(({ row }) => row < 0) ? BAR_PX : 0);
  return (
    <div ref={measure} className="name relative overflow-x-clip text-2xs/4 whitespace-nowrap" style={{ height }}>
      {placed.toReversed().map(({ span, row, from, to, nameAt }) => {
        const Name = span.href ? 'a' : 'span';
        const endsWithBar = nameAt !== null && nameAt < axisPercentAt(span.fromUnixMs, axis);
        const top = row < 0 ? height - ROW_PX : row * ROW_PX;
        return (
          <div key={`${span.fromUnixMs} ${span.text}`} className="absolute inset-x-0" style={{ top }}>
            {nameAt !== null && (
              <Name
                href={span.href}
                className="absolute [&[href]]:z-10 [&[href]]:hover:underline"
                style={endsWithBar ? { right: `${100 - to}%` } : { left: `${Math.max(from, nameAt)}%` }}
              >
                {span.text}
              </Name>
            )}
            <span
              title={span.text}
              className="absolute top-4 h-[3px] min-w-1 rounded-sm"
              style={{ ...positionOnAxis(span, axis), background: span.colour }}
            />
          </div>
        );
      })}
    </div>
  );
}
