import { expect, test } from 'vitest';
import { logSlotsToRetain } from './retained-slots.ts';

test.for([
  { entryBytes: 4096, firstSlot: 1, kept: 8192 },
  { entryBytes: 10 * 2 ** 20, firstSlot: 1, kept: 8 },
  { entryBytes: 10 * 2 ** 20, firstSlot: 19_961, kept: 10 },
  { entryBytes: 4096, firstSlot: 30_000, kept: 0 },
])('of log entries of $entryBytes bytes from slot $firstSlot on, $kept are kept', ({ entryBytes, firstSlot, kept }) => {
  const bytesBetween = (from: number, to: number) => (from < firstSlot ? 0 : (to - from) * entryBytes);
  expect(logSlotsToRetain({ firstSlot, bytesBetween }, 20_000)).toBe(kept);
});
