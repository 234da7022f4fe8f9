import { expect, test } from 'vitest';
import { LeaseTable } from '../../kv/leases.ts';
import { LeaseClock } from './lease-clock.ts';

const FIRST_BALLOT = 1;

/** Checks four times a second, as a node does, and returns the times at which a lease expired. */
function ends(clock: LeaseClock, leases: LeaseTable, times: { from: number; to: number; ballot?: number }) {
  const found: [number, bigint][] = [];
  for (let nowMs = times.from; nowMs <= times.to; nowMs += 250)
    for (const { id } of clock.poll(leases, times.ballot ?? FIRST_BALLOT, nowMs)) {
      found.push([nowMs, id]);
      leases.remove(id);
    }
  return found;
}

test('a lease expires when its TTL has passed since the last renewal that the node saw', () => {
  const leases = new LeaseTable();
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

function leasesOf(...ttls: number[]): LeaseTable {
  const leases = new LeaseTable();
  for (const ttl of ttls) leases.grant({ id: BigInt(ttl), ttl, renewedAt: 10 });
  return leases;
}

test('a new leader keeps the elapsed lease time, and gives holders five seconds to reconnect', () => {
  const [clock, leases] = [new LeaseClock(), leasesOf(20, 60)];
  ends(clock, leases, { from: 0, to: 18_750 });
  expect(ends(clock, leases, { from: 19_000, to: 90_000, ballot: 2 })).toEqual([
    [24_000, 20n],
    [60_000, 60n],
  ]);
});

test('leases end although the leader changes every second', () => {
  const [clock, leases] = [new LeaseClock(), leasesOf(2, 6, 20)];
  const rounds = Array.from({ length: 60 }, (_, at) => ({ from: at * 1000, to: at * 1000 + 750, ballot: at + 1 }));
  expect(rounds.flatMap((round) => ends(clock, leases, round))).toEqual([
    [5000, 2n],
    [12_000, 6n],
    [30_000, 20n],
  ]);
});

test("time without a leader does not count towards a lease's TTL", () => {
  const [clock, leases] = [new LeaseClock(), leasesOf(20)];
  ends(clock, leases, { from: 0, to: 5000 });
  ends(clock, leases, { from: 5250, to: 99_750, ballot: 0 });
  expect(ends(clock, leases, { from: 100_000, to: 130_000 })).toEqual([[115_000, 20n]]);
});

test('the lease ages that a peer reports take effect at the next expiry check, and only for leases renewed up to the slots that they name', () => {
  const [teller, clock, leases] = [new LeaseClock(), new LeaseClock(), leasesOf(20)];
  ends(teller, new LeaseTable(), { from: 0, to: 750 });
  ends(teller, leasesOf(20), { from: 1000, to: 4000 });
  expect(teller.ages()).toEqual([[10, 3000]]);
  leases.grant({ id: 1n, ttl: 20, renewedAt: 11 });
  ends(clock, leases, { from: 0, to: 500 });
  clock.hear(teller.ages());
  expect(ends(clock, leases, { from: 750, to: 21_000 })).toEqual([
    [17_750, 20n],
    [20_000, 1n],
  ]);
});

test("a restarted node learns from a peer's short summary nearly all the time that each lease has aged, and never more", () => {
  const [clock, leases, restarted, copies] = [new LeaseClock(), new LeaseTable(), new LeaseClock(), new LeaseTable()];
  for (let at = 1; at <= 900; at++) {
    for (const table of [leases, copies]) table.grant({ id: BigInt(at), ttl: 1000, renewedAt: at });
    clock.poll(leases, FIRST_BALLOT, at * 500);
  }
  expect(clock.ages().length).toBeLessThan(150);
  restarted.poll(copies, FIRST_BALLOT, 0);
  restarted.hear(clock.ages());
  restarted.poll(copies, FIRST_BALLOT, 500);
  for (const copy of [...copies.all()].slice(0, -1)) {
    const used = (900 - copy.renewedAt) / 2;
    expect(restarted.secondsLeft(copy)).toBeGreaterThanOrEqual(Math.floor(1000 - used));
    expect(restarted.secondsLeft(copy)).toBeLessThanOrEqual(1000 - 0.93 * used);
  }
});

test("a stall of the node does not count towards a lease's TTL, because nobody could renew it", () => {
  const leases = new LeaseTable();
  const clock = new LeaseClock();
  leases.grant({ id: 1n, ttl: 3, renewedAt: 10 });
  expect(ends(clock, leases, { from: 0, to: 2000 })).toEqual([]);
  expect(ends(clock, leases, { from: 60_000, to: 70_000 })).toEqual([[60_500, 1n]]);
});

test('thousands of leases expire in bounded batches, and none is missed', () => {
  const leases = new LeaseTable();
  const clock = new LeaseClock();
  for (let id = 1; id <= 5000; id++) leases.grant({ id: BigInt(id), ttl: 1, renewedAt: id });
  const found: number[] = [];
  for (let nowMs = 0; nowMs < 2000; nowMs += 10) {
    const ended = clock.poll(leases, FIRST_BALLOT, nowMs);
    expect(ended.length).toBeLessThanOrEqual(1000);
    for (const { id } of ended) {
      leases.remove(id);
      found.push(nowMs);
    }
  }
  expect(found).toHaveLength(5000);
  expect(found[0]).toBeGreaterThanOrEqual(1000);
});

test('after a node was overloaded, lease holders have five seconds to renew before their leases expire', () => {
  const [clock, leases] = [new LeaseClock(), leasesOf(15, 60)];
  ends(clock, leases, { from: 0, to: 14_000 });
  clock.beginGrace();
  expect(ends(clock, leases, { from: 14_250, to: 90_000 })).toEqual([
    [19_000, 15n],
    [60_000, 60n],
  ]);
});
