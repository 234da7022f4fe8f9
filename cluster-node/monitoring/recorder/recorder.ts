/**
 * The flight recorder: keeps a node's samples and events in its data folder, whether or not a console is connected. The
 * running node never waits for it. It has one request at the disk at a time, so a disk that hangs holds one thread of
 * the pool.
 */
import type { Logger } from 'pino';
import type { NodeEvent } from '../../shared/contract/calls/admin.ts';
import {
  type Measurement,
  pack,
  type RecordedEvent,
  type RecorderEventKind,
} from '../../shared/contract/calls/recording.ts';
import { mergeTraffic, RECORDED_ROWS, type Traffic } from '../../shared/contract/clients/traffic.ts';
import { combine } from './combine.ts';
import { lineOf, recorderFolder, type Stamp, stampNow, type Track } from './format.ts';
import { HostFigures, oomKillsNow } from './host-figures.ts';
import { exitInWords, readLastRun } from './last-run.ts';
import { TrackWriter } from './track-writer.ts';
import type { SystemError } from '../../shared/contract/common/system-error.ts';

/** Ten samples, with room for ticks that come early. */
const TEN_MS = 9500;
const MOST_TEXT_LENGTH = 1000;

export type NewEvent = Omit<RecordedEvent, 'atUnixMs'> & { readonly kind: RecorderEventKind | NodeEvent['kind'] };

export class Recorder {
  readonly host: HostFigures;
  readonly #dataDir: string;
  readonly #logger: Logger;
  readonly #now: () => Stamp;
  readonly #tracks: Record<Track, TrackWriter>;
  #ten: Measurement[] = [];
  #writing: Promise<void> | null = null;
  #hasNews = false;
  #isSyncDue = false;
  #isFailing = false;

  constructor({ dataDir, logger, now = stampNow }: { dataDir: string; logger: Logger; now?: () => Stamp }) {
    this.host = new HostFigures(dataDir);
    this.#dataDir = dataDir;
    this.#logger = logger;
    this.#now = now;
    const writer = (track: Track) => new TrackWriter(recorderFolder(dataDir), track);
    this.#tracks = {
      events: writer('events'),
      seconds: writer('seconds'),
      tens: writer('tens'),
      traffic: writer('traffic'),
    };
  }

  /** Records the start, and how the run before ended. The caller holds the lock of the data folder. Never throws. */
  async begin(): Promise<void> {
    const oomKills = oomKillsNow();
    const lastRun = await readLastRun(this.#dataDir, { now: this.#now(), oomKills }).catch(() => null);
    const text = lastRun === null ? 'starts' : `starts again after it ${lastRun.text}`;
    this.event({ kind: 'runBegan', text, oomKills, ...(lastRun && { lastRun }) });
    await this.written();
  }

  event(event: NewEvent): void {
    this.#add('events', { ...event, text: event.text.slice(0, MOST_TEXT_LENGTH) });
    this.#write();
  }

  sample(measured: Measurement): void {
    this.#add('seconds', pack(measured));
    this.#ten.push(measured);
    if (this.#ten.reduce((total, { spanMs }) => total + spanMs, 0) >= TEN_MS) this.#endTen();
    this.#write();
  }

  /** It is written with the next sample. */
  traffic(traffic: Traffic): void {
    // The line has its own stamp.
    const { atUnixMs: _, ...lists } = mergeTraffic([traffic], RECORDED_ROWS);
    this.#add('traffic', lists);
  }

  /** Resolves when everything so far was written, or has failed. */
  async written(): Promise<void> {
    await this.#writing;
  }

  /** For the `exit` event of the process. */
  end(exitCode: number, systemError?: SystemError): void {
    if (this.#ten.length > 0) this.#endTen();
    this.#add('events', { kind: 'runEnded', text: exitInWords(exitCode), exitCode, systemError } satisfies NewEvent);
    for (const track of Object.values(this.#tracks)) track.writeAtExit();
  }

  #endTen(): void {
    this.#add('tens', pack(combine(this.#ten)));
    this.#ten = [];
    this.#isSyncDue = true;
  }

  #add(track: Track, content: unknown): void {
    this.#tracks[track].add(lineOf(this.#now(), content));
    this.#hasNews = true;
  }

  #write(): void {
    this.#writing ??= this.#writeNews();
  }

  async #writeNews(): Promise<void> {
    try {
      while (this.#hasNews) {
        const sync = this.#isSyncDue;
        this.#hasNews = this.#isSyncDue = false;
        await this.host.lookAtDisk();
        await this.#tracks.events.write({ sync });
        await this.#tracks.seconds.write({ sync });
        // The one-second samples cover any ten-second samples that a power cut loses.
        await this.#tracks.tens.write({ sync: false });
        await this.#tracks.traffic.write({ sync: false });
        this.#noteDropped();
      }
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        this.#logger.warn({ err: error }, 'the flight record cannot be written; the node keeps running');
      this.#isFailing = true;
    }
    this.#writing = null;
  }

  #noteDropped(): void {
    for (const [name, track] of Object.entries(this.#tracks)) {
      if (track.dropped === 0) continue;
      const text = `lost ${track.dropped} lines of its flight record (${name}): the disk was full or too slow`;
      track.dropped = 0;
      this.#add('events', { kind: 'recordLost', text } satisfies NewEvent);
    }
  }
}
