/**
 * A `history.db` of schema 2, written by 0.5.0. It has a node, a cluster and a host for five seconds: two in one hour, and
 * three 90 days later. A file that cannot be used is set aside, so an upgrade would lose the history almost in silence.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { gunzipSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import { HistoryFile } from '../../../electron/engine/monitoring/telemetry/store/history-file.ts';
import {
  HOURS_TIER,
  MINUTES_TIER,
  TEN_SECONDS_TIER,
} from '../../../electron/engine/monitoring/telemetry/store/tiers.ts';

const START = 1_800_000_000;
const LATER = START + 90 * 86_400;

const folder = mkdtempSync(join(tmpdir(), 'sy-released-history-'));
const path = join(folder, 'history.db');
const stored = gunzipSync(
  readFileSync(new URL('../../fixtures/released/stored/5a75b3c8-history.db.gz', import.meta.url)),
);
writeFileSync(path, stored);
const file = new HistoryFile({ path, nowUnixMs: LATER * 1000 });
afterAll(() => {
  file.close();
  rmSync(folder, { recursive: true });
});

test.for([
  ['hours', HOURS_TIER, START, 2, 9],
  ['minutes', MINUTES_TIER, LATER, 3, 7],
  ['tens', TEN_SECONDS_TIER, LATER, 3, 7],
  // The unfinished minute is combined from the stored seconds.
  ['seconds', MINUTES_TIER, LATER + 60, 5, 5],
] as const)(
  'the "%s" metrics in a history.db of release 0.5.0 keep their minima and maxima',
  ([, tier, at, low, high]) => {
    const expected = {
      'n-aaaaaaaa/watchers': [low, high],
      'n-aaaaaaaa/keys': [1000 * low, 1000 * high],
      'c-aaaaaaaa/clientService': [2, 2],
      'h-aaaaaaaa/load1': [low / 2, high / 2],
    };
    const open = (subjectId: number) => file.open(tier.name, subjectId);
    const steps = file.reader.steps(Object.keys(expected), { from: at, to: at, tier, mean: false, open });
    expect(Object.fromEntries([...steps].map(([key, values]) => [key, [...values]]))).toEqual(expected);
  },
);

test('opening a metric history file of release 0.5.0 keeps its schema version, so that a downgrade can read it', () => {
  using database = new DatabaseSync(path, { readOnly: true });
  expect([file.notice, database.prepare('PRAGMA user_version').get()?.['user_version']]).toEqual([null, 2]);
});
