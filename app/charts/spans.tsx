/** Periods as bars with a name each. They take one row: names are shortened or omitted to fit, and the crosshair shows all. */
import type { Period } from '../../electron/contract/period.ts';
import { axisPercentAt, positionOnAxis } from './time-axis.ts';
import { useWidth } from './use-width.ts';

export interface TimelineSpan extends Period {
  readonly text: string;
  /** A CSS colour. */
  readonly colour: string;
}

const LETTER_PX = 6.4;
const MIN_LETTERS = 12;

/** The newest spans get their names first. `left` and `room` position the name, in percent. */
export function layoutSpans(spans: readonly TimelineSpan[], axis: Period, widthPx: number) {
  const widthOf = (letters: number) => (100 * (letters + 1) * LETTER_PX) / widthPx;
  let freeUpTo = 100;
  return spans
    .filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs)
    .sort((a, b) => b.fromUnixMs - a.fromUnixMs)
    .map((span) => {
      const start = axisPercentAt(span.fromUnixMs, axis);
      const left = freeUpTo < 100 ? start : Math.max(0, Math.min(start, 100 - widthOf(span.text.length)));
      const room = freeUpTo - left >= widthOf(Math.min(MIN_LETTERS, span.text.length - 1)) ? freeUpTo - left : 0;
      if (room > 0) freeUpTo = left - widthOf(0);
      return { span, left, room, isAtEnd: left < start };
    });
}

export function TimelineSpans({ spans, axis }: { spans: readonly TimelineSpan[]; axis: Period }) {
  const [widthPx, measure] = useWidth();
  return (
    <div ref={measure} className="name relative h-5 text-2xs/4">
      {layoutSpans(spans, axis, widthPx)
        .toReversed()
        .map(({ span, left, room, isAtEnd }) => (
          <div key={`${span.fromUnixMs} ${span.text}`}>
            {room > 0 && (
              <span
                className="absolute truncate"
                style={{ maxWidth: `${room}%`, ...(isAtEnd ? { right: 0 } : { left: `${left}%` }) }}
              >
                {span.text}
              </span>
            )}
            <span
              className="absolute bottom-0 h-[3px] min-w-1 rounded-sm"
              style={{ ...positionOnAxis(span, axis), background: span.colour }}
            />
          </div>
        ))}
    </div>
  );
}
