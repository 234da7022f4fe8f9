import type { LogSizes } from './log/position.ts';

/** Sizes of a real node's log; tests use smaller ones. */
export const productionLogSizes: LogSizes = { segmentBytes: 16 * 1024 * 1024, batchBytes: 512 * 1024 };

/** glibc maps blocks of this size separately, and so returns them to the system. Untouched pages cost nothing. */
export const MMAP_THRESHOLD_BYTES = 32 * 1024 * 1024;
