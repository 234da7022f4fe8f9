/**
 * The log's disk commands and file names. The executor (worker threads in production, an array in the simulator)
 * reports each command once it is durable: a write has reached the medium, or a name is in its folder.
 */
export type DiskCommandLane = 'log' | 'side';

export type DiskCommand =
  /** Writes in place; done when the bytes are durable. `bytes` may not change until then. */
  | {
      readonly kind: 'write';
      readonly lane: DiskCommandLane;
      readonly file: string;
      readonly offset: number;
      readonly bytes: Uint8Array;
    }
  /** Creates or overwrites the file, filled with zeros; done when contents and name are durable. May take long. */
  | { readonly kind: 'create'; readonly lane: DiskCommandLane; readonly file: string; readonly sizeBytes: number }
  /** Removes the files in this order, each durably before the next; a missing file is not an error. */
  | { readonly kind: 'remove'; readonly lane: DiskCommandLane; readonly files: readonly string[] };

/** Relative to the data folder, with `/`. */
export const SYNC_MARK_FILE = 'synced';
export const LOG_FOLDER = 'log';
const SEGMENT_NAME = /^(\d{16})\.log$/;

/** Segments are numbered from 1. */
export function logSegmentPath(segment: number): string {
  return `${LOG_FOLDER}/${String(segment).padStart(16, '0')}.log`;
}

/** The segment number of a file in the log's folder; null if it is not a segment. */
export function parseLogSegmentNumber(fileName: string): number | null {
  const digits = SEGMENT_NAME.exec(fileName)?.[1];
  // Reject a number beyond the safe integers: a node never writes one, and it would not convert back to the same name.
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : null;
}
