/** Periods as bars with a name each. They take one row: names are shortened or omitted to fit, and the crosshair shows all. */
import type { Period } from '../../electron/contract/period.ts';
import { axisPercentAt, positionOnAxis } from './time-axis.ts';
import { useElementWidth } from './use-width.ts';

export interface TimelineSpan extends Period {
  readonly text: string;
  /** A CSS colour. */
  readonly colour: string;
  /** Where names compete for room, the higher priority wins. Default: 0. */
  readonly priority?: number;
  /** Whom the span is about. If set, its name does not lie over the bar of another subject. */
  readonly subject?: string;
}

const LETTER_PX = 6.4;
const MIN_LETTERS = 12;
/** A later name may shorten a name that was placed before it to this length. */
const RESERVED_LETTERS = 24;

/** Names are placed by priority, then newest first. `left` and `room` position the name, in percent. */
export function layoutTimelineSpans(spans: readonly TimelineSpan[], axis: Period, widthPx: number) {
  const widthOf = (letters: number) => (100 * (letters + 1) * LETTER_PX) / widthPx;
  const taken: { left: number; right: number }[] = [];
  const freeUpTo = (from: number, barStarts: readonly number[]) =>
    Math.min(100, ...barStarts, ...taken.filter(({ left }) => left > from).map(({ left }) => left - widthOf(0)));
  return spans
    .filter(({ fromUnixMs, toUnixMs }) => fromUnixMs <= axis.toUnixMs && toUnixMs >= axis.fromUnixMs)
    .sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0) || b.fromUnixMs - a.fromUnixMs)
    .map((span) => {
      const [start, { length }] = [axisPercentAt(span.fromUnixMs, axis), span.text];
      const others = spans.filter(({ subject }) => span.subject && subject !== span.subject);
      const ends = others.flatMap(({ toUnixMs: at }) => (at <= span.fromUnixMs ? axisPercentAt(at, axis) : []));
      const starts = others.flatMap(({ fromUnixMs: at }) => (at >= span.toUnixMs ? axisPercentAt(at, axis) : []));
      // The last name may begin before its span, so that it ends within the axis.
      const earliest = Math.max(0, 100 - widthOf(length), ...ends, ...taken.map(({ right }) => right));
      const left = starts.length > 0 ? start : Math.min(start, earliest);
      const isAtEnd = left < start;
      const fits =
        !taken.some((other) => other.left <= left && left < other.right) &&
        freeUpTo(left, starts) - left >= widthOf(Math.min(MIN_LETTERS, length - 1));
      if (fits) taken.push({ left, right: isAtEnd ? 100 : left + widthOf(Math.min(RESERVED_LETTERS, length) + 1) });
      return { span, left, fits, isAtEnd, starts };
    })
    .map(({ fits, starts, ...name }) => ({ ...name, room: fits ? freeUpTo(name.left, starts) - name.left : 0 }));
}

export function TimelineSpans({ spans, axis }: { spans: readonly TimelineSpan[]; axis: Period }) {
  const [widthPx, measure] = useElementWidth();
  return (
    <div ref={measure} className="name relative h-5 text-2xs/4">
      {layoutTimelineSpans(spans, axis, widthPx)
        .toReversed()
        .map(({ span, left, room, isAtEnd }) => (
          <div key={`${span.fromUnixMs} ${span.text}`} title={span.subject && span.text}>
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
