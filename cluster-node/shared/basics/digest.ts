/**
 * CRC-32 (IEEE 802.3, reflected, as in gzip and `zlib.crc32`), in plain TypeScript because the pure core may not
 * import a Node module. It detects accidental corruption in memory and on the wire; it does not protect against an
 * attacker. It takes eight bytes a step ("slicing by 8"), because those table lookups do not wait for each other.
 */
const POLYNOMIAL = 0xedb88320;

/** Eight tables of 256 entries. Table n holds the remainder of each byte followed by n zero bytes. */
const TABLES = buildTables();

function buildTables(): Int32Array {
  const tables = new Int32Array(8 * 256);
  for (let at = 0; at < tables.length; at++) {
    let remainder = at < 256 ? at : (tables[at - 256] as number);
    for (let bit = 0; bit < 8; bit++) remainder = remainder & 1 ? (remainder >>> 1) ^ POLYNOMIAL : remainder >>> 1;
    tables[at] = remainder;
  }
  return tables;
}

export interface Crc32Range {
  readonly start: number;
  readonly end: number;
  /** The CRC of the preceding bytes. */
  readonly seed: number;
}

const LONG_BYTES = 512;
let digestOfLong: ((value: Uint8Array) => number) | null = null;

/** Installs zlib's CRC-32, which gives the same result and is several times as fast for long values. */
export function setNativeCrc32(crc32: (value: Uint8Array) => number): void {
  digestOfLong = crc32;
}

/** CRC-32 of `value` as an unsigned 32-bit integer; 0 for an empty value. */
export function crc32Of(value: Uint8Array): number {
  if (value.length >= LONG_BYTES && digestOfLong !== null) return digestOfLong(value);
  return crc32OfRange(value, { start: 0, end: value.length, seed: 0 });
}

/** CRC-32 of `bytes[start..end)`. */
export function crc32OfRange(bytes: Uint8Array, { start, end, seed }: Crc32Range): number {
  const tables = TABLES;
  let crc = ~seed;
  let at = start;
  for (; at + 8 <= end; at += 8)
    crc =
      (tables[0x700 | ((crc ^ (bytes[at] as number)) & 0xff)] as number) ^
      (tables[0x600 | (((crc >>> 8) ^ (bytes[at + 1] as number)) & 0xff)] as number) ^
      (tables[0x500 | (((crc >>> 16) ^ (bytes[at + 2] as number)) & 0xff)] as number) ^
      (tables[0x400 | ((crc >>> 24) ^ (bytes[at + 3] as number))] as number) ^
      (tables[0x300 | (bytes[at + 4] as number)] as number) ^
      (tables[0x200 | (bytes[at + 5] as number)] as number) ^
      (tables[0x100 | (bytes[at + 6] as number)] as number) ^
      (tables[bytes[at + 7] as number] as number);
  for (; at < end; at++) crc = (tables[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}
