import { expect, test } from 'vitest';
import { createTimeCorrector } from './record-files.ts';

const BOOT = 1_800_000_000_000;
const now = { unixMs: BOOT + 60_000, bootId: 'second', uptimeMs: 60_000 };

/** The host went down 20 s before `BOOT`. Each boot has one line, written by a clock that was ahead by this much. */
function secondsFromBoot(aheadMs: { readonly first: number; readonly second: number }): number[] {
  const stamps = [
    { unixMs: BOOT + 5000 + aheadMs.second, bootId: 'second', uptimeMs: 5000 },
    { unixMs: BOOT - 20_000 + aheadMs.first, bootId: 'first', uptimeMs: 900_000 },
  ];
  return stamps.map(createTimeCorrector(now)).map((unixMs) => (unixMs - BOOT) / 1000);
}

test.for([
  { first: 0, second: 0 },
  { first: 500_000, second: 500_000 },
  { first: -500_000, second: -500_000 },
  { first: 0, second: 7_200_000 },
  { first: 0, second: -1e12 },
])('recorded events keep their true time across a reboot, with a clock ahead by %j', (aheadMs) => {
  expect(secondsFromBoot(aheadMs)).toEqual([5, -20]);
});

test('a metric or event that a node recorded before a reboot is never dated after that reboot', () => {
  expect(secondsFromBoot({ first: 500_000, second: 0 })).toEqual([5, 0]);
});

test('a step of the system clock before a reboot does not shift the times of the metrics and events recorded during that boot', () => {
  const timeOf = createTimeCorrector(now);
  expect(timeOf({ unixMs: BOOT - 20_000, bootId: 'first', uptimeMs: 900_000 })).toBe(BOOT - 20_000);
  expect(timeOf({ unixMs: BOOT + 400_000, bootId: 'first', uptimeMs: 890_000 })).toBe(BOOT - 30_000);
});
