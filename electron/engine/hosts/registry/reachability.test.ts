import { expect, it } from 'vitest';
import { nextReachability, type Reachability } from './reachability.ts';

const at = (state: Reachability['state'], sinceUnixMs: number): Reachability => ({
  state,
  sinceUnixMs,
  offeredKey: null,
  failure: null,
});

it('keeps a host unreachable during a retry, but waits for a first attempt and for a corrected login', () => {
  const states = (['unreachable', 'unknown', 'authFailed', 'hostKeyUnknown'] as const).map(
    (before) => nextReachability(at(before, 1000), at('connecting', 2000)).state,
  );
  expect(states).toEqual(['unreachable', 'connecting', 'connecting', 'connecting']);
});

it('counts the time without a host over all attempts, and the time with it from when it came back', () => {
  let seen = at('reachable', 1000);
  const since = (['unreachable', 'connecting', 'unreachable', 'connecting', 'reachable'] as const).map((state, n) => {
    const next = at(state, 2000 + n * 1000);
    seen = nextReachability(seen, next);
    return seen.sinceUnixMs;
  });
  expect(since).toEqual([2000, 2000, 2000, 2000, 6000]);
});
