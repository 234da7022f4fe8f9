import { expect, test } from 'vitest';
import { LocalReaderReporter } from './local-readers.ts';

function observe(hasWatchers: boolean) {
  const reports: boolean[] = [];
  const readers = new LocalReaderReporter({ hasWatchers: () => hasWatchers, report: (value) => reports.push(value) });
  return { readers, reports };
}

test('the first read is reported immediately, and counts for a few seconds', () => {
  const { readers, reports } = observe(false);
  readers.repeat(0);
  readers.onRead();
  readers.onRead();
  expect(reports.splice(0)).toEqual([false, true]);
  for (let nowMs = 2000; nowMs <= 10_000; nowMs += 2000) readers.repeat(nowMs);
  expect(reports).toEqual([true, true, true, false, false]);
});

test('a watcher counts for as long as it exists', () => {
  const { readers, reports } = observe(true);
  for (const nowMs of [0, 3_600_000]) readers.repeat(nowMs);
  expect(reports).toEqual([true, true]);
});
