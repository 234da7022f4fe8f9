import { existsSync, mkdtempSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { accepted, entry, open, segmentPaths } from '../../storage/storage-under-test.ts';
import { AlarmRegistry } from '../events/alarms.ts';
import { DataFileGuard } from './file-guard.ts';
import type { SnapshotManager } from './snapshots.ts';

/** A guard of real files, for which no snapshot can be written. */
async function guarded() {
  const root = mkdtempSync(join(tmpdir(), 'synod-guard-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const dataDir = join(root, 'data');
  const { storage, write } = await open(dataDir);
  const takeNow = vi.fn<SnapshotManager['takeNow']>(() => Promise.reject(new Error('no space')));
  const acknowledged: number[] = [];
  const alarms = new AlarmRegistry({ record: () => undefined });
  const guard = new DataFileGuard({
    dataDir,
    storage,
    snapshots: { newestFile: null, takeNow },
    alarms,
    state: () => expect.unreachable(),
    acceptedAbove: (slot) => [1, 2].filter((one) => one > slot).map((one) => entry(one, 1025, 'value')),
    onDurable: (upTo) => acknowledged.push(upTo),
  });
  const accept = async (slot: number) => {
    await write(accepted(slot, 1025, 'value'));
    guard.onWritten(slot);
  };
  return { dataDir, storage, guard, accept, acknowledged, takeNow, alarms };
}

test('a running node rewrites deleted lock and metadata files in its data directory without taking a snapshot, and keeps its log', async () => {
  const { dataDir, storage, guard, accept, acknowledged, takeNow } = await guarded();
  await accept(1);
  for (const name of ['lock', 'synced']) rmSync(join(dataDir, name));
  for (const path of [join(dataDir, 'superblock'), `${dataDir}-born.json`]) utimesSync(path, 1, 1);
  await guard.poll();
  expect(await storage.files.lost(() => null)).toEqual([]);
  await accept(2);
  expect([takeNow.mock.calls.length, acknowledged.at(-1), existsSync(join(dataDir, 'lock'))]).toEqual([0, 2, true]);
  await storage.close();
  const again = await open(dataDir);
  expect(again.storage.recovered.accepted.map(({ slot }) => slot)).toEqual([1, 2]);
  await again.storage.close();
});

test('a node acknowledges no more writes once it has found that its log segment file was deleted', async () => {
  const { dataDir, storage, guard, accept, acknowledged, takeNow } = await guarded();
  for (const path of segmentPaths(dataDir)) rmSync(path);
  await accept(1);
  expect(acknowledged).toEqual([]);
  await guard.poll();
  await accept(2);
  await guard.poll();
  expect([takeNow.mock.calls.length, acknowledged]).toEqual([2, []]);
  await storage.close();
});

test('a running node whose log files were deleted writes a snapshot and a new log, and only then acknowledges writes again', async () => {
  const { dataDir, storage, guard, accept, acknowledged, takeNow } = await guarded();
  takeNow.mockImplementation(async (_, onBegin) => onBegin(1));
  await accept(1);
  // This check has begun before the loss, and must not be taken for a check after it.
  const earlier = Promise.withResolvers<never[]>();
  vi.spyOn(storage.files, 'lost').mockReturnValueOnce(earlier.promise);
  void guard.poll();
  for (const path of segmentPaths(dataDir)) rmSync(path);
  const rechecked = guard.recheck();
  earlier.resolve([]);
  expect([await rechecked, await guard.recheck()]).toEqual([true, false]);
  expect([acknowledged, storage.firstSlot]).toEqual([[1, 1], 2]);
  await storage.close();
  const again = await open(dataDir, 1);
  expect(again.storage.recovered.accepted.map(({ slot }) => slot)).toEqual([2]);
  await again.storage.close();
});

test('a node whose log files were deleted raises an alarm that it does not vote, until it has rewritten them', async () => {
  const { dataDir, storage, guard, accept, takeNow, alarms } = await guarded();
  for (const path of segmentPaths(dataDir)) rmSync(path);
  await accept(1);
  expect(alarms.list()).toEqual([{ kind: 'filesLost', text: expect.stringContaining('votes for nothing') }]);
  await guard.poll();
  expect(alarms.list()).toEqual([{ kind: 'filesLost', text: expect.stringContaining('no space. Do not restart it') }]);
  takeNow.mockImplementation(async (_, onBegin) => onBegin(1));
  await guard.poll();
  expect(alarms.list().map(({ kind }) => kind)).toEqual(['filesRewritten']);
  await storage.close();
});

test.for([
  { names: ['a', 'b', 'c'], text: '(a gone, b gone, c gone)' },
  { names: ['a', 'b', 'c', 'd', 'e'], text: '(a gone, b gone, c gone, 2 more)' },
])('the alarm about deleted data files names at most three: $text', async ({ names, text }) => {
  const { dataDir, storage, guard, alarms } = await guarded();
  const lost = names.map((name) => ({ path: join(dataDir, name), how: 'gone' as const }));
  vi.spyOn(storage.files, 'lost').mockResolvedValueOnce(lost);
  await guard.poll();
  expect(alarms.list()[0]?.text).toContain(text);
  await storage.close();
});
