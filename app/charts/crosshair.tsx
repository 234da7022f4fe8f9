/**
 * One crosshair for all charts. The pointer or the arrow keys select a time. Dragging, or Shift with arrow keys,
 * selects a period; releasing or Enter zooms into it, Escape cancels.
 */
import { type KeyboardEvent, type PointerEvent, type ReactNode, useContext, useState } from 'react';
import { createPortal } from 'react-dom';
import { formatDuration, roundDuration } from '../../cluster-node/shared/contract/common/wording.ts';
import type { Period } from '../../electron/contract/basics/period.ts';
import { fixedPeriodChoice, periodQueryParams, selectedTimeInQuery } from '../live/period-choice.ts';
import { currentRouteQuery, goToQuery } from '../route/router.ts';
import { createStore, useStore } from '../state/store.ts';
import { formatClock, formatDay } from '../words/format.ts';
import { hoveredTime, IncidentOverlayContext, useShownRecording } from './chart-context.ts';
import { useEventSpans } from './event-lane.tsx';
import type { TimelineSpan } from './spans.tsx';
import { axisPercentAt, formatAxisTime, positionOnAxis } from './time-axis.ts';

/** A drag shorter than this share of the axis counts as a click. */
const MIN_DRAG = 0.01;
const KEY_STEPS = 100;
const MAX_EVENTS = 5;
/** The distance of the tooltip from the pointer and from the window's edges. */
const TOOLTIP_GAP_PX = 10;

/** Start of the period that is being selected. null: none. */
const anchor = createStore<number | null>(null);

const between = (a: number, b: number): Period => ({ fromUnixMs: Math.min(a, b), toUnixMs: Math.max(a, b) });

/** Returns the function that ends a selection at a given time. */
function useSelectionEnd({ fromUnixMs, toUnixMs }: Period): (atUnixMs: number) => void {
  const overlay = useContext(IncidentOverlayContext);
  return (to) => {
    const from = anchor.get() ?? to;
    if (Math.abs(to - from) > (toUnixMs - fromUnixMs) * MIN_DRAG)
      goToQuery(periodQueryParams(fixedPeriodChoice(between(from, to))));
    else overlay?.onPick(to);
    anchor.set(null);
  };
}

/** Covers one plot or lane. */
export function Crosshair({
  notes,
  renderValues,
}: {
  notes?: readonly TimelineSpan[];
  renderValues?: (atUnixMs: number) => ReactNode;
}) {
  const axis = useShownRecording();
  const [at, from] = [useStore(hoveredTime), useStore(anchor)];
  const [pointer, setPointer] = useState<Point | null>(null);
  const end = useSelectionEnd(axis);
  const timeAt = (event: PointerEvent<HTMLElement>) => {
    const { left, width } = event.currentTarget.getBoundingClientRect();
    const share = Math.min(1, Math.max(0, (event.clientX - left) / width));
    return Math.round(axis.fromUnixMs + share * (axis.toUnixMs - axis.fromUnixMs));
  };
  return (
    <div
      data-testid="crosshair"
      className="absolute inset-0 cursor-crosshair touch-pan-y text-2xs select-none"
      onPointerMove={(event) => {
        setPointer({ x: event.clientX, y: event.currentTarget.getBoundingClientRect().top });
        hoveredTime.set(timeAt(event));
      }}
      onPointerLeave={() => {
        setPointer(null);
        hoveredTime.set(selectedTimeInQuery(currentRouteQuery()));
      }}
      onPointerDown={(event) => {
        if (event.button !== 0 || axis.isWhole) return;
        event.currentTarget.setPointerCapture(event.pointerId);
        anchor.set(timeAt(event));
      }}
      onPointerUp={(event) => anchor.get() !== null && end(timeAt(event))}
      onPointerCancel={() => anchor.set(null)}
    >
      {at !== null && from !== null && (
        <span
          className="absolute inset-y-0 overflow-hidden border-x border-accent bg-accent/15 text-center font-medium whitespace-nowrap"
          style={positionOnAxis(between(from, at), axis)}
        >
          {pointer && formatDuration(roundDuration(Math.abs(at - from)))}
        </span>
      )}
      {at !== null && (
        <span className="absolute inset-y-0 border-l border-text/80" style={{ left: `${axisPercentAt(at, axis)}%` }} />
      )}
      {at !== null && from === null && pointer && (
        <Tooltip at={at} beside={pointer} notes={notes ?? []}>
          {renderValues?.(at)}
        </Tooltip>
      )}
    </div>
  );
}

interface Point {
  readonly x: number;
  readonly y: number;
}

/** It is rendered outside the page, so that it cannot make the page scroll. */
function Tooltip(props: { at: number; beside: Point; notes: readonly TimelineSpan[]; children: ReactNode }) {
  const { at, beside, notes, children } = props;
  const axis = useShownRecording();
  const nearMs = (axis.toUnixMs - axis.fromUnixMs) * MIN_DRAG;
  const events = [...notes, ...useEventSpans()].filter(
    (one) => one.fromUnixMs - nearMs <= at && at <= one.toUnixMs + nearMs,
  );
  return createPortal(
    <div
      ref={(tooltip) => void (tooltip && placeInWindow(tooltip, beside))}
      aria-hidden
      data-testid="chart-values"
      className="surface pointer-events-none fixed z-60 w-max max-w-80 border-edge px-2 py-1 text-xs text-dim shadow-lg [overflow-wrap:anywhere]"
    >
      <p className="font-semibold text-text">{formatAxisTime(at, axis)}</p>
      {children}
      {events.slice(0, MAX_EVENTS).map(({ text, colour, fromUnixMs }) => (
        <p key={`${fromUnixMs} ${text}`} style={{ color: colour }}>
          {text}
        </p>
      ))}
    </div>,
    document.body,
  );
}

/** To the right of the point if there is room, and else to its left. */
function placeInWindow({ style, offsetWidth, offsetHeight }: HTMLElement, { x, y }: Point): void {
  const fitsRight = x + offsetWidth + 2 * TOOLTIP_GAP_PX <= innerWidth;
  style.left = `${Math.max(0, fitsRight ? x + TOOLTIP_GAP_PX : x - TOOLTIP_GAP_PX - offsetWidth)}px`;
  style.top = `${Math.max(0, Math.min(y, innerHeight - offsetHeight - TOOLTIP_GAP_PX))}px`;
}

/** Moves the crosshair by keyboard. */
export function CrosshairKeys() {
  const axis = useShownRecording();
  const { fromUnixMs, toUnixMs } = axis;
  const at = useStore(hoveredTime);
  const end = useSelectionEnd(axis);
  const onKeyDown = (event: KeyboardEvent) => {
    // Read the store, not the last rendered value, because keys repeat faster than frames are drawn.
    const now = hoveredTime.get() ?? toUnixMs;
    const step = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10 }[event.key];
    if (step !== undefined) {
      anchor.set(event.shiftKey ? (anchor.get() ?? now) : null);
      hoveredTime.set(Math.min(toUnixMs, Math.max(fromUnixMs, now + (step * (toUnixMs - fromUnixMs)) / KEY_STEPS)));
    } else if (event.key === 'Enter') end(now);
    else if (event.key === 'Escape') {
      anchor.set(null);
      hoveredTime.set(null);
    } else return;
    event.preventDefault();
  };
  return (
    <div className="pointer-events-none absolute inset-0 rounded-lg outline-accent has-focus-visible:outline-2">
      <input
        type="range"
        className="sr-only"
        aria-label="Time selected in all charts"
        aria-valuetext={at === null ? 'latest' : `${formatDay(at)} ${formatClock(at)}`}
        min={fromUnixMs}
        max={toUnixMs}
        value={at ?? toUnixMs}
        onChange={(event) => hoveredTime.set(Number(event.target.value))}
        onKeyDown={onKeyDown}
      />
    </div>
  );
}
