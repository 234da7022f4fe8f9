/** Decides which backups are kept. Pure, so every node and the store come to the same result. */
import type { BackupRetention } from '../../shared/contract/services/backups.ts';

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** 1970 began on a Thursday, and weeks begin on Monday. */
const WEEK_SHIFT_MS = 3 * DAY_MS;
const NEWEST_KEPT = 3;
/** Clocks of hosts may differ by this much. */
const SKEW_MS = 300_000;

interface Dated {
  readonly name: string;
  readonly createdAtUnixMs: number;
  readonly generationId?: string | undefined;
}

/** Each backup once, newest first, without those that a wrong clock has dated in the future. */
export function backupsNewestFirst<T extends Dated>(backups: readonly T[], nowUnixMs: number): T[] {
  return [...new Map(backups.map((one) => [one.name, one])).values()]
    .filter(({ createdAtUnixMs }) => createdAtUnixMs <= nowUnixMs + SKEW_MS)
    .sort((a, b) => b.createdAtUnixMs - a.createdAtUnixMs);
}

/**
 * Returns the names of the backups to delete. Keeps the newest three, and the first of each hour, day and week (UTC).
 * Hours count back from the newest backup, and days and weeks count only if they have a backup, so a period without
 * backups deletes nothing. The current hour, day and week do not count, so four weeks reach back at least 28 days.
 * Within the last day, each generation keeps its own newest three: every restore takes a backup, which must not displace
 * the backups among which the operator is still searching.
 * Omitting backups from the list never makes another backup expire.
 */
export function expiredBackups(backups: readonly Dated[], keep: BackupRetention, nowUnixMs: number): Set<string> {
  const sorted = backupsNewestFirst(backups, nowUnixMs);
  const firstOfEach = (durationMs: number, shiftMs = 0) => [
    ...new Map(sorted.map((one) => [Math.floor((one.createdAtUnixMs + shiftMs) / durationMs), one])),
  ];
  const withCurrent = (count: number) => (count === 0 ? 0 : count + 1);
  const hours = firstOfEach(HOUR_MS);
  const lastHour = hours[0]?.[0] ?? 0;
  const firsts = [
    ...hours.filter(([hour]) => hour > lastHour - withCurrent(keep.hours)),
    ...firstOfEach(DAY_MS).slice(0, withCurrent(keep.days)),
    ...firstOfEach(7 * DAY_MS, WEEK_SHIFT_MS).slice(0, withCurrent(keep.weeks)),
  ];
  const ofLastDay = sorted.filter(
    ({ createdAtUnixMs }) => createdAtUnixMs > (sorted[0]?.createdAtUnixMs ?? 0) - DAY_MS,
  );
  const generations = Map.groupBy(ofLastDay, ({ generationId }) => generationId).values();
  const newest = [sorted, ...generations].flatMap((some) => some.slice(0, NEWEST_KEPT));
  const kept = new Set([...newest, ...firsts.map(([, one]) => one)]);
  return new Set(sorted.filter((one) => !kept.has(one)).map(({ name }) => name));
}
