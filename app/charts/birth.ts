/** A young cluster's axis begins at its birth, and grows. */
import type { Recording } from '../live/recording.ts';
import { figureAt } from '../live/rows.ts';

/** Installing a cluster takes less than this. Unknown time after it is shown as unknown. */
const SETUP_MS = 10 * 60_000;
/** The axis also skips the installation while its beginning moves through this much of it. */
const PASSING_MS = 60_000;

/** `series` has its first value when the subject begins to work. */
export function startOf({ rows, fromUnixMs }: Recording, createdAtUnixMs: number, series: string): number {
  const first = rows.find((row) => figureAt(row, series) !== null)?.t ?? createdAtUnixMs;
  return fromUnixMs < createdAtUnixMs + PASSING_MS && first < createdAtUnixMs + SETUP_MS ? first : createdAtUnixMs;
}

export function sinceBirth(recording: Recording, createdAtUnixMs: number, series: string): Recording {
  const { rows, fromUnixMs, toUnixMs } = recording;
  const bornAt = Math.min(startOf(recording, createdAtUnixMs, series), toUnixMs - 1000);
  return bornAt <= fromUnixMs
    ? recording
    : { ...recording, fromUnixMs: bornAt, rows: rows.filter(({ t }) => t >= bornAt) };
}
