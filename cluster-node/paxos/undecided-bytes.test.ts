import { describe, expect, it } from 'vitest';
import { crc32Of } from '../shared/basics/digest.ts';
import type { PaxosEntry } from '../shared/contract/cluster/peer.ts';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import { ReplicaLog } from './replica-log.ts';

const TEN = 'x'.repeat(10);

function led(): { cluster: DiskCluster; leader: number; others: [number, number] } {
  const cluster = new DiskCluster([1, 2, 3], { maxUndecidedBytes: 20 });
  cluster.run(1500);
  const leader = cluster.establish();
  return { cluster, leader, others: [1, 2, 3].filter((member) => member !== leader) as [number, number] };
}

const refused = (cluster: DiskCluster, member: number) =>
  cluster.effectsOf(member, 'refuse').map(({ request, reason }) => [request.sequence, reason]);

describe('the limit on the total size of proposed but undecided values', () => {
  it('applies at the node that a client writes to, and decided or abandoned values make room', () => {
    const { cluster, leader } = led();
    cluster.isolate(leader);
    for (const sequence of [1, 2, 3]) cluster.propose(leader, `${sequence}${TEN}`, sequence);
    expect(refused(cluster, leader)).toEqual([[3, 'busy']]);
    cluster.cut.clear();
    cluster.run(200);
    for (const sequence of [4, 5]) cluster.propose(leader, `${sequence}${TEN}`, sequence);
    expect(cluster.delivered(leader)).toEqual(['1', '2', '4', '5'].map((digit) => `${digit}${TEN}`));
    cluster.isolate(leader);
    for (const sequence of [6, 7]) cluster.propose(leader, `${sequence}${TEN}`, sequence);
    cluster.give(leader, { kind: 'abandon', request: { origin: leader, boot: 1, sequence: 6 } });
    cluster.propose(leader, `8${TEN}`, 8);
    expect(refused(cluster, leader)).toEqual([[3, 'busy']]);
  });

  it('applies at the leader to the writes of all nodes together, also across a change of leader', () => {
    const { cluster, leader, others } = led();
    const [first, second] = others;
    for (const other of others) cluster.cut.add(`${leader}-${other}`);
    cluster.propose(first, `1${TEN}`, 1);
    cluster.propose(second, `2${TEN}`, 2);
    expect(cluster.status(leader).undecidedSlots).toBe(2);
    cluster.propose(first, `3${TEN}`, 3);
    expect(cluster.status(leader).undecidedSlots).toBe(2);
    expect(cluster.messagesOf(leader, 'forwardRefused').map(({ reason }) => reason)).toEqual(['busy']);
    // The old leader steps down with two undecided values on its disk, and follows; then it leads again.
    cluster.run(3000);
    cluster.cut.clear();
    cluster.run(1500);
    cluster.give(cluster.leader(), { kind: 'transfer', target: leader });
    cluster.run(500);
    expect(cluster.leader()).toBe(leader);
    for (const sequence of [4, 5]) cluster.propose(leader, `${sequence}${TEN}`, sequence);
    cluster.run(500);
    const expected = ['1', '2', '3', '4', '5'].map((digit) => `${digit}${TEN}`);
    expect(new Set(cluster.delivered(leader))).toEqual(new Set(expected));
    expect(refused(cluster, leader)).toEqual([]);
  });
});

describe("a node's Paxos log", () => {
  const entry = (slot: number, ballot: number, bytes: number): PaxosEntry => {
    const value = new Uint8Array(bytes);
    return { slot, ballot, value, digest: crc32Of(value) };
  };

  it('tracks the total size of its undecided entries when entries are replaced, decided or skipped', () => {
    const recovered = { promised: 5, decidedUpTo: 2, accepted: [entry(3, 5, 100)], faulty: [] };
    const log = new ReplicaLog(recovered);
    expect(log.undecidedBytes).toBe(100);
    log.put(entry(3, 6, 40));
    log.put(entry(4, 6, 7));
    log.put(entry(6, 6, 1000));
    expect(log.undecidedBytes).toBe(1047);
    log.decide(3);
    expect(log.undecidedBytes).toBe(1007);
    log.skipTo(5, null);
    expect(log.undecidedBytes).toBe(1000);
    log.skipTo(6, null);
    expect(log.undecidedBytes).toBe(0);
  });
});
