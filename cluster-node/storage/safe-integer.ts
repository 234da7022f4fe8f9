/** Unsigned integers up to 2^53 - 1 as eight little-endian bytes: ballots, slots and record numbers, on disk and on the wire. */
const HALF = 0x1_0000_0000;

export const SAFE_INTEGER_BYTES = 8;

/** Throws RangeError when `value` is not a safe unsigned integer. */
export function writeSafeInteger(buffer: Buffer, value: number, offset: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new RangeError(`${value} is not a safe unsigned integer`);
  checkBounds(buffer, offset);
  writeHalf(buffer, value | 0, offset);
  writeHalf(buffer, (value / HALF) | 0, offset + 4);
}

/** NaN when the bytes hold a number above 2^53 - 1. Throws RangeError past the buffer's end. */
export function readSafeInteger(buffer: Buffer, offset: number): number {
  checkBounds(buffer, offset);
  const low = readHalf(buffer, offset);
  const high = readHalf(buffer, offset + 4);
  // Return small values directly: floating-point arithmetic would make V8 allocate every slot and ballot on the heap.
  if (high === 0 && low >= 0) return low;
  return high >>> 0 >= 0x20_0000 ? Number.NaN : high * HALF + (low >>> 0);
}

function checkBounds({ length }: Buffer, offset: number): void {
  if (offset < 0 || offset + SAFE_INTEGER_BYTES > length) throw new RangeError(`offset ${offset} is out of range`);
}

/** Buffer's own methods validate their arguments, which costs more than the access. */
function writeHalf(buffer: Buffer, value: number, offset: number): void {
  for (let at = 0; at < 4; at++) buffer[offset + at] = value >> (8 * at);
}

function readHalf(buffer: Buffer, offset: number): number {
  let value = 0;
  for (let at = 0; at < 4; at++) value |= (buffer[offset + at] as number) << (8 * at);
  return value;
}
