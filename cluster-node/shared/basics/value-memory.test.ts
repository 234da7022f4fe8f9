import { expect, test } from 'vitest';
import { allocateLogValue } from './value-memory.ts';

test('small log values share buffers without overlapping, and a large value has its own buffer', () => {
  const values = Array.from({ length: 1000 }, (_, number) => allocateLogValue(number % 300).fill(number));
  for (const [number, value] of values.entries())
    expect(Buffer.compare(value, Buffer.alloc(number % 300, number)), `value ${number}`).toBe(0);
  // 150 KB of values.
  expect(new Set(values.map(({ buffer }) => buffer)).size).toBeLessThanOrEqual(4);
  const large = allocateLogValue(20_000);
  expect(large.buffer.byteLength).toBe(20_000);
});
