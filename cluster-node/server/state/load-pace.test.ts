import { expect, test } from 'vitest';
import { defaultSnapshotRule, SnapshotSchedule } from '../../kv/snapshot-schedule.ts';
import { SnapshotThrottle } from './load-pace.ts';

const STEP_MS = 10;
const DISK_BYTES_PER_STEP = 640_000;

/**
 * Three nodes write a snapshot beside steady puts. Returns the megabytes that the first wrote in each 3 s, how many
 * snapshots fell due, and the time in which two or more nodes wrote at full speed.
 */
function write({ megabytes = 250, putsPerSecond = 4500, valueBytes = 300, loadMs = Infinity, isUrgent = false }) {
  const totalBytes = megabytes * 1e6;
  const machine = { appliedUpTo: 0, appliedBytes: 0 };
  const schedule = new SnapshotSchedule(defaultSnapshotRule);
  schedule.restore({ lastDueSlot: 0, bytesThen: totalBytes, bytesSince: 0 });
  const nodes = [0, 1, 2].map((nodesBefore) => {
    const turnAfterMs = (nodesBefore * totalBytes * STEP_MS) / DISK_BYTES_PER_STEP;
    const pace = { machine, totalBytes, turnAfterMs, isInTurn: false, isUrgent: () => isUrgent };
    return { throttle: new SnapshotThrottle(pace, 0), written: 0, busySteps: 0 };
  });
  const seen = { windows: [] as number[], due: 0, overlapMs: 0, tookMs: 0 };
  for (let nowMs = 0; nodes.some(({ written }) => written < totalBytes); nowMs += STEP_MS) {
    while (machine.appliedUpTo < (Math.min(nowMs, loadMs) * putsPerSecond) / 1000) {
      machine.appliedBytes += valueBytes;
      schedule.applied(++machine.appliedUpTo, valueBytes, totalBytes);
      seen.due += Number(schedule.isDue(machine.appliedUpTo, totalBytes));
    }
    for (const node of nodes) {
      const isWriting = node.written < totalBytes && !node.throttle.isAhead(node.written, nowMs);
      node.busySteps = isWriting ? node.busySteps + 1 : 0;
      if (isWriting) node.written += DISK_BYTES_PER_STEP;
    }
    const window = Math.floor(nowMs / 3000);
    if (nodes[0]?.busySteps) seen.windows[window] = (seen.windows[window] ?? 0) + DISK_BYTES_PER_STEP / 1e6;
    if (nodes.filter(({ busySteps }) => busySteps > 5).length > 1) seen.overlapMs += STEP_MS;
    seen.tookMs = nowMs;
  }
  return seen;
}

test("during many small puts, a snapshot is written at less than a tenth of the disk's speed", () => {
  expect(Math.max(...write({}).windows)).toBeLessThan(19);
});

test.for([
  { putsPerSecond: 600, valueBytes: 300 },
  { putsPerSecond: 30_000, valueBytes: 40 },
  { putsPerSecond: 30_000, valueBytes: 300 },
  { putsPerSecond: 3000, valueBytes: 4096 },
])('at $putsPerSecond puts of $valueBytes bytes, a snapshot ends in a minute, and before the next is due', (load) => {
  const { tookMs, due } = write(load);
  expect(tookMs).toBeLessThanOrEqual(61_000);
  expect(due).toBe(0);
});

test.for([
  { about: 'beside a light load', load: { putsPerSecond: 100 }, withinMs: 12_000 },
  { about: 'after a short burst', load: { loadMs: 1000 }, withinMs: 13_500 },
  { about: 'after a burst that ends in the second turn', load: { loadMs: 5000 }, withinMs: 17_500 },
  { about: 'after a long burst', load: { loadMs: 20_000 }, withinMs: 32_500 },
  { about: 'under load, if the snapshot is urgent', load: { isUrgent: true }, withinMs: 12_000 },
  { about: 'under load, if the snapshot is small', load: { megabytes: 15 }, withinMs: 750 },
])('$about, the nodes write their snapshots at full speed one after the other', ({ load, withinMs }) => {
  const { overlapMs, tookMs } = write(load);
  expect(overlapMs).toBe(0);
  expect(tookMs).toBeLessThan(withinMs);
});

test('bytes of a snapshot that were written at full speed while idle do not count against its write throttle once client load begins', () => {
  const machine = { appliedUpTo: 0, appliedBytes: 0 };
  const pace = { machine, totalBytes: 250e6, turnAfterMs: 0, isInTurn: true, isUrgent: () => false };
  const throttle = new SnapshotThrottle(pace, 0);
  expect(throttle.isAhead(100e6, 100)).toBe(false);
  machine.appliedUpTo = 1000;
  expect([throttle.isAhead(100.5e6, 110), throttle.isAhead(101e6, 110)]).toEqual([false, true]);
});
