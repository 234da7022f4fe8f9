/** Periods as bars with a name each. Names that would overlap go to further rows. */
import type { Period } from '../../electron/contract/period.ts';
import { percentAt, placeOf } from './time-axis.ts';
import { useWidth } from './use-width.ts';

export interface Span extends Period {
  readonly text: string;
  /** A CSS colour. */
  readonly colour: string;
}

const LETTER_PX = 6.2;
const ROW_PX = 19;
const MOST_ROWS = 3;

/** The newest spans get their names first. `left` and `room` are those of the name, in percent. */
export function arranged(spans: readonly Span[], axis: Period, widthPx: number) {
  const freeUpTo = Array.from({ length: MOST_ROWS }, () => Number.POSITIVE_INFINITY);
  return spans
    .filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs)
    .sort((a, b) => b.fromUnixMs - a.fromUnixMs)
    .map((span) => {
      const width = (100 * (span.text.length + 1) * LETTER_PX) / widthPx;
      const left = Math.max(0, Math.min(percentAt(span.fromUnixMs, axis), 100 - width));
      const row = freeUpTo.findIndex((free) => Math.max(left + width, percentAt(span.toUnixMs, axis)) <= free);
      const place = row === -1 ? freeUpTo.indexOf(Math.max(...freeUpTo)) : row;
      const room = Math.max(0, Math.min(100, freeUpTo[place] ?? 100) - left);
      // A name is shortened to fit, but not to a few letters.
      const isNamed = room >= width / 3;
      if (isNamed) freeUpTo[place] = left;
      return { span, row: place, left, room: isNamed ? room : 0, isAtEnd: row !== -1 && left === 100 - width };
    });
}

export function Spans({ spans, axis }: { spans: readonly Span[]; axis: Period }) {
  const [widthPx, measure] = useWidth();
  const placed = arranged(spans, axis, widthPx);
  const rows = Math.max(0, ...placed.map(({ row }) => row + 1));
  return (
    <div ref={measure} className="name relative text-2xs/3.5" style={{ height: rows * ROW_PX }}>
      {placed.map(({ span, row, left, room, isAtEnd }) => (
        <div key={`${span.fromUnixMs} ${span.text}`} className="absolute inset-x-0" style={{ top: row * ROW_PX }}>
          <span
            className="absolute max-w-full truncate rounded-sm bg-panel/80"
            style={isAtEnd ? { right: 0 } : { left: `${left}%`, maxWidth: `${room}%` }}
          >
            {span.text}
          </span>
          <span
            className="absolute top-3.5 h-1 min-w-1 rounded-sm"
            style={{ ...placeOf(span, axis), background: span.colour }}
          />
        </div>
      ))}
    </div>
  );
}
