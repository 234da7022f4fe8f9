/** Durations as people write them in a drill: "500 ms", "3s", "2 min", and "2 to 5 s", of which the seed draws one. */
import type { Random } from '../../checker/random.ts';

const UNITS_MS = { ms: 1, s: 1000, sec: 1000, min: 60_000, m: 60_000, h: 3_600_000 } as const;
const ONE = String.raw`(\d+(?:\.\d+)?)`;
const PATTERN = new RegExp(`^${ONE}(?:\\s*(?:to|-|–)\\s*${ONE})?\\s*(${Object.keys(UNITS_MS).join('|')})$`);

export interface Duration {
  readonly fromMs: number;
  readonly toMs: number;
}

/** null: the text is no duration. */
export function parseDuration(value: string): Duration | null {
  const [, from, to = from, unit] = PATTERN.exec(value) ?? [];
  if (from === undefined || unit === undefined) return null;
  const ms = UNITS_MS[unit as keyof typeof UNITS_MS];
  const [fromMs, toMs] = [Number(from) * ms, Number(to) * ms];
  return fromMs <= toMs ? { fromMs, toMs } : null;
}

export function drawMs({ fromMs, toMs }: Duration, random: Random): number {
  return Math.round(random.between(fromMs, toMs));
}

export function inWords(ms: number): string {
  if (ms < 1000) return `${Number(ms.toFixed(ms < 10 ? 1 : 0))} ms`;
  return ms < 120_000 ? `${Number((ms / 1000).toFixed(1))} s` : `${Number((ms / 60_000).toFixed(1))} min`;
}
