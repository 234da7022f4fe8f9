import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packSample, recordedSampleSchema } from '../../shared/contract/calls/recording.ts';
import type { AutoCompaction } from '../../shared/contract/cluster/cluster-settings.ts';
import { trackFilePath, formatFlightRecordLine, recorderFolder } from '../recorder/format.ts';
import { type StorageGrowthSample, StorageGrowthMonitor } from './growth-monitor.ts';
import { HOUR_MS } from './steady-growth.ts';

const stampAt = (hour: number) => ({
  unixMs: 1_800_000_000_000 + hour * HOUR_MS,
  bootId: 'a',
  uptimeMs: hour * HOUR_MS,
});
const sampleAt = (hour: number): StorageGrowthSample => ({
  deletableBackupBytes: null,
  storeBytes: 10 * hour,
  quotaBytes: 2000,
  diskUsedRatio: 0.002 * hour + 0.5,
  diskBytes: 10_000,
  revision: 100 * hour,
});

/** A node that starts after it has recorded this many hours. */
async function restartedAfter(hours: number, compaction?: AutoCompaction, recorded = sampleAt) {
  const dataDir = mkdtempSync(join(tmpdir(), 'growth-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const lines = Array.from({ length: hours }, (_, at) =>
    formatFlightRecordLine(
      stampAt(at + 1),
      packSample(recordedSampleSchema.parse({ ...recorded(at + 1), atUnixMs: 0, spanMs: HOUR_MS, peers: [] })),
    ),
  );
  mkdirSync(recorderFolder(dataDir));
  writeFileSync(trackFilePath(recorderFolder(dataDir), 'hours', 1), lines.join(''));
  const watch = new StorageGrowthMonitor(compaction);
  expect(watch.take(recorded(hours), 0)).toBeUndefined();
  await watch.load(dataDir, 0, stampAt(hours));
  return watch;
}

test('the warning that the storage quota will soon be reached returns right after a node restart, unless the quota was raised', async () => {
  expect((await restartedAfter(48)).take(sampleAt(48), 1000)).toMatchObject({
    quota: { bytesPerDay: 240, fullInMs: 152 * HOUR_MS },
    disk: { bytesPerDay: 480, fullInMs: 202 * HOUR_MS },
  });
  expect((await restartedAfter(48)).take({ ...sampleAt(48), quotaBytes: 9000 }, 1000)?.quota).toBeUndefined();
});

test("the forecast of storage growth combines the samples since the node's start with those from before its restarts", async () => {
  const watch = await restartedAfter(20);
  const found = Array.from({ length: 20 }, (_, hour) => watch.take(sampleAt(21 + hour), hour * HOUR_MS)?.quota);
  expect([found[10], found[19]?.bytesPerDay]).toEqual([undefined, 240]);
});

test.for<[AutoCompaction, boolean]>([
  [{ mode: 'periodic', retentionMs: HOUR_MS }, true],
  [{ mode: 'periodic', retentionMs: 72 * HOUR_MS }, false],
  [{ mode: 'revision', revisions: 7200 }, false],
  [{ mode: 'revision', revisions: 72_000 }, true],
])('two days of growth under the compaction setting %j raise a warning: %s', async ([compaction, warns]) => {
  expect((await restartedAfter(48, compaction)).take(sampleAt(48), 1000)?.quota !== undefined).toBe(warns);
});

test.each([
  [0, undefined],
  [30, 720],
])('a disk forecast ignores backups: %i other bytes an hour give %s a day', async (otherBytes, bytesPerDay) => {
  const withBackups = (hour: number) => {
    const deletableBackupBytes = 250 * Math.floor(hour / 6);
    const diskUsedRatio = (3000 + deletableBackupBytes + otherBytes * hour) / 10_000;
    return { ...sampleAt(0), deletableBackupBytes, diskUsedRatio };
  };
  for (const recordedHours of [1, 24, 48]) {
    const watch = await restartedAfter(recordedHours, undefined, withBackups);
    const found = Array.from({ length: 49 - recordedHours }, (_, hour) =>
      watch.take(withBackups(recordedHours + 1 + hour), hour * HOUR_MS),
    );
    expect(found.at(-1)?.disk?.bytesPerDay).toBe(bytesPerDay);
  }
});

test('the warning about storage growth lasts through an upgrade from a release that did not record backup sizes', async () => {
  const watch = await restartedAfter(48);
  const found = Array.from({ length: 12 }, (_, hour) =>
    watch.take({ ...sampleAt(49 + hour), deletableBackupBytes: 1000 }, hour * HOUR_MS),
  );
  expect(new Set(found.map((growth) => growth?.disk?.bytesPerDay))).toEqual(new Set([480]));
  // The backups still take up space.
  expect(found.at(-1)?.disk?.fullInMs).toBe(191 * HOUR_MS);
});
