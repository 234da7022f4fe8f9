import { describe, expect, it } from 'vitest';
import { DiskCluster } from '../programs/simulator/under-test/disk-cluster.ts';
import { TICK_MS } from '../programs/simulator/under-test/stepped-cluster.ts';
import { PaxosCore } from './core.ts';
import { PAXOS_RULES, type PaxosRules } from './rules.ts';

/** A cluster in which one follower slept while the others decided 30 slots, of which they keep only the last five in the log. */
function slept(rules?: PaxosRules): { cluster: DiskCluster; sleeper: number; leader: number; other: number } {
  const cluster = new DiskCluster([1, 2, 3], { memorySlots: 2 }, rules);
  cluster.run(1000);
  const leader = cluster.leader();
  const [sleeper, other] = [1, 2, 3].filter((member) => member !== leader) as [number, number];
  cluster.isolate(sleeper);
  // Slot 1 holds the barrier.
  for (let i = 2; i <= 30; i++) cluster.propose(leader, `v${i}`, i);
  for (const member of [leader, other]) cluster.disk(member).snapshotSlot = 25;
  return { cluster, sleeper, leader, other };
}

const { configuration } = new DiskCluster([1, 2, 3]).status(1);

describe("a node that lags so far that no peer's log has the entries it needs", () => {
  it('fetches the snapshot once, and then catches up from the log', () => {
    const { cluster, sleeper, leader } = slept();
    cluster.cut.clear();
    cluster.run(2000);
    const fetches = cluster.effectsOf(sleeper, 'fetchSnapshot');
    expect(fetches).toHaveLength(1);
    expect(fetches[0]?.slot).toBe(25);
    expect(cluster.status(sleeper).behind).toContain('snapshot at slot 25');
    expect(cluster.delivered(sleeper)).toEqual([]);
    cluster.give(sleeper, { kind: 'snapshotInstalled', barrier: null, slot: 25, configuration });
    expect(cluster.status(sleeper)).toMatchObject({ decidedUpTo: 25, appliedUpTo: 25 });
    cluster.run(500);
    expect(cluster.delivered(sleeper)).toEqual(['v26', 'v27', 'v28', 'v29', 'v30']);
    cluster.propose(leader, 'after', 31);
    cluster.run(TICK_MS);
    expect(cluster.delivered(sleeper).at(-1)).toBe('after');
    expect(cluster.status(sleeper).behind).toBeNull();
  });

  it('asks for the entries after the snapshot without waiting for a tick', () => {
    const { cluster, sleeper, leader } = slept();
    cluster.cut.clear();
    cluster.run(1000);
    cluster.give(sleeper, { kind: 'snapshotInstalled', barrier: null, slot: 25, configuration, restFrom: leader });
    expect(cluster.delivered(sleeper)).toEqual(['v26', 'v27', 'v28', 'v29', 'v30']);
  });

  it('counts towards the quorum as soon as its snapshot is installed', () => {
    const { cluster, sleeper, leader, other } = slept();
    cluster.cut.clear();
    cluster.run(1000);
    cluster.isolate(other);
    cluster.propose(leader, 'with the sleeper', 31);
    expect(cluster.delivered(leader)).not.toContain('with the sleeper');
    cluster.give(sleeper, { kind: 'snapshotInstalled', barrier: null, slot: 25, configuration });
    cluster.run(500);
    expect(cluster.delivered(leader)).toContain('with the sleeper');
    expect(cluster.delivered(sleeper)).toContain('with the sleeper');
  });

  it('asks another peer if the first transfer fails', () => {
    const { cluster, sleeper } = slept();
    cluster.cut.clear();
    cluster.run(1000);
    const first = cluster.effectsOf(sleeper, 'fetchSnapshot')[0]?.from;
    cluster.give(sleeper, { kind: 'snapshotFailed', slot: 25 });
    cluster.run(500);
    const fetches = cluster.effectsOf(sleeper, 'fetchSnapshot');
    expect(fetches).toHaveLength(2);
    expect(fetches[1]?.from).not.toBe(first);
  });

  it('ignores a snapshot of slots that it has already decided', () => {
    const { cluster, leader } = slept();
    cluster.give(leader, { kind: 'snapshotInstalled', barrier: null, slot: 25, configuration });
    expect(cluster.status(leader)).toMatchObject({ decidedUpTo: 30, appliedUpTo: 30, role: 'leader' });
  });

  it('throws instead of executing slots twice if a broken rule lets it install an older snapshot', () => {
    const deliveredAfter = (rules: PaxosRules) => {
      const { cluster, other } = slept(rules);
      cluster.run(TICK_MS);
      cluster.give(other, { kind: 'snapshotInstalled', barrier: null, slot: 25, configuration });
      cluster.run(500);
      return cluster.delivered(other);
    };
    const once = Array.from({ length: 29 }, (_, at) => `v${at + 2}`);
    expect(deliveredAfter(PAXOS_RULES)).toEqual(once);
    expect(() => deliveredAfter({ ...PAXOS_RULES, mayInstall: () => true })).toThrow(
      'the decided slot never decreases',
    );
  });

  it('reports an unknown outcome for forwarded requests that the snapshot may contain, and keeps unsent requests', () => {
    const { cluster, sleeper } = slept();
    // It forwards one while it still believes in the leader, and cannot send the other anywhere.
    cluster.propose(sleeper, 'forwarded', 1);
    cluster.run(1000);
    cluster.propose(sleeper, 'kept', 2);
    cluster.give(sleeper, { kind: 'snapshotInstalled', barrier: null, slot: 25, configuration });
    expect(cluster.effectsOf(sleeper, 'lost').map(({ request }) => request.sequence)).toEqual([1]);
    cluster.cut.clear();
    cluster.run(1000);
    expect(cluster.delivered(sleeper)).toContain('kept');
    expect(cluster.effectsOf(sleeper, 'refuse')).toEqual([]);
  });
});

describe('a leader', () => {
  it('sends no entries from before the start of its log to a follower that is far behind', () => {
    const { cluster, sleeper, leader } = slept();
    cluster.effects.length = 0;
    cluster.cut.clear();
    cluster.run(2000);
    const lowest = (message: { entries: readonly { slot: number }[] }) => message.entries[0]?.slot ?? 31;
    const sent = cluster
      .effectsOf(leader, 'send')
      .filter(({ to }) => to === sleeper)
      .flatMap(({ message }) =>
        message.kind === 'accept' || message.kind === 'catchUpEntries' ? [lowest(message)] : [],
      );
    expect(Math.min(...sent)).toBe(31);
  });
});

describe('a node that starts', () => {
  const options = {
    self: 1,
    configuration,
    heartbeatMs: 50,
    electionTimeoutMs: 500,
    seed: 7,
    maxUndecidedSlots: 100,
    maxBatchBytes: 1024,
  };

  it('records in its log that all slots up to that of its snapshot are decided', () => {
    const core = new PaxosCore(options, { promised: 2051, decidedUpTo: 5, accepted: [], faulty: [] });
    const records = [0, 60, 120].map((nowMs) =>
      core.step({ kind: 'tick' }, nowMs).flatMap((effect) => (effect.kind === 'persist' ? [effect.record] : [])),
    );
    expect(records.flat()).toEqual([{ kind: 'decided', upTo: 5 }]);
  });
});
