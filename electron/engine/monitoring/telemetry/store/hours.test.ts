import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MetricFrame } from '../rings/frame.ts';
import { HistoryFile } from './history-file.ts';
import { packMetricFrame } from './packed-second.ts';
import { HOURS_TIER, MINUTES_TIER, TEN_SECONDS_TIER } from './tiers.ts';

/** The beginning of an hour. */
const START = 1_800_000_000;
const DAY = 86_400;
const [NODE, CLUSTER] = ['n-aaaaaaaa', 'c-aaaaaaaa'];
const news = [NODE, CLUSTER].map((key, at) => ({ id: at + 1, key }));
const UNKNOWN = [Number.NaN, Number.NaN];

let folder: string;
let file: HistoryFile;
const path = () => join(folder, 'history.db');
const openFile = () => new HistoryFile({ path: path(), nowUnixMs: START * 1000 });
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sy-hours-'));
  file = openFile();
});
afterEach(() => {
  file.close();
  rmSync(folder, { recursive: true });
});

function second(offset: number, watchers: number, clientService = 2) {
  const frame = new MetricFrame((START + offset) * 1000);
  frame.put(NODE, { watchers, keys: watchers });
  frame.put(CLUSTER, { clientService });
  const rows = packMetricFrame(frame, ({ subject }) => (subject === NODE ? 1 : 2));
  return { at: START + offset, atUnixMs: frame.atUnixMs, rows, news };
}

/** The lowest and highest value of the tier's first interval. */
function first({ key = `${NODE}/watchers`, tier = HOURS_TIER, mean = false } = {}) {
  const open = (id: number) => file.open(tier.name, id);
  return [...(file.reader.steps([key], { from: START, to: START, tier, mean, open }).get(key) ?? [])];
}

it('an hourly rollup of metrics keeps its peak and its outage after the per-minute values are dropped', () => {
  for (const one of [second(0, 2), second(60, 9, 0), second(3599, 4)]) file.append(one);
  const hour = () => [first(), first({ mean: true }), first({ key: `${CLUSTER}/clientService` })].flat();
  expect(hour()).toEqual([2, 9, 5, 5, 0, 2]);
  file.append(second(399 * DAY, 1));
  expect(first({ tier: MINUTES_TIER })).toEqual(UNKNOWN);
  expect(hour()).toEqual([2, 9, 5, 5, 0, 2]);
  expect(file.reader.oldestUnixMs()).toBe(START * 1000);
  file.append(second(401 * DAY, 1));
  expect(first()).toEqual(UNKNOWN);
});

it("an old hour of metric history is backfilled from a node's own recording, without writing finer resolutions", () => {
  for (const one of [second(0, 2), second(90 * DAY, 1)]) file.append(one);
  file.addPast({ seconds: [second(0, 3), second(1800, 7)], news });
  expect([first(), first({ tier: MINUTES_TIER }), first({ tier: TEN_SECONDS_TIER })]).toEqual([
    [2, 7],
    UNKNOWN,
    UNKNOWN,
  ]);
});

it('the per-minute values in a metric history file of release 0.4.0, whose rows are shorter, are rolled up into hours', () => {
  for (const one of [second(0, 2), second(1, 9), second(DAY, 1)]) file.append(one);
  file.close();
  const released = new DatabaseSync(path());
  released.function('as_released', (row) => {
    const bytes = row as Uint8Array;
    return Buffer.concat([0, 1, 2].map((aspect) => bytes.subarray((aspect * bytes.length) / 3).subarray(0, 112)));
  });
  released.exec(
    'UPDATE minutes SET row = as_released(row) WHERE subject_id = 1; DROP TABLE hours; PRAGMA user_version = 1',
  );
  released.close();
  file = openFile();
  expect([file.notice, first({ tier: MINUTES_TIER })]).toEqual([null, [2, 9]]);
  file.append(second(30 * DAY, 1));
  expect([first(), first({ key: `${NODE}/keys` })]).toEqual([[2, 9], UNKNOWN]);
});
