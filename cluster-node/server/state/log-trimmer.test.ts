import { expect, test } from 'vitest';
import { LogTrimmer } from './log-trimmer.ts';

const ENTRY_BYTES = 1024;
const FOR_PEERS = 8192;

function logOf(baseSlot = 0) {
  const log = {
    baseSlot,
    firstSlot: 1,
    trims: 0,
    bytesBetween: (from: number, to: number) => (from < log.firstSlot ? 0 : Math.max(0, to - from) * ENTRY_BYTES),
    trimBelow: async (snapshotSlot: number, retained: number) => {
      log.trims++;
      log.firstSlot = Math.max(log.firstSlot, snapshotSlot + 1 - retained);
    },
  };
  return log;
}

test.for([
  { wish: null, firstSlot: 100_001 - FOR_PEERS },
  { wish: { fromSlot: 500, mostBytes: 2 ** 30 }, firstSlot: 500 },
  { wish: { fromSlot: 500, mostBytes: 20_000 * ENTRY_BYTES }, firstSlot: 80_000 },
  { wish: { fromSlot: 500, mostBytes: -1 }, firstSlot: 100_001 - FOR_PEERS },
  { wish: { fromSlot: 200_000, mostBytes: 2 ** 30 }, firstSlot: 100_001 - FOR_PEERS },
])('the trimmed log begins at slot $firstSlot if the archiver asks to keep $wish', ({ wish, firstSlot }) => {
  const log = logOf();
  const trimmer = new LogTrimmer(log);
  trimmer.keep(wish);
  trimmer.trim(100_000);
  expect(log.firstSlot).toBe(firstSlot);
});

test('log entries kept for the backup archive are trimmed once archived or over the size limit, without a new snapshot, also after a restart', () => {
  const log = logOf(100_000);
  const trimmer = new LogTrimmer(log);
  const after = (fromSlot: number, mostBytes = 2 ** 30) => {
    trimmer.keep({ fromSlot, mostBytes });
    return log.firstSlot;
  };
  expect([after(1), after(100), after(30_000), after(30_000, 0), after(200_000)]).toEqual([
    1, 1, 30_000, 91_809, 91_809,
  ]);
  expect(log.trims).toBe(2);
});
