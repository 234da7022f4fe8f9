import { expect, test } from 'vitest';
import { readSafeInteger, writeSafeInteger } from './safe-integer.ts';

test('JavaScript integers around every power of two are encoded with the same bytes as an unsigned 64-bit integer', () => {
  const buffer = Buffer.alloc(9);
  for (let bits = 0n; bits < 64n; bits++)
    for (const value of [2n ** bits - 1n, 2n ** bits, 2n ** bits + 1n]) {
      const isSafe = value < 2n ** 53n;
      if (isSafe) writeSafeInteger(buffer, Number(value), 1);
      else buffer.writeBigUInt64LE(value, 1);
      expect([buffer.readBigUInt64LE(1), readSafeInteger(buffer, 1)]).toEqual([value, isSafe ? Number(value) : NaN]);
    }
});

test.for([-1, 1])('64-bit integer access outside the buffer throws (offset %i)', (offset) => {
  expect(() => readSafeInteger(Buffer.alloc(8), offset)).toThrow(RangeError);
  expect(() => writeSafeInteger(Buffer.alloc(8), 1, offset)).toThrow(RangeError);
});
