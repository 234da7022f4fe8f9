/**
 * Pages of a node's log file (contract/calls/log-page.ts). The file is rotated by copying and truncating it, so an offset
 * alone soon becomes invalid. A position therefore identifies the file by its first line, which moves into the copy.
 */
import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import type { LogCursor, ProcessLogEntry, LogPage, LogPageRequest } from '../../shared/contract/calls/log-page.ts';
import { defaultLogRotationLimits, rotatedLogPaths } from '../supervisor/node-log.ts';
import {
  countNewlines,
  openIfExists,
  readLinesBackwards,
  readFileRange,
  truncateLogLine,
  MAX_LOG_TAIL_BYTES,
} from './log-tail.ts';

const FIRST_LINE_BYTES = 4096;
const CHUNK_BYTES = 64 * 1024;

interface LogFile {
  readonly file: FileHandle;
  /** The file's size up to the end of its last complete line. */
  readonly size: number;
  readonly name: string;
}

/** Beginning of a line: index of its file, oldest file first, and offset in it. */
interface Spot {
  readonly index: number;
  readonly offset: number;
}

/** Empty if there is no log. A position that has been rotated away maps to the oldest line still kept. */
export async function pageOfLogFile(path: string, request: LogPageRequest): Promise<LogPage> {
  const found = await Promise.all(rotatedLogPaths(path, defaultLogRotationLimits.files).map(openIfExists));
  const handles = found.filter((file) => file !== null).reverse();
  if (handles.length === 0) return { entries: [], skippedLines: 0 };
  try {
    const files = await Promise.all(handles.map(logFile));
    const last = { index: files.length - 1, offset: files.at(-1)?.size ?? 0 };
    const spot = request.from.kind === 'end' ? last : await spotOf(files, request.from, request.take === 'before');
    const first = { index: 0, offset: 0 };
    if (request.take === 'before')
      return { entries: await entriesBefore(files, { from: first, end: spot, lines: request.lines }), skippedLines: 0 };
    if (request.take === 'after') return { entries: await entriesAfter(files, spot, request.lines), skippedLines: 0 };
    const entries = await entriesBefore(files, { from: spot, end: last, lines: request.lines });
    return { entries, skippedLines: Math.max(0, (await linesBetween(files, spot, last)) - entries.length) };
  } finally {
    await Promise.all(handles.map((file) => file.close()));
  }
}

async function logFile(file: FileHandle): Promise<LogFile> {
  const { size } = await file.stat();
  const beginning = await readFileRange(file, 0, Math.min(size, FIRST_LINE_BYTES));
  const firstEnd = beginning.indexOf(10);
  const name = createHash('sha256')
    .update(firstEnd === -1 ? beginning : beginning.subarray(0, firstEnd))
    .digest('hex')
    .slice(0, 12);
  // A line that is still being written is read once it is complete.
  const tail = await readFileRange(file, Math.max(0, size - CHUNK_BYTES), size);
  return { file, name, size: size - (tail.length - 1 - tail.lastIndexOf(10)) };
}

async function spotOf(files: readonly LogFile[], from: LogCursor, isEnd: boolean): Promise<Spot> {
  if (from.kind === 'time') return spotOfTime(files, from.unixMs);
  const [name, start, end] = from.kind === 'entry' ? from.position.split('.') : [];
  const index = files.findLastIndex((file) => file.name === name && file.size >= Number(end));
  return index === -1 ? { index: 0, offset: 0 } : { index, offset: Number(isEnd ? start : end) };
}

/** Finds the first line that is not older than the given time. */
async function spotOfTime(files: readonly LogFile[], unixMs: number): Promise<Spot> {
  for (const [index, { file, size }] of files.entries()) {
    let from = 0;
    let end = size;
    while (end - from > CHUNK_BYTES) {
      const middle = Math.floor((from + end) / 2);
      const chunk = await readFileRange(file, middle, Math.min(end, middle + CHUNK_BYTES / 2));
      const dated = entriesIn(chunk, middle, '')
        .slice(1)
        .find((entry) => entry.atUnixMs !== null);
      if (dated === undefined || (dated.atUnixMs ?? 0) >= unixMs) end = middle;
      else from = Number(dated.position.split('.')[1]);
    }
    const near = entriesIn(await readFileRange(file, from, Math.min(size, from + 2 * CHUNK_BYTES)), from, '');
    const first = near.find((entry) => (entry.atUnixMs ?? 0) >= unixMs);
    if (first !== undefined) return { index, offset: Number(first.position.split('.')[1]) };
  }
  return { index: files.length - 1, offset: files.at(-1)?.size ?? 0 };
}

async function entriesBefore(
  files: readonly LogFile[],
  range: { readonly from: Spot; readonly end: Spot; readonly lines: number },
): Promise<ProcessLogEntry[]> {
  const { from, end, lines } = range;
  let entries: ProcessLogEntry[] = [];
  let bytesLeft = MAX_LOG_TAIL_BYTES;
  for (let index = end.index; index >= from.index && entries.length < lines && bytesLeft > 0; index--) {
    const { file, size, name } = files[index] as LogFile;
    const wanted = { from: index === from.index ? from.offset : 0, end: index === end.index ? end.offset : size };
    const { start, bytes } = await readLinesBackwards(file, {
      ...wanted,
      lines: lines - entries.length,
      bytesAtMost: bytesLeft,
    });
    bytesLeft -= bytes.length;
    entries = [...entriesIn(bytes, start, name).slice(entries.length - lines), ...entries];
  }
  return entries;
}

async function entriesAfter(files: readonly LogFile[], from: Spot, lines: number): Promise<ProcessLogEntry[]> {
  const entries: ProcessLogEntry[] = [];
  let bytesLeft = MAX_LOG_TAIL_BYTES;
  for (const [index, { file, size, name }] of files.entries()) {
    let offset = index === from.index ? from.offset : 0;
    while (index >= from.index && offset < size && entries.length < lines && bytesLeft > 0) {
      const bytes = await readFileRange(file, offset, Math.min(size, offset + Math.min(CHUNK_BYTES, bytesLeft)));
      const whole = bytes.lastIndexOf(10) + 1;
      if (whole === 0) break;
      entries.push(...entriesIn(bytes.subarray(0, whole), offset, name));
      offset += whole;
      bytesLeft -= whole;
    }
  }
  return entries.slice(0, lines);
}

async function linesBetween(files: readonly LogFile[], from: Spot, end: Spot): Promise<number> {
  let lines = 0;
  for (let index = from.index; index <= end.index && index >= 0; index++) {
    const { file, size } = files[index] as LogFile;
    const upTo = index === end.index ? end.offset : size;
    for (let offset = index === from.index ? from.offset : 0; offset < upTo; offset += CHUNK_BYTES)
      lines += countNewlines(await readFileRange(file, offset, Math.min(upTo, offset + CHUNK_BYTES)));
  }
  return lines;
}

/**
 * `start`: the offset of the bytes in their file. A position consists of the file's name and the line's start and end.
 */
function entriesIn(bytes: Buffer, start: number, name: string): ProcessLogEntry[] {
  const entries: ProcessLogEntry[] = [];
  let from = 0;
  for (let end = bytes.indexOf(10); end !== -1; end = bytes.indexOf(10, from)) {
    const position = `${name}.${start + from}.${start + end + 1}`;
    entries.push({ position, ...parseDatedLine(truncateLogLine(bytes.toString('utf8', from, end))) });
    from = end + 1;
  }
  return entries;
}

/**
 * Every line of a node and of its supervisor begins with these two fields; a stack trace that something else wrote has
 * neither.
 */
const BEGINNING = /^\{"level":(\d+),"time":"([^"]+)"/;

export function parseDatedLine(line: string): Omit<ProcessLogEntry, 'position'> {
  const [, level, time] = BEGINNING.exec(line) ?? [];
  const atUnixMs = Date.parse(time ?? '');
  return {
    atUnixMs: Number.isNaN(atUnixMs) ? null : atUnixMs,
    level: level === undefined ? null : Number(level),
    line,
  };
}
