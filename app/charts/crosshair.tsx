/**
 * Covers all charts of a panel. The pointer or the arrow keys select a moment. Dragging, or Shift with arrow keys,
 * selects a period; releasing or Enter zooms into it, Escape cancels.
 */
import { type KeyboardEvent, type PointerEvent, useContext, useEffect, useState } from 'react';
import { formatDuration } from '../../cluster-node/contract/wording.ts';
import { choiceSettings, fixedChoice, momentIn } from '../live/period-choice.ts';
import { goToQuery, useRouteQuery } from '../route/router.ts';
import { useStore } from '../state/store.ts';
import { cn } from '../ui/class-names.ts';
import { formatClock, formatDay } from '../words/format.ts';
import { InquiryContext, overPlots, pointedAt, useShownRecording } from './chart-context.ts';
import { percentAt, placeOf } from './time-axis.ts';

/** A drag shorter than this share of the axis counts as a click. */
const LEAST_DRAG = 0.005;
const KEY_STEPS = 100;

export function Crosshair() {
  const recording = useShownRecording();
  const { fromUnixMs, toUnixMs } = recording;
  const lengthMs = toUnixMs - fromUnixMs;
  const at = useStore(pointedAt);
  /** Start of the period that is being selected. null: none. */
  const [anchor, setAnchor] = useState<number | null>(null);
  const inquiry = useContext(InquiryContext);
  /** The moment in the address. The charts return to it when the pointer leaves. */
  const held = momentIn(useRouteQuery());
  useEffect(() => {
    pointedAt.set(held);
    return () => pointedAt.set(null);
  }, [held]);

  const timeAt = (event: PointerEvent<HTMLElement>) => {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    const share = Math.min(1, Math.max(0, (event.clientX - left) / width));
    return Math.round(fromUnixMs + share * lengthMs);
  };
  const take = (to: number) => {
    if (anchor !== null && Math.abs(to - anchor) > lengthMs * LEAST_DRAG)
      goToQuery(choiceSettings(fixedChoice({ fromUnixMs: Math.min(anchor, to), toUnixMs: Math.max(anchor, to) })));
    else inquiry?.onPick(to);
    setAnchor(null);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    // Not from the last render: keys repeat faster than frames are drawn.
    const now = pointedAt.get() ?? toUnixMs;
    const step = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10 }[event.key];
    if (step !== undefined) {
      setAnchor(event.shiftKey ? (anchor ?? now) : null);
      pointedAt.set(Math.min(toUnixMs, Math.max(fromUnixMs, now + (step * lengthMs) / KEY_STEPS)));
    } else if (event.key === 'Enter') take(now);
    else if (event.key === 'Escape') {
      setAnchor(null);
      pointedAt.set(null);
    } else return;
    event.preventDefault();
  };
  const taken =
    anchor === null || at === null ? null : { fromUnixMs: Math.min(anchor, at), toUnixMs: Math.max(anchor, at) };
  return (
    <div
      data-testid="crosshair"
      className={cn(
        overPlots,
        'cursor-crosshair touch-pan-y select-none has-focus-visible:outline-2 has-focus-visible:-outline-offset-2 has-focus-visible:outline-accent',
      )}
      onPointerMove={(event) => pointedAt.set(timeAt(event))}
      onPointerLeave={() => anchor === null && pointedAt.set(held)}
      onPointerDown={(event) => {
        if (event.button !== 0) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        setAnchor(timeAt(event));
      }}
      onPointerUp={(event) => take(timeAt(event))}
      onPointerCancel={() => setAnchor(null)}
    >
      <input
        type="range"
        className="sr-only"
        aria-label="Time selected in all charts"
        aria-valuetext={at === null ? 'latest' : `${formatDay(at)} ${formatClock(at)}`}
        min={fromUnixMs}
        max={toUnixMs}
        value={at ?? toUnixMs}
        onChange={(event) => pointedAt.set(Number(event.target.value))}
        onKeyDown={onKeyDown}
      />
      {taken !== null && (
        <span
          className="absolute inset-y-0 flex justify-center overflow-hidden border-x border-accent bg-accent/15 pt-1 text-2xs font-medium whitespace-nowrap text-text"
          style={placeOf(taken, recording)}
        >
          {formatDuration(taken.toUnixMs - taken.fromUnixMs)}
        </span>
      )}
      {at !== null && (
        <span className="absolute inset-y-0 border-l border-text/80" style={{ left: `${percentAt(at, recording)}%` }} />
      )}
    </div>
  );
}
