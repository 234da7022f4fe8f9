/** Arithmetic on periods, and on lists of them. */
import type { Period } from '../contract/basics/period.ts';

/** Items that are close enough in time to count as one episode. */
export interface Episode<T> extends Period {
  readonly parts: readonly T[];
}

/** Items at most this far apart form one episode, so a single healthy second does not end it. */
const SAME_EPISODE_MS = 1500;

export const periodMs = (period: Period) => period.toUnixMs - period.fromUnixMs;
export const toPeriod = ({ fromUnixMs, toUnixMs }: Period): Period => ({ fromUnixMs, toUnixMs });
export const periodEndingAt = (toUnixMs: number, ms: number): Period => ({ fromUnixMs: toUnixMs - ms, toUnixMs });
export const widenPeriod = (period: Period, ms: number): Period => ({
  fromUnixMs: period.fromUnixMs - ms,
  toUnixMs: period.toUnixMs + ms,
});
export const periodsOverlap = (a: Period, b: Period) => a.fromUnixMs <= b.toUnixMs && b.fromUnixMs <= a.toUnixMs;
export const overlapMs = (a: Period, b: Period) =>
  Math.max(0, Math.min(a.toUnixMs, b.toUnixMs) - Math.max(a.fromUnixMs, b.fromUnixMs));
export const periodContains = (outer: Period, inner: Period) =>
  outer.fromUnixMs <= inner.fromUnixMs && inner.toUnixMs <= outer.toUnixMs;

export function episodesOf<T extends Period>(periods: readonly T[], gapMs = SAME_EPISODE_MS): Episode<T>[] {
  const episodes: { fromUnixMs: number; toUnixMs: number; parts: T[] }[] = [];
  for (const period of periods.toSorted((a, b) => a.fromUnixMs - b.fromUnixMs)) {
    const last = episodes.at(-1);
    if (last !== undefined && period.fromUnixMs <= last.toUnixMs + gapMs) {
      last.toUnixMs = Math.max(last.toUnixMs, period.toUnixMs);
      last.parts.push(period);
    } else episodes.push({ ...toPeriod(period), parts: [period] });
  }
  return episodes;
}

/** The items of `sorted` that overlap the period. They must follow each other in time, as samples do. */
export function itemsDuring<T extends Period>(sorted: readonly T[], period: Period): T[] {
  let [first, end] = [0, sorted.length];
  while (first < end) {
    const middle = (first + end) >>> 1;
    if ((sorted[middle] as T).toUnixMs < period.fromUnixMs) first = middle + 1;
    else end = middle;
  }
  while (end < sorted.length && (sorted[end] as T).fromUnixMs <= period.toUnixMs) end++;
  return sorted.slice(first, end);
}

/** The times at which at least `count` of the periods overlap. */
export function periodsWithOverlap(count: number, periods: readonly Period[]): Period[] {
  const edges = periods.flatMap((period) => [
    { at: period.fromUnixMs, step: 1 },
    { at: period.toUnixMs, step: -1 },
  ]);
  const found: Period[] = [];
  let [depth, fromUnixMs] = [0, 0];
  for (const { at, step } of edges.sort((a, b) => a.at - b.at)) {
    depth += step;
    if (step === 1 && depth === count) fromUnixMs = at;
    if (step === -1 && depth === count - 1) found.push({ fromUnixMs, toUnixMs: at });
  }
  return found;
}

/** The parts of `whole` that none of the periods covers. */
export function uncoveredPeriods(whole: Period, periods: readonly Period[]): Period[] {
  const covered = episodesOf(
    periods.filter((period) => periodsOverlap(period, whole)),
    0,
  );
  return [whole.fromUnixMs, ...covered.map(({ toUnixMs }) => toUnixMs)]
    .map((fromUnixMs, at) => ({ fromUnixMs, toUnixMs: covered[at]?.fromUnixMs ?? whole.toUnixMs }))
    .filter((gap) => periodMs(gap) > 0);
}

/** The consecutive parts with the greatest sum of `gain` (Kadane's algorithm). null: no part has a positive gain. */
export function maxSumRun<T extends Period>(sorted: readonly T[], gain: (part: T) => number) {
  let best: (Period & { readonly sum: number }) | null = null;
  let [sum, fromUnixMs] = [0, 0];
  for (const part of sorted) {
    if (sum <= 0) [sum, fromUnixMs] = [0, part.fromUnixMs];
    sum += gain(part);
    if (sum > (best?.sum ?? 0)) best = { sum, fromUnixMs, toUnixMs: part.toUnixMs };
  }
  return best;
}

/** Oldest first. Periods that are at most `gapMs` apart become one. */
export function mergePeriods(periods: readonly Period[], gapMs = 0): Period[] {
  return episodesOf(periods, gapMs).map(toPeriod);
}

export function clipPeriods<T extends Period>(periods: readonly T[], { fromUnixMs, toUnixMs }: Period): T[] {
  return periods
    .map((one) => ({
      ...one,
      fromUnixMs: Math.max(one.fromUnixMs, fromUnixMs),
      toUnixMs: Math.min(one.toUnixMs, toUnixMs),
    }))
    .filter((one) => one.fromUnixMs < one.toUnixMs);
}

export function subtractPeriod<T extends Period>(periods: readonly T[], { fromUnixMs, toUnixMs }: Period): T[] {
  return [
    ...clipPeriods(periods, { fromUnixMs: -Infinity, toUnixMs: fromUnixMs }),
    ...clipPeriods(periods, { fromUnixMs: toUnixMs, toUnixMs: Infinity }),
  ];
}

/** Cuts a period into consecutive parts of at most `lengthMs`. */
export function splitPeriod({ fromUnixMs, toUnixMs }: Period, lengthMs: number): Period[] {
  return Array.from({ length: Math.ceil((toUnixMs - fromUnixMs) / lengthMs) }, (_, at) => ({
    fromUnixMs: fromUnixMs + at * lengthMs,
    toUnixMs: Math.min(toUnixMs, fromUnixMs + (at + 1) * lengthMs),
  }));
}
