/**
 * Allocates memory for log values. Values are allocated and released in slot order, so they share chunks, and a chunk
 * is freed with its last value. The chunks hold nothing else, because a single value would then keep unneeded data
 * alive.
 */
const CHUNK_BYTES = 64 * 1024;
/** Larger values get memory of their own, so that little of a chunk is wasted. */
const MAX_SHARED_BYTES = CHUNK_BYTES / 8;

/** Not a `Buffer`: its `subarray` takes several times as long, and every value is read in parts. */
let chunk = new Uint8Array(0);
let usedBytes = 0;

/** Uninitialized memory, to be filled by the caller. */
export function allocateLogValue(bytes: number): Uint8Array {
  if (bytes > MAX_SHARED_BYTES) return allocate(bytes);
  if (usedBytes + bytes > chunk.length) {
    chunk = allocate(CHUNK_BYTES);
    usedBytes = 0;
  }
  const start = usedBytes;
  usedBytes += bytes;
  return chunk.subarray(start, usedBytes);
}

function allocate(bytes: number): Uint8Array<ArrayBuffer> {
  return new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
}
