import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type UntimedSample, type FlightRecordRequest, unpackSample } from '../../shared/contract/calls/recording.ts';
import {
  RECORDER_FILE_BYTES,
  trackFileNumbers,
  maxFilesPerTrack,
  formatFlightRecordLine,
  recorderFolder,
  type RecorderTimestamp,
  SAMPLE_TIER_STEP_MS,
  type RecorderTrack,
} from './format.ts';
import { readFlightRecord } from './read.ts';
import { FlightRecordFiles } from './record-files.ts';
import { FlightRecorder } from './recorder.ts';
import { summarizeFlightRecord } from './survey.ts';
import { RecorderTrackWriter } from './track-writer.ts';

const { minutes: MINUTE, hours: HOUR } = SAMPLE_TIER_STEP_MS;
/** Samples of a real node do not end on whole seconds. */
const START = 1_800_000_000_370;
const always = { fromUnixMs: 0, toUnixMs: Infinity };
const calm = { ...unpackSample(0, [1000, [], []]), believedLeader: 1, hasQuorum: 1, writes: 1, commitP99Ms: 4 };
let dataDir: string;
let now: RecorderTimestamp;
let recorder: FlightRecorder;

beforeEach(async () => {
  dataDir = mkdtempSync(join(tmpdir(), 'tiers-'));
  now = { unixMs: START, bootId: 'first', uptimeMs: 5000 };
  await start();
});
afterEach(() => rmSync(dataDir, { recursive: true }));

async function start(): Promise<void> {
  recorder = new FlightRecorder({ dataDir, logger: pino({ level: 'silent' }), now: () => now });
  await recorder.begin();
}

function pass(ms: number): void {
  now = { ...now, unixMs: now.unixMs + ms, uptimeMs: now.uptimeMs + ms };
}

async function record(seconds: number, figures: Partial<UntimedSample> = {}): Promise<void> {
  for (let left = seconds - 1; left >= 0; left--) {
    pass(1000);
    recorder.sample({ ...calm, ...figures });
    if (left % 300 === 0) await recorder.written();
  }
}

function expire(...tracks: RecorderTrack[]): void {
  for (const track of tracks) for (const file of globSync(join(recorderFolder(dataDir), `${track}-*`))) rmSync(file);
}

/** Reads small pages, so that every test also covers their boundaries. */
async function read(request: Partial<FlightRecordRequest> = {}) {
  const samples = [];
  for (let fromUnixMs: number | null = 0; fromUnixMs !== null;) {
    const page = await readFlightRecord(dataDir, { ...always, ...request, fromUnixMs }, { now, pageLength: 30_000 });
    samples.push(...page.samples.map((packed) => unpackSample(...packed)));
    fromUnixMs = page.nextUnixMs;
  }
  return samples;
}

const writesIn = (samples: readonly UntimedSample[]) => samples.reduce((sum, { writes }) => sum + (writes ?? 0), 0);

async function detailedMinutes(request: Partial<FlightRecordRequest> = {}): Promise<number[]> {
  const seconds = (await read(request)).filter(({ spanMs }) => spanMs === 1000);
  return [...new Set(seconds.map(({ atUnixMs }) => Math.floor((atUnixMs - 1 - START) / MINUTE)))];
}

test("a node's on-disk history of metrics and events takes at most 128 MiB, and holds 13 months of hourly samples", () => {
  expect(
    Object.values(maxFilesPerTrack).reduce((sum, files) => sum + files * RECORDER_FILE_BYTES, 0),
  ).toBeLessThanOrEqual(2 ** 27);
  expect((maxFilesPerTrack.hours - 1) * RECORDER_FILE_BYTES).toBeGreaterThan(397 * 24 * 1200);
});

test("a node's metrics history condenses an hour with crashes and a reboot into one sample with all its counts and peaks", async () => {
  await record(1, { commitP99Ms: 900 });
  for (const bootId of ['first', 'second', 'second']) {
    await record(1004);
    pass(30_000);
    if (bootId !== now.bootId) now = { ...now, bootId, uptimeMs: 5000 };
    await start();
  }
  await record(497);
  for (const stepMs of [10_000, MINUTE, HOUR]) expect(writesIn(await read({ stepMs }))).toBe(3510);
  expire('seconds', 'tens');
  expect(writesIn(await read())).toBe(3510);
  expect(await detailedMinutes()).toEqual(expect.arrayContaining([14, 15, 16, 17, 18]));
  expire('minutes', 'failures');
  expect(await read()).toMatchObject([{ atUnixMs: START + HOUR, spanMs: 3_510_000, writes: 3510, commitP99Ms: 900 }]);
});

test("a node's metrics history retains per-second samples around the start and end of a lasting problem, but not around a short spike", async () => {
  await record(300);
  await record(1, { commitP99Ms: 900 });
  await record(329);
  await record(1800, { isDiskFull: 1 });
  await record(1170);
  const expected = [0, 1, ...Array.from({ length: 18 }, (_, at) => 8 + at), 38, 39, 40, 41];
  expect(await detailedMinutes({ stepMs: MINUTE, withDetail: true })).toEqual(expected);
  expect(writesIn(await read({ stepMs: MINUTE, withDetail: true }))).toBe(3600);
  expire('seconds', 'tens');
  expect(await detailedMinutes()).toEqual(expected);
  expect(writesIn(await read())).toBe(3600);
  const { transitions, summarized } = await summarizeFlightRecord(new FlightRecordFiles(dataDir, { now }), always);
  expect(transitions.map(({ fromUnixMs }) => Math.floor(fromUnixMs / 1000) % 7200)).toEqual([0, 630, 2430, 3600]);
  expect(summarized).toEqual([]);
});

test("in a node's metrics history, a problem that recurs for days does not displace the unexpired detailed samples of earlier problems", async () => {
  const track = new RecorderTrackWriter(recorderFolder(dataDir), 'slowdowns');
  const fillFiles = async (count: number, eachMs: number) => {
    for (let file = 0; file < count; file++) {
      track.add(formatFlightRecordLine(now, 'x'.repeat(0.6 * RECORDER_FILE_BYTES)));
      pass(eachMs);
      track.add(formatFlightRecordLine(now, 'x'));
      await track.write({ sync: false });
    }
    return trackFileNumbers(recorderFolder(dataDir), 'slowdowns');
  };
  await fillFiles(3, 48 * HOUR);
  const kept = await fillFiles(maxFilesPerTrack.slowdowns + 3, HOUR);
  expect([kept.length, ...kept.slice(0, 3)]).toEqual([maxFilesPerTrack.slowdowns, 1, 2, 3]);
  expect((await fillFiles(4, 31 * 24 * HOUR))[0]).toBeGreaterThan(3);
});
