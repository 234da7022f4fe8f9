import { readdirSync, readFileSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { failOnce, intercept, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import {
  createZeroedFile,
  makeFolder,
  readFully,
  readFileInto,
  removeDurably,
  replaceFile,
  replaceFileSync,
  syncAncestorFolders,
  writeFully,
} from './files.ts';

test('the file helpers continue after a short read or write, and fail if a write makes no progress', async () => {
  const path = join(temporaryDisk(), 'file');
  const handle = await open(path, 'w+');
  for (const call of ['writeBuffer', 'read'] as const)
    intercept(call, path, (real, args) => real(...args.with(3, Math.min(2, args[3] as number))));
  await writeFully(handle, Buffer.from('abcde'), 1);
  const bytes = Buffer.alloc(9);
  expect(bytes.toString('utf8', 0, await readFully(handle, bytes, 2))).toBe('bcde');
  expect([9, 3].map((size) => String(readFileInto(Buffer.alloc(size), path)))).toEqual(['\0abcde', '\0ab']);
  intercept('writeBuffer', path, async () => 0);
  await expect(writeFully(handle, bytes, 7)).rejects.toThrow('offset 7');
  await handle.close();
});

test.for<(...args: Parameters<typeof replaceFileSync>) => unknown>([replaceFile, replaceFileSync])(
  '%o writes a file of mode 600, and does not sync by default',
  async (replace) => {
    const path = join(temporaryDisk(), 'file');
    void failOnce('fsync', '', 'EIO');
    await replace(path, 'text');
    expect([readFileSync(path, 'utf8'), statSync(path).mode & 0o777]).toEqual(['text', 0o600]);
  },
);

test('a file that is preallocated with zeros has exactly the requested size, and removing it twice is no error', async () => {
  const root = temporaryDisk();
  const path = join(root, 'file');
  await createZeroedFile(path, 1_100_000);
  expect(statSync(path).size).toBe(1_100_000);
  await removeDurably([path, path]);
  expect(readdirSync(root)).toEqual([]);
});

test('a new storage directory is accessible only to its owner, and its parent must exist but need not be readable', async () => {
  const root = temporaryDisk();
  const path = join(root, 'new');
  await expect(makeFolder(join(path, 'below'))).rejects.toThrow('ENOENT');
  await makeFolder(path);
  expect(statSync(path).mode & 0o777).toBe(0o700);
  await Promise.all([failOnce('openFileHandle', root, 'EACCES'), syncAncestorFolders(path)]);
  void failOnce('fsync', root, 'EIO');
  await expect(syncAncestorFolders(path)).rejects.toThrow('EIO');
});
