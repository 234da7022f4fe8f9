/** Combines minutes into hours: in the file when they have become too old, and in memory for a query. */
import type { DatabaseSync } from 'node:sqlite';
import type { MetricRowLayout } from '../rings/row-layout.ts';
import { MetricRollup } from './rollup.ts';
import { intervalStart, oldestRetainedMinute, HOURS_TIER, MINUTES_TIER, type HistoryTier } from './tiers.ts';

/** After a long absence, the minutes of a subject are combined in parts, so that each transaction is quick. */
const MAX_AGED_SECONDS = 24 * 3600;

/** A row of a tier. `begin` is in Unix seconds. */
export interface RollupRow {
  readonly begin: number;
  readonly bytes: Uint8Array;
}

interface StoredSubject {
  readonly subjectId: number;
  readonly layout: MetricRowLayout;
}

/** `indexes`: only these metrics are needed. */
export function rollUpHours(
  rows: Iterable<RollupRow>,
  layout: MetricRowLayout,
  indexes?: readonly number[],
): RollupRow[] {
  return Array.from(
    Map.groupBy(rows, ({ begin }) => intervalStart(HOURS_TIER, begin)),
    ([begin, parts]) => {
      if (parts[0] && parts.length === 1) return { begin, bytes: parts[0].bytes };
      const rollup = new MetricRollup(layout);
      for (const { bytes } of parts) rollup.addCombined(bytes, indexes);
      return { begin, bytes: rollup.toBytes() };
    },
  );
}

/** Oldest first. `from` and `to` are inclusive. */
export function readRollupRows(
  database: DatabaseSync,
  { name }: HistoryTier,
  { subjectId, from, to }: { readonly subjectId: number; readonly from: number; readonly to: number },
): RollupRow[] {
  return database
    .prepare(`SELECT at, row FROM ${name} WHERE subject_id = ? AND at BETWEEN ? AND ? ORDER BY at`)
    .all(subjectId, from, to)
    .map((row) => ({ begin: Number(row['at']), bytes: row['row'] as Uint8Array }));
}

/** Replaces a subject's oldest minutes with hours, if they are due. Call it in a transaction. */
export function rollUpOldMinutes(database: DatabaseSync, { subjectId, layout }: StoredSubject, now: number): void {
  const oldest = database.prepare('SELECT min(at) AS at FROM minutes WHERE subject_id = ?').get(subjectId)?.['at'];
  if (typeof oldest !== 'number' || oldest >= oldestRetainedMinute(now)) return;
  const from = intervalStart(HOURS_TIER, oldest);
  const due = { subjectId, from, to: Math.min(from + MAX_AGED_SECONDS, oldestRetainedMinute(now)) - 1 };
  const rows = [...readRollupRows(database, HOURS_TIER, due), ...readRollupRows(database, MINUTES_TIER, due)];
  const put = database.prepare('INSERT OR REPLACE INTO hours (subject_id, at, row) VALUES (?, ?, ?)');
  for (const { begin, bytes } of rollUpHours(rows, layout)) put.run(subjectId, begin, bytes);
  database.prepare('DELETE FROM minutes WHERE subject_id = ? AND at <= ?').run(subjectId, due.to);
}
