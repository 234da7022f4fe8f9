import { statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readSmallFile } from './small-file.ts';

const { filename, dirname } = import.meta;

it('readSmallFile reads a file up to the limit, and refuses one that is a byte larger', async () => {
  const { size } = statSync(filename);
  expect(await readSmallFile(filename, size)).toHaveLength(size);
  await expect(readSmallFile(filename, size - 1)).rejects.toMatchObject({ code: 'EFBIG' });
});

it.each([
  ['/dev/zero', true, 'EFBIG'],
  ['/dev/zero', false, 'EFTYPE'],
  [dirname, true, 'EISDIR'],
  ['hunter2', true, 'ENOENT'],
])(
  'readSmallFile refuses a device, directory or missing file without quoting the path (%#)',
  async (path, allowsPipe, code) => {
    const message: unknown = expect.not.stringContaining(path);
    await expect(readSmallFile(path, 100, { allowsPipe })).rejects.toMatchObject({ code, message });
  },
);
