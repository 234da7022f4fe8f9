import { expect, test } from 'vitest';
import { LogRateLimiter } from './line-limit.ts';

test('the log rate limiter passes a fixed number of lines per window, and counts the dropped lines', () => {
  let now = 0;
  const limit = new LogRateLimiter({ atMost: 2, perMs: 1000, now: () => now });
  expect([limit.next(), limit.next(), limit.next(), limit.next()]).toEqual([0, 0, null, null]);
  now = 999;
  expect(limit.next()).toBeNull();
  now = 1000;
  expect([limit.next(), limit.next(), limit.next()]).toEqual([3, 0, null]);
});
