/**
 * Detects growth that will soon reach a limit. Compaction and snapshots make every size a sawtooth, so only the floor
 * counts: the lowest value in each of six consecutive time segments. The floor must rise from each segment to the next,
 * which rules out a single import. A sawtooth cycle longer than all six segments passes that test, so the floor must
 * also have risen by much more than it has recently fallen.
 */
import { type GrowthForecast, STORAGE_GROWTH_HORIZON_MS } from '../../shared/contract/common/growth.ts';

export const HOUR_MS = 3_600_000;
const SEGMENTS = 6;
/** The shortest segment length that shows growth is used, because it has the current rate. */
const SEGMENT_HOURS = [1, 2, 6, 12, 24, 48, 96, 168];
/** How long a drop in size is remembered. This covers a weekly compaction. */
const FALLS_REMEMBERED_HOURS = 8 * 24;
/** A warning stays active while growth pauses for up to two segments, but for at most this many hours. */
const MAX_HELD_HOURS = 24;
/** The horizon is multiplied by this while a warning is active, so that the warning does not flap as the rate varies. */
const WARNED_RATIO = 2;
export const GROWTH_WINDOW_HOURS = SEGMENTS * Math.max(...SEGMENT_HOURS) + MAX_HELD_HOURS;

interface Limits {
  readonly limitBytes: number;
  readonly isWarned: boolean;
  /** History is kept this long. Growth that has lasted for less may end with the first compaction. */
  readonly retentionMs?: number | undefined;
}

/** `hours`: the highest value of each hour in bytes, newest first; null where it is unknown. */
export function detectSteadyGrowth(hours: readonly (number | null)[], limits: Limits): GrowthForecast | undefined {
  const latest = hours.find((value) => value !== null) ?? 0;
  for (let agoHours = 0; agoHours <= MAX_HELD_HOURS; agoHours++)
    for (const segmentHours of SEGMENT_HOURS.filter((length) => agoHours <= 2 * length)) {
      const past = hours.slice(agoHours);
      const found = growthIn(past, segmentHours, limits);
      if (found && latest >= Math.min(...segmentOf(past, segmentHours, 0))) return found;
    }
  return undefined;
}

function growthIn(hours: readonly (number | null)[], segmentHours: number, limits: Limits): GrowthForecast | undefined {
  const { limitBytes, isWarned, retentionMs = 0 } = limits;
  // Infinity: the segment is unknown.
  const floorOf = (index: number) => Math.min(...segmentOf(hours, segmentHours, index));
  const rise = floorOf(0) - floorOf(SEGMENTS - 1);
  if (!Number.isFinite(rise) || rise <= 0) return undefined;
  const step = rise / (SEGMENTS - 1);
  const segmentMs = segmentHours * HOUR_MS;
  const observedMs = SEGMENTS * segmentMs;
  const fullInMs = (Math.max(0, limitBytes - Math.max(...segmentOf(hours, segmentHours, 0))) / step) * segmentMs;
  // Growth over a day or less may be just a working day or a nightly job, so it gets a shorter horizon.
  const horizonMs = observedMs <= 24 * HOUR_MS ? 2 * observedMs : STORAGE_GROWTH_HORIZON_MS;
  if (fullInMs > horizonMs * (isWarned ? WARNED_RATIO : 1)) return undefined;

  let rising = 1;
  while (floorOf(rising - 1) - floorOf(rising) >= step / 3) rising += 1;
  if (rising < SEGMENTS) return undefined;
  const isRetained = (rising - 2) * segmentMs <= retentionMs;
  if (isRetained && rising * segmentMs + fullInMs > retentionMs) return undefined;
  const floors = Array.from({ length: Math.ceil(FALLS_REMEMBERED_HOURS / segmentHours) + 1 }, (_, at) => floorOf(at));
  if (floorOf(0) - floorOf(rising - 1) <= 2 * largestFall(floors.filter(Number.isFinite))) return undefined;
  return {
    bytesPerDay: Math.round((24 * step) / segmentHours),
    limitBytes,
    fullInMs: Math.round(fullInMs),
    observedMs,
  };
}

/** The known values of a segment. Empty unless more than half are known. */
function segmentOf(hours: readonly (number | null)[], length: number, index: number): number[] {
  const known = hours.slice(index * length, (index + 1) * length).filter((value) => value !== null);
  return 2 * known.length > length ? known : [];
}

function largestFall(newestFirst: readonly number[]): number {
  let [lowest, fall] = [Number.POSITIVE_INFINITY, 0];
  for (const value of newestFirst) {
    lowest = Math.min(lowest, value);
    fall = Math.max(fall, value - lowest);
  }
  return fall;
}
