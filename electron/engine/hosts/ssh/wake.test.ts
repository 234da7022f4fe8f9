import { expect, it } from 'vitest';
import { WAKE_POLL_MS, WakeMonitor } from './wake.ts';

function watched() {
  const world = { monotonic: 1000, wall: 50_000, addresses: ['10.0.0.1', 'fe80::1'] };
  const watch = new WakeMonitor({
    monotonicMs: () => world.monotonic,
    wallMs: () => world.wall,
    addresses: () => [...world.addresses],
  });
  const pass = (monotonicMs: number, wallMs = monotonicMs): boolean => {
    world.monotonic += monotonicMs;
    world.wall += wallMs;
    return watch.poll();
  };
  return { world, pass };
}

it('the detector of system sleep reports nothing if its timer fires on time or slightly late', () => {
  const { pass, world } = watched();
  expect([pass(WAKE_POLL_MS), pass(WAKE_POLL_MS * 2), pass(WAKE_POLL_MS)]).toEqual([false, false, false]);
  world.addresses.reverse();
  expect(pass(WAKE_POLL_MS)).toBe(false);
});

it('the detector of system sleep notices a jump in the wall clock or the monotonic clock, but ignores a clock that is set back', () => {
  const { pass } = watched();
  expect(pass(WAKE_POLL_MS, 600_000)).toBe(true);
  expect(pass(600_000)).toBe(true);
  expect(pass(WAKE_POLL_MS, -600_000)).toBe(false);
});

it("the detector of system sleep and network changes reports a change of this machine's network only once", () => {
  const { pass, world } = watched();
  world.addresses = ['192.168.1.7'];
  expect([pass(WAKE_POLL_MS), pass(WAKE_POLL_MS)]).toEqual([true, false]);
});
