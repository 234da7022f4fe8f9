import { expect, it } from 'vitest';
import { type SlowDiskSyncs, slowSyncFieldOf, nextSlowDiskSyncs } from './slow-syncs.ts';

function after(...medians: readonly (number | null)[]): number | undefined {
  let syncs: SlowDiskSyncs | null = null;
  for (const p50Ms of medians) syncs = nextSlowDiskSyncs(syncs, { p50Ms, p99Ms: p50Ms, count: p50Ms === null ? 0 : 1 });
  return slowSyncFieldOf(syncs).slowSyncMs;
}

it('calls a disk slow after three slow samples in a row, and until a fast one', () => {
  expect([after(80, 90), after(80, 2, 90, 80), after(80, 90, 70), after(80, 90, 70, 2)]).toEqual([
    undefined,
    undefined,
    70,
    undefined,
  ]);
});

it('passes over samples in which no sync ended, but not for ever', () => {
  expect(after(1500, null, 1500, null, 1500, null)).toBe(1500);
  expect(after(80, 90, 70, ...Array.from({ length: 16 }, () => null))).toBeUndefined();
});
