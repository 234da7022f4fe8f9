import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ProgressTimeout, type ProgressChecks } from './progress-timeout.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** How long a patience of 4 s lasts. */
async function lasts(
  signs: ProgressChecks = {},
  meanwhile: (patience: ProgressTimeout) => unknown = () => {},
): Promise<number | null> {
  const beganAtMs = Date.now();
  let lastedMs: number | null = null;
  meanwhile(new ProgressTimeout(4000, () => (lastedMs = Date.now() - beganAtMs), signs));
  await vi.runAllTimersAsync();
  return lastedMs;
}

it('an inactivity timeout fires when its limit has passed since the last progress, unless it is stopped', async () => {
  expect(await lasts()).toBe(4000);
  expect(await lasts({}, ({ progress }) => [3900, 7800, 11_250].map((ms) => setTimeout(progress, ms)))).toBe(15_250);
  expect(await lasts({}, ({ stop }) => setTimeout(stop, 3999))).toBeNull();
});

it('an inactivity timeout does not fire right after a stall of its own process', async () => {
  let stoodMs = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => Date.now() + stoodMs);
  expect(await lasts({}, () => setTimeout(() => (stoodMs = 60_000), 3500))).toBe(5000);
});

it('an inactivity timeout still fires in a process whose timers are always late', async () => {
  vi.spyOn(performance, 'now').mockImplementation(() => 10 * Date.now());
  expect(await lasts()).toBe(8000);
});

it('an inactivity timeout is extended by signs of life without progress, but only up to a maximum', async () => {
  expect(await lasts({ isSlow: () => true })).toBeCloseTo(80_000, -2);
  expect(await lasts({ measure: async () => Date.now() })).toBe(85_000);
});

it('an inactivity timeout is extended while a polled measure of progress grows', async () => {
  const figures = [5, 6, null, 7];
  expect(await lasts({ measure: async () => (figures.length > 0 ? (figures.shift() ?? null) : 7) })).toBe(8000);
});

it.each([async () => 5, () => Promise.reject(new Error('lost')), () => new Promise<never>(() => {})])(
  'a progress timeout is not extended by a measurement that is constant, fails or hangs: %#',
  async (measure) => expect(await lasts({ measure })).toBe(4000),
);
