/** Compresses a bundle while serializing it, so that its JSON is never in memory as a whole. */
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { type Bundle, MAX_PACKED_BYTES, MAX_UNPACKED_BYTES } from '../../../contract/bundle.ts';

const CHUNK_LENGTH = 64 * 1024;
/** A sample is this deep: attachments, an attachment, its content, its samples. */
const STREAMED_LEVELS = 5;

/** null: it exceeds one of the size limits. */
export async function packBundle(bundle: Bundle): Promise<Buffer | null> {
  let unpackedBytes = 0;
  function* chunks() {
    let chunk = '';
    for (const piece of jsonPieces(bundle, STREAMED_LEVELS)) {
      unpackedBytes += Buffer.byteLength(piece);
      if (unpackedBytes > MAX_UNPACKED_BYTES) return;
      chunk += piece;
      if (chunk.length < CHUNK_LENGTH) continue;
      yield chunk;
      chunk = '';
    }
    yield chunk;
  }
  const gzip = createGzip();
  const [packed] = await Promise.all([buffer(gzip), pipeline(chunks, gzip)]);
  return unpackedBytes > MAX_UNPACKED_BYTES || packed.length > MAX_PACKED_BYTES ? null : packed;
}

const isObject = (value: unknown) => typeof value === 'object' && value !== null;

function* jsonPieces(value: unknown, levels: number): Generator<string> {
  if (levels === 0 || !isObject(value) || !Object.values(value).some(isObject)) {
    yield JSON.stringify(value ?? null);
    return;
  }
  const isList = Array.isArray(value);
  let separator = isList ? '[' : '{';
  for (const [key, item] of Object.entries(value)) {
    if (item === undefined && !isList) continue;
    yield isList ? separator : `${separator}${JSON.stringify(key)}:`;
    yield* jsonPieces(item, levels - 1);
    separator = ',';
  }
  yield isList ? ']' : '}';
}
