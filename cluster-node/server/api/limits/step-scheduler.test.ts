import { afterEach, expect, test, vi } from 'vitest';
import { scheduleWorkStep } from './step-scheduler.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

test('long reads get as much time in each event loop iteration as the other work took, up to a millisecond', () => {
  let nowMs = 0;
  const slices: (() => void)[] = [];
  vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  vi.stubGlobal('setImmediate', (run: () => void) => slices.push(run));
  for (let step = 0; step < 14; step++) scheduleWorkStep(() => (nowMs += 0.125));
  const tookMs = [0, 0.5, 30, 0].map((otherWorkMs) => {
    const beganMs = (nowMs += otherWorkMs);
    slices.shift()?.();
    return nowMs - beganMs;
  });
  expect([tookMs, slices]).toEqual([[0.125, 0.5, 1, 0.125], []]);
});
