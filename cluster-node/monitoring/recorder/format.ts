/**
 * The files of the flight recorder, in `recorder/` of the data directory. Each track is a bounded series of numbered
 * files. A line is one JSON array: the three parts of a `RecorderTimestamp`, then a sample, an event, traffic lists or a block.
 * Readers skip lines that do not parse, so a torn write costs one line.
 */
import { readdir } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { deflateSync, inflateSync } from 'node:zlib';
import { readProcFile } from '../metrics/read-proc.ts';

export const RECORDER_FILE_BYTES = 512 * 1024;
/**
 * Files kept of each track: 128 MiB in all. While a line is under 1,200 bytes, they hold an hour of seconds, a day of
 * tens, three weeks of minutes and 13 months of hours.
 */
export const maxFilesPerTrack = {
  seconds: 10,
  tens: 22,
  minutes: 72,
  hours: 24,
  events: 12,
  traffic: 20,
  failures: 64,
  slowdowns: 32,
} as const;
export type RecorderTrack = keyof typeof maxFilesPerTrack;

/** The tracks of samples, and the time that one sample covers. */
export const SAMPLE_TIER_STEP_MS = { seconds: 1000, tens: 10_000, minutes: 60_000, hours: 3_600_000 } as const;
export type SampleTier = keyof typeof SAMPLE_TIER_STEP_MS;

/**
 * The tracks of blocks. A block is a compressed copy of one minute of the tracks `seconds`, `events` and `traffic`.
 * There are two tracks so that a host that is often slow cannot displace the record of an outage.
 */
export const anomalyDetailTracks = ['failures', 'slowdowns'] as const;
export type AnomalyDetailTrack = (typeof anomalyDetailTracks)[number];
export const isAnomalyDetailTrack = (track: RecorderTrack): track is AnomalyDetailTrack =>
  track === 'failures' || track === 'slowdowns';
/** In characters, before compression. */
export const MAX_DETAIL_BLOCK_CHARS = RECORDER_FILE_BYTES / 2;

/** Wall-clock time and uptime. The uptime cannot be set, so it dates a line even after a clock step. */
export interface RecorderTimestamp {
  readonly unixMs: number;
  /** Identifies the boot of the host; empty: unknown. */
  readonly bootId: string;
  readonly uptimeMs: number;
}

export interface RawFlightRecordLine {
  readonly track: RecorderTrack;
  readonly stamp: RecorderTimestamp;
  /** Without the newline. */
  readonly text: string;
}

let bootId: string | undefined;

export function recorderTimestampNow(): RecorderTimestamp {
  bootId ??= (process.env['SYNOD_BOOT_ID'] ?? readProcFile('sys/kernel/random/boot_id')).slice(0, 8);
  return { unixMs: Date.now(), bootId, uptimeMs: Math.round(uptime() * 1000) };
}

/** The newline comes first, so that a torn line cannot spoil the next one. */
export function formatFlightRecordLine(stamp: RecorderTimestamp, content: unknown): string {
  return `\n${JSON.stringify([stamp.unixMs, stamp.bootId, stamp.uptimeMs, content])}`;
}

const STAMP = /^\[(\d{1,15}),"(\w*)",(\d{1,15}),/;
export const hasRecorderTimestamp = (line: string) => STAMP.test(line);

/** Reads only the beginning of the line. null: it is damaged. */
export function parseRecorderTimestamp(line: string): RecorderTimestamp | null {
  const found = STAMP.exec(line);
  return found && { unixMs: Number(found[1]), bootId: found[2] ?? '', uptimeMs: Number(found[3]) };
}

/** The span of a sample, without parsing its figures. null: the line is damaged. */
export function sampleSpanOf(line: string): number | null {
  const found = line.endsWith(']]]') ? /,\[(\d{1,15}),\[/.exec(line) : null;
  return found && Number(found[1]);
}

/** One line with the stamp of the last of `lines`. */
export function compressDetailBlock(lines: readonly RawFlightRecordLine[]): string {
  const last = lines.at(-1);
  const content = lines.map(({ track, text }) => `${track} ${text}`).join('\n');
  return last === undefined ? '' : formatFlightRecordLine(last.stamp, deflateSync(content).toString('base64'));
}

/** Empty if the block is damaged. */
export function linesInDetailBlock(block: string): RawFlightRecordLine[] {
  try {
    const bytes = inflateSync(Buffer.from(String(parseRecorderLineContent(block)), 'base64'), {
      maxOutputLength: 2 * RECORDER_FILE_BYTES,
    });
    return String(bytes)
      .split('\n')
      .flatMap((line) => {
        const track = (['seconds', 'events', 'traffic'] as const).find((name) => line.startsWith(name));
        const text = line.slice(line.indexOf(' ') + 1);
        const stamp = parseRecorderTimestamp(text);
        return track && stamp ? { track, stamp, text } : [];
      });
  } catch {
    return [];
  }
}

/** undefined: the line is damaged. */
export function parseRecorderLineContent(line: string): unknown {
  try {
    return (JSON.parse(line) as unknown[])[3];
  } catch {
    return undefined;
  }
}

export function recorderFolder(dataDir: string): string {
  return join(dataDir, 'recorder');
}

export function trackFilePath(folder: string, track: RecorderTrack, number: number): string {
  return join(folder, `${track}-${String(number).padStart(8, '0')}.jsonl`);
}

/** Ascending; empty if the folder is missing. */
export async function trackFileNumbers(folder: string, track: RecorderTrack): Promise<number[]> {
  const entries = (await readdir(folder, { withFileTypes: true }).catch(nullIfMissing)) ?? [];
  const pattern = new RegExp(`^${track}-(\\d{8})\\.jsonl$`);
  const numbers = entries.flatMap((entry) => (entry.isFile() ? (pattern.exec(entry.name)?.[1] ?? []) : []));
  return numbers.map(Number).sort((a, b) => a - b);
}

export function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}
