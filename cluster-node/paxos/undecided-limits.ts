import { type PaxosCoreOptions, DEFAULT_MAX_UNDECIDED_BYTES } from './interface.ts';

/**
 * Urgent values may exceed the limits by this factor. The extra room must be larger than the largest value, because an
 * ordinary request can overshoot the byte limit by that much.
 */
const URGENT_RATIO = 1.25;

/** Whether a leader or an origin that holds this many undecided slots and bytes must refuse the value. */
export function exceedsUndecidedLimit(
  options: PaxosCoreOptions,
  slots: number,
  bytes: number,
  value?: Uint8Array,
): boolean {
  const { maxUndecidedSlots, maxUndecidedBytes = DEFAULT_MAX_UNDECIDED_BYTES } = options;
  if (slots < maxUndecidedSlots && bytes < maxUndecidedBytes) return false;
  if (value === undefined || !options.isUrgent?.(value)) return true;
  return slots >= URGENT_RATIO * maxUndecidedSlots || bytes >= URGENT_RATIO * maxUndecidedBytes;
}
