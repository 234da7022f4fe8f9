import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, zstdDecompressSync } from 'node:zlib';
import { expect, it, vi } from 'vitest';
import {
  COMPRESSION_BLOCK_BYTES,
  CompressedBlockOffsets,
  compressedBlocks,
  evictCompressedBlocks,
} from './compressed-blocks.ts';

it('a file uploaded to several hosts is compressed only once, in blocks, and an upload can start at any offset', async () => {
  const content = Buffer.alloc(2.5 * COMPRESSION_BLOCK_BYTES, 'seven b');
  const read = vi.fn((from: number, end: number) => Readable.from([content.subarray(from, end)]));
  const source = { sha256: 'digest', totalBytes: content.length, read };
  const arrivesFrom = async (from: number) =>
    gunzipSync(await buffer(compressedBlocks(source, 'gzip', from, () => {}))).equals(content.subarray(from));
  expect(await Promise.all([0, 0, 1000].map(arrivesFrom))).toEqual([true, true, true]);
  expect(read).toHaveBeenCalledTimes(4);
  evictCompressedBlocks(source.sha256);
  await arrivesFrom(0);
  expect(read).toHaveBeenCalledTimes(7);
});

it('an upload converts the count of compressed bytes sent to an offset in the original file, also in the middle of a block', () => {
  const offsets = new CompressedBlockOffsets(500);
  offsets.add(1000, 100);
  offsets.add(2000, 1000);
  expect([0, 50, 100, 600, 1100].map((sent) => offsets.fileByteAt(sent))).toEqual([500, 750, 1000, 1500, 2000]);
  expect(new CompressedBlockOffsets(500).fileByteAt(70)).toBe(570);
});

it('the cache of compressed upload blocks is separate for each codec, so each host gets the compression that it asked for', async () => {
  const content = Buffer.from('runtime');
  const source = { sha256: 'other', totalBytes: content.length, read: () => Readable.from([content]) };
  expect(gunzipSync(await buffer(compressedBlocks(source, 'gzip', 0, () => {})))).toEqual(content);
  expect(zstdDecompressSync(await buffer(compressedBlocks(source, 'zstd', 0, () => {})))).toEqual(content);
});
