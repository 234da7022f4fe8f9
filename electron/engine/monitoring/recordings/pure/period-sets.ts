/** Lists of periods, used as sets of time. */
import type { Period } from '../../../../contract/period.ts';

/** Oldest first. Periods that are at most `gapMs` apart become one. */
export function union(periods: readonly Period[], gapMs = 0): Period[] {
  const result: { fromUnixMs: number; toUnixMs: number }[] = [];
  for (const { fromUnixMs, toUnixMs } of periods.toSorted((a, b) => a.fromUnixMs - b.fromUnixMs)) {
    const last = result.at(-1);
    if (last === undefined || fromUnixMs > last.toUnixMs + gapMs) result.push({ fromUnixMs, toUnixMs });
    else last.toUnixMs = Math.max(last.toUnixMs, toUnixMs);
  }
  return result;
}

export function clipped<T extends Period>(periods: readonly T[], { fromUnixMs, toUnixMs }: Period): T[] {
  return periods
    .map((one) => ({
      ...one,
      fromUnixMs: Math.max(one.fromUnixMs, fromUnixMs),
      toUnixMs: Math.min(one.toUnixMs, toUnixMs),
    }))
    .filter((one) => one.fromUnixMs < one.toUnixMs);
}

export function without<T extends Period>(periods: readonly T[], { fromUnixMs, toUnixMs }: Period): T[] {
  return [
    ...clipped(periods, { fromUnixMs: -Infinity, toUnixMs: fromUnixMs }),
    ...clipped(periods, { fromUnixMs: toUnixMs, toUnixMs: Infinity }),
  ];
}

/** Cuts a period into consecutive parts of at most `lengthMs`. */
export function split({ fromUnixMs, toUnixMs }: Period, lengthMs: number): Period[] {
  return Array.from({ length: Math.ceil((toUnixMs - fromUnixMs) / lengthMs) }, (_, at) => ({
    fromUnixMs: fromUnixMs + at * lengthMs,
    toUnixMs: Math.min(toUnixMs, fromUnixMs + (at + 1) * lengthMs),
  }));
}
