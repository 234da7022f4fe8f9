/** Computes which slots are visible. The view can also stop between two slots. */

export const SLOT_WIDTH_PX = 14;
/** Free space after the newest slot, so that the end of the log is visible. */
const ROOM_SLOTS = 2;
/** Number of slots that stay visible on each side of the selected one. */
const MARGIN_SLOTS = 3;
/**
 * The requested range moves in steps of this size, and extends beyond the visible part by `MARGIN_ASKED` on both sides.
 */
const STEP_SLOTS = 64;
const MARGIN_ASKED = 64;

export interface SlotViewport {
  /** The leftmost slot. A fraction means that it is partly hidden. */
  readonly first: number;
  /** Number of slots that fit on the screen. */
  readonly visible: number;
}

/** Keeps the view within the log. */
export function clampSlotViewport({ first, visible }: SlotViewport, newest: number): number {
  return Math.max(1, Math.min(first, newest + ROOM_SLOTS - visible + 1));
}

/** Moves just far enough to show `slot`. If it is far away, centres it. */
export function scrollToSlot({ first, visible }: SlotViewport, slot: number): number {
  const margin = Math.min(MARGIN_SLOTS, visible / 4);
  const lowest = slot + margin + 1 - visible;
  const highest = slot - margin;
  if (first >= lowest && first <= highest) return first;
  const nearest = first < lowest ? lowest : highest;
  return Math.abs(nearest - first) < visible ? nearest : slot - Math.floor(visible / 2);
}

/** The slot to which a key leads. null: the key has no meaning here. */
export function slotAfterKeyPress(
  { key, shiftKey }: { readonly key: string; readonly shiftKey: boolean },
  at: { readonly slot: number; readonly visible: number; readonly begins: number; readonly newest: number },
): number | null {
  const page = Math.floor(at.visible);
  const steps: Record<string, number> = { ArrowLeft: -1, ArrowRight: 1, PageUp: -page, PageDown: page };
  const step = steps[key];
  if (step !== undefined) return Math.max(1, Math.min(at.slot + step * (shiftKey ? 10 : 1), at.newest));
  if (key === 'Home') return at.begins;
  return key === 'End' ? at.newest : null;
}

/** The range to request. It is larger than the visible part, so that small moves need no new request. */
export function slotRangeToFetch({ first, visible }: SlotViewport): {
  readonly fromSlot: number;
  readonly count: number;
} {
  const step = Math.floor(first / STEP_SLOTS) * STEP_SLOTS;
  const fromSlot = Math.max(1, step - MARGIN_ASKED);
  const upTo = step + STEP_SLOTS + Math.ceil(visible) + MARGIN_ASKED;
  return { fromSlot, count: Math.min(512, upTo - fromSlot) };
}
