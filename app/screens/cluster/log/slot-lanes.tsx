/**
 * Part of the log: slots from left to right, one lane per node. Only the visible slots are rendered. A log of millions
 * of slots is wider than browsers can scroll, so wheel, drag and keys move the view instead.
 */
import { type KeyboardEvent, memo, type PointerEvent, useEffect, useEffectEvent, useRef } from 'react';
import { formatBallot } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import { pluralizeWithCommas } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { AcceptorView, SlotRow, SlotRows } from '../../../../electron/contract/monitoring/slots.ts';
import { cn } from '../../../ui/class-names.ts';
import { nodeColour } from '../../../ui/node-colour.ts';
import { formatCount } from '../../../words/format.ts';
import { slotMarkOf, slotMarkLabels } from './mark.ts';
import { SlotVerdictMark, slotVerdictLabels, SlotMark } from './slot-mark.tsx';
import { SLOT_WIDTH_PX, type SlotViewport, slotAfterKeyPress } from './slot-view.ts';

const RULER_SLOTS = 10;
/** Pixel positions are relative to a nearby slot, because browsers cannot lay out the width of a whole log. */
const BASE_SLOTS = 4096;
/** A shorter drag counts as a click. */
const DRAG_PX = 4;

interface LanesProps {
  readonly view: SlotViewport;
  readonly rows: SlotRows;
  /** The first slot of the log. */
  readonly begins: number;
  readonly newest: number;
  readonly chosen: number | null;
  readonly onMove: (bySlots: number) => void;
  readonly onChoose: (slot: number) => void;
}

export function SlotLanes({ view, rows, begins, newest, chosen, onMove, onChoose }: LanesProps) {
  const surface = useRef<HTMLDivElement>(null);
  useWheel(surface, onMove);
  const drag = useDrag(onMove, onChoose);
  const onKey = (event: KeyboardEvent) => {
    const slot = chosen ?? Math.floor(view.first + view.visible / 2);
    const next = slotAfterKeyPress(event, { slot, visible: view.visible, begins, newest });
    if (next === null) return;
    event.preventDefault();
    onChoose(next);
  };
  const from = Math.max(1, Math.floor(view.first));
  const upTo = Math.min(newest, Math.ceil(view.first + view.visible));
  const slots = Array.from({ length: Math.max(0, upTo - from + 1) }, (_, at) => from + at);
  const firstRead = rows.rows[0]?.slot ?? 0;
  const base = Math.floor(from / BASE_SLOTS) * BASE_SLOTS;
  const leftPx = (slot: number) => (slot - base) * SLOT_WIDTH_PX;
  const rowOf = (slot: number) => rows.rows[slot - firstRead] ?? null;
  return (
    <div
      ref={surface}
      // oxlint-disable-next-line jsx-a11y/prefer-tag-over-role -- a select cannot show graphics, and renders all options
      role="listbox"
      aria-label="Slots"
      aria-orientation="horizontal"
      aria-activedescendant={chosen !== null && slots.includes(chosen) ? slotOptionId(chosen) : undefined}
      tabIndex={0}
      onKeyDown={onKey}
      {...drag}
      className="relative touch-none overflow-hidden select-none"
      style={{ height: 40 + rows.acceptors.length * 36 }}
      data-testid="slot-lanes"
    >
      <div
        className="absolute inset-0 will-change-transform"
        style={{ transform: `translateX(${-leftPx(view.first)}px)` }}
      >
        <Ruler slots={slots} leftPx={leftPx} />
        <div className="absolute inset-x-0 top-5 bottom-0">
          {slots.map((slot) => (
            <SlotColumn
              key={slot}
              slot={slot}
              leftPx={leftPx(slot)}
              row={rowOf(slot)}
              acceptors={rows.acceptors}
              isChosen={slot === chosen}
            />
          ))}
        </div>
        {rows.acceptors.map((acceptor, lane) => (
          <BallotLabels
            key={acceptor.nodeId}
            acceptor={acceptor}
            lane={lane}
            rows={slots.map(rowOf)}
            leftPx={(slot) => leftPx(Math.max(slot, view.first))}
          />
        ))}
      </div>
      {rows.acceptors.map((acceptor, lane) => (
        <EmptyLane key={acceptor.nodeId} acceptor={acceptor} lane={lane} from={from} />
      ))}
    </div>
  );
}

/** Explains an empty lane: the node's log ends earlier, or the node does not answer. */
function EmptyLane({ acceptor, lane, from }: { acceptor: AcceptorView; lane: number; from: number }) {
  const { frontiers } = acceptor;
  const missing = frontiers === null ? null : from - frontiers.acceptedUpTo;
  if (missing !== null && missing <= 0) return null;
  return (
    <span
      aria-hidden
      className="pointer-events-none absolute left-2 rounded-sm bg-panel px-1.5 text-xs text-dim"
      style={{ top: 40 + lane * 36 + 17 }}
    >
      {missing === null && 'does not respond'}
      {missing !== null &&
        (missing === from ? 'empty' : `← its log ends ${pluralizeWithCommas(missing, 'slot')} earlier`)}
    </span>
  );
}

type LeftPx = (slot: number) => number;

function Ruler({ slots, leftPx }: { slots: readonly number[]; leftPx: LeftPx }) {
  return slots
    .filter((slot) => slot % RULER_SLOTS === 0)
    .map((slot) => (
      <span
        key={slot}
        aria-hidden
        className="absolute top-0 border-l border-edge pl-1 text-2xs leading-4 text-faint"
        style={{ left: leftPx(slot) }}
      >
        {formatCount(slot)}
      </span>
    ));
}

/** Shows the ballot where it changes, and at the left edge. */
function BallotLabels(props: {
  acceptor: AcceptorView;
  lane: number;
  rows: readonly (SlotRow | null)[];
  leftPx: LeftPx;
}) {
  const { acceptor, lane, rows, leftPx } = props;
  let before: number | null = null;
  const begins: { slot: number; ballot: number }[] = [];
  for (const row of rows) {
    const cell = row?.cells[lane];
    if (cell?.state !== 'value' || cell.ballot === before) continue;
    before = cell.ballot;
    begins.push({ slot: cell.slot, ballot: cell.ballot });
  }
  return begins.map(({ slot, ballot }) => (
    <span
      key={slot}
      aria-hidden
      className="pointer-events-none absolute pl-0.5 font-mono text-2xs leading-4 text-dim"
      style={{ left: leftPx(slot), top: 40 + lane * 36 }}
      data-testid={`ballot-${acceptor.name}`}
    >
      {formatBallot(ballot)}
    </span>
  ));
}

/** Moves the log by wheel: horizontally, and vertically too, because most mice have only that wheel. */
function useWheel(surface: React.RefObject<HTMLElement | null>, onMove: (bySlots: number) => void): void {
  const move = useEffectEvent(onMove);
  useEffect(() => {
    const element = surface.current;
    const onWheel = (event: WheelEvent) => {
      if (event.ctrlKey) return;
      event.preventDefault();
      const delta = Math.abs(event.deltaX) > Math.abs(event.deltaY) ? event.deltaX : event.deltaY;
      const pixels = event.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? delta : delta * SLOT_WIDTH_PX * 3;
      move(pixels / SLOT_WIDTH_PX);
    };
    // React's wheel listeners are passive, so they cannot prevent the page from scrolling.
    element?.addEventListener('wheel', onWheel, { passive: false });
    return () => element?.removeEventListener('wheel', onWheel);
  }, [surface]);
}

/** Moves the log by dragging. A click selects a slot. */
function useDrag(onMove: (bySlots: number) => void, onChoose: (slot: number) => void) {
  const held = useRef<{ x: number; isDragged: boolean } | null>(null);
  return {
    onPointerDown: (event: PointerEvent) => {
      if (event.button === 0) held.current = { x: event.clientX, isDragged: false };
    },
    onPointerMove: (event: PointerEvent<HTMLElement>) => {
      const from = held.current;
      if (from === null || (!from.isDragged && Math.abs(event.clientX - from.x) < DRAG_PX)) return;
      event.currentTarget.setPointerCapture(event.pointerId);
      onMove((from.x - event.clientX) / SLOT_WIDTH_PX);
      held.current = { x: event.clientX, isDragged: true };
    },
    onPointerUp: (event: PointerEvent) => {
      const wasDragged = held.current?.isDragged;
      held.current = null;
      const slot = (event.target as Element).closest('[data-slot]')?.getAttribute('data-slot');
      if (wasDragged === false && slot != null) onChoose(Number(slot));
    },
    onPointerCancel: () => {
      held.current = null;
    },
  };
}

/** The DOM id of a slot's column. */
const slotOptionId = (slot: number) => `slot-${slot}`;

const SlotColumn = memo(function SlotColumn(props: {
  slot: number;
  leftPx: number;
  /** null: not read yet. */
  row: SlotRow | null;
  acceptors: readonly AcceptorView[];
  isChosen: boolean;
}) {
  const { slot, row, acceptors, isChosen } = props;
  return (
    // oxlint-disable-next-line jsx-a11y/interactive-supports-focus -- the list has the focus and names the active option
    <div
      // oxlint-disable-next-line jsx-a11y/prefer-tag-over-role -- see the list
      role="option"
      id={slotOptionId(slot)}
      aria-selected={isChosen}
      aria-label={inWords(props)}
      data-slot={slot}
      className={cn(
        'absolute inset-y-0 rounded-[3px]',
        isChosen ? 'bg-accentwash ring-2 ring-accent' : 'hover:bg-raise',
      )}
      style={{ left: props.leftPx, width: SLOT_WIDTH_PX }}
    >
      <span className="flex h-5 items-center justify-center">
        {row && <SlotVerdictMark state={row.judgement.state} />}
      </span>
      {acceptors.map((acceptor, at) => {
        const cell = row?.cells[at];
        return (
          <span key={acceptor.nodeId} className="flex h-9 items-end justify-center pb-0.5">
            <span className="flex h-4 w-full items-center justify-center">
              {cell && <SlotMark kind={slotMarkOf(cell, acceptor)} colour={nodeColour(acceptor.memberSlot)} />}
            </span>
          </span>
        );
      })}
    </div>
  );
});

function inWords({ slot, row, acceptors }: Parameters<typeof SlotColumn>[0]): string {
  if (row === null) return `Slot ${formatCount(slot)}: loading`;
  const copies = acceptors.flatMap((acceptor, at) => {
    const cell = row.cells[at];
    return cell === undefined ? [] : [`${acceptor.name} ${slotMarkLabels[slotMarkOf(cell, acceptor)]}`];
  });
  return `Slot ${formatCount(slot)}, ${slotVerdictLabels[row.judgement.state]}: ${copies.join(', ')}`;
}
