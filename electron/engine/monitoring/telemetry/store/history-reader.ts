/** Reads columns from the history file. */
import type { DatabaseSync } from 'node:sqlite';
import { splitSeriesKey, metricSubjectKindOf } from '../../../../contract/monitoring/metrics.ts';
import { metricRowLayoutOf, type MetricRowLayout } from '../rings/row-layout.ts';
import { rollUpHours, readRollupRows } from './hours.ts';
import { findPackedMetricRow } from './packed-second.ts';
import { rollupStatsOf } from './rollup.ts';
import { HOURS_TIER, MINUTES_TIER, type HistoryTier } from './tiers.ts';

export interface PeriodInSeconds {
  /** Unix seconds. Both ends are inclusive. */
  readonly from: number;
  readonly to: number;
}

interface Located {
  readonly key: string;
  readonly subjectId: number;
  readonly layout: MetricRowLayout;
  readonly index: number;
}

export class HistoryReader {
  readonly #database: DatabaseSync;

  constructor(database: DatabaseSync) {
    this.#database = database;
  }

  /** One value per second. NaN: unknown. */
  seconds(keys: readonly string[], { from, to }: PeriodInSeconds): Map<string, Float64Array> {
    const columns = new Map(keys.map((key) => [key, new Float64Array(to - from + 1).fill(Number.NaN)]));
    const located = this.#locate(keys);
    const rows = this.#database.prepare('SELECT at, rows FROM seconds WHERE at BETWEEN ? AND ?').iterate(from, to);
    for (const row of rows)
      for (const { key, subjectId, layout, index } of located) {
        const packed = findPackedMetricRow(row['rows'] as Uint8Array, subjectId);
        const column = columns.get(key);
        if (packed && column) column[Number(row['at']) - from] = layout.read(packed.view, packed, index);
      }
    return columns;
  }

  /**
   * Two values per interval: the lowest at its start, the highest in its middle. With `mean`, both are a quantity's mean.
   * `open` returns the unfinished interval.
   */
  steps(
    keys: readonly string[],
    question: PeriodInSeconds & {
      readonly tier: HistoryTier;
      readonly mean: boolean;
      readonly open: (subjectId: number) => { begin: number; bytes: Uint8Array } | null;
    },
  ): Map<string, Float64Array> {
    const { from, to, tier, mean, open } = question;
    const first = from - (from % tier.stepSeconds);
    const length = Math.floor((to - first) / tier.stepSeconds) + 1;
    const columns = new Map(keys.map((key) => [key, new Float64Array(2 * length).fill(Number.NaN)]));
    const bySubject = Map.groupBy(this.#locate(keys), ({ subjectId }) => subjectId);
    for (const [subjectId, wanted] of bySubject) {
      const put = (at: number, bytes: Uint8Array) => {
        const place = 2 * Math.floor((at - first) / tier.stepSeconds);
        const aspects = rollupStatsOf(bytes);
        for (const { key, layout, index } of wanted) {
          const column = columns.get(key);
          if (!column || place < 0 || place >= column.length) continue;
          const isMean = mean && !layout.fields[index]?.merge.isState;
          column[place] = layout.read(aspects.view, isMean ? aspects.mean : aspects.lowest, index);
          column[place + 1] = layout.read(aspects.view, isMean ? aspects.mean : aspects.highest, index);
        }
      };
      const period = { subjectId, from: first, to: first + length * tier.stepSeconds - 1 };
      const stored = (tier.name === 'hours' ? [HOURS_TIER, MINUTES_TIER] : [tier]).flatMap((one) =>
        readRollupRows(this.#database, one, period),
      );
      const all = stored.concat(open(subjectId) ?? []);
      const rows =
        tier.name === 'hours' && wanted[0]
          ? rollUpHours(
              all,
              wanted[0].layout,
              wanted.map(({ index }) => index),
            )
          : all;
      for (const { begin, bytes } of rows) put(begin, bytes);
    }
    return columns;
  }

  /** Time of the oldest data, in milliseconds since 1970. null: there is none. */
  oldestUnixMs(): number | null {
    // Queries each subject separately. The tables are sorted by subject, so a query over all rows would be slow.
    const ofSubject = (table: string) => `(SELECT min(at) FROM ${table} WHERE subject_id = subjects.subject_id)`;
    const oldest = [
      'SELECT min(at) AS at FROM seconds',
      `SELECT min(${ofSubject('tens')}) AS at FROM subjects`,
      `SELECT min(${ofSubject('minutes')}) AS at FROM subjects`,
      `SELECT min(${ofSubject('hours')}) AS at FROM subjects`,
    ].flatMap((sql) => {
      const at = this.#database.prepare(sql).get()?.['at'];
      return at === null || at === undefined ? [] : [Number(at)];
    });
    return oldest.length === 0 ? null : Math.min(...oldest) * 1000;
  }

  bytes(): number {
    const figure = (name: string) => Number(this.#database.prepare(`PRAGMA ${name}`).get()?.[name]);
    return figure('page_count') * figure('page_size');
  }

  /** Omits series without data. */
  #locate(keys: readonly string[]): Located[] {
    const find = this.#database.prepare('SELECT subject_id FROM subjects WHERE key = ?');
    return keys.flatMap((key) => {
      const { subject, metric } = splitSeriesKey(key);
      const id = find.get(subject)?.['subject_id'];
      const layout = metricRowLayoutOf(metricSubjectKindOf(subject) ?? 'host');
      const index = layout.indexOf(metric);
      return id === undefined || index === -1 ? [] : [{ key, subjectId: Number(id), layout, index }];
    });
  }
}
