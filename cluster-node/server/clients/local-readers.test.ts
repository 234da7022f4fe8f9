import { expect, test } from 'vitest';
import { LocalReaderReporter } from './local-readers.ts';

function observe(hasWatchers: boolean) {
  const reports: boolean[] = [];
  const readers = new LocalReaderReporter({ hasWatchers: () => hasWatchers, report: (value) => reports.push(value) });
  return { readers, reports };
}

test('a node reports that it has reading clients, which need decisions promptly, at its first read and for a few seconds afterwards', () => {
  const { readers, reports } = observe(false);
  readers.repeat(0);
  readers.onRead();
  readers.onRead();
  expect(reports.splice(0)).toEqual([false, true]);
  for (let nowMs = 2000; nowMs <= 10_000; nowMs += 2000) readers.repeat(nowMs);
  expect(reports).toEqual([true, true, true, false, false]);
});

test('a node reports that it has reading clients, which need decisions promptly, for as long as it has a watcher', () => {
  const { readers, reports } = observe(true);
  for (const nowMs of [0, 3_600_000]) readers.repeat(nowMs);
  expect(reports).toEqual([true, true]);
});
