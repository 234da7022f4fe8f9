/** The lines of a flight record on the reader's clock. Use one instance for each request. The node need not be running. */
import {
  type PackedSample,
  packedSampleSchema,
  type RecordedEvent,
  type RecordedSample,
  recordedEventSchema,
  unpackSample,
} from '../../shared/contract/calls/recording.ts';
import { type ClientTraffic, clientTrafficSchema } from '../../shared/contract/clients/traffic.ts';
import { RecorderFileCache, type RecorderTrackFile } from './file-cache.ts';
import {
  parseRecorderLineContent,
  type AnomalyDetailTrack,
  linesInDetailBlock,
  recorderFolder,
  type RecorderTimestamp,
  type RawFlightRecordLine,
  recorderTimestampNow,
  parseRecorderTimestamp,
  type RecorderTrack,
} from './format.ts';

/** The two clocks of a stamp are not read simultaneously. A smaller difference is not a clock step. */
const SAME_CLOCK_MS = 250;

export interface FlightRecordLine extends RawFlightRecordLine {
  /** On the reader's clock. */
  readonly atUnixMs: number;
}

interface DatedFile extends RecorderTrackFile {
  readonly fromUnixMs: number;
  readonly toUnixMs: number;
  /** Keyed by boot id: puts a stamp of that boot on the reader's clock. */
  readonly clocks: ReadonlyMap<string, ReturnType<typeof createTimeCorrector>>;
}

interface TrackIndex {
  readonly timeOf: ReturnType<typeof createTimeCorrector>;
  readonly undated: RecorderTrackFile[];
  readonly dated: DatedFile[];
}

export interface FlightRecordFilesOptions {
  readonly now?: RecorderTimestamp | undefined;
  /** Shared by the requests for one record. */
  readonly cache?: RecorderFileCache | undefined;
}

/** Its methods throw the system's error. Call them one at a time. */
export class FlightRecordFiles {
  readonly #now: RecorderTimestamp;
  readonly #cache: RecorderFileCache;
  readonly #indexes = new Map<RecorderTrack, TrackIndex>();

  constructor(
    dataDir: string,
    {
      now = recorderTimestampNow(),
      cache = new RecorderFileCache(recorderFolder(dataDir)),
    }: FlightRecordFilesOptions = {},
  ) {
    this.#now = now;
    this.#cache = cache;
  }

  /** The time of the track's last line; -Infinity if it has none. */
  async endOf(track: RecorderTrack): Promise<number> {
    return (await this.#filesFrom(track, Infinity))[0]?.toUnixMs ?? -Infinity;
  }

  /** The last lines of the track's newest file. */
  async newest(track: RecorderTrack, count: number): Promise<readonly FlightRecordLine[]> {
    const [file] = await this.#filesFrom(track, Infinity);
    if (file === undefined) return [];
    return (await this.#cache.lines(file)).slice(-count).flatMap((text) => lineIn(track, file, text) ?? []);
  }

  /** In the order of writing, beginning with the last line before `fromUnixMs`. */
  async *lines(track: RecorderTrack, fromUnixMs: number): AsyncGenerator<FlightRecordLine, undefined> {
    let before: readonly string[] = [];
    let latestUnixMs = -Infinity;
    for (const file of await this.#filesFrom(track, fromUnixMs)) {
      const texts = await this.#cache.lines(file);
      const first = lastIndexWhere(texts, (text) => (lineIn(track, file, text)?.atUnixMs ?? Infinity) < fromUnixMs);
      for (let at = first; at < texts.length; at++) {
        const line = lineIn(track, file, texts[at] ?? '');
        if (line === null) continue;
        // Skip duplicates: after a failed write, the recorder writes the same lines again.
        if (line.atUnixMs <= latestUnixMs && (texts.indexOf(line.text) < at || before.includes(line.text))) continue;
        latestUnixMs = Math.max(latestUnixMs, line.atUnixMs);
        yield line;
      }
      before = texts;
    }
  }

  async linesAfter(track: RecorderTrack, afterUnixMs: number): Promise<FlightRecordLine[]> {
    const lines: FlightRecordLine[] = [];
    for await (const line of this.lines(track, afterUnixMs)) if (line.atUnixMs > afterUnixMs) lines.push(line);
    return lines;
  }

  /** The lines of `track` that the blocks of `saved` hold, beginning with the last block before `fromUnixMs`. */
  async *savedLines(saved: AnomalyDetailTrack, track: RecorderTrack, period: { fromUnixMs: number; toUnixMs: number }) {
    for await (const { stamp, atUnixMs, text } of this.lines(saved, period.fromUnixMs)) {
      yield* dated(linesInDetailBlock(text), { ...stamp, unixMs: atUnixMs }).filter((line) => line.track === track);
      if (atUnixMs > period.toUnixMs) return;
    }
  }

  /** Oldest first, from the last file that begins before `fromUnixMs`. A file's times are corrected using the files after it. */
  async #filesFrom(track: RecorderTrack, fromUnixMs: number): Promise<DatedFile[]> {
    const index = this.#indexes.get(track) ?? {
      timeOf: createTimeCorrector(this.#now),
      undated: await this.#cache.list(track),
      dated: [],
    };
    this.#indexes.set(track, index);
    while ((index.dated[0]?.fromUnixMs ?? Infinity) >= fromUnixMs) {
      const file = index.undated.pop();
      if (file === undefined) return [...index.dated];
      const edges = (await this.#cache.edges(file)).toReversed().map((one) => ({ ...one, unixMs: index.timeOf(one) }));
      const [end, first] = [edges[0], edges.at(-1)];
      const clocks = new Map(edges.toReversed().map((stamp) => [stamp.bootId, createTimeCorrector(stamp)]));
      if (end && first) index.dated.unshift({ ...file, fromUnixMs: first.unixMs, toUnixMs: end.unixMs, clocks });
    }
    return index.dated.slice(index.dated.findLastIndex((file) => file.fromUnixMs < fromUnixMs));
  }
}

function lineIn(track: RecorderTrack, { clocks }: DatedFile, text: string): FlightRecordLine | null {
  const stamp = parseRecorderTimestamp(text);
  return stamp && { track, stamp, text, atUnixMs: clocks.get(stamp.bootId)?.(stamp) ?? stamp.unixMs };
}

/** A binary search for the end of the prefix for which `holds` is true. 0 if that prefix is empty. */
function lastIndexWhere(sorted: readonly string[], holds: (text: string) => boolean): number {
  let [low, high] = [0, sorted.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (holds(sorted[middle] ?? '')) low = middle;
    else high = middle - 1;
  }
  return low;
}

function dated(lines: readonly RawFlightRecordLine[], end: RecorderTimestamp): FlightRecordLine[] {
  const timeOf = createTimeCorrector(end);
  return lines
    .toReversed()
    .map(({ track, stamp, text }) => ({ track, stamp, text, atUnixMs: timeOf(stamp) }))
    .reverse();
}

const eventSchema = recordedEventSchema.omit({ atUnixMs: true });
const listsSchema = clientTrafficSchema.omit({ atUnixMs: true });

// These functions return undefined for a damaged line.

export function parsePackedSample({ text }: FlightRecordLine): PackedSample | undefined {
  return packedSampleSchema.safeParse(parseRecorderLineContent(text)).data;
}

export function parseSampleLine(line: FlightRecordLine): RecordedSample | undefined {
  const packed = parsePackedSample(line);
  return packed && unpackSample(line.atUnixMs, packed);
}

export function parseEventLine({ atUnixMs, text }: FlightRecordLine): RecordedEvent | undefined {
  const event = eventSchema.safeParse(parseRecorderLineContent(text)).data;
  return event && { atUnixMs, ...event };
}

export function parseTrafficLine({ atUnixMs, text }: FlightRecordLine): ClientTraffic | undefined {
  const lists = listsSchema.safeParse(parseRecorderLineContent(text)).data;
  return lists && { atUnixMs, ...lists };
}

/**
 * Puts the lines of a record on the reader's clock, even if the clock that wrote them was wrong.
 * The returned function takes the stamps of one track, newest first, and returns the time of each.
 */
export function createTimeCorrector(now: RecorderTimestamp): (stamp: RecorderTimestamp) => number {
  let later = { stamp: now, atUnixMs: now.unixMs };
  let bootUnixMs = now.unixMs - now.uptimeMs;
  return (stamp) => {
    if (stamp.bootId === '') return stamp.unixMs;
    if (stamp.bootId !== later.stamp.bootId) bootUnixMs = endOfBoot(stamp, later) - stamp.uptimeMs;
    const byUptime = bootUnixMs + stamp.uptimeMs;
    later = { stamp, atUnixMs: Math.abs(byUptime - stamp.unixMs) < SAME_CLOCK_MS ? stamp.unixMs : byUptime };
    return later.atUnixMs;
  };
}

/**
 * The corrected time of a boot's last line. The clock was then either right, or off by as much as at the next boot's
 * first line. Either way, the line was written before the next boot began.
 */
function endOfBoot(
  last: RecorderTimestamp,
  next: { readonly stamp: RecorderTimestamp; readonly atUnixMs: number },
): number {
  // A container may report the uptime of its host, which continues across container restarts.
  const latestUnixMs = next.atUnixMs - (next.stamp.uptimeMs < last.uptimeMs ? next.stamp.uptimeMs : 0);
  const possible = [last.unixMs, last.unixMs - (next.stamp.unixMs - next.atUnixMs)].filter(
    (unixMs) => unixMs <= latestUnixMs,
  );
  return possible.length === 0 ? latestUnixMs : Math.max(...possible);
}
