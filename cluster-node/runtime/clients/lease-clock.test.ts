import { expect, test } from 'vitest';
import { Leases } from '../../machine/leases.ts';
import { LeaseClock } from './lease-clock.ts';

const leads = () => true;
const follows = () => false;

/** Checks four times a second, as a node does, and returns the times at which a lease expired. */
function ends(clock: LeaseClock, leases: Leases, times: { readonly from: number; readonly to: number }) {
  const found: [number, bigint][] = [];
  for (let nowMs = times.from; nowMs <= times.to; nowMs += 250)
    for (const { id } of clock.look(leases, leads, nowMs)) {
      found.push([nowMs, id]);
      leases.remove(id);
    }
  return found;
}

test('a lease is over when its time has passed since the last renewal that was seen', () => {
  const leases = new Leases();
  const clock = new LeaseClock();
  leases.grant({ id: 1n, ttl: 2, renewedAt: 10 });
  leases.grant({ id: -2n, ttl: 5, renewedAt: 11 });
  expect(ends(clock, leases, { from: 1000, to: 2500 })).toEqual([]);
  leases.grant({ id: 3n, ttl: 9, renewedAt: 12 });
  expect(Array.from(leases.all(), (lease) => clock.secondsLeft(lease))).toEqual([0, 3, null]);
  leases.remove(3n);
  leases.renew(1n, 12);
  expect(ends(clock, leases, { from: 2750, to: 9000 })).toEqual([
    [4750, 1n],
    [6000, -2n],
  ]);
});

test('a node that begins to lead gives all of them their whole time again', () => {
  const leases = new Leases();
  const clock = new LeaseClock();
  leases.grant({ id: 1n, ttl: 2, renewedAt: 10 });
  clock.look(leases, follows, 0);
  clock.look(leases, follows, 1900);
  expect(ends(clock, leases, { from: 2000, to: 9000 })).toEqual([[4250, 1n]]);
});

test('time in which the node stood still does not count: nobody could renew them meanwhile', () => {
  const leases = new Leases();
  const clock = new LeaseClock();
  leases.grant({ id: 1n, ttl: 3, renewedAt: 10 });
  expect(ends(clock, leases, { from: 0, to: 2000 })).toEqual([]);
  expect(ends(clock, leases, { from: 60_000, to: 70_000 })).toEqual([[60_500, 1n]]);
});

test('many leases are looked at bit by bit, and each of them in its turn', () => {
  const leases = new Leases();
  const clock = new LeaseClock();
  for (let id = 1; id <= 5000; id++) leases.grant({ id: BigInt(id), ttl: 1, renewedAt: id });
  const found: number[] = [];
  for (let nowMs = 0; nowMs < 2000; nowMs += 10) {
    const ended = clock.look(leases, leads, nowMs);
    expect(ended.length).toBeLessThanOrEqual(1000);
    for (const { id } of ended) {
      leases.remove(id);
      found.push(nowMs);
    }
  }
  expect(found).toHaveLength(5000);
  expect(found[0]).toBeGreaterThanOrEqual(1000);
});
