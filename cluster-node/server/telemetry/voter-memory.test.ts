import { expect, test } from 'vitest';
import type { MemoryRoom } from '../../shared/contract/cluster/store-memory.ts';
import { VoterMemory } from './voter-memory.ts';

const room = (spareBytes: number): MemoryRoom => ({ spareBytes, capacityBytes: 1000 });

function setUp(voters = [1, 2, 3]) {
  const sent: [number, number][] = [];
  const connected = new Set([2, 3, 4]);
  const memory = new VoterMemory({
    membership: { voters, slots: [1, 2, 3, 4], nameOf: (member) => `node-${member}` },
    self: 1,
    isConnected: (member) => connected.has(member),
    send: (to, { spareBytes }) => sent.push([to, spareBytes]),
  });
  return { memory, sent, connected };
}

test.for<[string, Record<number, number>, number, [string, number] | null]>([
  ['nothing before a report', {}, 0, null],
  ['the smallest voter', { 2: 500, 3: 200 }, 0, ['node-3', 200]],
  ['no learner', { 2: 500, 4: 200 }, 0, ['node-2', 500]],
  ['a voter that the database has filled', { 2: 500, 3: 200 }, 210, ['node-3', 200]],
  ['no single voter whose memory another program has taken', { 2: 500, 3: 60 }, 210, ['node-2', 500]],
  ['but a majority of such voters', { 2: 70, 3: 60 }, 210, ['node-3', 60]],
])("the cluster's memory limit is set by %s", ([, spare, heldBytes, limit]) => {
  const { memory } = setUp();
  for (const [member, bytes] of Object.entries(spare)) memory.hear(Number(member), room(bytes));
  memory.exchange(room(900), heldBytes, 0);
  expect(memory.limit && [memory.limit.name, memory.limit.bytes]).toEqual(limit);
});

test("a disconnected voter still limits the cluster's database size, by its total memory capacity instead of its last free memory", () => {
  const { memory, connected } = setUp();
  memory.hear(3, { ...room(100), capacityBytes: 200 });
  connected.delete(3);
  memory.exchange(room(900), 0, 3_600_000);
  expect(memory.limit?.bytes).toBe(200);
});

test('a node reports its spare memory to a peer after a notable change, on a new connection, or after five seconds', () => {
  const { memory, sent, connected } = setUp();
  const sentAt = (nowMs: number, spareBytes: number) => {
    memory.exchange(room(spareBytes), 0, nowMs);
    return sent.splice(0).map(([to]) => to);
  };
  expect([sentAt(0, 900), sentAt(1000, 901), sentAt(2000, 800)]).toEqual([[2, 3, 4], [], [2, 3, 4]]);
  connected.delete(3);
  expect(sentAt(3000, 800)).toEqual([]);
  connected.add(3);
  expect([sentAt(4000, 800), sentAt(7000, 800)]).toEqual([[3], [2, 4]]);
});
