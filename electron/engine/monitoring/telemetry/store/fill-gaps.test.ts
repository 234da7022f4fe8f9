import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MetricFrame } from '../rings/frame.ts';
import { MetricRings } from '../rings/rings.ts';
import { HistoryFile } from './history-file.ts';
import { packMetricFrame } from './packed-second.ts';
import { ROLLUP_TIERS } from './tiers.ts';

const NOW = 1_800_000_000;
const HOST = 'h-00000001';
const KEY = `${HOST}/load1`;

function second(at: number, load1: number | null) {
  const frame = new MetricFrame(at * 1000);
  frame.put(HOST, { load1 });
  return { frame, at, atUnixMs: frame.atUnixMs, rows: packMetricFrame(frame, () => 1), news: [{ id: 1, key: HOST }] };
}

const seen = [second(NOW, 1), second(NOW + 1, null), second(NOW + 3, 1)];
const recorded = [-7200, 0, 1, 2, 3].map((offset) => second(NOW + offset, 9));

test('backfilling the metric history file writes past seconds only where it has no value, at every resolution', () => {
  const folder = mkdtempSync(join(tmpdir(), 'gaps-'));
  const file = new HistoryFile({ path: join(folder, 'history.db'), nowUnixMs: NOW * 1000 });
  onTestFinished(() => {
    file.close();
    rmSync(folder, { recursive: true });
  });
  for (const one of seen) file.append(one);
  file.addPast({ seconds: recorded, news: [] });
  expect(file.reader.seconds([KEY], { from: NOW, to: NOW + 3 }).get(KEY)).toEqual(Float64Array.of(1, 9, 9, 1));
  for (const tier of ROLLUP_TIERS) {
    const question = { from: NOW - 7200, to: NOW - 7200, tier, mean: false, open: () => null };
    expect(file.reader.steps([KEY], question).get(KEY)).toEqual(Float64Array.of(9, 9));
  }
});

test('backfilling the in-memory metric history writes past seconds only where it has no value', () => {
  const rings = new MetricRings(3600);
  for (const { frame } of seen) rings.append(frame);
  expect(recorded.map(({ frame }) => rings.fill(frame))).toEqual([false, false, true, true, false]);
  expect(rings.columns([KEY], 4).series[KEY]).toEqual([1, 9, 9, 1]);
});
