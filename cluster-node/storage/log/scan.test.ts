import { expect, test } from 'vitest';
import type { DurablePaxosRecord } from '../../paxos/interface.ts';
import { accepted, entry } from '../storage-under-test.ts';
import { WriteBatch } from './batch.ts';
import { logSegmentPath } from './commands.ts';
import { logDamageAlarms } from './damage.ts';
import { LogUnderTest, SEGMENT_BYTES } from './log-under-test.ts';
import { LOG_RECORD_HEADER_BYTES, type LogRecordHeader, logRecordBytes } from './record.ts';
import { readLogEntry, recoverLog } from './scan.ts';
import { lastBatchHeadRecord, scanSegmentInSteps, scanSegment } from './segment-scan.ts';

const promised = (ballot: number): DurablePaxosRecord => ({ kind: 'promised', ballot });
const decided = (upTo: number): DurablePaxosRecord => ({ kind: 'decided', upTo });
/** Two of these do not fit in one segment. */
const large = (slot: number) => [accepted(slot, 10, 'x'.repeat(5000)), decided(slot)];

/** The comments give the record numbers. Each batch begins with a head, and a clean stop adds head 18. */
const STORY = [
  [promised(10), accepted(1, 10, 'a'), accepted(2, 10, 'b')], // 2 to 4
  [accepted(3, 10, 'c'), decided(1)], // 6, 7
  [accepted(4, 10, 'd'), accepted(3, 20, 'C'), accepted(4, 20, 'D'), decided(3)], // 9 to 12
  [accepted(1, 10, 'a'), accepted(4, 20, 'D'), accepted(6, 20, 'f'), promised(30)], // 14 to 17
];

function written(batches: readonly DurablePaxosRecord[][], { isStopped = true } = {}) {
  const log = new LogUnderTest();
  for (const batch of batches) {
    for (const record of batch) log.append(record);
    log.run();
  }
  if (isStopped) log.stop();
  const [files, { salt }] = log.onDisk();
  const records: LogRecordHeader[] = [];
  for (const segment of files.segments)
    scanSegment(files.read(segment), {
      segment,
      salt,
      minNumber: 1,
      minLife: 1,
      onFound: (found) => found.kind === 'record' && records.push(found.header),
    });
  const at = (number: number) => records[number - 1] as LogRecordHeader;
  const bytesOf = (number: number) => {
    const { segment, offset, payloadBytes } = at(number);
    return files.read(segment).subarray(offset, offset + logRecordBytes(payloadBytes));
  };
  /** Damages a record's header, or the payload for a negative number. A second call undoes it. */
  const flip = (...numbers: number[]) => {
    for (const number of numbers) (bytesOf(Math.abs(number))[number > 0 ? 9 : LOG_RECORD_HEADER_BYTES] as number) ^= 1;
  };
  return { log, records, at, bytesOf, flip, salt, file: (segment: number) => files.read(segment) };
}

test.for([
  ['with repeated values', STORY],
  ['ending in a change of leader', STORY.slice(0, 3)],
] as const)('damage to any three records of a log %s never revives an older value or ballot', ([, story]) => {
  const { log, records, flip } = written(story);
  const spots = records.flatMap(({ number, payloadBytes }) => (payloadBytes > 0 ? [number, -number] : number));
  const sets = spots.flatMap((a, i) => [
    [a],
    ...spots.slice(0, i).flatMap((b, j) => [[a, b], ...spots.slice(0, j).map((c) => [a, b, c])]),
  ]);
  const promise = Math.max(...records.map(({ ballot }) => ballot));
  const wrong = sets.filter((damaged) => {
    flip(...damaged);
    const found = log.recover();
    const head = records.findLast(
      ({ kind, number }) => kind === 'head' && !damaged.some((spot) => Math.abs(spot) === number),
    );
    const isUnexplained = damaged.some((spot) => spot > (head?.number ?? 0));
    const isRight = isUnexplained
      ? found.amnesia !== null
      : found.amnesia === null && found.promised === promise && log.forgottenIn(found).length === 0;
    flip(...damaged);
    return !isRight;
  });
  expect(wrong.slice(0, 5)).toEqual([]);
});

test.for<[string, number[], Record<number, number | null>, number]>([
  ['promises and decided records', [2, 7, 12, 17], {}, 3],
  ['the only value of a slot', [4], { 2: 10 }, 1],
  ['the newer value of a slot', [10], { 3: 20 }, 2],
  ['replaced values', [6, 9], {}, 3],
  ['repeated values', [14, 15], {}, 3],
  ['the payloads of repeated values', [-14, -15], {}, 3],
  ['values in descending order', [-10, -4, 16], { 2: 10, 3: 20, 6: 20 }, 1],
  ['the payload of a head', [-8], {}, 3],
  ['a head between intact votes', [8], {}, 3],
  ['a value and its copy in the next head', [10, 13], { 2: null, 3: null, 5: null }, 1],
  ['a value and its copy, before newer values', [6, -8], { 2: null }, 1],
])('log recovery after losing %s marks exactly the affected slots as corrupt', ([, damaged, ballots, decidedUpTo]) => {
  const { log, flip } = written(STORY);
  flip(...damaged);
  const faulty = Object.entries(ballots).map(([slot, ballot]) => ({ slot: Number(slot), ballot }));
  const found = log.recover();
  expect(found).toMatchObject({ amnesia: null, promised: 30, faulty, decidedUpTo, knownDecidedUpTo: 3 });
  expect(found.accepted.map(({ slot }) => slot)).toEqual(
    [1, 2, 3, 4, 6].filter((slot) => slot > decidedUpTo && !(slot in ballots)),
  );
  expect(found.index.decidedUpTo).toBe(decidedUpTo);
  for (const { slot, ballot } of found.accepted) expect(found.index.undecidedBallot(slot)).toBe(ballot);
});

test('if log recovery cannot tell what a lost record held, it trusts only the slots that were decided before that record', () => {
  const { log, flip } = written(STORY);
  flip(10, -13, -18);
  expect(log.recover()).toMatchObject({
    amnesia: expect.stringContaining('record 10 is lost'),
    knownDecidedUpTo: 1,
    accepted: [],
  });
});

test('log recovery marks a decided slot without a record as corrupt, unless a snapshot covers it', () => {
  const { log, flip } = written([[accepted(1, 10, 'a'), accepted(4, 10, 'd'), decided(3)]]);
  flip(-2);
  expect(log.recover().faulty.map(({ slot }) => slot)).toEqual([1, 2, 3]);
  log.planner.trim({ snapshotSlot: 1, keepFrom: 1 });
  log.stop();
  expect(log.recover().faulty).toEqual([2, 3].map((slot) => ({ slot, ballot: null })));
  log.planner.trim({ snapshotSlot: 4, keepFrom: 1 });
  log.stop();
  expect(log.recover()).toMatchObject({ faulty: [], decidedUpTo: 4, knownDecidedUpTo: 4 });
});

test.for<[string, string, number, (story: ReturnType<typeof written>) => unknown]>([
  ['bitRot', 'the value of slot 2 is damaged', 4, ({ flip }) => flip(-4)],
  ['bitRot', 'a head record is damaged', 5, ({ flip }) => flip(-5)],
  ['bitRot', '72 bytes changed', 4, ({ flip }) => flip(4)],
  ['lostWrite', '72 bytes are zero', 4, ({ bytesOf }) => bytesOf(4).fill(0)],
  ['misdirectedWrite', '64 bytes hold a record', 7, ({ bytesOf }) => bytesOf(7).set(bytesOf(12))],
])('log damage of the kind %s is reported with its file and offset: %s', ([kind, text, recordNumber, damage]) => {
  const story = written(STORY);
  damage(story);
  const place = {
    file: logSegmentPath(1),
    offset: story.at(recordNumber).offset,
    endOffset: story.at(recordNumber + 1).offset,
  };
  const { damages } = story.log.recover();
  expect(damages).toEqual([{ kind, ...place, recordNumber, text: expect.stringContaining(text) }]);
  expect(logDamageAlarms(damages)).toEqual([{ kind: 'logDamaged', text: expect.stringContaining(text) }]);
});

test.for([15, -15])('log recovery drops a torn tail from its first damaged record (%i), with no alarm', (spot) => {
  const { log, flip, at } = written(STORY, { isStopped: false });
  flip(spot);
  const { offset } = at(15);
  const droppedBytes = at(17).offset + LOG_RECORD_HEADER_BYTES - offset;
  const found = log.recover();
  expect(found).toMatchObject({
    promised: 20,
    accepted: [entry(4, 20, 'D')],
    droppedBytes,
    damages: [{ kind: 'tornTail', offset, text: expect.stringContaining('before a crash') }],
    settle: { offset, zeroBytes: droppedBytes, remove: [] },
    position: { offset, nextNumber: 15, life: 2, headNumber: 13, votes: [{ number: 14 }] },
  });
  expect(logDamageAlarms(found.damages)).toEqual([]);
});

test('log recovery takes a later write, even a misplaced one, as proof that a damaged record had been synced, and needs no sync marker for that', () => {
  const { log, flip, at, bytesOf, file } = written(STORY, { isStopped: false });
  flip(10, 12);
  expect(log.recover()).toMatchObject({ promised: 30, faulty: [{ slot: 3, ballot: 20 }] });
  const later = bytesOf(16).slice();
  file(1).fill(0, at(10).offset).set(later, 4000);
  expect(log.recover().amnesia).toContain('record 12 was on disk once');
});

test('the first log write after a crash repeats the last promises and acceptances, so their ballots survive damage to the original records', () => {
  const { log, flip } = written(STORY, { isStopped: false });
  expect(log.recover().position.votes.map(({ number }) => number)).toEqual([14, 15, 16, 17]);
  log.restart(log.recover());
  log.stop();
  flip(16, 17);
  expect(log.recover()).toMatchObject({ promised: 30, faulty: [{ slot: 6, ballot: 20 }] });
});

test('a log record that recovery dropped as torn does not come back if the disk loses the zeros that were written over it', () => {
  const { log, flip, bytesOf } = written([[accepted(1, 10, 'a'), accepted(2, 10, 'b')]], { isStopped: false });
  const dropped = bytesOf(3).slice();
  flip(1);
  log.restart(log.recover());
  log.append(accepted(1, 20, 'A'));
  log.run();
  bytesOf(3).set(dropped);
  expect(log.recover().accepted).toEqual([entry(1, 20, 'A')]);
});

test('a log segment that recovery dropped as a torn tail does not come back if its bytes reappear', () => {
  const { log, file } = written([large(1), large(2)], { isStopped: false });
  const dropped = file(2).slice();
  file(2).fill(0, 0, 64);
  const torn = log.recover();
  expect(torn).toMatchObject({
    settle: { zeroBytes: 0, remove: [2, 3].map(logSegmentPath) },
    position: { readySegment: 1 },
  });
  expect(torn.droppedBytes).toBe(128 + 5064 + 64);
  log.restart(torn);
  log.run();
  log.planner.recordSynced();
  log.run();
  file(2).set(dropped);
  expect(log.recover()).toMatchObject({ decidedUpTo: 1, accepted: [] });
});

test('damage at the start or end of a log segment is reported once, with its kind', () => {
  const damagesAfter = (damage: (story: ReturnType<typeof written>) => unknown) => {
    const story = written([1, 2, 3].map(large));
    damage(story);
    const { damages, amnesia, droppedBytes } = story.log.recover();
    expect([amnesia, droppedBytes]).toEqual([null, 0]);
    return damages;
  };
  const shorten = (segment: number, bytes: number) =>
    damagesAfter(({ log, file }) => log.files.set(logSegmentPath(segment), file(segment).slice(0, bytes)));
  expect(damagesAfter(({ bytesOf }) => bytesOf(3).fill(0))).toMatchObject([
    { kind: 'lostWrite', file: logSegmentPath(1), offset: 5176, recordNumber: 3 },
  ]);
  expect(damagesAfter(({ flip }) => flip(3))).toMatchObject([{ kind: 'bitRot', recordNumber: 3 }]);
  expect(damagesAfter(({ file }) => file(1).fill(1, 8000))).toMatchObject([
    { kind: 'bitRot', file: logSegmentPath(1) },
  ]);
  expect(damagesAfter(({ file }) => file(2).set(file(3)))).toMatchObject([{ kind: 'misdirectedWrite' }]);
  for (const file of [1, 2].map(logSegmentPath))
    expect(damagesAfter(({ log }) => log.files.delete(file))).toMatchObject([
      { kind: 'missingSegment', file, text: 'the file is missing' },
    ]);
  expect(shorten(1, 5240)).toMatchObject([{ kind: 'shortSegment', offset: 5240 }]);
  expect(shorten(1, 3000)).toMatchObject([{ kind: 'bitRot', endOffset: 3000 }, { kind: 'shortSegment' }]);
  expect(shorten(3, 7000)).toMatchObject([{ kind: 'shortSegment' }]);
  expect(shorten(4, 100)).toEqual([]);
  expect(damagesAfter(({ log }) => log.files.set(logSegmentPath(9000), new Uint8Array(SEGMENT_BYTES)))).toEqual([]);
  expect(
    damagesAfter(({ log, file }) => log.files.set(logSegmentPath(1), Buffer.concat([file(1), Buffer.of(1)]))),
  ).toEqual([]);
});

test('garbage after the last record of a log segment does not make recovery drop the next segment as a torn tail', () => {
  const { log, file } = written([1, 2].map(large), { isStopped: false });
  file(1).fill(1, 8000);
  expect(log.recover()).toMatchObject({ decidedUpTo: 2, damages: [{ kind: 'bitRot', recordNumber: null }] });
});

test('log recovery keeps a preallocated segment file only if it is complete, and deletes segments that were already trimmed', () => {
  const { log, file } = written([1, 2, 3].map(large));
  const second = file(2);
  log.planner.trim({ snapshotSlot: 2, keepFrom: 3 });
  log.stop();
  log.files.set(logSegmentPath(2), second);
  expect(log.recover()).toMatchObject({
    damages: [],
    settle: { remove: [logSegmentPath(2)] },
    position: { readySegment: 4, segments: [{ segment: 3, acceptedUpTo: 3 }] },
  });
  log.files.set(logSegmentPath(4), new Uint8Array(100));
  expect(log.recover()).toMatchObject({
    settle: { remove: [2, 4].map(logSegmentPath) },
    position: { readySegment: 3 },
  });
});

test('recovery of a log without records resumes in its first segment, and a log without any segment file is refused', () => {
  const log = new LogUnderTest();
  log.files.set(logSegmentPath(2), new Uint8Array(SEGMENT_BYTES));
  expect(log.recover()).toMatchObject({
    amnesia: null,
    position: { segment: 1, votes: [] },
    settle: { file: logSegmentPath(1) },
  });
  for (const segment of [1, 2]) log.files.delete(logSegmentPath(segment));
  expect(log.recover().amnesia).toBe('the log is gone');
});

test("the log's record readers ignore a record that is damaged, of another kind than requested, or at the wrong position", () => {
  const { file, flip, salt, bytesOf } = written(STORY);
  file(1).set(bytesOf(5), 4000);
  flip(-18, -4);
  expect(lastBatchHeadRecord(file(1), { segment: 1, salt })?.coversFrom).toBe(8);
  expect(lastBatchHeadRecord(file(1).subarray(0, 200), { segment: 1, salt })?.coversFrom).toBe(1);
  expect(lastBatchHeadRecord(file(1), { segment: 2, salt })).toBeNull();
  expect([2, 3, 4].map((number) => readLogEntry(bytesOf(number), 0, salt))).toEqual([null, entry(1, 10, 'a'), null]);
});

test("a node's start fails if a value in its log changes on disk while recovery reads it", () => {
  const { log, file, flip } = written(STORY);
  const reads = [file(1).slice(), file(1)];
  flip(16);
  expect(() => recoverLog({ segments: [1], read: () => reads.shift() as Uint8Array }, log.onDisk()[1])).toThrow(
    'slot 6 changed',
  );
});

test('log recovery returns undecided entries in slot order, whichever segments hold them', () => {
  const text = 'x'.repeat(5000);
  const { log } = written([[accepted(1, 10, text), accepted(3, 10, 'c'), accepted(2, 10, text)]]);
  expect(log.recover().accepted.map(({ slot }) => slot)).toEqual([1, 2, 3]);
});

test('log recovery drops a record whose sequence number was already used as a torn tail', () => {
  const { log, file } = written([[promised(10), promised(20)]], { isStopped: false });
  const other = written([[accepted(1, 5, 'x'.repeat(64)), accepted(2, 5, 'b')]]);
  file(1).set(other.bytesOf(3), other.at(3).offset);
  expect(log.recover()).toMatchObject({ promised: 20, accepted: [], damages: [{ kind: 'tornTail' }] });
});

test('scanning a log segment yields to its caller once per 128 KiB', () => {
  const memory = new Uint8Array(300_000);
  const batch = new WriteBatch({ memory, segment: 1, offset: 8, firstNumber: 1, life: 1, salt: 0 });
  while (batch.fits(64, Infinity)) batch.add('promised', { slot: 0, ballot: 1, payloadBytes: 0, digest: 0 });
  expect([
    ...scanSegmentInSteps(memory, { segment: 1, salt: 0, minNumber: 1, minLife: 1, onFound: () => undefined }),
  ]).toHaveLength(2);
});

test('log recovery ignores trimmed segments, but reports it if the oldest segment that should remain is missing', () => {
  const { log } = written([1, 2, 3, 4].map(large));
  for (const snapshotSlot of [1, 2]) {
    log.planner.trim({ snapshotSlot, keepFrom: snapshotSlot + 1 });
    log.append(accepted(4 + snapshotSlot, 10, 'x'.repeat(5000)));
    log.stop();
  }
  log.files = new Map([...log.files].reverse());
  expect(log.recover()).toMatchObject({ damages: [], decidedUpTo: 4 });
  log.files.delete(logSegmentPath(3));
  expect(log.recover()).toMatchObject({ damages: [{ file: logSegmentPath(3) }], faulty: [{ slot: 3 }] });
});

test('an unreadable last log record counts as damage, not as a torn write, if the sync marker says that it was synced', () => {
  const { log, flip } = written(STORY);
  flip(-18);
  expect(log.recover()).toMatchObject({ amnesia: null, damages: [{ kind: 'bitRot' }], droppedBytes: 0 });
  flip(18);
  expect(log.recover().amnesia).toContain('record 18 was on disk once');
});

test("log recovery overwrites garbage after the last record with zeros, up to the garbage's last byte", () => {
  const { log, file } = written(STORY);
  file(1).fill(1, 8000, 8001);
  const { offset, zeroBytes } = log.recover().settle;
  expect(offset + zeroBytes).toBe(8001);
});

test.for([[1], [2], [1, 2], [1, 3], [2, 3]])(
  'log recovery marks undecided slots as corrupt if their segment files are missing or empty (%#)',
  (segments) => {
    for (const isDeleted of [true, false]) {
      const { log, file } = written([1, 2, 3, 4].map((slot) => large(slot).slice(0, 1)));
      for (const segment of segments)
        if (isDeleted) log.files.delete(logSegmentPath(segment));
        else file(segment).fill(0);
      const found = log.recover();
      expect([found.amnesia, log.forgottenIn(found)]).toEqual([null, []]);
    }
  },
);

test("log recovery still knows the highest accepted slot from later bookkeeping records if that slot's record and its copy are lost", () => {
  const { log, flip } = written([[accepted(2, 10, 'b')], [promised(20)]]);
  flip(2, 3);
  expect(log.recover().position.acceptedUpTo).toBe(2);
});
