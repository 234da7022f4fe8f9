import { expect, test } from 'vitest';
import { accepted } from '../storage-under-test.ts';
import { SYNC_MARK_FILE, logSegmentPath } from './commands.ts';
import { LogUnderTest } from './log-under-test.ts';
import { newSyncMark } from './mark.ts';
import { recoverUnsealedLog } from './sealed.ts';

/** Segment N holds slot N. Slots 1 to 3 of 5 are decided. */
function fiveSegments(): LogUnderTest {
  const log = new LogUnderTest();
  for (let slot = 1; slot <= 5; slot++) log.append(accepted(slot, 10, 'x'.repeat(5000)));
  log.append({ kind: 'decided', upTo: 3 });
  log.stop();
  return log;
}

const firstRead = (log: LogUnderTest, snapshotSlot: number) =>
  recoverUnsealedLog(...log.onDisk(), snapshotSlot)?.sealed.seal.segment ?? 1;
const file = (log: LogUnderTest, segment: number) => log.files.get(logSegmentPath(segment)) as Uint8Array;

test("a node's start skips reading only the log segments whose slots are all decided and covered by the snapshot", () => {
  const log = fiveSegments();
  log.files = new Map([...log.files].reverse());
  expect([0, 1, 2, 3, 4].map((slot) => firstRead(log, slot))).toEqual([1, 2, 3, 4, 1]);
  expect(recoverUnsealedLog(...log.onDisk(), 3)?.log.position).toEqual(log.recover().position);
});

test.for<[string, number, (log: LogUnderTest) => unknown]>([
  ['a torn tail', 4, (log) => file(log, 5).fill(1, 8000)],
  ['a damaged header in segment 3', 1, (log) => file(log, 3).fill(1, 16, 17)],
  ['a damaged head in segment 3', 1, (log) => file(log, 3).fill(1, 72, 73)],
  ['a copy of another segment as segment 3', 1, (log) => file(log, 3).set(file(log, 2))],
  [
    'a mark that ends with the head of segment 2',
    2,
    (log) => log.files.set(SYNC_MARK_FILE, newSyncMark(log.onDisk()[1].salt, 3)),
  ],
  ['a missing first segment', 1, (log) => log.files.delete(logSegmentPath(1))],
  ['a missing second segment', 1, (log) => log.files.delete(logSegmentPath(2))],
  ['harmless damage in the unsealed part', 1, (log) => file(log, 4).fill(1, 8000)],
  ['a lost end', 1, (log) => file(log, 5).fill(0, 5264)],
])("with %s, a node's start reads its log from segment %i on", ([, segment, damage]) => {
  const log = fiveSegments();
  damage(log);
  expect(firstRead(log, 3)).toBe(segment);
});
