import type { LogSizes } from './log/position.ts';

/** Sizes of a real node's log; tests use smaller ones. */
export const productSizes: LogSizes = { segmentBytes: 16 * 1024 * 1024, batchBytes: 512 * 1024 };

/** glibc maps blocks of this size by themselves, and so returns them to the system. Untouched pages cost nothing. */
export const MAPPED_BYTES = 32 * 1024 * 1024;

/** Room for a segment, and a byte that shows a longer file. Use it again: new pages cost as much as reading the log. */
export function segmentMemory(): Buffer {
  return Buffer.allocUnsafeSlow(MAPPED_BYTES).subarray(0, productSizes.segmentBytes + 1);
}
