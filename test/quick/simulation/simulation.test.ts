import { describe, expect, it, vi } from 'vitest';
import { Checker } from '../../simulation/checker.ts';
import { EventHeap } from '../../../cluster-node/programs/simulator/scheduler.ts';
import { CONTROLS } from '../../simulation/controls.ts';
import { SeedRunner } from '../../simulation/seeds.ts';
import { simulate } from '../../simulation/simulation.ts';

/** Small groups report a bug early, and let the mutation tests run only the groups that reach a mutant. */
const GROUP = 25;

/** Every second seed from `first` on, in groups. */
function groups(first: number, count: number): [first: number, last: number][] {
  const firsts = Array.from({ length: count / GROUP }, (_, at) => first + 2 * GROUP * at);
  return firsts.map((seed) => [seed, seed + 2 * (GROUP - 1)]);
}

/** Fails at the first violation. Returns how often each thing happened, since a history without faults proves little. */
function expectSafe([first, last]: [number, number]): Record<string, number> {
  const seen: Record<string, number> = {};
  for (let seed = first; seed <= last; seed += 2) {
    const { violation, faults, readsAnswered, acknowledged } = simulate(seed);
    expect(violation, `replay: npm run sim -- --seeds 1 --seed ${seed}`).toBeNull();
    const total = (...kinds: string[]) => kinds.reduce((sum, kind) => sum + (faults[kind] ?? 0), 0);
    const changes = total('addLearner', 'promote', 'remove', 'setQuorums');
    const losingAndChanging = Math.min(total('bitRot', 'lostWrite', 'lostDisk'), total('promote', 'remove'));
    for (const [kind, count] of Object.entries({ ...faults, readsAnswered, acknowledged, changes, losingAndChanging }))
      seen[kind] = (seen[kind] ?? 0) + count;
  }
  expect(seen['readsAnswered']).toBeGreaterThan(GROUP * 20);
  expect(seen['acknowledged']).toBeGreaterThan(GROUP * 20);
  for (const kind of ['readQuery', 'decidedBeforeLeader', 'oldPeerRelease'])
    expect(seen[kind], kind).toBeGreaterThan(0);
  return seen;
}

describe('the Paxos simulator', () => {
  it.for(groups(2, 600))('finds no violation in the election storms of the even seeds %i to %i', (seeds) => {
    const seen = expectSafe(seeds);
    expect(seen['ballotDuringSync']).toBeGreaterThan(GROUP);
    expect(seen['faultyInEarlyPage']).toBeGreaterThan(0);
  });

  it.for(groups(251, 175))('finds no violation in the odd seeds %i to %i', (seeds) => {
    expect(expectSafe(seeds)['changes']).toBeGreaterThan(0);
  });

  it('finds no violation in the odd seeds 101 to 249, in which disks lose data while members change', () => {
    const seen = expectSafe([101, 249]);
    expect(seen['changes']).toBeGreaterThan(25);
    expect(seen['losingAndChanging']).toBeGreaterThan(0);
    expect(seen['offeredSnapshot']).toBeGreaterThan(0);
    expect(seen['reservedSlot']).toBeGreaterThan(0);
    expect(seen['departure']).toBeGreaterThan(GROUP);
  });

  it.for([
    { seed: 77_960, only: [53], about: 'small values that overflow a link' },
    { seed: 85_555, only: [36, 39, 40, 43, 49, 55, 65], about: 'a read of a slot that the next leader drops' },
    { seed: 58_777, only: [18, 22, 39], about: 'long reports to two candidates that cannot hear each other' },
    { seed: 36_285, only: [2, 19, 34], about: 'two rivals that each lead for a moment' },
    { seed: 40_981, only: [0, 1, 2, 59, 60, 69, 86, 87], about: 'reads that wait for a leader with a backlog' },
    { seed: 200_806, only: [0, 1, 4, 6, 13, 17, 18, 28, 29, 36, 58, 61], about: 'a full disk under a stop entry' },
  ])('finds that the cluster makes progress again after $about', ({ seed, only }) => {
    expect(simulate(seed, { only, isPlain: true }).violation).toBeNull();
  });

  it('finds no violation while a leader drains thousands of writes from disconnected clients', () => {
    expect(simulate(5_002_729, { only: [] }).violation).toBeNull();
  });

  it("reports a liveness violation if the leader's backlog has writes that no client sent", () => {
    using _unsent = vi.spyOn(Checker.prototype, 'onWriteSent').mockReturnValue();
    expect(simulate(5_002_729, { only: [] }).violation?.invariant).toBe('liveness');
  });

  it.for([
    ['accepts below its promise', 4, 'entries are accepted only under the promised ballot', 'accepted under promise'],
    [
      'shares ballots with another member',
      3,
      'a node campaigns only with its own ballots',
      'a ballot is used in one life',
    ],
    ['prepares before durable', 1, 'a ballot is durable before it is used', 'durable before sent'],
    ['promises before durable', 1, 'a ballot is durable before it is used', 'durable before sent'],
    ['accepts before durable', 1, 'only durable entries are acknowledged', 'durable before sent'],
    ['counts itself before durable', 2, 'only durable entries are acknowledged', 'decided is chosen'],
    ['does not write down what it learned', 1, 'a decided value is in the log', 'durable before sent'],
    [
      'counts what is decided for a leader that it has left',
      27,
      'a node proposes and votes only under its promised ballot',
      'accepted is of this ballot',
    ],
  ] as const)(
    "catches a node that %s, both by the node's own assertion and with assertions off",
    ([name, seed, assertion, check]) => {
      const control = CONTROLS[name];
      expect(simulate(seed, { control, keepsAssertions: true }).violation?.invariant).toBe(assertion);
      expect(simulate(seed, { control }).violation?.invariant).toBe(check);
    },
  );

  it('gives the same history for the same seed, in another thread too, and another for another seed', async () => {
    const hashes = [1, 2, 3].map((seed) => simulate(seed).traceHash);
    expect([1, 2, 3].map((seed) => simulate(seed).traceHash)).toEqual(hashes);
    expect(new Set(hashes).size).toBe(3);
    const runner = new SeedRunner(2);
    try {
      const range = { firstSeed: 1, count: 3, forMs: null, control: null, maxFailures: 1 };
      const { outcomes } = await runner.run(range);
      expect(outcomes.map(({ traceHash }) => traceHash)).toEqual(hashes);
    } finally {
      await runner.close();
    }
  });

  it('runs events in order of time, then of scheduling', () => {
    const heap = new EventHeap();
    const ran: string[] = [];
    for (const [atMs, name] of [
      [5, 'c'],
      [1, 'a'],
      [5, 'd'],
      [3, 'b'],
      [9, 'e'],
    ] as const)
      heap.schedule(atMs, () => ran.push(name));
    for (let event = heap.pop(); event !== undefined; event = heap.pop()) event.run();
    expect(ran.join('')).toBe('abcde');
  });
});
