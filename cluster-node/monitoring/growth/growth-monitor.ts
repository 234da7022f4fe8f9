/** Predicts once an hour when the quota and the data disk will be full. Earlier runs come from the flight record. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { UntimedSample } from '../../shared/contract/calls/recording.ts';
import type { AutoCompaction } from '../../shared/contract/cluster/cluster-settings.ts';
import type { StorageGrowth } from '../../shared/contract/common/growth.ts';
import { recorderTimestampNow } from '../recorder/format.ts';
import { FlightRecordFiles, parseSampleLine } from '../recorder/record-files.ts';
import { HOUR_MS, GROWTH_WINDOW_HOURS, detectSteadyGrowth } from './steady-growth.ts';

/** Automatic compaction works in steps, so it keeps up to this many times the configured history. */
const RETAINED_RATIO = 1.1;
const FIGURES = ['storeBytes', 'diskUsedRatio', 'deletableBackupBytes', 'revision'] as const;
type Figure = (typeof FIGURES)[number];

export interface StorageGrowthSample extends Pick<UntimedSample, Figure | 'quotaBytes'> {
  readonly diskBytes: number | null;
}

export class StorageGrowthMonitor {
  readonly #compaction: AutoCompaction | undefined;
  /** The highest value of each hour of the monotonic clock. Hours before its start are negative. */
  readonly #peaks: Record<Figure, Map<number, number>> = {
    storeBytes: new Map(),
    diskUsedRatio: new Map(),
    deletableBackupBytes: new Map(),
    revision: new Map(),
  };
  #judged: { readonly hour: number; readonly knowsDisk: boolean; readonly growth: StorageGrowth } | null = null;
  #isLoaded = false;

  constructor(compaction: AutoCompaction | undefined) {
    this.#compaction = compaction;
  }

  /** `nowMs` is monotonic. Rejects with the system's error, and then predicts from the present run alone. */
  async load(dataDir: string, nowMs: number, now = recorderTimestampNow()): Promise<void> {
    try {
      let count = 0;
      for await (const line of new FlightRecordFiles(dataDir, { now }).lines(
        'hours',
        now.unixMs - GROWTH_WINDOW_HOURS * HOUR_MS,
      )) {
        const sample = parseSampleLine(line);
        if (sample) this.#note(sample, Math.floor(nowMs / HOUR_MS) - hoursBetween(sample, now.unixMs));
        // Yield regularly, because the node is already serving clients.
        if (++count % 24 === 0) await nextTurn();
      }
    } finally {
      this.#isLoaded = true;
    }
  }

  /** Call it for each sample. undefined: the record has not been read yet. */
  take(sample: StorageGrowthSample, nowMs: number): StorageGrowth | undefined {
    const hour = Math.floor(nowMs / HOUR_MS);
    const knowsDisk = sample.diskBytes !== null;
    this.#note(sample, hour);
    if (this.#isLoaded && (this.#judged?.hour !== hour || this.#judged.knowsDisk !== knowsDisk)) {
      for (const peaks of Object.values(this.#peaks))
        for (const old of peaks.keys()) if (old < hour - GROWTH_WINDOW_HOURS) peaks.delete(old);
      this.#judged = { hour, knowsDisk, growth: this.#predict(sample, hour) };
    }
    return this.#judged?.growth;
  }

  #note(sample: Pick<UntimedSample, Figure>, hour: number): void {
    for (const figure of FIGURES) {
      const [value, peaks] = [sample[figure], this.#peaks[figure]];
      if (value !== null) peaks.set(hour, Math.max(value, peaks.get(hour) ?? 0));
    }
  }

  #predict({ quotaBytes, diskBytes }: StorageGrowthSample, hour: number): StorageGrowth {
    const hoursOf = (figure: Figure, unit: number) =>
      Array.from({ length: GROWTH_WINDOW_HOURS }, (_, ago) => {
        const peak = this.#peaks[figure].get(hour - 1 - ago);
        return peak === undefined ? null : peak * unit;
      });
    const retentionMs = RETAINED_RATIO * this.#retentionMs(hour);
    const { quota, disk } = this.#judged?.growth ?? {};
    const ofQuota = { limitBytes: quotaBytes ?? Infinity, isWarned: quota !== undefined, retentionMs };
    const ofDisk = { limitBytes: diskBytes ?? Infinity, isWarned: disk !== undefined };
    const diskHours = withConstantBackups(hoursOf('diskUsedRatio', diskBytes ?? 0), hoursOf('deletableBackupBytes', 1));
    return {
      quota: detectSteadyGrowth(hoursOf('storeBytes', 1), ofQuota),
      disk: detectSteadyGrowth(diskHours, ofDisk),
    };
  }

  /** A retention in revisions is converted to time at the last day's rate. 0: no automatic compaction is expected. */
  #retentionMs(hour: number): number {
    const rule = this.#compaction;
    if (rule === undefined || rule.mode === 'periodic') return rule?.retentionMs ?? 0;
    const day = [...this.#peaks.revision].filter(([at]) => at < hour && at >= hour - 25).sort(([a], [b]) => a - b);
    const [[firstHour, first] = [0, 0], [lastHour, last] = [0, 0]] = [day[0], day.at(-1)];
    return last > first ? (rule.revisions * (lastHour - firstHour) * HOUR_MS) / (last - first) : 0;
  }
}

/**
 * The disk usage as if the backups had always had their present size, because backups stop growing at their retention
 * limit or when space is short. Both lists have one value per hour, newest first.
 */
function withConstantBackups(usedBytes: readonly (number | null)[], backupBytes: readonly (number | null)[]) {
  // Taking an unmeasured size for 0 would make the first measurement look like a cleanup, which delays warnings.
  const oldestKnown = backupBytes.findLast((bytes) => bytes !== null) ?? 0;
  const present = backupBytes.find((bytes) => bytes !== null) ?? 0;
  return usedBytes.map((bytes, ago) => (bytes === null ? null : bytes - (backupBytes[ago] ?? oldestKnown) + present));
}

/** Counts whole hours of the wall clock, to which the record's samples are aligned. */
function hoursBetween({ atUnixMs, spanMs }: { atUnixMs: number; spanMs: number }, nowUnixMs: number): number {
  return Math.max(0, Math.floor(nowUnixMs / HOUR_MS) - Math.floor((atUnixMs - spanMs / 2) / HOUR_MS));
}
