/**
 * Compresses a file block by block, once for all hosts that receive it at about the same time. Each block is compressed
 * alone, and the host's program joins them. So an upload can also continue in the middle of the file.
 */
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { constants, gzip, zstdCompress } from 'node:zlib';

export const COMPRESSION_BLOCK_BYTES = 1 << 20;
/** A block is forgotten this long after it was made, so that the engine does not hold 40 MB for good. */
const KEPT_MS = 60_000;
/** Enough blocks to cache a whole runtime. A large backup is only partly cached at any time. */
const MAX_KEPT = 160;

/** Programs that a host may have, the best first: zstd takes a third of gzip's time on both sides. */
export const COMPRESSION_CODECS = ['zstd', 'gzip'] as const;
export type CompressionCodec = (typeof COMPRESSION_CODECS)[number];

const chunkSize = COMPRESSION_BLOCK_BYTES / 2;
const compress: Record<CompressionCodec, (block: Buffer) => Promise<Buffer>> = {
  zstd: (block) => promisify(zstdCompress)(block, { chunkSize }),
  gzip: (block) => promisify(gzip)(block, { chunkSize, level: constants.Z_BEST_SPEED }),
};

export interface CompressionSource {
  readonly sha256: string;
  readonly totalBytes: number;
  /** Reads from the first offset to before the second. */
  readonly read: (fromByte: number, endByte: number) => Readable;
}

/** Keyed by the file's digest, the codec and the offset of the block. */
const blocks = new Map<string, Promise<Buffer>>();

/** `onBlock` is called before each block is yielded, with its end offset in the file and its compressed size. */
export async function* compressedBlocks(
  source: CompressionSource,
  codec: CompressionCodec,
  fromByte: number,
  onBlock: (endByte: number, sentBytes: number) => void,
): AsyncGenerator<Buffer> {
  for (let at = fromByte; at < source.totalBytes;) {
    const end = Math.min(source.totalBytes, at - (at % COMPRESSION_BLOCK_BYTES) + COMPRESSION_BLOCK_BYTES);
    const block = await blockOf(source, codec, at, end);
    onBlock(end, block.length);
    yield block;
    at = end;
  }
}

/** Finds how far into the file a number of compressed bytes reaches. */
export class CompressedBlockOffsets {
  #before: { fileByte: number; sentByte: number };
  readonly #ends: { fileByte: number; sentByte: number }[] = [];

  constructor(fromByte: number) {
    this.#before = { fileByte: fromByte, sentByte: 0 };
  }

  readonly add = (endByte: number, sentBytes: number): void => {
    this.#ends.push({ fileByte: endByte, sentByte: (this.#ends.at(-1) ?? this.#before).sentByte + sentBytes });
  };

  /**
   * Maps an offset in the sent bytes to an offset in the file; without compression they are equal. `sentByte` must not
   * decrease between calls.
   */
  fileByteAt(sentByte: number): number {
    while (sentByte >= (this.#ends[0]?.sentByte ?? Infinity)) this.#before = this.#ends.shift() ?? this.#before;
    const [before, end] = [this.#before, this.#ends[0]];
    const ratio = end ? (end.fileByte - before.fileByte) / (end.sentByte - before.sentByte) : 1;
    return before.fileByte + Math.floor((sentByte - before.sentByte) * ratio);
  }
}

function blockOf(
  source: CompressionSource,
  codec: CompressionCodec,
  fromByte: number,
  endByte: number,
): Promise<Buffer> {
  const key = `${source.sha256} ${codec} ${fromByte}`;
  const known = blocks.get(key);
  if (known !== undefined) return known;
  const block = source
    .read(fromByte, endByte)
    .toArray()
    .then((chunks: Uint8Array[]) => compress[codec](Buffer.concat(chunks)));
  blocks.set(key, block);
  const [oldest = ''] = blocks.keys();
  if (blocks.size > MAX_KEPT) blocks.delete(oldest);
  const forget = () => void blocks.delete(key);
  block.then(() => setTimeout(forget, KEPT_MS).unref(), forget);
  return block;
}

/** Drops the cached blocks of a file that arrived with a wrong digest: it may have changed while it was read. */
export function evictCompressedBlocks(sha256: string): void {
  for (const key of blocks.keys()) if (key.startsWith(sha256)) blocks.delete(key);
}
