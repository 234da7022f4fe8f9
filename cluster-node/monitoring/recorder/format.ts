/**
 * The files of the flight recorder, in `recorder/` of the data folder. Each track is a series of numbered files of
 * which the oldest is deleted. A line is one JSON array: the three parts of a `Stamp`, then a sample, an event or the lists of who called.
 * Readers skip lines that do not parse, so a torn write costs one line.
 */
import { readdir } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { readProc } from '../metrics/read-proc.ts';

export const FILE_BYTES = 512 * 1024;
/** Files kept of each track: 32 MiB in all. They hold an hour of seconds and a day of tens while a line is under 1270 bytes. */
export const keptFiles = { seconds: 10, tens: 22, events: 12, traffic: 20 } as const;
export type Track = keyof typeof keptFiles;

/** A moment by two clocks. The uptime cannot be set, so it dates a line even if the wall clock was stepped since. */
export interface Stamp {
  readonly unixMs: number;
  /** Identifies the boot of the host; empty: unknown. */
  readonly bootId: string;
  readonly uptimeMs: number;
}

let bootId: string | undefined;

export function stampNow(): Stamp {
  bootId ??= (process.env['SYNOD_BOOT_ID'] ?? readProc('sys/kernel/random/boot_id')).slice(0, 8);
  return { unixMs: Date.now(), bootId, uptimeMs: Math.round(uptime() * 1000) };
}

/** The newline comes first, so that a torn line cannot spoil the next one. */
export function lineOf(stamp: Stamp, content: unknown): string {
  return `\n${JSON.stringify([stamp.unixMs, stamp.bootId, stamp.uptimeMs, content])}`;
}

/** Reads only the beginning of the line. null: it is damaged. */
export function stampOf(line: string): Stamp | null {
  const found = /^\[(\d{1,15}),"(\w*)",(\d{1,15}),/.exec(line);
  return found && { unixMs: Number(found[1]), bootId: found[2] ?? '', uptimeMs: Number(found[3]) };
}

/** undefined: the line is damaged. */
export function contentOf(line: string): unknown {
  try {
    return (JSON.parse(line) as unknown[])[3];
  } catch {
    return undefined;
  }
}

export function recorderFolder(dataDir: string): string {
  return join(dataDir, 'recorder');
}

export function filePath(folder: string, track: Track, number: number): string {
  return join(folder, `${track}-${String(number).padStart(8, '0')}.jsonl`);
}

/** Ascending; empty if the folder is missing. */
export async function fileNumbers(folder: string, track: Track): Promise<number[]> {
  const entries = (await readdir(folder, { withFileTypes: true }).catch(unlessMissing)) ?? [];
  const pattern = new RegExp(`^${track}-(\\d{8})\\.jsonl$`);
  const numbers = entries.flatMap((entry) => (entry.isFile() ? (pattern.exec(entry.name)?.[1] ?? []) : []));
  return numbers.map(Number).sort((a, b) => a - b);
}

export function unlessMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}
