/**
 * The flight recorder: keeps a node's samples and events in its data folder, whether or not a console is connected. The
 * running node never waits for it. It has one request at the disk at a time, so a disk that hangs holds one thread of
 * the pool.
 */
import type { Logger } from 'pino';
import type { NodeEvent } from '../../shared/contract/calls/admin.ts';
import {
  type UntimedSample,
  packSample,
  unpackSample,
  type RecordedEvent,
  type RecorderEventKind,
} from '../../shared/contract/calls/recording.ts';
import {
  mergeTrafficPeriods,
  MAX_RECORDED_TRAFFIC_ROWS,
  type ClientTraffic,
} from '../../shared/contract/clients/traffic.ts';
import type { ObservedChange } from '../../shared/contract/common/observed-change.ts';
import type { NodeErrorDetails } from '../../shared/contract/common/error-kinds.ts';
import { createTransitionCounter } from '../../shared/migrations/sample-transitions.ts';
import { AnomalyDetector, hasAnomalyTransition } from '../../shared/judgement/anomalies.ts';
import { AnomalyDetailSaver, MINUTES_SAVED_BEFORE_ANOMALY } from './detail-keeper.ts';
import type { ExitFileEntry } from './exit-log.ts';
import {
  anomalyDetailTracks,
  formatFlightRecordLine,
  recorderFolder,
  SAMPLE_TIER_STEP_MS,
  type RecorderTimestamp,
  recorderTimestampNow,
  type RecorderTrack,
} from './format.ts';
import { HostMetricsReader, readOomKillCount } from './host-figures.ts';
import { describeExitCode, readLastNodeRunEnd, withExitSignal } from './last-run.ts';
import { type FlightRecordLine, FlightRecordFiles, parsePackedSample } from './record-files.ts';
import { SampleRollups } from './rollups.ts';
import { RecorderTrackWriter } from './track-writer.ts';

/** Ten one-second samples, minus a margin for ticks that come early. */
const SYNC_MS = 9500;
/** Each write costs at least a page on the disk. After a crash, unwritten minutes are rebuilt from `tens`. */
const MINUTES_PER_WRITE = 15;
const MAX_TEXT_LENGTH = 1000;
/** For each kind, so that a program that keeps changing something cannot displace other events. */
const CHANGE_LIMIT = { count: 60, perMs: 300_000 };

export type NewRecorderEvent = Omit<RecordedEvent, 'atUnixMs'> & {
  readonly kind: RecorderEventKind | NodeEvent['kind'];
};

export class FlightRecorder {
  readonly host: HostMetricsReader;
  /** How the previous run ended. It is known after `begin`. */
  lastRun: RecordedEvent['lastRun'];
  /** Set when a stopping node has answered its last client. It is recorded with the exit. */
  finalRevision: number | undefined;
  readonly #dataDir: string;
  readonly #logger: Logger;
  readonly #now: () => RecorderTimestamp;
  readonly #tracks: Record<RecorderTrack, RecorderTrackWriter>;
  readonly #detector = new AnomalyDetector();
  readonly #details = new AnomalyDetailSaver((track, block) => this.#tracks[track].add(block));
  readonly #rollups = new SampleRollups((tier, stamp, sample) => {
    this.#tracks[tier].add(formatFlightRecordLine(stamp, packSample(sample)));
    if (tier === 'minutes') this.#details.endMinute();
  });
  readonly #changeCounts = new Map<ObservedChange['kind'], { readonly sinceMs: number; count: number }>();
  #unsyncedMs = 0;
  #writing: Promise<void> | null = null;
  #hasNews = false;
  #isFailing = false;

  constructor({
    dataDir,
    logger,
    now = recorderTimestampNow,
  }: { dataDir: string; logger: Logger; now?: () => RecorderTimestamp }) {
    this.host = new HostMetricsReader(dataDir);
    this.#dataDir = dataDir;
    this.#logger = logger;
    this.#now = now;
    const writer = (track: RecorderTrack) => new RecorderTrackWriter(recorderFolder(dataDir), track);
    this.#tracks = {
      events: writer('events'),
      seconds: writer('seconds'),
      tens: writer('tens'),
      minutes: writer('minutes'),
      hours: writer('hours'),
      traffic: writer('traffic'),
      failures: writer('failures'),
      slowdowns: writer('slowdowns'),
    };
  }

  /** Records the start, and how the run before ended. The caller holds the lock of the data folder. Never throws. */
  async begin(exits: readonly ExitFileEntry[] = []): Promise<void> {
    const oomKills = readOomKillCount();
    const now = this.#now();
    const ended = await readLastNodeRunEnd(this.#dataDir, { now, oomKills }).catch(() => null);
    const lastRun = ended && withExitSignal(ended, exits, now.unixMs);
    await this.#resume().catch((err: unknown) => this.#logger.warn({ err }, 'the flight record cannot be read'));
    this.lastRun = lastRun ?? undefined;
    const text = lastRun === null ? 'starts' : `starts again after it ${lastRun.text}`;
    this.event({ kind: 'runBegan', text, oomKills, ...(lastRun && { lastRun }) });
    await this.written();
  }

  event(event: NewRecorderEvent): void {
    this.#detector.takeEvent(event);
    this.#add('events', { ...event, text: event.text.slice(0, MAX_TEXT_LENGTH) });
    this.#write();
  }

  /** Records a change that happened `agoMs` ago. false: there have been too many of its kind lately. */
  change(given: ObservedChange, agoMs = 0): boolean {
    const [{ kind }, nowMs] = [given, this.#now().uptimeMs];
    const last = this.#changeCounts.get(kind);
    const recent = last && nowMs - last.sinceMs < CHANGE_LIMIT.perMs ? last : { sinceMs: nowMs, count: 0 };
    this.#changeCounts.set(kind, recent);
    const excess = ++recent.count - CHANGE_LIMIT.count;
    const tooMany = { kind, text: `too many changes of the kind "${kind}" followed, so some were not recorded` };
    const change = excess > 0 ? tooMany : { ...given, text: given.text.slice(0, MAX_TEXT_LENGTH) };
    if (excess <= 1) this.event({ kind: 'change', text: `saw a change: ${change.text}`, ms: agoMs, change });
    return excess <= 0;
  }

  sample(measured: UntimedSample): void {
    const stamp = this.#now();
    const anomalies = this.#detector.takeSample(measured, stamp.unixMs);
    const sample = { ...measured, transitions: Number(hasAnomalyTransition(anomalies)) };
    this.#rollups.closeBefore(stamp, sample);
    this.#add('seconds', packSample(sample), stamp);
    this.#details.note(anomalies);
    this.#rollups.add('seconds', stamp, sample);
    this.#unsyncedMs += sample.spanMs;
    this.#write();
  }

  /** The traffic is written with the next sample. */
  traffic(traffic: ClientTraffic): void {
    // The line has its own stamp.
    const { atUnixMs: _, ...lists } = mergeTrafficPeriods([traffic], MAX_RECORDED_TRAFFIC_ROWS);
    this.#add('traffic', lists);
  }

  /** Resolves when everything so far was written, or has failed. */
  async written(): Promise<void> {
    await this.#writing;
  }

  /** For the `exit` event of the process. */
  end(exitCode: number, { systemError, lastError }: NodeErrorDetails = {}): void {
    this.#add('events', {
      kind: 'runEnded',
      text: describeExitCode(exitCode),
      exitCode,
      systemError,
      lastError,
      revision: this.finalRevision,
    } satisfies NewRecorderEvent);
    for (const track of Object.values(this.#tracks)) track.writeAtExit();
  }

  /** Continues the coarse samples of the previous run, and saves the details of its last minutes. */
  async #resume(): Promise<void> {
    const files = new FlightRecordFiles(this.#dataDir, { now: this.#now() });
    const transitionsIn = createTransitionCounter();
    for (const { tier, line } of await uncombinedSamples(files)) {
      const packed = parsePackedSample(line);
      if (packed === undefined) continue;
      const transitions = transitionsIn(packed, line.atUnixMs);
      this.#rollups.add(tier, line.stamp, { ...unpackSample(line.atUnixMs, packed), transitions });
    }
    for (const minute of await unsavedMinutes(files)) {
      for (const line of minute) this.#details.add(line);
      this.#details.endBlock('failures');
    }
  }

  #add(track: 'seconds' | 'events' | 'traffic', content: unknown, stamp = this.#now()): void {
    const line = formatFlightRecordLine(stamp, content);
    this.#tracks[track].add(line);
    this.#details.add({ track, stamp, text: line.slice(1) });
    this.#hasNews = true;
  }

  #write(): void {
    this.#writing ??= this.#writeNews();
  }

  async #writeNews(): Promise<void> {
    try {
      while (this.#hasNews) {
        const sync = this.#unsyncedMs >= SYNC_MS;
        if (sync) this.#unsyncedMs = 0;
        this.#hasNews = false;
        await this.host.checkDisk();
        await this.#tracks.events.write({ sync });
        await this.#tracks.seconds.write({ sync });
        // The one-second samples cover any ten-second samples that a power cut loses.
        await this.#tracks.tens.write({ sync: false });
        await this.#tracks.traffic.write({ sync: false });
        await this.#writeLongTerm();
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

  async #writeLongTerm(): Promise<void> {
    const { minutes, hours } = this.#tracks;
    if (minutes.waitingLines >= MINUTES_PER_WRITE || hours.waitingLines > 0) await minutes.write({ sync: false });
    for (const track of ['hours', ...anomalyDetailTracks] as const)
      if (this.#tracks[track].waitingLines > 0) await this.#tracks[track].write({ sync: false });
  }

  #noteDropped(): void {
    for (const [name, track] of Object.entries(this.#tracks)) {
      if (track.dropped === 0) continue;
      const text = `lost ${track.dropped} lines of its flight record (${name}): the disk was full or too slow`;
      track.dropped = 0;
      this.#add('events', { kind: 'recordLost', text } satisfies NewRecorderEvent);
    }
  }
}

/**
 * Finds the samples that the previous run had not yet combined into coarser tiers.
 * Oldest first. Throws the system's error.
 */
async function uncombinedSamples(files: FlightRecordFiles) {
  // Go back two hours at most, because reading days of uncombined samples would delay the node's start.
  const previousHour = Math.floor((await files.endOf('seconds')) / SAMPLE_TIER_STEP_MS.hours) - 1;
  let afterUnixMs = Math.max(await files.endOf('hours'), previousHour * SAMPLE_TIER_STEP_MS.hours);
  const found: { tier: 'minutes' | 'tens' | 'seconds'; line: FlightRecordLine }[] = [];
  for (const tier of ['minutes', 'tens', 'seconds'] as const)
    for (const line of await files.linesAfter(tier, afterUnixMs + SAMPLE_TIER_STEP_MS.seconds / 2)) {
      found.push({ tier, line });
      afterUnixMs = line.atUnixMs;
    }
  return found;
}

/** The last minutes of the previous run, oldest first. Throws the system's error. */
async function unsavedMinutes(files: FlightRecordFiles): Promise<FlightRecordLine[][]> {
  const minuteOf = (atUnixMs: number) =>
    Math.floor((atUnixMs - SAMPLE_TIER_STEP_MS.seconds) / SAMPLE_TIER_STEP_MS.minutes);
  let afterUnixMs =
    (minuteOf(await files.endOf('seconds')) - MINUTES_SAVED_BEFORE_ANOMALY) * SAMPLE_TIER_STEP_MS.minutes +
    SAMPLE_TIER_STEP_MS.seconds -
    1;
  for (const track of anomalyDetailTracks) afterUnixMs = Math.max(afterUnixMs, await files.endOf(track));
  let lines: FlightRecordLine[] = [];
  for (const track of ['seconds', 'traffic', 'events'] as const)
    lines = lines.concat(await files.linesAfter(track, afterUnixMs));
  lines.sort((a, b) => a.atUnixMs - b.atUnixMs);
  return [...Map.groupBy(lines, ({ atUnixMs }) => minuteOf(atUnixMs)).values()];
}
