import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  type UntimedSample,
  mapMetrics,
  nodeMetricAggregations,
  peerMetricAggregations,
  unpackSample,
} from '../../shared/contract/calls/recording.ts';
import {
  RECORDER_FILE_BYTES,
  trackFilePath,
  maxFilesPerTrack,
  formatFlightRecordLine,
  recorderFolder,
  type RecorderTimestamp,
} from './format.ts';
import { readLastNodeRunEnd } from './last-run.ts';
import { readFlightRecord } from './read.ts';
import { FlightRecorder } from './recorder.ts';
import { RecorderTrackWriter } from './track-writer.ts';

const START = 1_800_000_000_000;
const always = { fromUnixMs: 0, toUnixMs: Number.POSITIVE_INFINITY };
let dataDir: string;
let now: RecorderTimestamp;
let recorder: FlightRecorder;

beforeEach(async () => {
  dataDir = mkdtempSync(join(tmpdir(), 'recorder-'));
  now = { unixMs: START, bootId: 'first', uptimeMs: 5000 };
  recorder = new FlightRecorder({ dataDir, logger: pino({ level: 'silent' }), now: () => now });
  await recorder.begin();
});
afterEach(() => rmSync(dataDir, { recursive: true }));

const later = (ms: number): RecorderTimestamp => ({ ...now, unixMs: now.unixMs + ms, uptimeMs: now.uptimeMs + ms });
const read = (period = always) => readFlightRecord(dataDir, period, { now });

/** The figures of these tests count as a problem, so the blocks hold copies of some lines. */
const removeBlocks = () => rmSync(trackFilePath(recorderFolder(dataDir), 'failures', 1));

/** Records a node in a cluster of nine, with long figures. */
async function record(seconds: number, figures: Partial<UntimedSample> = {}): Promise<void> {
  const peers = Array.from({ length: 8 }, (_, at) => ({
    memberSlot: at + 2,
    ...mapMetrics(peerMetricAggregations, () => 20.5),
  }));
  for (let second = 0; second < seconds; second++) {
    now = later(1000);
    recorder.sample({
      spanMs: 1000,
      ...mapMetrics(nodeMetricAggregations, () => 123.456),
      heapUsedRatio: 0.1,
      oomKills: 7,
      peers,
      ...figures,
    });
  }
  await recorder.written();
}

test("a node's on-disk metrics history keeps the last hour by the second, and earlier times by ten seconds with their peaks", async () => {
  await record(1, { commitP99Ms: 900, writes: 1 });
  for (let batch = 0; batch < 70; batch++) await record(100, { writes: 2 });
  removeBlocks();
  const samples = (await read()).samples.map((packed) => unpackSample(...packed));
  expect(samples[0]).toMatchObject({ atUnixMs: START + 10_000, spanMs: 10_000, commitP99Ms: 900, writes: 19 });
  expect(samples.slice(-3600).every(({ spanMs }) => spanMs === 1000)).toBe(true);
  const bytesOf = (file: number) => statSync(trackFilePath(recorderFolder(dataDir), 'tens', file)).size;
  const tenBytes = (bytesOf(1) + bytesOf(2)) / 700;
  expect(tenBytes * 8640).toBeLessThan((maxFilesPerTrack.tens - 1) * RECORDER_FILE_BYTES);
});

test("a node's on-disk event history stays within its limits on the number and size of files during a flood of events", async () => {
  const folder = recorderFolder(dataDir);
  const track = new RecorderTrackWriter(folder, 'events');
  for (let line = 0; line < 40; line++) {
    track.add(formatFlightRecordLine(now, 'x'.repeat(RECORDER_FILE_BYTES / 3)));
    await track.write({ sync: false });
  }
  const sizes = readdirSync(folder)
    .filter((name) => name.startsWith('events'))
    .map((name) => statSync(join(folder, name)).size);
  expect(sizes).toHaveLength(maxFilesPerTrack.events);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(RECORDER_FILE_BYTES);
});

test('a node buffers the metrics and events that it cannot write to disk, and reports how many it had to drop', async () => {
  rmSync(recorderFolder(dataDir), { recursive: true });
  writeFileSync(recorderFolder(dataDir), 'in the way');
  await record(1000);
  rmSync(recorderFolder(dataDir));
  await record(1);
  await record(1);
  removeBlocks();
  const { samples, events } = await read();
  const seconds = samples.filter(([, [spanMs]]) => spanMs === 1000).length;
  expect(seconds).toBeGreaterThan(400);
  expect(events.map(({ text }) => text)).toEqual([expect.stringContaining(`lost ${1002 - seconds} lines`)]);
});

test("a half-written line in a node's on-disk history of metrics and events does not affect the other lines", async () => {
  await record(2);
  appendFileSync(trackFilePath(recorderFolder(dataDir), 'seconds', 1), `\n[${now.unixMs},"first",7000,[1000,[1,\0\0\0`);
  await record(2);
  expect((await read()).samples).toHaveLength(4);
});

test("reading a node's on-disk history of metrics and events in pages returns every line once", async () => {
  await record(50);
  const samples: unknown[] = [];
  for (let fromUnixMs: number | null = 0; fromUnixMs !== null;) {
    const page = await readFlightRecord(dataDir, { ...always, fromUnixMs }, { now, pageLength: 5000 });
    expect(page.samples.length).toBeLessThan(12);
    samples.push(...page.samples);
    fromUnixMs = page.nextUnixMs;
  }
  expect(samples).toEqual((await read()).samples);
});

test('metrics and events recorded before a step of the system clock are dated by the clock as it is now', async () => {
  await record(2);
  now = { ...now, unixMs: now.unixMs - 60_000 };
  await record(1);
  expect((await read()).samples.map(([atUnixMs]) => now.unixMs - atUnixMs)).toEqual([2000, 1000, 0]);
});

test("a node derives how its previous process ended from the last recorded lines, the boot ID and the kernel's OOM kill count", async () => {
  const route = async (at: RecorderTimestamp, oomKills = 7) =>
    (await readLastNodeRunEnd(dataDir, { now: at, oomKills }))?.way;
  await record(2);
  expect(await route(later(1000))).toBe('killed');
  expect(await route(later(1000), 8)).toBe('outOfMemory');
  expect(await route(later(3_600_000), 8)).toBe('killed');
  expect(await route({ ...later(1000), bootId: 'second' })).toBe('hostRestarted');
  await record(1, { heapUsedRatio: 0.97 });
  expect(await route(later(1000))).toBe('outOfMemory');
  recorder.end(0);
  expect(await route(later(1000), 8)).toBe('stopped');
  recorder.end(6);
  expect(await readLastNodeRunEnd(dataDir, { now: later(500), oomKills: 7 })).toEqual({
    way: 'failed',
    text: 'stopped itself with exit code 6 (disk failed)',
    exitReason: 'diskFailed',
    agoMs: 500,
  });
});

test('a node\'s event history cuts off a flood of firewall changes with a "too many changes" entry, and still records mount changes and later ones', async () => {
  for (let count = 0; count < 100; count++) recorder.change({ kind: 'firewall', text: `rule ${count}` });
  expect(recorder.change({ kind: 'mount', text: 'a mount' })).toBe(true);
  now = later(300_000);
  expect(recorder.change({ kind: 'firewall', text: 'a later rule' })).toBe(true);
  await recorder.written();
  const { events } = await read();
  expect(events.flatMap(({ change }) => change?.text ?? []).slice(59)).toEqual([
    'rule 59',
    expect.stringContaining('too many changes'),
    'a mount',
    'a later rule',
  ]);
});
