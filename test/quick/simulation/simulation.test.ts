import { describe, expect, it } from 'vitest';
import { EventHeap } from '../../../cluster-node/simulator/event-heap.ts';
import { SeedRunner } from '../../simulation/seeds.ts';
import { simulate } from '../../simulation/simulation.ts';

const SEEDS = 80;
/** Some seeds from here on have disks that lose data while members change. */
const FIRST_SEED = 121;

describe('the simulator', () => {
  it(`finds no violation in ${SEEDS} seeds, in some of which disks lose things while members change`, () => {
    let losingAndChanging = 0;
    let changes = 0;
    let reads = 0;
    let offers = 0;
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      const { violation, faults, readsAnswered } = simulate(seed);
      expect(violation, `replay: npm run sim -- --seeds 1 --seed ${seed}`).toBeNull();
      const {
        bitRot = 0,
        lostWrite = 0,
        lostDisk = 0,
        addLearner = 0,
        promote = 0,
        remove = 0,
        setQuorums = 0,
      } = faults;
      changes += addLearner + promote + remove + setQuorums;
      reads += readsAnswered;
      offers += faults['offeredSnapshot'] ?? 0;
      if (bitRot + lostWrite + lostDisk > 0 && promote + remove > 0) losingAndChanging += 1;
    }
    expect(losingAndChanging).toBeGreaterThan(0);
    // Histories in which nothing changes would prove nothing.
    expect(changes).toBeGreaterThan(SEEDS / 2);
    expect(reads).toBeGreaterThan(SEEDS * 20);
    expect(offers).toBeGreaterThan(0);
  });

  it.for([
    { seed: 77_960, only: [53], about: 'small values that overflow a link' },
    { seed: 85_555, only: [36, 39, 40, 43, 49, 55, 65], about: 'a read of a slot that the next leader drops' },
    { seed: 58_777, only: [18, 22, 39], about: 'long reports to two candidates that cannot hear each other' },
    { seed: 36_285, only: [2, 19, 34], about: 'two rivals that each lead for a moment' },
    { seed: 40_981, only: [0, 1, 2, 59, 60, 69, 86, 87], about: 'reads that wait for a leader with a backlog' },
    { seed: 200_806, only: [0, 1, 4, 6, 13, 17, 18, 28, 29, 36, 58, 61], about: 'a full disk under a stop entry' },
  ])('sees the cluster come back after $about', ({ seed, only }) => {
    expect(simulate(seed, { only, hasHints: false }).violation).toBeNull();
  });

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
