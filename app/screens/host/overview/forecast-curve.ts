/** Computes the curve of how full a disk was and will be. */
import type { Forecast } from '../../../../electron/contract/host-health.ts';
import { figureAt, type Row } from '../../../live/rows.ts';

export type Filling = Extract<Forecast, { kind: 'fills' }>;

/** Values are in [0, 1]. null: unknown, or not in this part of the curve. */
export interface CurvePoint {
  readonly t: number;
  readonly used: number | null;
  readonly expected: number | null;
  /** The range between the slowest and the fastest growth that the history allows. */
  readonly possible: readonly [number, number] | null;
}

/**
 * The measured values, then the forecast up to the latest time at which the disk is full. Empty if nothing was
 * measured.
 */
export function forecastCurve(rows: readonly Row[], series: string, filling: Filling): readonly CurvePoint[] {
  const measured = rows.map((row) => ({ t: row.t, used: figureAt(row, series), expected: null, possible: null }));
  const last = measured.findLast(({ used }) => used !== null);
  if (last === undefined || last.used === null) return [];
  const { t: from, used } = last;
  const { earliestUnixMs, fullAtUnixMs, latestUnixMs } = filling;
  const shareAt = (t: number, fullAt: number) =>
    Math.min(1, used + ((1 - used) * (t - from)) / Math.max(1, fullAt - from));
  const ahead = [...new Set([from, earliestUnixMs, fullAtUnixMs, latestUnixMs])]
    .filter((t) => t >= from)
    .sort((a, b) => a - b)
    .map((t) => ({
      t,
      used: t === from ? used : null,
      expected: shareAt(t, fullAtUnixMs),
      possible: [shareAt(t, latestUnixMs), shareAt(t, earliestUnixMs)] as const,
    }));
  return [...measured.filter(({ t }) => t < from), ...ahead];
}
