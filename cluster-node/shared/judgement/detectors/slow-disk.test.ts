import { expect, it } from 'vitest';
import { isWriteHanging, SlowDiskDetector } from './slow-disk.ts';

const calm = { spanMs: 999, fsyncP50Ms: 1, longestSyncMs: 2, longestPauseMs: 1, isDiskFull: 0 };
const seconds = {
  '.': calm,
  _: { ...calm, fsyncP50Ms: null, longestSyncMs: 0 },
  s: { ...calm, fsyncP50Ms: 80, longestSyncMs: 90 },
  S: { ...calm, longestSyncMs: 900 },
  p: { ...calm, longestSyncMs: 900, longestPauseMs: 890 },
  f: { ...calm, fsyncP50Ms: 80, isDiskFull: 1 },
};

/** One character for each second: `#` while the disk is reported as slow. */
function reported(course: string): string {
  const detector = new SlowDiskDetector();
  return course.replaceAll(/./g, (second) => {
    detector.take(seconds[second as keyof typeof seconds]);
    return detector.report.slowSyncMs === undefined ? '.' : '#';
  });
}

it.each([
  ['slow syncs after three seconds, until two fast seconds', 'ssss.s...', '..#####..'],
  ['no short spike', 'ss....S....ss', '.............'],
  ['stalls among fast syncs, and each further stall at once', 'SSSS...S...S', '..###..##..#'],
  ['an idle disk as it was, for 15 s', `sss${'_'.repeat(17)}`, `..${'#'.repeat(16)}..`],
  ['no idle disk after a single stall', 'SSSS___', '..###..'],
  ['no pause of the process, even if its sync ends a second later', 'pSpSpS', '......'],
  ['no full disk', 'ffff', '....'],
])('the slow disk detector reports %s', (_, course, expected) => {
  expect(reported(course)).toBe(expected);
});

it('the slow disk detector does not blame the disk for slow fsyncs that pauses of the process explain', () => {
  const detector = new SlowDiskDetector();
  const verdicts = [200, 10, 200].map((longestPauseMs) => detector.take({ ...seconds.s, longestPauseMs }));
  expect([verdicts, detector.report]).toEqual([[null, null, null], { slowSyncMs: 80, slowSyncPauseMs: 200 }]);
});

it('a disk counts as hanging during a very long write, and during a slow write that follows one', () => {
  expect([isWriteHanging(5000), isWriteHanging(900), isWriteHanging(900, 7000), isWriteHanging(1, 7000)]).toEqual([
    true,
    false,
    true,
    false,
  ]);
});
