import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { failOnce, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { readFirstStartRecord } from './first-start.ts';
import { recordDiskFailure } from './disk-failures.ts';
import { DataDamagedError } from './errors.ts';
import { takeFileLock } from './file-lock.ts';
import { lockDataFolder } from './lock.ts';
import { logSegmentPath } from './log/commands.ts';
import { encodePeerDisks, encodeQuarantine, parsePeerDisks, parseQuarantine } from './notes.ts';
import { listLogSegmentNumbers } from './open-log.ts';
import { accepted, open, openSmall, segmentPaths } from './storage-under-test.ts';
import { superblockCopies } from '../shared/formats/superblock-format.ts';
import { readSuperblock, type Superblock, writeSuperblock } from './superblock.ts';
import { checkSupersededMarker, checkDataNotSuperseded } from './superseded.ts';

let root: string;
beforeEach(() => {
  root = temporaryDisk();
});
const at = (name: string) => join(root, name);
const caused = (name: string) => expect.objectContaining({ name, cause: expect.anything() });
const superblock: Superblock = {
  formatVersion: 2,
  clusterId: 'c',
  nodeId: 'n',
  memberSlot: 3,
  incarnation: '00c0ffee00c0ffee',
  createdAtUnixMs: 1,
};

test("a data directory's superblock is accepted only if at least two of its copies are intact and agree", async () => {
  await writeSuperblock(at('superblock'), superblock);
  const file = readFileSync(at('superblock'));
  for (let mask = 0; mask < 16; mask++) {
    const damaged = Buffer.from(file);
    const copies = [0, 1, 2, 3].filter((copy) => mask & (1 << copy));
    for (const copy of copies) damaged.fill(0, copy * 4096 + (mask % 2) * 20, copy * 4096 + 21);
    writeFileSync(at('superblock'), damaged);
    const found = await readSuperblock(at('superblock')).catch((error: unknown) => error);
    const refusal: unknown = expect.any(DataDamagedError);
    expect(found).toEqual(copies.length <= 2 ? superblock : refusal);
  }
  expect(superblockCopies(file.subarray(0, 8192)).map(Boolean)).toEqual([true, true, false, false]);
});

test.for([{ memberSlot: 0 }, { incarnation: 'x00c0ffee00c0ffee' }, { incarnation: '00c0ffee00c0ffeex' }])(
  'a data directory whose superblock has %o is refused',
  async (wrong) => {
    await writeSuperblock(at('superblock'), { ...superblock, ...wrong });
    await expect(readSuperblock(at('superblock'))).rejects.toThrow(caused('DataMismatchError'));
  },
);

test('a data directory whose superblock has no format version is refused', async () => {
  await writeSuperblock(at('superblock'), {} as Superblock);
  await expect(readSuperblock(at('superblock'))).rejects.toThrow('format unknown');
});

test("a node refuses to start on another node's data directory, or on log records without a superblock", async () => {
  const { storage, write } = await openSmall(root);
  await write(accepted(1, 10, 'a'));
  await storage.close();
  for (const other of [{ clusterId: 'x' }, { nodeId: 'x' }, { memberSlot: 9 }])
    await expect(open(root, 0, { identity: { ...storage.superblock, ...other } })).rejects.toThrow(
      'in the configuration',
    );
  for (const path of [at('superblock'), `${root}-born.json`]) rmSync(path);
  await expect(openSmall(root)).rejects.toThrow('has records but the superblock is gone');
  for (const segment of [1, 7]) writeFileSync(at(logSegmentPath(segment)), Buffer.alloc(100));
  writeFileSync(at('log/other'), 'text');
  await (await openSmall(root)).storage.close();
  expect(segmentPaths(root)).toEqual([at(logSegmentPath(1))]);
});

test('a node never mistakes an unreadable file of its data directory for a missing one', async () => {
  await (await openSmall(root)).storage.close();
  for (const [call, name] of [
    ['openFileHandle', 'superblock'],
    ['openFileHandle', 'born.json'],
    ['openFileHandle', 'synced'],
    ['mkdir', root],
  ] as const) {
    void failOnce(call, name, 'EIO');
    await expect(openSmall(root)).rejects.toThrow(/^EIO/);
  }
  void failOnce('openFileHandle', 'superseded', 'EIO');
  await expect(checkDataNotSuperseded(root, 'c')).rejects.toThrow('EIO');
  void failOnce('readdir', 'log', 'EIO');
  await expect(listLogSegmentNumbers(root)).rejects.toThrow('EIO');
  rmSync(at('log'), { recursive: true });
  await expect(openSmall(root)).rejects.toThrow('promises: the log is gone. The node');
  rmSync(at('synced'));
  await expect(openSmall(root)).rejects.toThrow('synced is missing');
  mkdirSync(at('synced'));
  await expect(openSmall(root)).rejects.toThrow('is a directory where');
});

test("opening a node's storage fails if its data directory is a plain file, and so does reading a damaged marker of the node's first start", async () => {
  writeFileSync(at('file'), '{}');
  for (const name of ['file', 'file/data'])
    await expect(openSmall(at(name))).rejects.toThrow(caused('DataMismatchError'));
  await expect(readFirstStartRecord(at('file'))).rejects.toThrow(caused('DataDamagedError'));
});

test("only the owning user can read a node's data directory", async () => {
  await (await openSmall(at('data'))).storage.close();
  for (const name of ['.', 'log', 'superblock', 'lock-owner', logSegmentPath(1)])
    expect(statSync(at(`data/${name}`)).mode & 0o77).toBe(0);
});

test('a data directory cannot be locked twice, and the error names the pid that holds the lock', () => {
  const lock = lockDataFolder(root);
  expect(() => lockDataFolder(root)).toThrow(`(pid ${process.pid})`);
  for (const [text, shown] of [
    ['', 'unknown pid'],
    ['x'.repeat(50), 'x'.repeat(40)],
  ] as const) {
    writeFileSync(at('lock-owner'), text);
    expect(() => lockDataFolder(root)).toThrow(`(${shown})`);
  }
  rmSync(at('lock-owner'));
  expect(() => lockDataFolder(root)).toThrow('(unknown pid)');
  lock.release();
  takeFileLock(at('new/directory/lock'))?.release();
  writeFileSync(at('lock'), 'x'.repeat(1000));
  expect(() => lockDataFolder(root)).toThrow(caused('DataMismatchError'));
  rmSync(at('lock'));
  mkdirSync(at('lock'));
  expect(() => lockDataFolder(root)).toThrow('EISDIR');
});

test('the start error of a node that a cluster restore has fenced off names the newer cluster generation that superseded it', () => {
  expect(() => checkSupersededMarker('c-test0001/3/1000\n', 'c-test0001')).toThrow('generation 3');
});

test.for([
  [-1, false],
  [0, true],
  [3_600_000, true],
  [3_600_001, false],
] as const)('a disk failure %i ms after another counts as permanent: %s', ([afterMs, isFinal]) => {
  expect([recordDiskFailure(root, 1000), recordDiskFailure(root, 1000 + afterMs)]).toEqual([false, isFinal]);
});

test("a node's files about its peers' disks and about its own quarantine read back unchanged, and a wrong checksum is refused", () => {
  const disks = { 2: { incarnation: 'a', syncedUpTo: 77 } };
  const text = String(encodePeerDisks(disks));
  expect(parsePeerDisks(text)).toEqual(disks);
  expect(() => parsePeerDisks(text.replace('77', '76'))).toThrow('checksum');
  const quarantine = { trustedUpTo: 5, reason: 'r', atUnixMs: 1, count: 2, isOver: true };
  expect(parseQuarantine(String(encodeQuarantine(quarantine)))).toEqual(quarantine);
});
