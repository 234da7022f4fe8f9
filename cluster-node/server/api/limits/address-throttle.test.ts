import { expect, it } from 'vitest';
import { AddressThrottle } from './address-throttle.ts';

function afterFailures(count: number) {
  const clock = { nowMs: 0 };
  const throttle = new AddressThrottle({ intervalMs: 500, burst: 10, nowMs: () => clock.nowMs });
  for (let at = 0; at < count; at++) throttle.charge('10.0.0.7');
  return { clock, throttle };
}

it('lets any number of clients log in beside a few failures', () => {
  const { throttle } = afterFailures(10);
  expect(Array.from({ length: 1000 }, () => throttle.queue('10.0.0.7').waitMs).filter(Boolean)).toEqual([]);
});

it('gives the logins of a failing address a queue, refuses those beyond, and spares other addresses', () => {
  const { throttle } = afterFailures(11);
  const turns = Array.from({ length: 12 }, () => throttle.queue('10.0.0.7'));
  expect(turns.slice(0, 3).map(({ waitMs }) => waitMs)).toEqual([500, 1000, 1500]);
  expect(turns.filter(({ mayTry }) => !mayTry)).toEqual([5000, 5000].map((waitMs) => ({ waitMs, mayTry: false })));
  expect(throttle.queue('10.0.0.8').waitMs).toBe(0);
});

it('forgives a flood ten seconds after its end', () => {
  const { clock, throttle } = afterFailures(100_000);
  clock.nowMs = 10_000;
  expect(throttle.queue('10.0.0.7')).toEqual({ waitMs: 0, mayTry: true });
});
