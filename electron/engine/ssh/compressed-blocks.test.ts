import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import { BLOCK_BYTES, compressedBlocks, forgetBlocks } from './compressed-blocks.ts';

it('compresses each block once for several hosts, and can begin anywhere', async () => {
  const content = Buffer.alloc(2.5 * BLOCK_BYTES, 'seven b');
  const read = vi.fn((from: number, end: number) => Readable.from([content.subarray(from, end)]));
  const source = { sha256: 'digest', totalBytes: content.length, read };
  const arrivesFrom = async (from: number) =>
    gunzipSync(await buffer(compressedBlocks(source, 'gzip', from, () => {}))).equals(content.subarray(from));
  expect(await Promise.all([0, 0, 1000].map(arrivesFrom))).toEqual([true, true, true]);
  expect(read).toHaveBeenCalledTimes(4);
  forgetBlocks(source.sha256);
  await arrivesFrom(0);
  expect(read).toHaveBeenCalledTimes(7);
});

it('gives each host the blocks of its own codec', async () => {
  const content = Buffer.from('runtime');
  const source = { sha256: 'other', totalBytes: content.length, read: () => Readable.from([content]) };
  expect(gunzipSync(await buffer(compressedBlocks(source, 'gzip', 0, () => {})))).toEqual(content);
  expect(zstdDecompressSync(await buffer(compressedBlocks(source, 'zstd', 0, () => {})))).toEqual(content);
});
