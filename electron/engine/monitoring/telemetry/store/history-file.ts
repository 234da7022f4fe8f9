/**
 * The history file. Each second is written in one transaction, and combined into rows for ten seconds and for one
 * minute. Runs in the thread of thread-main.ts, because SQLite blocks while it waits for the disk. If the engine is
 * killed, the next one combines the remaining seconds. They are kept longer than any unfinished interval.
 */
import type { DatabaseSync } from 'node:sqlite';
import { type MetricSubjectKind, metricSubjectKindOf } from '../../../../contract/monitoring/metrics.ts';
import { metricRowLayoutOf } from '../rings/row-layout.ts';
import { fillHistoryGaps, type BackfillSecond } from './fill-gaps.ts';
import { HistoryReader } from './history-reader.ts';
import { openHistoryDatabase, setAsideHistoryFile } from './history-schema.ts';
import { rollUpOldMinutes } from './hours.ts';
import { type MetricSubject, type HistoryThreadOptions } from './messages.ts';
import { unpackMetricRows } from './packed-second.ts';
import { MetricRollup } from './rollup.ts';
import {
  intervalStart,
  HOURS_TIER,
  MINUTES_TIER,
  ROLLUP_TIERS,
  SECONDS_TIER,
  TEN_SECONDS_TIER,
  type HistoryTier,
} from './tiers.ts';

/** Deletes old rows of only a few subjects at a time, so that each second is quick. */
const PRUNED_AT_ONCE = 8;

interface OpenInterval {
  readonly tier: HistoryTier;
  /** Start of the interval in Unix seconds. null: no data yet. */
  begin: number | null;
  readonly rollups: Map<number, MetricRollup>;
}

export class HistoryFile {
  readonly #path: string;
  #database: DatabaseSync;
  /** A message for the operator about the file. null: none. */
  notice: string | null;
  readonly #kinds = new Map<number, MetricSubjectKind>();
  /** Subjects that are not in the file yet, including those of seconds that could not be written. */
  #news: MetricSubject[] = [];
  readonly #keys = new Map<number, string>();
  readonly #intervals: readonly OpenInterval[] = ROLLUP_TIERS.map((tier) => ({
    tier,
    begin: null,
    rollups: new Map(),
  }));
  #pruneFrom = 0;

  /** Throws if `openHistoryDatabase` does. */
  constructor({ path, nowUnixMs }: HistoryThreadOptions) {
    this.#path = path;
    const { database, setAside: why } = openHistoryDatabase(path, nowUnixMs);
    this.#database = database;
    this.notice = why;
    this.#resume();
  }

  /** Numbers of the known subjects, by key. */
  get subjects(): Map<string, number> {
    const rows = this.#database.prepare('SELECT subject_id, key FROM subjects').all();
    return new Map(rows.map((row) => [String(row['key']), Number(row['subject_id'])]));
  }

  get reader(): HistoryReader {
    return new HistoryReader(this.#database);
  }

  /** The unfinished interval of a subject, for queries that include the present. For hours, it is the minute. */
  readonly open = (tierName: HistoryTier['name'], subjectId: number): { begin: number; bytes: Uint8Array } | null => {
    const interval = this.#intervals.find(({ tier }) => tier.name === (tierName === 'hours' ? 'minutes' : tierName));
    const rollup = interval?.rollups.get(subjectId);
    return interval?.begin == null || !rollup || rollup.isEmpty
      ? null
      : { begin: interval.begin, bytes: rollup.toBytes() };
  };

  /** Writes one second in a transaction. `news`: subjects that appear for the first time. Throws SQLite's error. */
  append(second: { atUnixMs: number; rows: Uint8Array; news: readonly MetricSubject[] }): void {
    const at = Math.floor(second.atUnixMs / 1000);
    this.#writeWith(second.news, () => {
      this.#database.prepare('INSERT OR REPLACE INTO seconds (at, rows) VALUES (?, ?)').run(at, second.rows);
      this.#database.prepare('DELETE FROM seconds WHERE at < ?').run(at - SECONDS_TIER.keptSeconds);
      for (const interval of this.#intervals) this.#writeIfOver(interval, at);
      this.#prune(at);
    });
    for (const interval of this.#intervals) this.#take(interval, at, second.rows);
  }

  /** Adds past seconds where nothing is known. Throws SQLite's error. */
  addPast({ seconds, news }: { seconds: readonly BackfillSecond[]; news: readonly MetricSubject[] }): void {
    this.#writeWith(news, () => fillHistoryGaps({ database: this.#database, kinds: this.#kinds }, seconds));
    // Also add the outages to the unfinished intervals, which overwrite their rows in the file when they end.
    for (const { tier, begin, rollups } of this.#intervals)
      for (const { rows } of seconds.filter(({ at }) => intervalStart(tier, at) === begin))
        for (const row of unpackMetricRows(rows)) rollups.get(row.subjectId)?.addOutage(row.view, row);
  }

  /** One transaction for the new subjects and the work. */
  #writeWith(news: readonly MetricSubject[], work: () => void): void {
    for (const subject of news) this.#learn(subject);
    this.#news.push(...news);
    this.#transaction(() => {
      const add = this.#database.prepare('INSERT OR REPLACE INTO subjects (subject_id, key, kind) VALUES (?, ?, ?)');
      for (const { id, key } of this.#news) add.run(id, key, metricSubjectKindOf(key));
      work();
    });
    this.#news = [];
  }

  /** Renames a damaged file and creates a new one. Throws if that fails as well. */
  replace(why: unknown, nowUnixMs: number): void {
    try {
      this.#database.close();
    } catch {
      // The file is being replaced anyway.
    }
    const aside = setAsideHistoryFile(this.#path, nowUnixMs);
    this.#database = openHistoryDatabase(this.#path, nowUnixMs).database;
    this.notice = `The history file was damaged (${why instanceof Error ? why.message : String(why)}); it is kept as ${aside}.`;
    this.#news = [...this.#keys].map(([id, key]) => ({ id, key }));
    for (const interval of this.#intervals) {
      interval.begin = null;
      interval.rollups.clear();
    }
  }

  close(): void {
    this.#database.close();
  }

  /** Combines the seconds of intervals that were unfinished when the file was last written. */
  #resume(): void {
    for (const [key, id] of this.subjects) this.#learn({ id, key });
    const last = this.#database.prepare('SELECT max(at) AS at FROM seconds').get()?.['at'];
    if (last === null || last === undefined) return;
    const from = intervalStart(MINUTES_TIER, Number(last));
    const rows = this.#database.prepare('SELECT at, rows FROM seconds WHERE at >= ? ORDER BY at').all(from);
    this.#transaction(() => {
      for (const row of rows)
        for (const interval of this.#intervals) {
          this.#writeIfOver(interval, Number(row['at']));
          this.#take(interval, Number(row['at']), row['rows'] as Uint8Array);
        }
    });
  }

  #learn({ id, key }: MetricSubject): void {
    const kind = metricSubjectKindOf(key);
    if (kind === null) return;
    this.#kinds.set(id, kind);
    this.#keys.set(id, key);
  }

  /** Writes the interval if `at` is after its end. */
  #writeIfOver(interval: OpenInterval, at: number): void {
    const { tier, begin, rollups } = interval;
    if (begin === null || intervalStart(tier, at) === begin) return;
    const put = this.#database.prepare(`INSERT OR REPLACE INTO ${tier.name} (subject_id, at, row) VALUES (?, ?, ?)`);
    for (const [subjectId, rollup] of rollups) if (!rollup.isEmpty) put.run(subjectId, begin, rollup.toBytes());
  }

  #take(interval: OpenInterval, at: number, rows: Uint8Array): void {
    const begin = intervalStart(interval.tier, at);
    if (interval.begin !== begin) {
      for (const [id, rollup] of interval.rollups) {
        // The subject had no data in the last interval. If it returns, it is added again.
        if (rollup.isEmpty) interval.rollups.delete(id);
        else rollup.reset();
      }
      interval.begin = begin;
    }
    for (const row of unpackMetricRows(rows)) {
      const kind = this.#kinds.get(row.subjectId);
      if (!kind) continue;
      const rollup = interval.rollups.getOrInsertComputed(
        row.subjectId,
        () => new MetricRollup(metricRowLayoutOf(kind)),
      );
      rollup.add(row.view, row);
    }
  }

  #prune(at: number): void {
    const subjects = [...this.#kinds];
    if (this.#pruneFrom >= subjects.length) this.#pruneFrom = 0;
    const due = subjects.slice(this.#pruneFrom, this.#pruneFrom + PRUNED_AT_ONCE);
    this.#pruneFrom += PRUNED_AT_ONCE;
    for (const [subjectId, kind] of due)
      rollUpOldMinutes(this.#database, { subjectId, layout: metricRowLayoutOf(kind) }, at);
    for (const { name, keptSeconds } of [TEN_SECONDS_TIER, HOURS_TIER]) {
      const drop = this.#database.prepare(`DELETE FROM ${name} WHERE subject_id = ? AND at < ?`);
      for (const [subjectId] of due) drop.run(subjectId, at - keptSeconds);
    }
  }

  #transaction(work: () => void): void {
    this.#database.exec('BEGIN IMMEDIATE');
    try {
      work();
      this.#database.exec('COMMIT');
    } catch (error) {
      // If the disk was full or failed, SQLite has already rolled back.
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
      throw error;
    }
  }
}
