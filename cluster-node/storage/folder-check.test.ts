import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { failOnce, intercept, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { checkDataFolder, checkFileType, checkFileTypes } from './folder-check.ts';
import { logSegmentPath } from './log/commands.ts';

let root: string;
beforeEach(() => {
  root = temporaryDisk();
});
const at = (name: string) => join(root, name);
const check = () => checkDataFolder(root, at('../born.json'));
const mismatch = (code: string) =>
  expect.objectContaining({ name: 'DataMismatchError', cause: expect.objectContaining({ code }) });

test.for([
  'superblock',
  'synced.tmp',
  '../born.json',
  '../born.json.tmp',
  logSegmentPath(1),
  'snapshots/1.snapshot',
  'snapshots/1.incoming',
  'snapshots/writing.tmp',
])('the data directory check refuses a directory in the place of the file %s', (name) => {
  mkdirSync(at(name), { recursive: true });
  expect(check).toThrow(`${at(name)} is a directory where a file should be`);
  rmSync(at(name), { recursive: true });
  writeFileSync(at(name), '');
  expect(check).not.toThrow();
});

test.for(['log', 'snapshots', '.'])('the data directory check refuses a file in the place of %s', (name) => {
  rmSync(at(name), { recursive: true, force: true });
  writeFileSync(at(name), '');
  expect(() => checkFileTypes(root)).toThrow('is a file where a directory should be');
});

test("the check of a node's data directory ignores unknown file names, and files that vanish during the check", () => {
  for (const name of [
    'other',
    'log/other',
    'snapshots/1.snapshot.old',
    'snapshots/my-writing.tmp',
    'snapshots/writing.tmp2',
  ])
    mkdirSync(at(name), { recursive: true });
  expect(check).not.toThrow();
  const restore = intercept('readdir', root, () => ['superblock']);
  expect(() => checkFileTypes(root)).not.toThrow();
  restore();
});

test("the check of a node's data directory accepts a metadata file of 1 MiB, and refuses a larger one", () => {
  writeFileSync(at('synced'), Buffer.alloc(1 << 20));
  check();
  writeFileSync(at('synced'), 'x', { flag: 'a' });
  expect(check).toThrow('has 1048577 bytes');
});

test('the data directory check refuses a socket, a device and a dangling link', () => {
  const server = createServer().listen(at('s'));
  onTestFinished(() => void server.close());
  expect(() => checkFileType(at('s'), 'file')).toThrow('is a socket');
  expect(() => checkFileType('/dev/null', 'file')).toThrow('is a device');
  symlinkSync(at('nowhere'), at('synced'));
  expect(check).toThrow(mismatch('ENOENT'));
});

test("the data directory check passes on the system's error code for missing permissions and for a read-only file system", () => {
  void failOnce('access', root, 'EACCES');
  expect(check).toThrow(mismatch('EACCES'));
  void failOnce('access', root, 'EACCES');
  expect(check).toThrow(`by user ${process.getuid?.()}`);
  void failOnce('access', root, 'EROFS');
  expect(check).toThrow(/^EROFS/);
  void failOnce('stat', root, 'EACCES');
  expect(check).toThrow(/^EACCES/);
  void failOnce('stat', 'absent', 'EIO');
  expect(() => checkFileType(at('absent'), 'file')).toThrow(mismatch('EIO'));
});
