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

test('a superblock needs any two intact copies that agree', async () => {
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
  'a superblock with %o is refused',
  async (wrong) => {
    await writeSuperblock(at('superblock'), { ...superblock, ...wrong });
    await expect(readSuperblock(at('superblock'))).rejects.toThrow(caused('DataMismatchError'));
  },
);

test('a superblock without a format is refused', async () => {
  await writeSuperblock(at('superblock'), {} as Superblock);
  await expect(readSuperblock(at('superblock'))).rejects.toThrow('format unknown');
});

test("a start refuses another node's data, and records without a superblock", async () => {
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

test('a file that cannot be read is never taken for a missing one', async () => {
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

test('a file in the place of the data directory, and a damaged first-start record, are refused', async () => {
  writeFileSync(at('file'), '{}');
  for (const name of ['file', 'file/data'])
    await expect(openSmall(at(name))).rejects.toThrow(caused('DataMismatchError'));
  await expect(readFirstStartRecord(at('file'))).rejects.toThrow(caused('DataDamagedError'));
});

test('only the owner can read the data', async () => {
  await (await openSmall(at('data'))).storage.close();
  for (const name of ['.', 'log', 'superblock', 'lock-owner', logSegmentPath(1)])
    expect(statSync(at(`data/${name}`)).mode & 0o77).toBe(0);
});

test("a data directory can be locked only once, and the error names the owner's pid", () => {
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

test('the error for a fenced node names the later generation', () => {
  expect(() => checkSupersededMarker('c-test0001/3/1000\n', 'c-test0001')).toThrow('generation 3');
});

test.for([
  [-1, false],
  [0, true],
  [3_600_000, true],
  [3_600_001, false],
] as const)('a second disk failure after %i ms is final: %s', ([afterMs, isFinal]) => {
  expect([recordDiskFailure(root, 1000), recordDiskFailure(root, 1000 + afterMs)]).toEqual([false, isFinal]);
});

test('the peer-disk and quarantine files read back, and a wrong checksum is refused', () => {
  const disks = { 2: { incarnation: 'a', syncedUpTo: 77 } };
  const text = String(encodePeerDisks(disks));
  expect(parsePeerDisks(text)).toEqual(disks);
  expect(() => parsePeerDisks(text.replace('77', '76'))).toThrow('checksum');
  const quarantine = { trustedUpTo: 5, reason: 'r', atUnixMs: 1, count: 2, isOver: true };
  expect(parseQuarantine(String(encodeQuarantine(quarantine)))).toEqual(quarantine);
});
