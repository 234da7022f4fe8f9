/** The lines of a flight record on the reader's clock. Use one instance for each request. The node need not be running. */
import {
  type Packed,
  packedSchema,
  type RecordedEvent,
  type RecordedSample,
  recordedEventFields,
  unpack,
} from '../../shared/contract/calls/recording.ts';
import { type Traffic, trafficSchema } from '../../shared/contract/clients/traffic.ts';
import { dater } from './dating.ts';
import { FileCache, type TrackFile } from './file-cache.ts';
import {
  contentOf,
  type DetailTrack,
  linesInBlock,
  recorderFolder,
  type Stamp,
  type StampedLine,
  stampNow,
  type Track,
} from './format.ts';

export interface Line extends StampedLine {
  /** On the reader's clock. */
  readonly atUnixMs: number;
}

interface DatedFile extends TrackFile {
  readonly fromUnixMs: number;
  /** The last stamp, with its time on the reader's clock. */
  readonly end: Stamp;
}

interface TrackIndex {
  readonly timeOf: ReturnType<typeof dater>;
  readonly undated: TrackFile[];
  readonly dated: DatedFile[];
}

export interface RecordOptions {
  readonly now?: Stamp | undefined;
  /** Shared by the requests for one record. */
  readonly cache?: FileCache | undefined;
}

/** Its methods throw the system's error. Call them one at a time. */
export class RecordFiles {
  readonly #now: Stamp;
  readonly #cache: FileCache;
  readonly #indexes = new Map<Track, TrackIndex>();
  readonly #lastRead = new Map<Track, { readonly file: DatedFile; readonly lines: readonly Line[] }>();

  constructor(
    dataDir: string,
    { now = stampNow(), cache = new FileCache(recorderFolder(dataDir)) }: RecordOptions = {},
  ) {
    this.#now = now;
    this.#cache = cache;
  }

  /** The time of the track's last line; -Infinity if it has none. */
  async endOf(track: Track): Promise<number> {
    return (await this.#filesFrom(track, Infinity))[0]?.end.unixMs ?? -Infinity;
  }

  /** The lines of the track's newest file. */
  async newest(track: Track): Promise<readonly Line[]> {
    const [file] = await this.#filesFrom(track, Infinity);
    return file === undefined ? [] : this.#read(file);
  }

  /** In the order of writing, beginning with the last line before `fromUnixMs`. */
  async *lines(track: Track, fromUnixMs: number): AsyncGenerator<Line, undefined> {
    let before: readonly Line[] = [];
    for (const file of await this.#filesFrom(track, fromUnixMs)) {
      const lines = await this.#read(file);
      const endUnixMs = before.at(-1)?.atUnixMs ?? -Infinity;
      const first = lines.findIndex(({ atUnixMs }) => atUnixMs >= fromUnixMs);
      for (const line of lines.slice(first === -1 ? -1 : Math.max(0, first - 1)))
        if (line.atUnixMs > endUnixMs || !before.some(({ text }) => text === line.text)) yield line;
      before = lines;
    }
  }

  async linesAfter(track: Track, afterUnixMs: number): Promise<Line[]> {
    const lines: Line[] = [];
    for await (const line of this.lines(track, afterUnixMs)) if (line.atUnixMs > afterUnixMs) lines.push(line);
    return lines;
  }

  /** The lines of `track` that the blocks of `saved` hold, beginning with the last block before `fromUnixMs`. */
  async *savedLines(saved: DetailTrack, track: Track, period: { fromUnixMs: number; toUnixMs: number }) {
    for await (const { stamp, atUnixMs, text } of this.lines(saved, period.fromUnixMs)) {
      yield* dated(linesInBlock(text), { ...stamp, unixMs: atUnixMs }).filter((line) => line.track === track);
      if (atUnixMs > period.toUnixMs) return;
    }
  }

  async #read(file: DatedFile): Promise<readonly Line[]> {
    const last = this.#lastRead.get(file.track);
    if (last?.file === file) return last.lines;
    const lines = dated(await this.#cache.lines(file), file.end);
    this.#lastRead.set(file.track, { file, lines });
    return lines;
  }

  /** Oldest first, from the last file that begins before `fromUnixMs`. A file is dated by the files after it. */
  async #filesFrom(track: Track, fromUnixMs: number): Promise<DatedFile[]> {
    const index = this.#indexes.get(track) ?? {
      timeOf: dater(this.#now),
      undated: await this.#cache.list(track),
      dated: [],
    };
    this.#indexes.set(track, index);
    while ((index.dated[0]?.fromUnixMs ?? Infinity) >= fromUnixMs) {
      const file = index.undated.pop();
      if (file === undefined) return [...index.dated];
      const edges = (await this.#cache.edges(file)).toReversed().map((one) => ({ ...one, unixMs: index.timeOf(one) }));
      const [end, first] = [edges[0], edges.at(-1)];
      if (end && first) index.dated.unshift({ ...file, fromUnixMs: first.unixMs, end });
    }
    return index.dated.slice(index.dated.findLastIndex((file) => file.fromUnixMs < fromUnixMs));
  }
}

function dated(lines: readonly StampedLine[], end: Stamp): Line[] {
  const timeOf = dater(end);
  return lines
    .toReversed()
    .map(({ track, stamp, text }) => ({ track, stamp, text, atUnixMs: timeOf(stamp) }))
    .reverse();
}

const eventSchema = recordedEventFields.omit({ atUnixMs: true });
const listsSchema = trafficSchema.omit({ atUnixMs: true });

// These functions return undefined for a damaged line.

export function packedIn({ text }: Line): Packed | undefined {
  return packedSchema.safeParse(contentOf(text)).data;
}

export function sampleIn(line: Line): RecordedSample | undefined {
  const packed = packedIn(line);
  return packed && unpack(line.atUnixMs, packed);
}

export function eventIn({ atUnixMs, text }: Line): RecordedEvent | undefined {
  const event = eventSchema.safeParse(contentOf(text)).data;
  return event && { atUnixMs, ...event };
}

export function trafficIn({ atUnixMs, text }: Line): Traffic | undefined {
  const lists = listsSchema.safeParse(contentOf(text)).data;
  return lists && { atUnixMs, ...lists };
}
