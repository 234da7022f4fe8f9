import { expect, test } from 'vitest';
import { RecentNetworkPathProblems } from './link-problems.ts';

test('a peer link that connects again is no longer reported as losing large packets', () => {
  const flaws = new RecentNetworkPathProblems();
  flaws.record(2, 'largePackets', 0);
  flaws.record(2, 'corrupted', 0);
  flaws.record(3, 'largePackets', 9000);
  flaws.onConnected(2);
  expect(flaws.at(9000)).toMatchObject([{ flaw: 'corrupted' }, { memberSlot: 3 }]);
});
