/** The recorder of a release writes a flight record. This release reads all of it, continues it, and finds its incidents. */
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { readFlightRecord } from '../../../../cluster-node/monitoring/recorder/read.ts';
import type { FlightRecorder } from '../../../../cluster-node/monitoring/recorder/recorder.ts';
import { AgedNode, THIRTEEN_MONTHS_MS } from '../../../fixtures/aged/aged-node.ts';
import { SLOTS } from '../../../fixtures/aged/calm-sample.ts';
import { TEN_INCIDENTS } from '../../../fixtures/aged/incidents.ts';
import { searchingConsole } from '../../../fixtures/aged/searching-console.ts';
import { COMMIT_OF, PREVIOUS_RELEASE, releasedBundle } from '../../../fixtures/released-bundle.ts';

const MINUTE_MS = 60_000;
const nowUnixMs = Date.UTC(2026, 5, 1, 9, 0, 0);

it("a node's metrics recording written by 0.4.0 is read in full, and its incidents are found", {
  timeout: 120_000,
}, async () => {
  const source = join(dirname(releasedBundle(COMMIT_OF['0.4.0'])), 'cluster-node/recorder');
  const writer = (await import(join(source, 'recorder.ts'))) as { Recorder: typeof FlightRecorder };
  const reader = (await import(join(source, 'read.ts'))) as { readRecording: typeof readFlightRecord };
  const incidents = TEN_INCIDENTS.slice(0, 4).map((one, at) => ({ ...one, seconds: 25, hoursAgo: 0.2 + at * 0.4 }));
  const life = { createdAtUnixMs: nowUnixMs - 100 * MINUTE_MS, nowUnixMs, incidents, fillsTiers: true };
  const whole = { fromUnixMs: 0, toUnixMs: nowUnixMs, withTraffic: true };
  const dataDirs = SLOTS.map(() => mkdtempSync(join(tmpdir(), 'released-record-')));
  for (const [at, dataDir] of dataDirs.entries()) {
    await new AgedNode(dataDir, at + 1, { ...life, recorderClass: writer.Recorder }).runUntil(nowUnixMs);
    // Only ten-second samples are left of the oldest incident.
    for (const file of globSync(join(dataDir, 'recorder/seconds-00000001.jsonl'))) rmSync(file);
    const before = await reader.readRecording(dataDir, whole);
    expect(before.samples.length).toBeGreaterThan(2000);
    expect(await readFlightRecord(dataDir, whole)).toEqual(before);
  }
  const search = async () =>
    (await searchingConsole(dataDirs, life).search()).map(({ kind, isApproximate = false }) => [kind, isApproximate]);
  const expected = [
    ['slowCommits', false],
    ['writesStopped', false],
    ['nodeDown', false],
    ['writesStopped', true],
  ];
  expect(await search()).toEqual(expected);

  for (const [at, dataDir] of dataDirs.entries()) {
    const { samples } = await readFlightRecord(dataDir, whole);
    await new AgedNode(dataDir, at + 1, { ...life, createdAtUnixMs: nowUnixMs }).runUntil(nowUnixMs + MINUTE_MS);
    expect((await readFlightRecord(dataDir, whole)).samples.slice(0, -1)).toEqual(samples);
  }
  expect(await search()).toEqual(expected);
});

it.for(['0.5.0', '0.6.0', '0.7.0', '0.8.0'] as const)(
  '13 months of recorded metrics written by %s are read, with the detail around incidents',
  { timeout: 120_000 },
  async (version) => {
    const source = join(dirname(releasedBundle(COMMIT_OF[version])), 'cluster-node/monitoring/recorder');
    const writers = (await import(join(source, 'recorder.ts'))) as Record<
      'Recorder' | 'FlightRecorder',
      typeof FlightRecorder
    >;
    const readers = (await import(join(source, 'read.ts'))) as Record<
      'readRecording' | 'readFlightRecord',
      typeof readFlightRecord
    >;
    const [recorderClass, readAsReleased] =
      version === '0.5.0'
        ? [writers.Recorder, readers.readRecording]
        : [writers.FlightRecorder, readers.readFlightRecord];
    const incidents = TEN_INCIDENTS.slice(0, 3);
    const life = { createdAtUnixMs: nowUnixMs - THIRTEEN_MONTHS_MS, nowUnixMs, incidents, fillsTiers: false };
    const whole = { fromUnixMs: 0, toUnixMs: nowUnixMs, withTraffic: true };
    const dataDirs = SLOTS.map(() => mkdtempSync(join(tmpdir(), 'released-record-')));
    for (const [at, dataDir] of dataDirs.entries()) {
      await new AgedNode(dataDir, at + 1, { ...life, recorderClass }).runUntil(nowUnixMs);
      // Only the compressed copies have the seconds of the incidents.
      for (const file of globSync(join(dataDir, 'recorder/{seconds,tens}-*'))) rmSync(file);
    }
    const found = await searchingConsole(dataDirs, life).search();
    expect(found.map(({ kind, isApproximate = false }) => [kind, isApproximate])).toEqual([
      ['slowCommits', false],
      ['writesStopped', false],
      ['nodeDown', false],
    ]);

    const [dataDir = ''] = dataDirs;
    const { samples } = await readAsReleased(dataDir, whole);
    expect(samples.length).toBeGreaterThan(THIRTEEN_MONTHS_MS / (60 * MINUTE_MS));
    await new AgedNode(dataDir, 1, { ...life, createdAtUnixMs: nowUnixMs }).runUntil(nowUnixMs + MINUTE_MS);
    // After a downgrade, the previous release reads the continued record too.
    for (const read of COMMIT_OF[version] === PREVIOUS_RELEASE
      ? [readFlightRecord, readAsReleased]
      : [readFlightRecord])
      expect((await read(dataDir, whole)).samples.slice(0, -1)).toEqual(samples);
  },
);
