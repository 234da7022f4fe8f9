import { expect, test } from 'vitest';
import { DiskCluster } from '../simulator/under-test/disk-cluster.ts';
import type { Input } from './interface.ts';

function idleLeader() {
  const cluster = new DiskCluster([1, 2, 3], { maxUndecidedSlots: 3 });
  cluster.run(1000);
  const origin = cluster.leader();
  /** The number of entries in each accept that leaves. */
  const step = (input: Input, isGathering: boolean) =>
    cluster.processes
      .get(origin)
      ?.core.step(input, cluster.nowMs, isGathering)
      .flatMap((effect) =>
        effect.kind === 'send' && effect.message.kind === 'accept' ? effect.message.entries.length : [],
      );
  return (sequence: number, isGathering: boolean) =>
    step({ kind: 'propose', request: { origin, boot: 1, sequence }, value: Buffer.from(`v${sequence}`) }, isGathering);
}

test('proposals that arrive together leave in one batch', () => {
  const propose = idleLeader();
  expect([propose(1, true), propose(2, true), propose(3, false)]).toEqual([[], [], [3, 3]]);
});

test('the batch leaves although its last proposal is refused', () => {
  const propose = idleLeader();
  for (const sequence of [1, 2, 3]) propose(sequence, true);
  expect(propose(4, false)).toEqual([3, 3]);
});
