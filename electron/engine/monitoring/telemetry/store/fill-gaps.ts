/** Adds past seconds to the history file. Known values are kept, but an outage in an added second is merged into its interval. */
import type { DatabaseSync } from 'node:sqlite';
import type { MetricSubjectKind } from '../../../../contract/monitoring/metrics.ts';
import { metricRowLayoutOf, type MetricRowLayout } from '../rings/row-layout.ts';
import { type PackedMetricRow, packMetricRows, unpackMetricRows } from './packed-second.ts';
import { MetricRollup } from './rollup.ts';
import {
  oldestRetainedMinute,
  HOURS_TIER,
  MINUTES_TIER,
  SECONDS_TIER,
  TEN_SECONDS_TIER,
  type HistoryTier,
} from './tiers.ts';

export interface BackfillSecond {
  /** Unix seconds. */
  readonly at: number;
  readonly rows: Uint8Array;
}

interface File {
  readonly database: DatabaseSync;
  readonly kinds: ReadonlyMap<number, MetricSubjectKind>;
}

/** Call it in a transaction, with all seconds of a minute at once. */
export function fillHistoryGaps(file: File, seconds: readonly BackfillSecond[]): void {
  const newest = Number(file.database.prepare('SELECT max(at) AS at FROM seconds').get()?.['at'] ?? 0);
  fillSeconds(
    file,
    seconds.filter(({ at }) => at >= newest - SECONDS_TIER.keptSeconds),
  );
  const inTens = seconds.filter(({ at }) => at >= newest - TEN_SECONDS_TIER.keptSeconds);
  fillTier(file, TEN_SECONDS_TIER, inTens);
  for (const [tier, within] of Map.groupBy(seconds, ({ at }) =>
    at < oldestRetainedMinute(newest) ? HOURS_TIER : MINUTES_TIER,
  ))
    fillTier(file, tier, within);
}

function fillSeconds({ database, kinds }: File, seconds: readonly BackfillSecond[]): void {
  const get = database.prepare('SELECT rows FROM seconds WHERE at = ?');
  const put = database.prepare('INSERT OR REPLACE INTO seconds (at, rows) VALUES (?, ?)');
  for (const { at, rows } of seconds) {
    const stored = get.get(at)?.['rows'] as Uint8Array | undefined;
    const merged = new Map([...(stored ? unpackMetricRows(stored) : [])].map((row) => [row.subjectId, bytesOf(row)]));
    for (const row of unpackMetricRows(rows)) {
      const kind = kinds.get(row.subjectId);
      if (kind) merged.set(row.subjectId, filledRow(metricRowLayoutOf(kind), merged.get(row.subjectId), row));
    }
    put.run(at, packMetricRows(merged));
  }
}

function fillTier(
  { database, kinds }: File,
  { name, stepSeconds }: HistoryTier,
  seconds: readonly BackfillSecond[],
): void {
  const get = database.prepare(`SELECT row FROM ${name} WHERE subject_id = ? AND at = ?`);
  const put = database.prepare(`INSERT OR REPLACE INTO ${name} (subject_id, at, row) VALUES (?, ?, ?)`);
  for (const [begin, within] of Map.groupBy(seconds, ({ at }) => at - (at % stepSeconds)))
    for (const [subjectId, rows] of Map.groupBy(
      within.flatMap((second) => [...unpackMetricRows(second.rows)]),
      (row) => row.subjectId,
    )) {
      const kind = kinds.get(subjectId);
      const known = get.get(subjectId, begin)?.['row'] as Uint8Array | undefined;
      // A console may have observed only a small part of an hour, so hourly rows merge the peaks of both sources.
      const isKept = known !== undefined && name !== 'hours';
      if (!kind || (isKept && kind !== 'cluster')) continue;
      const rollup = new MetricRollup(metricRowLayoutOf(kind));
      if (known) rollup.addCombined(known);
      for (const row of rows) {
        if (isKept) rollup.addOutage(row.view, row);
        else rollup.add(row.view, row);
      }
      if (!rollup.isEmpty) put.run(subjectId, begin, rollup.toBytes());
    }
}

function bytesOf({ view, at, rowBytes }: PackedMetricRow): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset + at, rowBytes);
}

function filledRow(layout: MetricRowLayout, known: Uint8Array | undefined, more: PackedMetricRow): Uint8Array {
  if (known === undefined) return bytesOf(more);
  const place = { at: known.byteOffset, rowBytes: known.length };
  const values = layout.filled(new DataView(known.buffer), place, layout.readAll(more.view, more));
  if (values === null) return known;
  const bytes = new Uint8Array(layout.rowBytes);
  layout.write(values, new DataView(bytes.buffer), 0);
  return bytes;
}
