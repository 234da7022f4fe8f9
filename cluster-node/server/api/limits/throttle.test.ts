import { expect, it } from 'vitest';
import { Throttle } from './throttle.ts';

function afterRequests(count: number) {
  const clock = { nowMs: 0 };
  const throttle = new Throttle({ intervalMs: 500, burst: 10, nowMs: () => clock.nowMs });
  for (let at = 0; at < count; at++) throttle.charge('10.0.0.7');
  return { clock, throttle };
}

it('the per-address throttle delays nothing while an address is within its allowed burst', () => {
  const { throttle } = afterRequests(10);
  expect(Array.from({ length: 1000 }, () => throttle.queue('10.0.0.7')).filter(Boolean)).toEqual([]);
});

it('the per-address throttle delays an address beyond its allowed burst by at most 5 s, and does not delay other addresses', () => {
  const { throttle } = afterRequests(11);
  const waits = Array.from({ length: 12 }, () => throttle.queue('10.0.0.7'));
  expect([waits.slice(0, 3), waits.slice(-2)]).toEqual([
    [500, 1000, 1500],
    [5000, 5000],
  ]);
  expect(throttle.queue('10.0.0.8')).toBe(0);
});

it('the per-address throttle stops delaying an address ten seconds after its flood has ended', () => {
  const { clock, throttle } = afterRequests(100_000);
  clock.nowMs = 10_000;
  expect(throttle.queue('10.0.0.7')).toBe(0);
});
