/**
 * Durations as people write them in a drill: "500 ms", "3s", "2 min", and "2 to 5 s", a range from which the seed picks
 * a value.
 */
import type { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { parseDurationInput, type ParseFailure } from '../../../contract/basics/quantities.ts';

export interface DurationRange {
  readonly fromMs: number;
  readonly toMs: number;
}

export function parseDuration(text: string): DurationRange | ParseFailure {
  const [, from = text, to = text] = /^(.*?[^\s-])\s*(?:to|-|–)\s*([\d.].*)$/i.exec(text) ?? [];
  // In "2 to 5 s", both numbers are seconds.
  const sharedUnit = /^[\d.]+$/.test(from) ? (/\p{L}+/u.exec(to)?.[0] ?? '') : '';
  const [fromMs, toMs] = [parseDurationInput(from + sharedUnit), parseDurationInput(to)];
  if (typeof toMs !== 'number') return toMs;
  if (typeof fromMs !== 'number') return fromMs;
  return fromMs <= toMs ? { fromMs, toMs } : { kind: 'impossible', message: 'the shorter time must come first' };
}

export function randomDurationMs({ fromMs, toMs }: DurationRange, random: Random): number {
  return Math.round(random.between(fromMs, toMs));
}
