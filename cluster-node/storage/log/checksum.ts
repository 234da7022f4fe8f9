/**
 * CRC-32 over a part of a buffer. Record headers are 60 bytes: JavaScript is faster there than a call into zlib, which
 * in turn is faster for long values.
 */
import { crc32 } from 'node:zlib';
import { type Crc32Range, crc32OfRange } from '../../shared/basics/digest.ts';

const ZLIB_FROM_BYTES = 256;

/** CRC-32 (IEEE 802.3) of `bytes[start..end)`, continuing from `seed`, as an unsigned 32-bit integer. */
export function logCrc32(bytes: Uint8Array, part: Crc32Range): number {
  const { start, end, seed } = part;
  return end - start < ZLIB_FROM_BYTES ? crc32OfRange(bytes, part) : crc32(bytes.subarray(start, end), seed);
}
