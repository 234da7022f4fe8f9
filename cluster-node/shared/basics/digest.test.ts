import { crc32 } from 'node:zlib';
import { expect, it } from 'vitest';
import { crc32Of, crc32OfRange } from './digest.ts';

it('crc32Of equals the CRC-32 of zlib', () => {
  expect(crc32Of(new Uint8Array(0))).toBe(0);
  for (const text of ['123456789', 'a', 'x'.repeat(1000), '\u00e9\u4e2d']) {
    expect(crc32Of(Buffer.from(text))).toBe(crc32(text));
  }
});

it('crc32OfRange equals the CRC-32 of zlib for every length and alignment, and continues from a seed', () => {
  const bytes = Uint8Array.from({ length: 64 }, (_, at) => at * 167 + 13);
  const seed = 0xfedc_ba98;
  for (let start = 0; start < 8; start++)
    for (let end = start + 1; end <= bytes.length; end++)
      expect(crc32OfRange(bytes, { start, end, seed })).toBe(crc32(bytes.subarray(start, end), seed));
});
