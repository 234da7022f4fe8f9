import { expect, test } from 'vitest';
import { ProcessTree } from '../../run/costs/process-tree.ts';

type Row = [pid: number, parent: number, ticks: number];

/** The seconds of the tree of process 10, after each reading. */
function secondsAfter(...readings: Row[][]): number[] {
  const left = readings.map((rows) => rows.map(([pid, parent, ticks]) => ({ pid, parent, ticks })));
  const tree = new ProcessTree(10, () => left.shift() ?? []);
  return readings.map(() => tree.cpuSeconds());
}

const worker = (ticks: number): Row => [10, 2, ticks];

test("a process tree's CPU time counts only descendants, and counts a reaped child once", () => {
  const family: Row[] = [worker(100), [12, 11, 300], [11, 10, 200], [20, 2, 5000]];
  expect(secondsAfter(family, [worker(600)])).toEqual([6, 6]);
});

test("a process tree's CPU time includes an orphaned daemon and its children", () => {
  const started: Row[] = [worker(100), [11, 10, 100], [12, 11, 100]];
  const orphaned: Row[] = [worker(200), [12, 1, 300], [13, 12, 400]];
  expect(secondsAfter(started, orphaned, [worker(200)], [worker(300)])).toEqual([3, 9, 9, 10]);
});

test("a process tree's CPU time includes a child that its parent did not reap", () => {
  const family: Row[] = [worker(100), [11, 10, 100], [12, 11, 400]];
  expect(secondsAfter(family, [worker(200)], [worker(300)])).toEqual([6, 6, 7]);
});
