import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { patchedChunks } from './file-patches.ts';

it('a file stream with byte ranges overwritten on the fly gives the same bytes from any offset, in chunks of any size', async () => {
  const [original, expected] = ['abcdefghijkl', 'Xbcd12345jkZ'];
  const patch = (offset: number, text: string) => ({ offset, bytes: Buffer.from(text) });
  const patches = [patch(0, 'X'), patch(4, '12345'), patch(11, 'Z')];
  for (let from = 0; from < original.length; from++)
    for (let size = 1; size <= original.length; size++) {
      const chunks = (original.slice(from).match(new RegExp(`.{1,${size}}`, 'g')) ?? []).map((text) =>
        Buffer.from(text),
      );
      const read = await Readable.from(patchedChunks(Readable.from(chunks), patches, from)).toArray();
      expect(read.join('')).toBe(expected.slice(from));
    }
});
