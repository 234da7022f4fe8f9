import { expect, test } from 'vitest';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import type { PaxosCoreOptions } from './interface.ts';

/** Nothing is decided, because the followers do not hear the leader. Values that begin with "!" are urgent. */
function stalled(limits: Partial<PaxosCoreOptions>) {
  const cluster = new DiskCluster([1, 2, 3], { ...limits, isUrgent: (value) => value[0] === '!'.charCodeAt(0) });
  cluster.run(1500);
  const leader = cluster.establish();
  for (const member of [1, 2, 3]) cluster.cut.add(`${leader}-${member}`);
  const [first, second] = [1, 2, 3].filter((member) => member !== leader) as [number, number];
  return { cluster, leader, first, second };
}

test.for([{ maxUndecidedSlots: 8 }, { maxUndecidedBytes: 16 }])(
  'at the limit %j, a forwarding node and the leader still accept a bounded number of urgent proposals',
  (limits) => {
    const { cluster, leader, first, second } = stalled(limits);
    for (let sequence = 1; sequence <= 9; sequence++) cluster.propose(first, `a${sequence}`, sequence);
    cluster.propose(second, 'b1', 1);
    expect(cluster.status(leader).undecidedSlots).toBe(8);
    cluster.propose(first, '!1', 10);
    for (const sequence of [2, 3]) cluster.propose(second, `!${sequence}`, sequence);
    expect(cluster.status(leader).undecidedSlots).toBe(10);
    cluster.cut.clear();
    cluster.run(1500);
    expect(cluster.delivered(first).slice(8, 10)).toEqual(['!1', '!2']);
  },
);

test('an urgent proposal overtakes the writes that wait for room in the send window to the leader', () => {
  const { cluster, first } = stalled({ maxBatchBytes: 4096 });
  for (const [at, text] of ['a'.repeat(4096), 'b', '!'].entries()) cluster.propose(first, text, at + 1);
  expect(cluster.messagesOf(first, 'forward').map(({ request }) => request.sequence)).toEqual([1, 3]);
});

test('a few small proposals overtake much larger ones that wait for room in the send window to the leader', () => {
  const { cluster, first } = stalled({ maxBatchBytes: 4096 });
  for (const [at, text] of ['a'.repeat(10_000), 'b'.repeat(10_000), 'c', 'd', 'e'].entries())
    cluster.propose(first, text, at + 1);
  expect(cluster.messagesOf(first, 'forward').map(({ request }) => request.sequence)).toEqual([1, 3, 4]);
});
