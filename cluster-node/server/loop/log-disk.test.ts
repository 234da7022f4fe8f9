import { pino } from 'pino';
import { expect, test } from 'vitest';
import { AlarmRegistry } from '../events/alarms.ts';
import { LogDiskMonitor } from './log-disk.ts';

function started(unsyncedBytes = 0) {
  const alarms = new AlarmRegistry({ record: () => undefined });
  const logger = pino({ level: 'silent' });
  return { alarms, disk: new LogDiskMonitor({ dataDir: '/data', storage: { unsyncedBytes }, alarms, logger }) };
}

test.for([
  { code: 'ENOSPC', kind: 'diskFull', isFull: true },
  { code: 'EMFILE', kind: 'outOfDescriptors', isFull: false },
])('$code on a log write raises the alarm $kind until the log resumes', ({ code, kind, isFull }) => {
  const { alarms, disk } = started();
  expect(disk.isFull).toBe(false);
  disk.onStalled(true, Object.assign(new Error(code), { code }));
  expect([disk.isFull, alarms.list()]).toMatchObject([isFull, [{ kind, lastError: `${code} (/data)` }]]);
  disk.onStalled(false, null);
  expect([disk.isFull, alarms.list()]).toEqual([false, []]);
});

test("a node's log disk counts as backlogged once more than 64 MiB of log records wait for an fsync", () => {
  expect([2 ** 26, 2 ** 26 + 1].map((bytes) => started(bytes).disk.isBacklogged)).toEqual([false, true]);
});
