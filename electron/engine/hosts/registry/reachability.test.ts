import { expect, it } from 'vitest';
import { nextReachability, type Reachability } from './reachability.ts';

const at = (state: Reachability['state'], sinceUnixMs: number): Reachability => ({
  state,
  sinceUnixMs,
  offeredKey: null,
  failure: null,
});

it('an unreachable host is still shown as unreachable during an SSH retry, but as connecting on a first attempt or with a corrected login', () => {
  const states = (['unreachable', 'unknown', 'authFailed', 'hostKeyUnknown'] as const).map(
    (before) => nextReachability(at(before, 1000), at('connecting', 2000)).state,
  );
  expect(states).toEqual(['unreachable', 'connecting', 'connecting', 'connecting']);
});

it('a host counts as unreachable since its first SSH failure, across all retries, and as reachable since it came back', () => {
  let seen = at('reachable', 1000);
  const since = (['unreachable', 'connecting', 'unreachable', 'connecting', 'reachable'] as const).map((state, n) => {
    const next = at(state, 2000 + n * 1000);
    seen = nextReachability(seen, next);
    return seen.sinceUnixMs;
  });
  expect(since).toEqual([2000, 2000, 2000, 2000, 6000]);
});
