import { expect, test } from 'vitest';
import { Random } from '../../shared/basics/random.ts';
import { type SlotApplyTime, SlotApplyTimes } from './slot-times.ts';

test.for([1, 2, 3])('the estimate of when a log slot was applied is never early, and little late (seed %i)', (seed) => {
  const random = new Random(seed);
  const times = new SlotApplyTimes();
  const given: SlotApplyTime[] = [];
  const nowMs = 10_000;
  for (let round = 0; round < 40; round++) {
    const slots = [random.integer(1, 100), random.integer(1, 100)];
    const marks = slots.map((slot) => ({ slot, atMs: 90 * slot + random.integer(0, 900) }));
    given.push(...marks);
    times.add(marks, nowMs);
  }
  times.forgetBelow(30);
  for (let slot = 30; slot <= 101; slot++) {
    const provenMs = Math.min(...given.filter((mark) => mark.slot >= slot).map(({ atMs }) => atMs));
    expect(times.of(slot)).toBeGreaterThanOrEqual(provenMs);
    expect(times.of(slot)).toBeLessThanOrEqual(provenMs + nowMs / 8);
  }
});
