import {
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { failOnce, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { DataLockedError } from './errors.ts';
import { lockDataFolder } from './lock.ts';
import { logSegmentPath } from './log/commands.ts';
import { decodeSyncMark } from './log/mark.ts';
import { logChecksumSaltOf } from './log/record.ts';
import { accepted, entry, openSmall } from './storage-under-test.ts';

let dataDir: string;
beforeEach(() => {
  dataDir = join(temporaryDisk(), 'data');
});
const at = (file: string) => join(dataDir, file);

/** Segment 1 is full and segment 2 is in use. */
async function running() {
  const opened = await openSmall(dataDir);
  const { storage, write } = opened;
  onTestFinished(() => storage.close());
  await write(accepted(1, 10, 'x'.repeat(3700)));
  await write(accepted(2, 10, 'x'.repeat(200)));
  const lost = async () => (await storage.files.lost(() => null)).map(({ path }) => relative(dataDir, path));
  return { ...opened, lost };
}

test('a running node detects the deletion of each metadata file of its data directory, and can write the file again', async () => {
  const { storage, lost } = await running();
  for (const file of ['superblock', 'synced', 'lock', '../data-born.json']) {
    rmSync(at(file));
    expect([await lost(), storage.files.isSmall(at(file))]).toEqual([[file], true]);
    const { syncedUpTo } = storage;
    await storage.files.rewriteSmallFiles();
    expect([await lost(), existsSync(at(file))]).toEqual([[], true]);
    expect(
      decodeSyncMark(readFileSync(at('synced')), logChecksumSaltOf(storage.superblock.incarnation))?.upTo,
    ).toBeGreaterThanOrEqual(syncedUpTo);
    expect(() => lockDataFolder(dataDir)).toThrow(DataLockedError);
  }
  expect(storage.files.isSmall(at(logSegmentPath(1)))).toBe(false);
});

test('a data file with a new modification time counts as lost, except for the current log segment and the file that marks how far the log is synced', async () => {
  const { lost } = await running();
  utimesSync(at('superblock'), 1, 1);
  expect(await lost()).toEqual(['superblock']);
  for (const file of ['synced', logSegmentPath(1), logSegmentPath(2)]) utimesSync(at(file), 1, 1);
  expect(await lost()).toEqual(['superblock', logSegmentPath(1)]);
});

test('a running node reports its current log segment as lost if something else shortens or overwrites the file', async () => {
  const { storage, lost } = await running();
  // No later head may land in the overwritten file.
  await storage.close();
  truncateSync(at(logSegmentPath(2)), 4000);
  expect(await lost()).toEqual([logSegmentPath(2)]);
  writeFileSync(at(logSegmentPath(2)), Buffer.alloc(4096));
  void failOnce('openFileHandle', logSegmentPath(2), 'EMFILE');
  expect(await lost()).toEqual([]);
  expect(await lost()).toEqual([logSegmentPath(2)]);
});

test('a missing snapshot file is reported as lost, unless the node itself deleted it while its files were being checked', async () => {
  const { storage } = await openSmall(dataDir);
  const snapshot = { path: at('snapshot') };
  expect(await storage.files.lost(() => snapshot)).toEqual([{ ...snapshot, how: 'gone' }]);
  const once = [snapshot];
  expect(await storage.files.lost(() => once.pop() ?? null)).toEqual([]);
  expect(await storage.files.lost(() => null)).toEqual([]);
  await storage.close();
});

test('a running node recreates its data directory if that was deleted, but refuses to if it was moved away', async () => {
  const { storage, lost } = await running();
  const expectMoveRefused = async () => {
    renameSync(dataDir, `${dataDir}.moved`);
    await expect(storage.files.rewriteSmallFiles()).rejects.toThrow('was moved away');
    mkdirSync(dataDir);
    await expect(storage.files.rewriteSmallFiles()).rejects.toThrow('was moved away');
    renameSync(`${dataDir}.moved`, dataDir);
  };
  await expectMoveRefused();
  rmSync(dataDir, { recursive: true });
  await storage.files.rewriteSmallFiles();
  await storage.dropOldLog({ segment: storage.startNewLog([entry(2, 10, 'b')]), slot: 1 });
  expect([await lost(), storage.baseSlot, existsSync(at('snapshots'))]).toEqual([[], 1, true]);
  await expectMoveRefused();
});

test('starting a fresh log after a preallocated segment file was lost deletes the old log, and leaves no file reported as lost', async () => {
  const { storage, lost, write } = await running();
  await write(accepted(3, 10, 'x'.repeat(1500)));
  await storage.close();
  const { storage: again } = await openSmall(dataDir);
  renameSync(at(logSegmentPath(3)), at('elsewhere'));
  expect(await lost()).toEqual([logSegmentPath(3)]);
  await again.installSnapshot(3);
  await again.dropOldLog({ segment: again.startNewLog([]), slot: 3 });
  expect([existsSync(at(logSegmentPath(2))), await again.files.lost(() => null)]).toEqual([false, []]);
  await again.close();
});
