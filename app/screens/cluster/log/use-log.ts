/** The visible part of a cluster's log, its rows, and the newest slot. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { useEffect, useRef, useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { SlotRows } from '../../../../electron/contract/monitoring/slots.ts';
import { useElementWidth } from '../../../charts/use-width.ts';
import { engineCalls, debouncedQuery } from '../../../state/calls.ts';
import { useLastNonNull } from '../../../ui/use-last.ts';
import { slotRangeToFetch, clampSlotViewport, scrollToSlot, SLOT_WIDTH_PX, type SlotViewport } from './slot-view.ts';

interface ShownLog extends ShownSlots {
  readonly view: MovingView;
  /** The highest known slot with a value. 1 if the log is empty. */
  readonly newest: number;
  /** Ref callback for the element that has the log's width. */
  readonly measure: (element: HTMLDivElement) => () => void;
}

export function usePaxosLog(cluster: ClusterView, chosen: number | null): ShownLog {
  const [widthPx, measure] = useElementWidth(0);
  const [newest, setNewest] = useState(() => newestSeen(cluster));
  const view = useView(widthPx / SLOT_WIDTH_PX, newest, chosen);
  // While following, only the visible slots are requested, because they all change each time.
  const asked = view.follows ? { fromSlot: null, count: Math.max(1, Math.ceil(view.visible)) } : slotRangeToFetch(view);
  const { rows, failure } = useSlots(cluster.clusterId, asked.fromSlot, widthPx === 0 ? 0 : asked.count);
  const read = rows === null ? null : newestRead(rows);
  // While following, the view ends at the last slot that was read, not at newer ones that are only known from samples.
  const known = view.follows && read !== null ? read : Math.max(newest, newestSeen(cluster), read ?? 1);
  if (known !== newest) setNewest(known);
  return { view, rows, failure, newest, measure };
}

function newestSeen({ nodes }: ClusterView): number {
  return Math.max(1, ...nodes.map(({ sample }) => sample?.acceptedUpTo ?? 0));
}

/** null: no node answered. */
function newestRead({ acceptors }: SlotRows): number | null {
  const heads = acceptors.flatMap(({ frontiers }) => frontiers?.acceptedUpTo ?? []);
  return heads.length === 0 ? null : Math.max(1, ...heads);
}

/** Waits before a request, so that quick scrolling requests only its final position. */
const SETTLE_MS = 40;
const AGAIN_MS = 2000;
const AGAIN_AT_HEAD_MS = 600;

interface ShownSlots {
  /** The latest answer. It may still be for the previous range. */
  readonly rows: SlotRows | null;
  /** The failure of the latest request. null: it succeeded. */
  readonly failure: Error | null;
}

/** Requests the visible rows of the log, repeatedly while they are shown. `fromSlot` null: the newest slots. */
function useSlots(clusterId: string, fromSlot: number | null, count: number): ShownSlots {
  const options = engineCalls.slots.window.queryOptions({
    input: count < 1 ? skipToken : { clusterId, fromSlot, count },
    refetchInterval: fromSlot === null ? AGAIN_AT_HEAD_MS : AGAIN_MS,
  });
  const { data = null, error } = useQuery(debouncedQuery(SETTLE_MS, options));
  return { rows: useLastNonNull(data), failure: error };
}

interface MovingView extends SlotViewport {
  readonly follows: boolean;
  readonly move: (bySlots: number) => void;
  /** Makes `first` the leftmost slot. */
  readonly goTo: (first: number) => void;
  /** Scrolls so that the slot is visible. */
  readonly show: (slot: number) => void;
  readonly follow: (on: boolean) => void;
}

/**
 * The position of the view: a fixed place in the log, or its growing end. `newest`: the highest slot with a value. When
 * `chosen` changes, the view scrolls to it.
 */
function useView(visible: number, newest: number, chosen: number | null): MovingView {
  /** null: follows the end of the log. */
  const [place, setPlace] = useState<number | null>(chosen);
  const first = clampSlotViewport({ first: place ?? Number.POSITIVE_INFINITY, visible }, newest);
  const now = useRef(first);
  const shownFor = useRef<number | null>(null);
  const isOpened = useRef(false);
  useEffect(() => {
    now.current = first;
  }, [first]);
  useEffect(() => {
    if (visible === 0) return;
    const isOpening = !isOpened.current;
    isOpened.current = true;
    if (chosen === null || shownFor.current === chosen) return;
    shownFor.current = chosen;
    setPlace(isOpening ? chosen - Math.floor(visible / 2) : scrollToSlot({ first: now.current, visible }, chosen));
  }, [chosen, visible]);
  return {
    first,
    visible,
    follows: place === null,
    move: (bySlots) =>
      setPlace((before) => clampSlotViewport({ first: (before ?? now.current) + bySlots, visible }, newest)),
    goTo: (slot) => setPlace(clampSlotViewport({ first: slot, visible }, newest)),
    show: (slot) => setPlace(scrollToSlot({ first: now.current, visible }, slot)),
    follow: (on) => setPlace(on ? null : now.current),
  };
}
