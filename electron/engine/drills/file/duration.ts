/**
 * Durations as people write them in a drill: "500 ms", "3s", "2 min", and "2 to 5 s", a range from which the seed picks
 * a value.
 */
import type { Random } from '../../checker/random.ts';

const UNITS_MS = [
  [/^(ms|milliseconds?)$/, 1],
  [/^(s|secs?|seconds?)$/, 1000],
  [/^(m|mins?|minutes?)$/, 60_000],
  [/^(h|hours?)$/, 3_600_000],
] as const;
const ONE = String.raw`(\d+(?:\.\d+)?)\s*([a-z]+)??`;
const PATTERN = new RegExp(String.raw`^${ONE}(?:\s*(?:to|-|–)\s*${ONE})?$`);

export interface Duration {
  readonly fromMs: number;
  readonly toMs: number;
}

/** null: the text is not a duration. */
export function parseDuration(value: string): Duration | null {
  const [, from, fromUnit, to, toUnit] = PATTERN.exec(value) ?? [];
  const fromMs = msOf(from, fromUnit ?? toUnit);
  const toMs = to === undefined ? fromMs : msOf(to, toUnit);
  return fromMs <= toMs ? { fromMs, toMs } : null;
}

/** NaN without a number or a known unit. */
function msOf(count: string | undefined, unit = ''): number {
  return Number(count) * (UNITS_MS.find(([names]) => names.test(unit))?.[1] ?? Number.NaN);
}

export function drawMs({ fromMs, toMs }: Duration, random: Random): number {
  return Math.round(random.between(fromMs, toMs));
}

export function inWords(ms: number): string {
  if (ms < 1000) return `${Number(ms.toFixed(ms < 10 ? 1 : 0))} ms`;
  return ms < 120_000 ? `${Number((ms / 1000).toFixed(1))} s` : `${Number((ms / 60_000).toFixed(1))} min`;
}
