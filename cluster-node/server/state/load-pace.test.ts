import { expect, test } from 'vitest';
import { defaultSnapshotRule, SnapshotSchedule } from '../../kv/snapshot-schedule.ts';
import { SnapshotThrottle } from './load-pace.ts';

const STEP_MS = 10;
const DISK_BYTES_PER_STEP = 640_000;

/** Writes a snapshot beside steady puts. Returns the megabytes written in each 3 s, and how many snapshots fell due. */
function write({ megabytes = 250, putsPerSecond = 4500, valueBytes = 300, loadMs = Infinity }) {
  const totalBytes = megabytes * 1e6;
  const machine = { appliedUpTo: 0, appliedBytes: 0 };
  const schedule = new SnapshotSchedule(defaultSnapshotRule);
  schedule.restore({ lastDueSlot: 0, bytesThen: totalBytes, bytesSince: 0 });
  const pace = new SnapshotThrottle(machine, totalBytes, 0);
  const windows: number[] = [];
  let due = 0;
  for (let nowMs = 0, written = 0; written < totalBytes; nowMs += STEP_MS) {
    while (machine.appliedUpTo < (Math.min(nowMs, loadMs) * putsPerSecond) / 1000) {
      machine.appliedBytes += valueBytes;
      schedule.applied(++machine.appliedUpTo, valueBytes, totalBytes);
      due += Number(schedule.isDue(machine.appliedUpTo, totalBytes));
    }
    if (pace.isAhead(written, nowMs)) continue;
    written += DISK_BYTES_PER_STEP;
    const window = Math.floor(nowMs / 3000);
    windows[window] = (windows[window] ?? 0) + DISK_BYTES_PER_STEP / 1e6;
  }
  return { windows, due };
}

test('beside many small puts, it writes less than a tenth of what the disk allows', () => {
  expect(Math.max(...write({}).windows)).toBeLessThan(19);
});

test.for([
  { putsPerSecond: 600, valueBytes: 300 },
  { putsPerSecond: 30_000, valueBytes: 40 },
  { putsPerSecond: 30_000, valueBytes: 300 },
  { putsPerSecond: 3000, valueBytes: 4096 },
])('at $putsPerSecond puts of $valueBytes bytes, it ends within a minute, and before the next is due', (load) => {
  const { windows, due } = write(load);
  expect(windows.length).toBeLessThanOrEqual(20);
  expect(due).toBe(0);
});

test.for([
  { about: 'a light load', load: { putsPerSecond: 100 }, windows: 2 },
  { about: 'a load that ends', load: { loadMs: 1000 }, windows: 2 },
  { about: 'a small snapshot', load: { megabytes: 15, putsPerSecond: 600 }, windows: 1 },
])('$about causes no delay', ({ load, windows }) => {
  expect(write(load).windows).toHaveLength(windows);
});
