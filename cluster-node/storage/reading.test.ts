/** Reading entries and figures from an open log, including the segments that the start has skipped. */
import { readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { failOnce, intercept, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { LogClosedError } from './errors.ts';
import { logSegmentPath } from './log/commands.ts';
import type { NodeStorage } from './storage.ts';
import { accepted, entry, openSmall } from './storage-under-test.ts';

const SLOTS = [1, 2, 3, 4, 5, 6, 7, 8];
const RECORD_BYTES = 1464;
const textOf = (slot: number) => `value ${slot}`.padEnd(1400);
const entries = (...slots: number[]) => slots.map((slot) => entry(slot, 10, textOf(slot)));

let root: string;
const pathOf = (segment: number) => join(root, logSegmentPath(segment));

// Each of four segments holds two slots.
beforeEach(async () => {
  root = temporaryDisk();
  const { storage, write } = await openSmall(root);
  await write(...SLOTS.map((slot) => accepted(slot, 10, textOf(slot))), { kind: 'decided', upTo: 8 });
  await storage.close();
});

async function start(snapshotSlot = 0) {
  const opened = await openSmall(root, snapshotSlot);
  onTestFinished(() => opened.storage.close());
  return opened;
}

test("a page of log entries is limited by the requested size or the caller's buffer, and costs one disk read per segment", async () => {
  const { storage } = await start();
  let reads = 0;
  intercept('read', '.log', (real, args) => {
    if (args[2] === 0) reads++;
    return real(...args);
  });
  expect([await storage.readEntries(1, Infinity), reads]).toEqual([entries(...SLOTS), 4]);
  expect(await Promise.all([storage.readEntries(2, 2800), storage.readEntries(5, 2799)])).toEqual([
    entries(2, 3),
    entries(5),
  ]);
  for (const [bytes, slots] of [
    [10, [1, 2]],
    [100, [1, 2]],
    [RECORD_BYTES, [1]],
    [9000, [1, 2]],
  ] as const) {
    const memory = Buffer.alloc(bytes);
    const page = await storage.readEntries(1, Infinity, memory);
    expect([page, page[0]?.value.buffer === memory.buffer]).toEqual([entries(...slots), bytes >= RECORD_BYTES]);
  }
});

test('the log reader finds an entry that was appended after its previous read', async () => {
  const { storage, write } = await start();
  await storage.readEntries(8, 1);
  await write(accepted(9, 10, 'new'), { kind: 'decided', upTo: 9 });
  expect(await storage.readEntries(9, 1)).toEqual([entry(9, 10, 'new')]);
});

test('the log reader treats a misplaced or shortened record as damage, but passes on a failed disk read as an error', async () => {
  const { storage } = await start();
  writeFileSync(pathOf(2), readFileSync(pathOf(3)));
  truncateSync(pathOf(3), 1000);
  for (const slot of [3, 5, 6]) {
    await expect(storage.readEntries(slot, 1)).rejects.toThrow(`${pathOf(Math.ceil(slot / 2))}, offset`);
    const faulty = { slot, state: 'faulty', ballot: slot === 5 ? 10 : null };
    expect([await storage.held.entry(slot), await storage.held.window({ fromSlot: slot, upToSlot: slot })]).toEqual([
      faulty,
      [faulty],
    ]);
  }
  for (const read of [() => storage.readEntries(1, 1), () => storage.held.entry(1)]) {
    void failOnce('openFileHandle', pathOf(1), 'EIO');
    await expect(read()).rejects.toThrow('EIO');
    await expect(storage.readEntries(5, 1)).rejects.toThrow('is damaged');
  }
});

test('the log reader omits a slot that is trimmed while it is being read', async () => {
  const { storage } = await start();
  for (const slot of [1, 2]) {
    const restore = intercept('read', pathOf(1), async (real, args) => {
      restore();
      await storage.trimBelow(slot, 0);
      return slot === 1 ? real(...args) : Promise.reject(new Error('gone'));
    });
    expect(await storage.held.entry(slot)).toBeNull();
  }
});

test.for<[string, (storage: NodeStorage, slot: number) => Promise<unknown>]>([
  ['a page', async (storage, slot) => (await storage.readEntries(slot, 1))[0]],
  ['an entry', (storage, slot) => storage.held.entry(slot)],
  ['a window', async (storage, slot) => (await storage.held.window({ fromSlot: slot, upToSlot: slot }))[0]],
])('reading %s scans the old log segments that startup skipped only if it needs them', async ([, read]) => {
  const { storage } = await start(5);
  await storage.trimBelow(3, 0);
  await expect(storage.readEntries(3, 1)).rejects.toThrow('in a snapshot only');
  expect([await read(storage, 5), storage.sealed.upTo]).toMatchObject([{ slot: 5, ballot: 10 }, 4]);
  expect([await read(storage, 4), storage.sealed.upTo]).toMatchObject([{ slot: 4, ballot: 10 }, 0]);
  expect(storage.damages).toEqual([]);
});

test('the later check of the old log segments that startup skipped retries if file descriptors run out, and reports a missing segment', async () => {
  const { storage } = await start(5);
  expect(storage.damages).toEqual([]);
  rmSync(pathOf(1));
  void failOnce('openFileHandle', pathOf(2), 'EMFILE');
  await storage.sealed.run();
  expect(storage.damages).toMatchObject([{ kind: 'missingSegment', file: logSegmentPath(1) }]);
  expect(await storage.readEntries(3, 1)).toEqual(entries(3));
  await expect(storage.readEntries(1, 1)).rejects.toThrow(`${root}: the entry of slot 1 is damaged`);
});

test('the later check of the old log segments that startup skipped stops at a disk error, or when the log is closed', async () => {
  const { storage } = await start(5);
  void failOnce('read', pathOf(1), 'EIO');
  await expect(storage.sealed.run()).rejects.toThrow('EIO');
  await storage.close();
  const { storage: again } = await start(5);
  let failure: unknown;
  again.sealed.run().catch((error: unknown) => (failure = error));
  await again.sealed.close();
  expect(failure).toBeInstanceOf(LogClosedError);
});

test('the number of log bytes between two slots is exact, but counted in whole segments where startup skipped reading them', async () => {
  const { storage } = await start(5);
  const pairs = [
    [5, 7],
    [5, 6],
    [6, 5],
    [1, 4],
    [2, 3],
    [0, 4],
    [5, 9],
  ] as const;
  expect(pairs.map(([from, to]) => storage.bytesBetween(from, to))).toEqual([
    4096,
    RECORD_BYTES + 128,
    0,
    4096,
    4096,
    0,
    0,
  ]);
});

test("the log's statistics track the records recovered at startup, the unsynced records and the Paxos votes on disk", async () => {
  const { storage, write } = await start();
  expect(storage.found).toEqual({ promised: 10, decidedUpTo: 8, undecided: 0, faulty: 0, droppedBytes: 0 });
  expect([storage.foundUpTo, storage.writingForMs(1), storage.gate.isOpen]).toEqual([storage.syncedUpTo, 0, true]);
  await write({ kind: 'decided', upTo: 8 });
  expect(storage.votedUpTo).toBe(storage.foundUpTo);
  storage.append([{ sequence: 2, record: { kind: 'promised', ballot: 20 } }]);
  storage.append([{ sequence: 3, record: { kind: 'decided', upTo: 8 } }]);
  storage.flush(false);
  expect([storage.unsyncedRecords, storage.unsyncedBytes]).toEqual([2, 232]);
  storage.awaitPendingWrite();
  await expect.poll(() => storage.unsyncedRecords).toBe(0);
  expect(storage.votedUpTo).toBe(storage.syncedUpTo);
});

test("a node's start extends a shortened log segment to its full size, and a refusal to start names up to three damaged places", async () => {
  truncateSync(pathOf(4), 3900);
  await (await start()).storage.close();
  expect(statSync(pathOf(4)).size).toBe(4096);
  for (const segment of [1, 2, 3, 4]) writeFileSync(pathOf(segment), Buffer.alloc(4096, 1));
  await expect(start()).rejects.toThrow(/\((log\/\d+\.log, offset 8: bitRot(; )?){3}\)/);
});

test('installing a snapshot completes only once the log has recorded it on disk, and installing an older snapshot changes nothing', async () => {
  const { storage } = await start();
  await storage.installSnapshot(20);
  expect([storage.baseSlot, storage.firstSlot, storage.syncedUpTo]).toEqual([20, 21, storage.foundUpTo + 1]);
  await storage.trimBelow(10, 0);
  expect([storage.baseSlot, storage.firstSlot]).toEqual([20, 21]);
});
