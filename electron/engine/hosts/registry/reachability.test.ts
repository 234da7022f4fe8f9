import { expect, it } from 'vitest';
import { type Reachability, sinceWhen } from './reachability.ts';

const at = (state: Reachability['state'], sinceUnixMs: number): Reachability => ({
  state,
  sinceUnixMs,
  offeredKey: null,
  failure: null,
});

it('counts the time without a host over all attempts, and the time with it from when it came back', () => {
  let seen = at('reachable', 1000);
  const since = (['unreachable', 'connecting', 'unreachable', 'connecting', 'reachable'] as const).map((state, n) => {
    const next = at(state, 2000 + n * 1000);
    seen = { ...next, sinceUnixMs: sinceWhen(seen, next) };
    return seen.sinceUnixMs;
  });
  expect(since).toEqual([2000, 2000, 2000, 2000, 6000]);
});
