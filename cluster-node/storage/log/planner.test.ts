import { expect, test } from 'vitest';
import { accepted, entry } from '../storage-under-test.ts';
import { type DiskCommand, type DiskCommandLane, SYNC_MARK_FILE, logSegmentPath } from './commands.ts';
import { LogEntryIndex } from './entry-index.ts';
import { emptyLogPosition, History, LogUnderTest, randomFrom, SEGMENT_BYTES } from './log-under-test.ts';
import { LogWritePlanner } from './planner.ts';

/** A log with one slot in each segment. */
function withSegments(count: number): LogUnderTest {
  const log = new LogUnderTest();
  for (let slot = 1; slot <= count; slot++) log.append(accepted(slot, 10, 'x'.repeat(5000)));
  log.stop();
  return log;
}

const next = (log: LogUnderTest, lane: DiskCommandLane) => log.planner.next(lane) as DiskCommand;

test.for([1, 2, 3, 4, 5, 6])(
  "however log appends and housekeeping writes interleave, the files hold what the log's write planner reports (seed %i)",
  (seed) => {
    const random = randomFrom(seed);
    const log = new LogUnderTest();
    const history = new History(random);
    const { planner } = log;
    const inFlight: Record<DiskCommandLane, DiskCommand | null> = { log: null, side: null };
    for (let step = 0; step < 300; step++) {
      if (random(2) === 0) history.step(log);
      if (random(3) === 0) planner.flush();
      if (random(8) === 0) planner.recordSynced();
      if (random(15) === 0)
        planner.trim({ snapshotSlot: log.decidedUpTo, keepFrom: log.decidedUpTo + 10 - random(40) });
      const lane = random(3) === 0 ? 'side' : 'log';
      const command = inFlight[lane];
      inFlight[lane] = planner.next(lane);
      if (command === null) continue;
      expect(inFlight[lane]).toBeNull();
      log.complete(command);
      const found = log.recover();
      expect([found.amnesia, ...found.damages, ...found.faulty, ...log.forgottenIn(found)]).toEqual([null]);
      expect(found.promised).toBeGreaterThanOrEqual(log.promised);
      expect([planner.syncedUpTo, planner.durableBase, log.index.decidedUpTo, planner.unsyncedRecords]).toEqual([
        found.position.nextNumber - 1,
        found.baseSlot,
        found.decidedUpTo,
        log.sequence - planner.durableUpTo,
      ]);
      const kept = [...log.accepted.values()].filter(({ slot }) => slot >= log.index.firstSlot);
      expect(kept.filter(({ slot, digest }) => log.entry(slot)?.digest !== digest)).toEqual([]);
    }
    expect(planner.segmentFiles.written).toBeGreaterThan(3);
  },
);

test('appended log records wait for a flush, share one disk write, and count as durable only when that write is done', () => {
  const log = new LogUnderTest();
  const { planner } = log;
  planner.flush();
  for (const slot of [1, 3]) {
    log.append(accepted(slot, 10, 'a'));
    log.append(accepted(slot + 1, 10, 'b'));
    planner.recordSynced();
    expect(planner.next('log')).toBeNull();
    planner.flush();
    const write = next(log, 'log');
    expect([planner.durableUpTo, planner.unsyncedRecords]).toEqual([slot - 1, 2]);
    expect(write).toHaveProperty('bytes.length', planner.unsyncedBytes);
    planner.recordSynced();
    log.complete(write);
    expect([planner.durableUpTo, planner.unsyncedBytes, planner.next('log')]).toEqual([slot + 1, 0, null]);
  }
});

test('confirming that the log is synced appends only one bookkeeping record, and updates the two copies in the sync marker file in turn', () => {
  const log = new LogUnderTest();
  log.append({ kind: 'promised', ballot: 10 });
  log.run();
  for (const offset of [4096, 0]) {
    log.planner.recordSynced();
    log.planner.recordSynced();
    const write = next(log, 'side');
    expect(write).toMatchObject({ file: SYNC_MARK_FILE, offset });
    log.complete(write);
    expect([log.planner.next('side'), log.planner.needsSyncRecord]).toEqual([null, offset > 0]);
    log.run();
  }
  log.planner.recordSynced();
  expect([log.planner.next('side'), log.planner.next('log'), log.planner.syncedUpTo]).toEqual([null, null, 3]);
});

test("a write in flight to the log's sync marker file does not count as done if that file is replaced meanwhile", () => {
  const log = withSegments(1);
  log.append({ kind: 'decided', upTo: 1 });
  log.run();
  log.planner.recordSynced();
  log.planner.onMarkReplaced(1);
  log.run();
  expect(log.planner.needsSyncRecord).toBe(true);
});

test('the next log segment file is created ahead of need, and a batch of records for it waits until it exists', () => {
  const log = new LogUnderTest();
  log.append(accepted(1, 10, 'x'.repeat(1500)));
  log.run();
  expect(log.planner.segmentFiles).toEqual({ first: 1, written: 1, ready: 1 });
  for (const slot of [2, 3]) log.append(accepted(slot, 10, 'x'.repeat(5000)));
  log.planner.flush();
  expect(log.planner.waitsForSegment).toBe(false);
  const write = next(log, 'log');
  expect(log.planner.waitsForSegment).toBe(false);
  log.complete(write);
  expect([log.planner.waitsForSegment, log.planner.next('log'), log.planner.waitsForSegment]).toEqual([
    true,
    null,
    true,
  ]);
  log.run();
  expect([log.planner.waitsForSegment, log.planner.segmentFiles]).toEqual([false, { first: 1, written: 2, ready: 3 }]);
});

test('a log value of any size up to the limit leaves room in its segment for the record that marks it decided, and a larger value is refused', () => {
  for (let bytes = 7500; bytes <= 7920; bytes += 7) {
    const log = new LogUnderTest();
    log.append(accepted(1, 10, 'a'));
    log.append(accepted(2, 10, 'x'.repeat(bytes)));
    log.append({ kind: 'decided', upTo: 2 });
    log.stop();
    expect(log.recover()).toMatchObject({ decidedUpTo: 2, damages: [] });
  }
  new LogUnderTest().append(accepted(1, 10, 'x'.repeat(7952)));
  expect(() => new LogUnderTest().append(accepted(1, 10, 'x'.repeat(7953)))).toThrow('fits no segment');
});

test('the log refuses a value that does not match its checksum, and a write batch size that is too large for the segment size', () => {
  expect(() => new LogUnderTest().append({ kind: 'accepted', entry: { ...entry(1, 10, 'a'), digest: 1 } })).toThrow(
    'digest',
  );
  const options = { position: emptyLogPosition(0), index: new LogEntryIndex(), segmentBytes: 4096, batchBytes: 1025 };
  expect(() => new LogWritePlanner(options)).toThrow(RangeError);
});

test.for([
  [2, 2, 2],
  [2, 9, 3],
  [4, 5, 4],
] as const)(
  'after a snapshot of slot %i, trimming the log below slot %i keeps the segments from number %i on, also after a restart',
  ([snapshotSlot, keepFrom, first]) => {
    for (const isRestarted of [false, true]) {
      const log = withSegments(4);
      if (isRestarted) log.restart(log.recover());
      log.planner.trim({ snapshotSlot, keepFrom });
      log.planner.trim({ snapshotSlot: 1, keepFrom: 1 });
      expect(log.planner.next('side')).toBeNull();
      log.stop();
      expect([log.onDisk()[0].segments[0], log.planner.segments[0]?.segment]).toEqual([first, first]);
      expect(log.recover().position).toMatchObject({
        baseSlot: snapshotSlot,
        keptFrom: Math.min(keepFrom, snapshotSlot + 1),
      });
    }
  },
);

test.for([{ kind: 'promised', ballot: 99 } as const, accepted(2, 99, 'b')])(
  'the log still recovers the ballot of a $kind record after the segment with that record was deleted',
  (record) => {
    const log = withSegments(1);
    log.append(record);
    log.append({ kind: 'decided', upTo: 1 });
    log.files.get(logSegmentPath(2))?.fill(0xee);
    const segment = log.planner.startNewLog();
    log.planner.dropBefore(segment, 2);
    expect([log.planner.hasDropped(segment), log.index.decidedUpTo]).toEqual([false, 2]);
    log.complete(log.run(2) as DiskCommand);
    expect(log.planner.hasDropped(segment)).toBe(false);
    const removal = next(log, 'side');
    expect([removal, log.planner.hasDropped(segment)]).toMatchObject([{ files: [logSegmentPath(1)] }, false]);
    log.complete(removal);
    log.planner.recordSynced();
    expect(log.planner.hasDropped(segment)).toBe(true);
    expect(log.recover()).toMatchObject({
      promised: 99,
      decidedUpTo: 2,
      damages: [],
      settle: { sizeBytes: SEGMENT_BYTES },
    });
  },
);
