/** The last lines of a node's log, read from its end backwards, so that the cost does not grow with the log. */
import { type FileHandle, open } from 'node:fs/promises';
import { nullIfMissing } from '../../storage/errors.ts';
import { defaultLogRotationLimits, rotatedLogPaths } from '../supervisor/node-log.ts';

const CHUNK_BYTES = 64 * 1024;
/** Total size of all lines. They must fit into one line of the protocol, with room for JSON's escapes. */
export const MAX_LOG_TAIL_BYTES = 400 * 1024;
const MAX_LINE_CHARACTERS = 8 * 1024;

/** At most `lines` lines, oldest first; continues into the older files of a rotated log. Empty without a log. */
export async function tailLogFile(path: string, lines: number): Promise<string[]> {
  let tail: string[] = [];
  let bytesLeft = MAX_LOG_TAIL_BYTES;
  for (const file of rotatedLogPaths(path, defaultLogRotationLimits.files)) {
    if (tail.length >= lines || bytesLeft <= 0) break;
    const older = await tailFile(file, lines - tail.length, bytesLeft);
    bytesLeft -= older.readBytes;
    tail = [...older.lines, ...tail];
  }
  return tail;
}

async function tailFile(path: string, lines: number, bytesAtMost: number) {
  await using file = await openIfExists(path);
  if (!file) return { lines: [], readBytes: 0 };
  const { size } = await file.stat();
  const { bytes } = await readLinesBackwards(file, { from: 0, end: size, lines, bytesAtMost });
  const split = bytes.toString('utf8').split('\n');
  if (split.at(-1) === '') split.pop();
  return { lines: split.slice(-lines).map(truncateLogLine), readBytes: bytes.length };
}

/** null: there is no such file. */
export async function openIfExists(path: string): Promise<FileHandle | null> {
  return open(path, 'r').catch(nullIfMissing);
}

export interface ByteRange {
  /** Where a line begins. */
  readonly from: number;
  /** Exclusive. */
  readonly end: number;
  readonly lines: number;
  readonly bytesAtMost: number;
}

/**
 * Reads backwards from `end` to a line start, returned as `start`: `lines` lines or more, unless a limit is reached
 * first.
 */
export async function readLinesBackwards(
  file: FileHandle,
  range: ByteRange,
): Promise<{ start: number; bytes: Buffer }> {
  const { from, end, lines, bytesAtMost } = range;
  let bytes = Buffer.alloc(0);
  let newlines = 0;
  let start = end;
  // Find one more newline than lines requested, because the last line ends with one.
  while (start > from && end - start < bytesAtMost && newlines <= lines) {
    const length = Math.min(CHUNK_BYTES, start - from, bytesAtMost - (end - start));
    const chunk = await readFileRange(file, start - length, start);
    newlines += countNewlines(chunk);
    bytes = Buffer.concat([chunk, bytes]);
    start -= length;
  }
  if (start === from) return { start, bytes };
  const whole = bytes.indexOf(10) + 1;
  return { start: start + whole, bytes: bytes.subarray(whole) };
}

/** Returns fewer bytes if the file has shrunk. */
export async function readFileRange(file: FileHandle, from: number, end: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(end - from), 0, end - from, from);
  return buffer.subarray(0, bytesRead);
}

export function countNewlines(bytes: Buffer): number {
  let count = 0;
  for (let at = bytes.indexOf(10); at !== -1; at = bytes.indexOf(10, at + 1)) count += 1;
  return count;
}

export function truncateLogLine(line: string): string {
  if (line.length <= MAX_LINE_CHARACTERS) return line;
  return `${line.slice(0, MAX_LINE_CHARACTERS)}… (${line.length} characters)`;
}
