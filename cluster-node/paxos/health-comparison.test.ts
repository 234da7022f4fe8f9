import { describe, expect, it } from 'vitest';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';

const WELL = { syncMs: 2, loopLagMs: 1, isDiskFull: false };

function led(): { cluster: DiskCluster; leader: number; others: [number, number] } {
  const cluster = new DiskCluster([1, 2, 3]);
  for (const member of [1, 2, 3]) cluster.give(member, { kind: 'health', health: WELL });
  cluster.run(1500);
  const leader = cluster.leader();
  return { cluster, leader, others: [1, 2, 3].filter((member) => member !== leader) as [number, number] };
}

const events = (cluster: DiskCluster, member: number) => cluster.effectsOf(member, 'event').map(({ event }) => event);

describe('a leader with a slow or full disk or an overloaded event loop', () => {
  it.each([
    ['slowDisk', { ...WELL, syncMs: 60 }],
    ['slowLoop', { ...WELL, loopLagMs: 300 }],
  ] as const)('transfers leadership to the healthiest voter after a lasting %s', (reason, health) => {
    const { cluster, leader, others } = led();
    const [worse, best] = others;
    cluster.give(worse, { kind: 'health', health: { ...WELL, syncMs: 3 } });
    cluster.give(leader, { kind: 'health', health });
    cluster.run(900);
    expect(cluster.leader()).toBe(leader);
    cluster.run(300);
    expect(cluster.leader()).toBe(best);
    expect(events(cluster, leader)).toContainEqual({ kind: 'handingOver', target: best, reason });
  });

  it('transfers leadership if its disk hangs and a decision needs its own vote', () => {
    const cluster = new DiskCluster([1, 2, 3, 4]);
    for (const member of [1, 2, 3, 4]) cluster.give(member, { kind: 'health', health: WELL });
    cluster.run(1500);
    const leader = cluster.leader();
    const [unheard, ...others] = [1, 2, 3, 4].filter((member) => member !== leader) as [number, number, number];
    cluster.cutBoth(leader, unheard);
    cluster.hanging.add(leader);
    cluster.propose(leader, 'a', 1);
    cluster.give(leader, { kind: 'health', health: { ...WELL, syncMs: 100 } });
    expect(cluster.delivered(others[0])).toEqual([]);
    cluster.run(1500);
    expect(others).toContain(cluster.leader());
    // Once from the old leader's followers, and perhaps once more from its origin: the state machine detects the
    // duplicate.
    for (const member of [unheard, ...others]) expect(cluster.delivered(member)[0]).toBe('a');
  });

  it('transfers leadership immediately if its disk is full, but never to a member with a full disk', () => {
    const { cluster, leader, others } = led();
    const [full, best] = others;
    cluster.give(full, { kind: 'health', health: { ...WELL, syncMs: 1, isDiskFull: true } });
    cluster.run(100);
    cluster.give(leader, { kind: 'health', health: { ...WELL, isDiskFull: true } });
    cluster.run(100);
    expect(cluster.leader()).toBe(best);
    cluster.give(best, { kind: 'transfer', target: full });
    expect(cluster.leader()).toBe(best);
  });

  it('tries another member immediately if its disk is full and the first target is cut off', () => {
    const { cluster, leader, others } = led();
    const [lost, other] = others;
    cluster.give(lost, { kind: 'health', health: { ...WELL, syncMs: 1 } });
    cluster.run(100);
    cluster.cutBoth(leader, lost);
    cluster.give(leader, { kind: 'health', health: { ...WELL, isDiskFull: true } });
    cluster.run(800);
    expect(events(cluster, leader)).toContainEqual({ kind: 'handingOver', target: lost, reason: 'diskFull' });
    expect(cluster.leader()).toBe(other);
  });

  it('keeps leading if the other voters are not noticeably faster, or have no measurements', () => {
    for (const [own, other] of [
      [60, 30],
      [15, 1],
      [60, 0],
    ] as const) {
      const { cluster, leader, others } = led();
      for (const member of others) cluster.give(member, { kind: 'health', health: { ...WELL, syncMs: other } });
      cluster.run(100);
      cluster.give(leader, { kind: 'health', health: { ...WELL, syncMs: own } });
      cluster.run(2000);
      expect(cluster.leader()).toBe(leader);
    }
  });

  it('keeps leading if its event loop lag is normal for a leader under load', () => {
    const { cluster, leader } = led();
    cluster.give(leader, { kind: 'health', health: { ...WELL, loopLagMs: 120 } });
    cluster.run(3000);
    expect(cluster.leader()).toBe(leader);
  });

  it('does not cause endless leadership transfers if each new leader becomes slow too', () => {
    const { cluster } = led();
    let changes = 0;
    for (let round = 0; round < 10; round++) {
      const leader = cluster.leader();
      for (const member of [1, 2, 3])
        cluster.give(member, { kind: 'health', health: { ...WELL, syncMs: member === leader ? 100 : 2 } });
      cluster.run(1500);
      if (cluster.leader() !== leader) changes += 1;
    }
    expect(changes).toBeGreaterThan(0);
    // Once per member in fifteen seconds: a member that handed over and regains leadership keeps it for twenty.
    expect(changes).toBeLessThanOrEqual(3);
  });
});

describe('a member with a slow or full disk or an overloaded event loop', () => {
  it('lets a healthy member win the election', () => {
    for (const impaired of [1, 2, 3]) {
      const cluster = new DiskCluster([1, 2, 3]);
      for (const member of [1, 2, 3])
        cluster.give(member, { kind: 'health', health: { ...WELL, isDiskFull: member === impaired } });
      cluster.run(2000);
      expect(cluster.leader()).not.toBe(impaired);
    }
  });
});
