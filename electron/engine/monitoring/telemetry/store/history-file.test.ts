import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MetricFrame } from '../rings/frame.ts';
import { HistoryFile } from './history-file.ts';
import { packMetricFrame } from './packed-second.ts';
import { ROLLUP_TIERS, historyTierForAge } from './tiers.ts';

/** The beginning of a minute. */
const T = 1_699_999_980_000;
const node = 'n-aaaaaaaa';
const [tens, minutes] = [ROLLUP_TIERS[0]!, ROLLUP_TIERS[1]!];

let folder: string;
let path: string;
let file: HistoryFile;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sy-history-'));
  path = join(folder, 'history.db');
  file = new HistoryFile({ path, nowUnixMs: T });
});
afterEach(() => {
  file.close();
  rmSync(folder, { recursive: true });
});

function put(second: number, figures: { fsyncP99Ms?: number | null; believedLeader?: number }, isNew = second === 0) {
  const frame = new MetricFrame(T + second * 1000);
  frame.put(node, figures);
  const rows = packMetricFrame(frame, () => 1);
  file.append({ atUnixMs: frame.atUnixMs, rows, news: isNew ? [{ id: 1, key: node }] : [] });
}

const steps = (tier: (typeof ROLLUP_TIERS)[number], metric: string, to: number, mean = false) => [
  ...(file.reader
    .steps([`${node}/${metric}`], {
      from: T / 1000,
      to: T / 1000 + to,
      tier,
      mean,
      open: (id) => file.open(tier.name, id),
    })
    .get(`${node}/${metric}`) ?? []),
];
const seconds = (from: number, to: number) => {
  const key = `${node}/fsyncP99Ms`;
  return [...(file.reader.seconds([key], { from: T / 1000 + from, to: T / 1000 + to }).get(key) ?? [])];
};
const reopen = () => {
  file.close();
  file = new HistoryFile({ path, nowUnixMs: T });
};

describe('the metric history file', () => {
  it('rolls seconds up to minimum, maximum and mean, or the last value of an ID, also for the period that has not ended', () => {
    for (let second = 0; second < 25; second++) put(second, { fsyncP99Ms: second, believedLeader: second < 7 ? 1 : 2 });
    expect(steps(tens, 'fsyncP99Ms', 29)).toEqual([0, 9, 10, 19, 20, 24]);
    expect(steps(tens, 'fsyncP99Ms', 19, true)).toEqual([4.5, 4.5, 14.5, 14.5]);
    expect(steps(tens, 'believedLeader', 9)).toEqual([2, 2]);
    expect(steps(minutes, 'fsyncP99Ms', 0)).toEqual([0, 24]);
  });

  it('still shows a single second without a leader at every resolution, also in means', () => {
    for (let second = 0; second < 65; second++) put(second, { believedLeader: second === 3 ? 0 : 2 });
    for (const tier of [tens, minutes, historyTierForAge(Infinity)])
      for (const mean of [false, true]) expect(steps(tier, 'believedLeader', 0, mean)).toEqual([0, 2]);
  });

  it.each([20, 70])('backfills an outage that it learns of at second %i into a partly observed minute', (readAt) => {
    const key = 'c-aaaaaaaa';
    const second = (at: number, leader: number) => {
      const frame = new MetricFrame(T + at * 1000);
      frame.put(key, { leader });
      return {
        atUnixMs: frame.atUnixMs,
        at: T / 1000 + at,
        rows: packMetricFrame(frame, () => 1),
        news: [{ id: 1, key }],
      };
    };
    for (let at = 10; at < 80; at++) {
      file.append(second(at, 2));
      if (at === readAt) file.addPast({ seconds: [second(3, 0), second(4, 1)], news: [] });
    }
    const question = { from: T / 1000, to: T / 1000, tier: minutes, mean: false, open: () => null };
    expect([...file.reader.steps([`${key}/leader`], question).values()]).toEqual([Float64Array.of(0, 2)]);
  });

  it('keeps the gaps of a period without samples and of an unknown metric', () => {
    put(0, { fsyncP99Ms: 1 });
    for (let second = 1; second < 10; second++) put(second, { fsyncP99Ms: null });
    for (let second = 40; second < 51; second++) put(second, { fsyncP99Ms: 3 });
    expect(steps(tens, 'fsyncP99Ms', 49)).toEqual([1, 1, ...Array.from({ length: 6 }, () => Number.NaN), 3, 3]);
    expect(seconds(0, 2)).toEqual([1, Number.NaN, Number.NaN]);
  });

  it('resumes after it is reopened, and rolls up the unfinished period from the stored seconds', () => {
    for (let second = 0; second < 15; second++) put(second, { fsyncP99Ms: second });
    reopen();
    expect(file.subjects).toEqual(new Map([[node, 1]]));
    for (let second = 15; second < 61; second++) put(second, { fsyncP99Ms: second }, false);
    expect(steps(tens, 'fsyncP99Ms', 19)).toEqual([0, 9, 10, 19]);
    expect(steps(minutes, 'fsyncP99Ms', 59)).toEqual([0, 59]);
  });

  it('drops values that are older than the retention of their resolution', () => {
    put(0, { fsyncP99Ms: 1 });
    put(10, { fsyncP99Ms: 1 });
    const later = tens.keptSeconds + 70;
    put(later, { fsyncP99Ms: 2 });
    put(later + 60, { fsyncP99Ms: 2 });
    expect(seconds(0, 10).every(Number.isNaN)).toBe(true);
    expect(steps(tens, 'fsyncP99Ms', 9)).toEqual([Number.NaN, Number.NaN]);
    expect(steps(minutes, 'fsyncP99Ms', 0)).toEqual([1, 1]);
    expect(file.reader.oldestUnixMs()).toBe(T);
  });

  it('is renamed and replaced by a new one if it is damaged, and this is reported', () => {
    put(0, { fsyncP99Ms: 1 });
    file.close();
    writeFileSync(path, 'no database at all, '.repeat(1000));
    file = new HistoryFile({ path, nowUnixMs: T });
    expect(file.notice).toMatch(/could not be used \(file is not a database\); it is kept as .*\.aside-\d+/);
    put(0, { fsyncP99Ms: 5 });
    expect(seconds(0, 0)).toEqual([5]);
    expect(readdirSync(folder).some((name) => name.startsWith('history.db.aside-'))).toBe(true);
  });

  it('is not treated as damaged if a database lock blocks its migration', () => {
    put(0, { fsyncP99Ms: 1 });
    file.close();
    const other = new DatabaseSync(path);
    other.exec('DROP TABLE hours; PRAGMA user_version = 1; BEGIN IMMEDIATE');
    expect(() => new HistoryFile({ path, nowUnixMs: T })).toThrow(/locked/);
    other.close();
    file = new HistoryFile({ path, nowUnixMs: T });
    expect(seconds(0, 0)).toEqual([1]);
  });

  it('is renamed, with its content intact, if a later version wrote it', () => {
    put(0, { fsyncP99Ms: 1 });
    file.close();
    const later = new DatabaseSync(path);
    later.exec('PRAGMA user_version = 99');
    later.close();
    file = new HistoryFile({ path, nowUnixMs: T + 1 });
    expect(file.notice).toContain('a later version of Synod wrote it: schema 99');
    const aside = new DatabaseSync(`${path}.aside-${T + 1}`);
    expect(aside.prepare('SELECT count(*) AS n FROM seconds').get()).toEqual({ n: 1 });
    aside.close();
  });

  it('reads rows of an earlier version, which lack the newest metrics', () => {
    put(0, { fsyncP99Ms: 1 });
    file.close();
    const earlier = new DatabaseSync(path);
    const fields = JSON.parse(
      String(earlier.prepare(`SELECT fields FROM layout WHERE kind = 'node'`).get()?.['fields']),
    ) as string[];
    earlier.prepare(`UPDATE layout SET fields = ? WHERE kind = 'node'`).run(JSON.stringify(fields.slice(0, -1)));
    earlier.close();
    file = new HistoryFile({ path, nowUnixMs: T });
    expect([file.notice, seconds(0, 0)]).toEqual([null, [1]]);
  });

  it('begins a new file when the one in use turns out to be damaged', () => {
    put(0, { fsyncP99Ms: 1 });
    file.replace(new Error('database disk image is malformed'), T + 5);
    put(1, { fsyncP99Ms: 2 }, false);
    expect([seconds(0, 1), file.notice]).toEqual([
      [Number.NaN, 2],
      expect.stringContaining('was damaged (database disk image is malformed)'),
    ]);
  });
});

describe('the resolution of the metric history', () => {
  it.each([
    [60, 'seconds'],
    [3601, 'seconds'],
    [3602, 'tens'],
    [86_410, 'tens'],
    [86_411, 'minutes'],
    [14 * 86_400, 'minutes'],
    [30 * 86_400, 'hours'],
  ])('for an age of %i seconds is %s', (ageSeconds, name) => {
    expect(historyTierForAge(ageSeconds).name).toBe(name);
  });
});
