import { expect, it } from 'vitest';
import { SlowDiskDetector } from './recent-syncs.ts';

it.for([
  { took: [4000], slowMs: undefined },
  { took: [80, 80, 80], slowMs: undefined },
  { took: [1, 2000, 3000], slowMs: 2500 },
  { took: [2000, 3000, 1], slowMs: undefined },
])('syncs of $took ms give $slowMs', ({ took, slowMs }) => {
  const syncs = new SlowDiskDetector();
  for (const ms of took) syncs.record(ms);
  expect(syncs.slowMs).toBe(slowMs);
});

it('only pauses during the current slow syncs are reported', () => {
  const syncs = new SlowDiskDetector();
  for (const pauseMs of [700, 5]) {
    syncs.record(1);
    syncs.recordPause(9000, 0);
    syncs.record(2000);
    syncs.recordPause(pauseMs, 0);
    syncs.record(2000);
    expect(syncs.pauseMs).toBe(pauseMs);
  }
});

it('an old pause is forgotten although the syncs stay slow', () => {
  const syncs = new SlowDiskDetector();
  for (const tookMs of [2000, 2000]) syncs.record(tookMs);
  syncs.recordPause(700, 0);
  syncs.recordPause(1, 10_000);
  expect(syncs.pauseMs).toBe(700);
  syncs.recordPause(1, 20_000);
  expect(syncs.pauseMs).toBe(1);
});
