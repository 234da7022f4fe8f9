/** Distinguishes a late sample from a real gap in the data. */
import type { Period } from '../../electron/contract/basics/period.ts';
import type { ChartRecording } from '../live/recording.ts';
import { type ValuePeriod, groupIntoValuePeriods, type SampleRow } from '../live/rows.ts';

/** Samples that are up to this far apart are joined. A node's rates and percentiles cover the time between them. */
export const MAX_JOINED_SAMPLE_GAP_MS = 6000;

/** The periods without a known row, also at both ends of the axis. */
export function findDataGaps(
  { rows, fromUnixMs, toUnixMs }: ChartRecording,
  isKnown: (row: SampleRow) => boolean,
): Period[] {
  // The rows of a long period are further apart, and its last one is not complete yet.
  const longestMs = Math.max(MAX_JOINED_SAMPLE_GAP_MS, 2.5 * ((rows[1]?.t ?? 0) - (rows[0]?.t ?? 0)));
  const gaps: Period[] = [];
  let last = fromUnixMs;
  for (const t of [...rows.filter(isKnown).map((row) => row.t), toUnixMs]) {
    if (t - last > longestMs) gaps.push({ fromUnixMs: last, toUnixMs: t });
    last = Math.max(last, t);
  }
  return gaps;
}

/**
 * The periods in which a state was constant. A state continues across a short gap. It also continues across a long gap
 * if it is the same on both sides and `isProof` holds for it, as for a ballot.
 */
export function statePeriodsIn<T>(
  rows: readonly SampleRow[],
  stateOf: (row: SampleRow) => T | null,
  isProof: (state: T) => boolean = () => false,
): ValuePeriod<T>[] {
  const states: { value: T; fromUnixMs: number; toUnixMs: number }[] = [];
  for (const { value, ...period } of groupIntoValuePeriods(rows, stateOf)) {
    const last = states.at(-1);
    const isShortGap = value === null && period.toUnixMs - period.fromUnixMs < MAX_JOINED_SAMPLE_GAP_MS;
    const goesOn = value !== null && value === last?.value && (last.toUnixMs === period.fromUnixMs || isProof(value));
    if (last && (isShortGap || goesOn)) last.toUnixMs = period.toUnixMs;
    else if (value !== null) states.push({ value, ...period });
  }
  return states;
}

/** `atUnixMs` null: at the newest row. */
export function periodValueAt<T>(
  states: readonly ValuePeriod<T>[],
  { rows }: ChartRecording,
  atUnixMs: number | null,
): T | null {
  const at = atUnixMs ?? rows.at(-1)?.t ?? 0;
  return states.findLast(({ fromUnixMs, toUnixMs }) => fromUnixMs <= at && at <= toUnixMs)?.value ?? null;
}
