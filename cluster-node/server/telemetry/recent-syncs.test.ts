import { expect, it } from 'vitest';
import { RecentSyncs } from './recent-syncs.ts';

it.for([
  { took: [4000], slowMs: undefined },
  { took: [80, 80, 80], slowMs: undefined },
  { took: [1, 2000, 3000], slowMs: 2500 },
  { took: [2000, 3000, 1], slowMs: undefined },
])('syncs of $took ms give $slowMs', ({ took, slowMs }) => {
  const syncs = new RecentSyncs();
  for (const ms of took) syncs.record(ms);
  expect(syncs.slowMs).toBe(slowMs);
});
