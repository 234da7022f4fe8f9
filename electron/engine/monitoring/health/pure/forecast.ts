/**
 * Forecasts when a disk will be full. The slope is the median of the slopes between all pairs of points (Theil-Sen), so
 * a temporary snapshot file does not distort it. Its uncertainty is the wider of two intervals: Kendall's rank
 * interval, and the slopes of the two halves of the time, because disk usage is not independent from minute to minute.
 * There is no forecast if the usage may also be constant, or for more than ten times the observed time.
 */
import type { DiskForecast } from '../../../../contract/monitoring/host-health.ts';

/** One of several points at equal intervals. `value` is the used share, from 0 to 1. null: unknown. */
export interface UsagePoint {
  readonly atUnixMs: number;
  readonly value: number | null;
}

const MIN_POINTS = 24;
/** More points than this are averaged, because the number of pairs grows with the square. */
const MAX_POINTS = 72;
const MIN_MS = 30 * 60_000;
const HORIZON = 10;
/** Quantile of the normal distribution for 95 % confidence. */
const Z = 1.96;

export function forecastDiskFull(points: readonly UsagePoint[]): DiskForecast {
  const known = points.flatMap(({ atUnixMs, value }) => (value === null ? [] : [{ atUnixMs, value }]));
  const [first, last] = [known[0], known.at(-1)];
  if (!first || !last || known.length < MIN_POINTS) return none('this console has not monitored it for long enough');
  const observedMs = last.atUnixMs - first.atUnixMs;
  if (observedMs < MIN_MS) return none('this console has not monitored it for long enough');
  if (last.value >= 1) return none('it is full');
  const thinned = thin(known);
  const slope = slopeOf(thinned);
  const half = Math.floor(thinned.length / 2);
  const halves = [slopeOf(thinned.slice(0, half)).median, slopeOf(thinned.slice(half)).median];
  const slowest = Math.min(slope.low, ...halves);
  const fastest = Math.max(slope.high, ...halves);
  if (slope.median <= 0) return none('it is not filling up');
  if (slowest <= 0) return none('it is not filling up steadily');
  const fullAfter = (perMs: number) => (1 - last.value) / perMs;
  if (fullAfter(slope.median) > HORIZON * observedMs)
    return none('it is filling up too slowly: a forecast covers at most ten times the observed period');
  return {
    kind: 'fills',
    fullAtUnixMs: last.atUnixMs + fullAfter(slope.median),
    earliestUnixMs: last.atUnixMs + fullAfter(fastest),
    latestUnixMs: last.atUnixMs + fullAfter(slowest),
    observedMs,
  };
}

function none(why: string): DiskForecast {
  return { kind: 'none', why };
}

interface Known {
  readonly atUnixMs: number;
  readonly value: number;
}

function thin(points: readonly Known[]): Known[] {
  const groups = Math.min(points.length, MAX_POINTS);
  return Array.from({ length: groups }, (_, group) => {
    const part = points.slice(
      Math.floor((group * points.length) / groups),
      Math.floor(((group + 1) * points.length) / groups),
    );
    const mean = (of: (point: Known) => number) => part.reduce((sum, point) => sum + of(point), 0) / part.length;
    return { atUnixMs: mean((point) => point.atUnixMs), value: mean((point) => point.value) };
  });
}

/** Slope per millisecond. The interval is Sen's (1968), with the variance of Kendall's S without ties. */
function slopeOf(points: readonly Known[]): { readonly median: number; readonly low: number; readonly high: number } {
  const slopes: number[] = [];
  for (const [at, a] of points.entries())
    for (const b of points.slice(at + 1))
      if (b.atUnixMs > a.atUnixMs) slopes.push((b.value - a.value) / (b.atUnixMs - a.atUnixMs));
  slopes.sort((a, b) => a - b);
  const count = points.length;
  const spread = Z * Math.sqrt((count * (count - 1) * (2 * count + 5)) / 18);
  const at = (place: number) => slopes[Math.min(slopes.length - 1, Math.max(0, Math.round(place)))] ?? 0;
  const middle = (slopes.length - 1) / 2;
  return { median: at(middle), low: at(middle - spread / 2), high: at(middle + spread / 2) };
}
