import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { failureOf } from '../failures/failure.ts';
import { errorReason } from './error-text.ts';
import { writeWholeFile, writeWholeFileSync } from './whole-file.ts';

const toError = (cause: unknown) => new Error(errorReason(cause));

describe.skipIf(process.platform === 'win32')('an output file that is written atomically', () => {
  let folder = '';
  let path = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sy-whole-'));
    path = join(folder, 'out');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('gets its name only when it is complete, and is private', async () => {
    await writeWholeFile(path, { toError }, async (file) => {
      await file.writeFile('key');
      expect(readdirSync(folder)).not.toContain('out');
    });
    expect([readdirSync(folder), readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual([
      ['out'],
      'key',
      0o600,
    ]);
  });

  it.each(['replace', 'overwrite'] as const)('keeps its old content if writing fails (%s)', async (ifExists) => {
    writeFileSync(path, 'old');
    const writing = writeWholeFile(path, { ifExists, toError }, async (file) => {
      await file.writeFile('half');
      throw new Error('lost');
    });
    await expect(writing).rejects.toThrow('lost');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['out'], 'old']);
  });

  it('does not replace a file that has appeared meanwhile', async () => {
    const writing = writeWholeFile(path, { toError }, async () => writeFileSync(path, 'theirs'));
    await expect(writing).rejects.toThrow('it already exists');
    expect([readdirSync(folder), readFileSync(path, 'utf8')]).toEqual([['out'], 'theirs']);
  });

  it('is refused before its content is produced if its directory is missing', async () => {
    const writing = writeWholeFile(join(path, 'below'), { toError }, () => Promise.reject(new Error('has run')));
    await expect(writing).rejects.toThrow('there is no such file or directory');
  });

  it('is overwritten through a link, and keeps its mode', () => {
    writeFileSync(join(folder, 'real'), 'old', { mode: 0o700 });
    symlinkSync('real', path);
    writeWholeFileSync(path, 'new', 'overwrite');
    expect([lstatSync(path).isSymbolicLink(), readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual([
      true,
      'new',
      0o700,
    ]);
  });

  it('does not pass its mode to the target of a symbolic link planted at its temporary name', async () => {
    const other = join(folder, 'other');
    writeFileSync(path, 'old', { mode: 0o700 });
    writeFileSync(other, 'private', { mode: 0o600 });
    await writeWholeFile(path, { ifExists: 'overwrite', toError }, async (_file, at) => {
      rmSync(at);
      symlinkSync(other, at);
    });
    expect(statSync(other).mode & 0o777).toBe(0o600);
  });

  it('may be a link to a device, which is left in place', () => {
    symlinkSync('/dev/null', path);
    writeWholeFileSync(path, 'new', 'overwrite');
    expect([lstatSync(path).isSymbolicLink(), readdirSync(folder)]).toEqual([true, ['out']]);
  });

  it('is named in plain words, without an error code, in an unexpected failure', async () => {
    const { message } = failureOf(await readFile(path).catch((error: unknown) => error));
    expect(message).toBe(`Cannot use ${path}: there is no such file or directory.`);
  });
});
