import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { readSafeInteger, writeSafeInteger } from '../safe-integer.ts';
import { acceptedRecordHeaderAt } from '../segment-reader.ts';
import { WriteBatch } from './batch.ts';
import { BatchBufferPool } from './batch-memory.ts';
import { parseLogSegmentNumber } from './commands.ts';
import { readBatchHeadRecord, batchHeadRecordBytes, writeBatchHeadRecord } from './head.ts';
import { History, LogUnderTest, randomFrom } from './log-under-test.ts';
import { decodeSyncMark, encodeSyncMark, newSyncMark } from './mark.ts';
import { byteViewOf, readLogRecordHeader, writeLogRecordHeader, putSafeInteger, safeIntegerAt } from './record.ts';

const LARGE = 2 ** 40;

test('a fixed sequence of log writes, trims and restarts produces exactly the same bytes on disk as in release 0.4.0', () => {
  const log = new LogUnderTest();
  const history = new History(randomFrom(1));
  for (let step = 1; step <= 200; step++) {
    history.step(log);
    if (step % 7 === 0) log.run();
    if (step === 100) log.planner.trim({ snapshotSlot: 60, keepFrom: 50 });
    if (step % 49 === 0) log.restart(log.recover());
  }
  log.stop();
  expect(hash('sha256', Buffer.concat([...log.files.values()]))).toBe(
    '0c90cf22635b9ebd8ea7562144880855b7890a2b0892afe208c772ae1557db2a',
  );
});

test("a log record's header reads back, but is rejected with a changed byte, a missing byte or another checksum salt", () => {
  const numbers = { number: LARGE + 1, syncedUpTo: LARGE, slot: LARGE + 2, ballot: LARGE + 3 };
  const header = { kind: 'accepted', payloadBytes: 1, segment: 2, offset: 8, digest: 4, life: 5, ...numbers } as const;
  const frame = byteViewOf(new Uint8Array(72));
  writeLogRecordHeader(frame, 8, { header, salt: 7 });
  expect(readLogRecordHeader(frame, 8, 7)).toEqual(header);
  const wanted = { slot: header.slot, place: header, salt: 7 };
  expect(acceptedRecordHeaderAt(frame, 8, wanted)).toEqual(header);
  for (const other of [{ slot: 1 }, { place: { segment: 3, offset: 8 } }, { place: { segment: 2, offset: 16 } }])
    expect(acceptedRecordHeaderAt(frame, 8, { ...wanted, ...other })).toBeNull();
  expect([
    readLogRecordHeader(frame, 8, 6),
    readLogRecordHeader(byteViewOf(frame.bytes.subarray(0, 71)), 8, 7),
  ]).toEqual([null, null]);
  for (let at = 8; at < 72; at++)
    expect(readLogRecordHeader(byteViewOf(frame.bytes.with(at, ~(frame.bytes[at] as number))), 8, 7)).toBeNull();
});

test('the bookkeeping record that heads a batch of log records decodes to what was encoded', () => {
  const votes = [1, 2].map((at) => ({ number: LARGE + at, slot: at, ballot: LARGE - at, digest: 10 + at }));
  const head = { baseSlot: 3, keptFrom: 4, acceptedUpTo: 5, coversFrom: LARGE, firstSegment: 6, votes };
  const frame = byteViewOf(new Uint8Array(8 + batchHeadRecordBytes(2)));
  writeBatchHeadRecord(frame, 8, head);
  expect(readBatchHeadRecord(frame, 8)).toEqual(head);
});

test('the file that marks how far the log is synced reads as the higher of its two copies, ignoring a damaged one', () => {
  const file = Buffer.concat([encodeSyncMark(5, 7), encodeSyncMark(9, 7)]);
  expect(decodeSyncMark(file, 7)).toEqual({ upTo: 9, slot: 1 });
  expect(decodeSyncMark(file.subarray(0, 4116), 7)?.upTo).toBe(9);
  for (let at = 4096; at < 4116; at++)
    for (const damaged of [file.subarray(0, at), file.with(at, ~(file[at] as number))])
      expect(decodeSyncMark(damaged, 7)).toEqual({ upTo: 5, slot: 0 });
  expect([decodeSyncMark(file, 8), decodeSyncMark(newSyncMark(7), 7)?.upTo]).toEqual([null, 0]);
});

test.for([
  { write: writeSafeInteger, read: readSafeInteger },
  {
    write: (bytes: Buffer, value: number, at: number) => putSafeInteger(byteViewOf(bytes), at, value),
    read: (bytes: Buffer, at: number) => safeIntegerAt(byteViewOf(bytes), at),
  },
])(
  "integers in the log format are little-endian, unsigned, and within JavaScript's safe range (%#)",
  ({ write, read }) => {
    const bytes = Buffer.alloc(16);
    for (const value of [0, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER]) {
      write(bytes, value, 8);
      expect([bytes.readBigUInt64LE(8), read(bytes, 8)]).toEqual([BigInt(value), value]);
    }
    for (const value of [-1, 0.5, 2 ** 53]) expect(() => write(bytes, value, 8)).toThrow('not a safe');
    bytes.writeBigUInt64LE(2n ** 53n);
    expect(read(bytes, 0)).toBeNaN();
  },
);

test('a file counts as a log segment only if its name has exactly the segment name format', () => {
  const name = '0000000000000012.log';
  expect([name, `x${name}`, `${name}.bak`, '12.log', '9999999999999999.log'].map(parseLogSegmentNumber)).toEqual([
    12,
    null,
    null,
    null,
    null,
  ]);
});

test.for([
  [100, 8],
  [400, 3],
  [101, 3],
  [401, 0],
] as const)('of ten returned log write buffers of %i bytes, the pool reuses %i', ([bytes, reused]) => {
  const memory = new BatchBufferPool(100);
  const takeTen = () => Array.from({ length: 10 }, () => memory.take(bytes));
  const first = takeTen();
  for (const one of first) memory.giveBack(one);
  expect(new Set([...first, ...takeTen()].map(({ buffer }) => buffer)).size).toBe(20 - reused);
});

test('a log record fits a write batch only if it leaves room for a "decided up to" record in both the buffer and the segment', () => {
  const batch = new WriteBatch({
    memory: new Uint8Array(200),
    segment: 1,
    offset: 800,
    firstNumber: 1,
    life: 1,
    salt: 0,
  });
  expect([batch.fits(136, 1000), batch.fits(137, 2000), batch.fits(136, 999)]).toEqual([true, false, false]);
});
