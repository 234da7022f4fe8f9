/**
 * Decrypts a file of age (https://age-encryption.org/v1). The library opens and checks the header. The payload goes through
 * Node's own cipher, because the library's, in JavaScript, took a ninth of a replay.
 */
import { createDecipheriv, hkdfSync } from 'node:crypto';
import type { Decrypter } from 'age-encryption';
import { ByteQueue } from '../../formats/byte-queue.ts';

const MOST_HEADER_BYTES = 1 << 16;
const LAST_HEADER_LINE = '\n--- ';
const SALT_BYTES = 16;
const TAG_BYTES = 16;
const CHUNK_BYTES = 64 * 1024 + TAG_BYTES;
const NOT_OPENED = 'the given secret key does not open it, or its beginning is damaged';

/** Yields only chunks that are authentic. Throws an error that says what is wrong with the file. */
export async function* decrypted(
  bytes: AsyncIterable<Uint8Array>,
  decrypter: Promise<Decrypter>,
): AsyncIterable<Uint8Array> {
  const queue = new ByteQueue();
  let key: Buffer | null = null;
  let index = 0;
  for await (const part of bytes) {
    queue.push(part);
    key ??= await payloadKey(queue, decrypter);
    if (key === null) continue;
    // The last chunk is sealed differently, and may be full.
    while (queue.length > CHUNK_BYTES) yield opened(queue.take(CHUNK_BYTES), key, { index: index++, isLast: false });
  }
  if (key === null) throw new Error('it is cut off, or its beginning is damaged');
  yield opened(queue.take(queue.length), key, { index, isLast: true });
}

/** Takes the header and the salt from the queue. null: they are not all there yet. */
async function payloadKey(queue: ByteQueue, decrypter: Promise<Decrypter>): Promise<Buffer | null> {
  const start = Buffer.from(queue.peek(Math.min(queue.length, MOST_HEADER_BYTES)));
  const lastLine = start.indexOf(LAST_HEADER_LINE);
  const length = lastLine === -1 ? 0 : start.indexOf('\n', lastLine + 1) + 1;
  if (length === 0 && queue.length >= MOST_HEADER_BYTES) throw new Error(NOT_OPENED);
  if (length === 0 || queue.length < length + SALT_BYTES) return null;
  // The library's messages may quote the secret key.
  const fileKey = await decrypter.then((one) => one.decryptHeader(queue.take(length))).catch(() => null);
  if (fileKey === null) throw new Error(NOT_OPENED);
  return Buffer.from(hkdfSync('sha256', fileKey, queue.take(SALT_BYTES), 'payload', 32));
}

function opened(chunk: Uint8Array, key: Buffer, { index, isLast }: { index: number; isLast: boolean }): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 5, 6);
  nonce[11] = Number(isLast);
  try {
    const cipher = createDecipheriv('chacha20-poly1305', key, nonce, { authTagLength: TAG_BYTES });
    cipher.setAuthTag(chunk.subarray(-TAG_BYTES));
    const plain = cipher.update(chunk.subarray(0, -TAG_BYTES));
    cipher.final();
    return plain;
  } catch (cause) {
    throw new Error('it is cut off or damaged, and cannot be decrypted', { cause });
  }
}
