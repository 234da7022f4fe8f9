import { expect, test } from 'vitest';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import type { PaxosCoreInput } from './interface.ts';

function idleLeader() {
  const cluster = new DiskCluster([1, 2, 3], { maxUndecidedSlots: 3 });
  cluster.run(1000);
  const origin = cluster.establish();
  /** The number of entries in each accept that leaves. */
  const step = (input: PaxosCoreInput, isGathering: boolean) =>
    cluster.processes
      .get(origin)
      ?.core.step(input, cluster.nowMs, isGathering)
      .flatMap((effect) =>
        effect.kind === 'send' && effect.message.kind === 'accept' ? effect.message.entries.length : [],
      );
  return (sequence: number, isGathering: boolean) =>
    step({ kind: 'propose', request: { origin, boot: 1, sequence }, value: Buffer.from(`v${sequence}`) }, isGathering);
}

test('proposals that arrive together are sent in one batch', () => {
  const propose = idleLeader();
  expect([propose(1, true), propose(2, true), propose(3, false)]).toEqual([[], [], [3, 3]]);
});

test('a leader sends a batch of proposals even if it refuses the last proposal that arrived with them', () => {
  const propose = idleLeader();
  for (const sequence of [1, 2, 3]) propose(sequence, true);
  expect(propose(4, false)).toEqual([3, 3]);
});

test.each([
  ['small values for near followers wait for the decision', 3, 1, [1, 2]],
  ['distant followers get overlapping batches', 0, 1, [1, 1, 1]],
  ['large values do not wait', 3, 40_000, [1, 1, 1]],
])('a leader batches proposals by follower latency and value size: %s', (_, nearMs, bytes, batches) => {
  const cluster = new DiskCluster([1, 2, 3], { nearMs, maxBatchBytes: 1e6 });
  cluster.run(1000);
  const leader = cluster.establish();
  const followers = [1, 2, 3].filter((member) => member !== leader);
  for (const member of followers) cluster.hanging.add(member);
  cluster.effects.length = 0;
  for (const sequence of [1, 2, 3]) cluster.propose(leader, String(sequence).repeat(bytes), sequence);
  cluster.hanging.clear();
  cluster.run(50);
  const sent = cluster
    .effectsOf(leader, 'send')
    .flatMap(({ to, message }) => (to === followers[0] && message.kind === 'accept' && message.entries.length) || []);
  expect([sent, cluster.delivered(leader).length]).toEqual([batches, 3]);
});
