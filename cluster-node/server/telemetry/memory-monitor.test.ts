import { expect, test } from 'vitest';
import { MemoryMonitor } from './memory-monitor.ts';

const MIB = 2 ** 20;

function watching(quotaBytes?: number) {
  const limits = { heapBytes: 100_000_000, machineBytes: 1256 * MIB, takenBytes: 0 };
  const told: [boolean, string][] = [];
  const watch = new MemoryMonitor({ quotaBytes, onChange: (...change) => told.push(change) }, () => ({ ...limits }));
  let nowMs = 0;
  const isShortAt = (mebibytes: number) => {
    watch.poll({ keys: 10, versions: 700, heapBytes: 500, totalBytes: mebibytes * MIB }, (nowMs += 1000));
    return watch.isShort;
  };
  return { watch, limits, told, isShortAt };
}

test('a node refuses puts before its V8 heap is full, and accepts them again only well below that limit', () => {
  const { watch, told } = watching();
  for (const keys of [500_000, 690_000, 710_000, 690_000, 640_000, 690_000])
    watch.poll({ keys, versions: 800_000, heapBytes: keys * 100, totalBytes: keys * 200 }, 0);
  expect(told).toEqual([
    [
      true,
      expect.stringMatching(/holds 800000 versions of 710000 keys, and puts are refused.*heap.*etcdctl compaction/),
    ],
    [false, 'the data fits within the quota again'],
  ]);
  expect(watch.quotaBytes).toBe(140_000_000);
});

test.for([undefined, 4096 * MIB])('host memory caps the database size, with a quota of %s', (quotaBytes) => {
  expect([690, 710].map(watching(quotaBytes).isShortAt)).toEqual([false, true]);
});

test('a node refuses puts above the database quota that the operator has set, until the data is well below it', () => {
  const { isShortAt, told } = watching(100 * MIB);
  expect([100, 101, 94, 92].map(isShortAt)).toEqual([false, true, true, false]);
  expect(told[0]?.[1]).toContain('quota is 100 MiB');
});

test('the memory alarm is updated with current figures while memory stays short', () => {
  const { watch, told } = watching(MIB);
  for (const [nowMs, keys] of [
    [0, 9],
    [500, 8],
    [1000, 7],
  ] as const)
    watch.poll({ keys, versions: keys, heapBytes: 0, totalBytes: 2 * MIB }, nowMs);
  expect(told.map(([, text]) => /of (\d) keys/.exec(text)?.[1])).toEqual(['9', '7']);
});

test("memory that other processes use lowers a node's effective database quota, but never makes a small database refuse puts", () => {
  const { isShortAt, limits, told } = watching();
  expect(isShortAt(400)).toBe(false);
  limits.takenBytes = 500 * MIB;
  expect(isShortAt(400)).toBe(true);
  expect(told[0]?.[1]).toContain('can spare 350 MiB: it allows 1.2 GiB, and other processes use 500 MiB');
  limits.takenBytes = 1200 * MIB;
  expect(isShortAt(70)).toBe(false);
});

test("the database quota that a node reports ignores small changes in the host's free memory while the database is far below it", () => {
  const { watch, limits, isShortAt } = watching();
  const quotaAt = ([taken = 0, stored = 0]: number[]) => {
    limits.takenBytes = taken * MIB;
    isShortAt(stored);
    return Math.round((watch.quotaBytes ?? 0) / MIB);
  };
  expect(
    [
      [0, 10],
      [50, 10],
      [300, 10],
      [310, 400],
    ].map(quotaAt),
  ).toEqual([700, 700, 490, 483]);
});
