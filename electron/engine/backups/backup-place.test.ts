import { lstatSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { writeIntoFile, writeBackupFile, refuseExistingFile } from './backup-place.ts';

describe.skipIf(process.platform === 'win32')('the output path of a backup', () => {
  let folder = '';
  let path = '';
  const write = (force: boolean) => writeBackupFile(path, force, (file) => file.writeFile('new'));
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sy-place-'));
    path = join(folder, 'orders.backup');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('must be unused, unless force allows an existing file to be overwritten', async () => {
    await refuseExistingFile(path, false);
    await write(false);
    rmSync(path);
    writeFileSync(path, 'old');
    const refused = {
      failure: { kind: 'fileExists', message: expect.stringContaining('It was not changed') as string },
    };
    await expect(write(false)).rejects.toMatchObject(refused);
    expect(readFileSync(path, 'utf8')).toBe('old');
    await write(true);
    expect(readFileSync(path, 'utf8')).toBe('new');
    expect(lstatSync(path).mode & 0o777).toBe(0o600);
  });

  it.each([
    ['a pipe or socket', () => void createServer().listen(path).unref()],
    ['a symbolic link', () => symlinkSync(join(folder, 'elsewhere'), path)],
    ['a directory', () => mkdirSync(path)],
  ])('is refused even with force if it is %s', async (what, make) => {
    make();
    const before = lstatSync(path).ino;
    const failure = {
      kind: 'fileExists',
      message: expect.stringContaining(what) as string,
      nextStep: 'Choose another name.',
    };
    for (const force of [false, true]) {
      await expect(refuseExistingFile(path, force)).rejects.toMatchObject({ failure });
      await expect(write(force)).rejects.toMatchObject({ failure });
    }
    expect(lstatSync(path).ino).toBe(before);
  });
});

it.skipIf(process.platform !== 'linux')(
  "an error while saving a backup blames the local computer if its disk is full, and an error from the data's source is passed on unchanged",
  async () => {
    await expect(writeIntoFile('/dev/full', (file) => pipeline(['bytes'], file))).rejects.toMatchObject({
      failure: { kind: 'fileNotWritten', message: expect.stringContaining('on this computer is full') as string },
    });
    const lost = new Error('the connection was lost');
    await expect(writeIntoFile('/dev/null', async (file) => file.destroy(lost))).rejects.toBe(lost);
  },
);
