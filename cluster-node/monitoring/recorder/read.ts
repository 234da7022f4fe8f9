/** Reads a flight record from its files. The node need not be running. */
import { readFile, stat } from 'node:fs/promises';
import {
  packedSchema,
  type RecordedEvent,
  type RecordingPage,
  type RecordingRequest,
  recordedEventFields,
} from '../../shared/contract/calls/recording.ts';
import { type Traffic, trafficSchema } from '../../shared/contract/clients/traffic.ts';
import { dater } from './dating.ts';
import {
  contentOf,
  FILE_BYTES,
  fileNumbers,
  filePath,
  recorderFolder,
  type Stamp,
  stampNow,
  stampOf,
  type Track,
  unlessMissing,
} from './format.ts';

const eventSchema = recordedEventFields.omit({ atUnixMs: true });
const listsSchema = trafficSchema.omit({ atUnixMs: true });

export interface Line {
  readonly track: Track;
  readonly stamp: Stamp;
  /** On the reader's clock. */
  readonly atUnixMs: number;
  readonly text: string;
}

interface ReadOptions {
  /** A page ends after about this many characters. */
  readonly pageLength?: number;
  readonly now?: Stamp;
}

/**
 * Returns one-second samples as far back as they exist, and ten-second samples before that. Throws the system's error.
 */
export async function readRecording(
  dataDir: string,
  { fromUnixMs, toUnixMs, withTraffic }: RecordingRequest,
  { pageLength = Number.POSITIVE_INFINITY, now = stampNow() }: ReadOptions = {},
): Promise<Omit<RecordingPage, 'lastRun'>> {
  const read = (track: Track) => readLines(dataDir, track, { fromUnixMs, now });
  const seconds = await read('seconds');
  const firstSecond = seconds[0]?.atUnixMs ?? Number.POSITIVE_INFINITY;
  const tens = firstSecond > fromUnixMs ? (await read('tens')).filter(({ atUnixMs }) => atUnixMs < firstSecond) : [];
  const samples = [...tens, ...seconds];
  const events = await read('events');
  const traffic = withTraffic ? await read('traffic') : [];
  // A pause shows in the sample after it, and the end of a run in the start of the next. Both may come long after the
  // requested range.
  const after = [samples, traffic, events.filter(({ text: json }) => json.includes('"kind":"runBegan"'))].flatMap(
    (lines) => lines.find(({ atUnixMs }) => atUnixMs > toUnixMs) ?? [],
  );
  const within = [...samples, ...events, ...traffic].filter(
    ({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs,
  );
  within.sort((a, b) => a.atUnixMs - b.atUnixMs);
  const end = endOfPage(within, pageLength);
  const lines = end === -1 ? [...within, ...after] : within.slice(0, end);
  return {
    samples: samplesIn(lines),
    events: eventsIn(lines),
    ...(withTraffic && { traffic: trafficIn(lines) }),
    nextUnixMs: within[end]?.atUnixMs ?? null,
  };
}

/** Lines of one moment stay together, because the next page is asked for by its time. −1: all lines fit. */
function endOfPage(lines: readonly Line[], pageLength: number): number {
  let length = 0;
  return lines.findIndex(({ text, atUnixMs }, at) => {
    length += text.length;
    return length > pageLength && atUnixMs > (lines[at - 1]?.atUnixMs ?? atUnixMs);
  });
}

/** In the order of writing. Reads files from the newest back, until one begins before `fromUnixMs`. */
export async function readLines(
  dataDir: string,
  track: Track,
  { fromUnixMs, now }: { readonly fromUnixMs: number; readonly now: Stamp },
): Promise<Line[]> {
  const folder = recorderFolder(dataDir);
  const seen = new Set<string>();
  const timeOf = dater(now);
  let lines: Line[] = [];
  for (const number of (await fileNumbers(folder, track)).reverse()) {
    const older = (await textOf(filePath(folder, track, number))).split('\n').flatMap((text) => {
      const stamp = seen.has(text) ? null : stampOf(text);
      seen.add(text);
      return stamp === null ? [] : { track, stamp, text };
    });
    const dated = older.reverse().map((line) => ({ ...line, atUnixMs: timeOf(line.stamp) }));
    lines = [...dated.reverse(), ...lines];
    if (lines[0] !== undefined && lines[0].atUnixMs < fromUnixMs) break;
  }
  return lines;
}

/** Empty if the node has just deleted the file, or if it is larger than any that a node writes. */
async function textOf(path: string): Promise<string> {
  const found = await stat(path).catch(unlessMissing);
  if (found === null || found.size > 2 * FILE_BYTES) return '';
  return (await readFile(path, 'utf8').catch(unlessMissing)) ?? '';
}

export function samplesIn(lines: readonly Line[]): RecordingPage['samples'] {
  return lines.flatMap(({ track, atUnixMs, text }): RecordingPage['samples'] => {
    const packed = track === 'seconds' || track === 'tens' ? packedSchema.safeParse(contentOf(text)).data : undefined;
    return packed === undefined ? [] : [[atUnixMs, packed]];
  });
}

export function eventsIn(lines: readonly Line[]): RecordedEvent[] {
  return lines.flatMap(({ track, atUnixMs, text }) => {
    const event = track === 'events' ? eventSchema.safeParse(contentOf(text)).data : undefined;
    return event === undefined ? [] : { atUnixMs, ...event };
  });
}

function trafficIn(lines: readonly Line[]): Traffic[] {
  return lines.flatMap(({ track, atUnixMs, text }) => {
    const lists = track === 'traffic' ? listsSchema.safeParse(contentOf(text)).data : undefined;
    return lists === undefined ? [] : { atUnixMs, ...lists };
  });
}
