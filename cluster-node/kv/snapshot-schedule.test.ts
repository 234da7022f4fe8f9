import { expect, test } from 'vitest';
import { KeyValueMachine } from './machine.ts';
import { defaultSnapshotRule, SnapshotSchedule } from './snapshot-schedule.ts';

/** The slots of the snapshots, in units of 1,024, and the bytes that they write for each put. */
function snapshotsOf(puts: { slots: number; valueBytes: number }) {
  const schedule = new SnapshotSchedule(defaultSnapshotRule);
  const due: number[] = [];
  let writtenBytes = 0;
  for (let slot = 1; slot <= puts.slots; slot++) {
    const storedBytes = slot * (puts.valueBytes + 62);
    schedule.applied(slot, puts.valueBytes + 40, storedBytes);
    if (!schedule.isDue(slot, storedBytes)) continue;
    due.push(slot / 1024);
    writtenBytes += storedBytes;
  }
  return { due, bytesPerPut: writtenBytes / puts.slots, state: schedule.state };
}

test('many small log entries cause snapshots in addition to the size-based ones, less often as the state machine grows', () => {
  const { due, state } = snapshotsOf({ slots: 550_000, valueBytes: 16 });
  expect(due).toEqual([128, 256, 384, 512]);
  // Earlier releases compare this state, and know nothing of these snapshots.
  expect(state).toEqual({ lastDueSlot: 0, bytesThen: 0, bytesSince: 550_000 * 56 });
});

test('larger log entries cause no snapshots beyond the size-based ones, so the snapshot cost per put stays bounded', () => {
  const { due, bytesPerPut } = snapshotsOf({ slots: 2_000_000, valueBytes: 256 });
  expect(due.slice(0, 5)).toEqual([111, 222, 342, 526, 809]);
  expect(bytesPerPut).toBeLessThan(3 * (256 + 62));
});

/** The slots of the snapshots among 2,000 entries of 10 MiB. */
function afterLargeEntries(storedMib: (slot: number) => number, restartsAt = 0): number[] {
  let schedule = new SnapshotSchedule(defaultSnapshotRule);
  const due: number[] = [];
  for (let slot = 1; slot <= 2000; slot++) {
    schedule.applied(slot, 10 * 2 ** 20, storedMib(slot) * 2 ** 20);
    if (schedule.isDue(slot, storedMib(slot) * 2 ** 20)) due.push(slot);
    if (slot !== restartsAt) continue;
    const { state } = schedule;
    schedule = new SnapshotSchedule(defaultSnapshotRule);
    schedule.restore(state);
  }
  return due;
}

test('with very large log entries, a snapshot is taken whenever the log has grown by 256 MiB, or by the size of the state machine', () => {
  expect(afterLargeEntries(() => 20).slice(0, 4)).toEqual([26, 52, 77, 103]);
  expect(afterLargeEntries(() => 3000)).toEqual([410, 820, 1024, 1434, 1844]);
  // The log of a machine that keeps all its history is no larger than the machine.
  expect(afterLargeEntries((slot) => 10 * slot + 1)).toEqual([1024]);
});

test('a node that starts from a snapshot taken between the regular ones takes its later snapshots at the same slots as the other nodes', () => {
  expect(afterLargeEntries(() => 20, 52)).toEqual(afterLargeEntries(() => 20));
});

test('only a small state machine gets extra snapshots between the regular ones, and a smaller one gets them more often', () => {
  const schedule = new SnapshotSchedule(defaultSnapshotRule);
  const extrasAt = (mib: number) =>
    Array.from({ length: 70 }, (_, at) => at).filter((at) => schedule.isExtraDue(at * 1024, mib * 2 ** 20));
  expect([1, 8, 16, 17].map(extrasAt)).toEqual([[16, 32, 48, 64], [32, 64], [64], []]);
});

test('the state machine reports separately whether a regular snapshot or an extra one in between is due', () => {
  const machine = new KeyValueMachine({ ...defaultSnapshotRule, maxSlots: 20 * 1024 });
  const due = { scheduled: [] as number[], extra: [] as number[] };
  for (let slot = 1; slot <= 21 * 1024; slot++) {
    machine.apply(slot, new Uint8Array(0));
    if (machine.isSnapshotDue) due.scheduled.push(slot / 1024);
    if (machine.isExtraSnapshotDue) due.extra.push(slot / 1024);
  }
  expect(due).toEqual({ scheduled: [20], extra: [16] });
});
