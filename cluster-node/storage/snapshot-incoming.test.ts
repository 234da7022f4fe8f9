import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { SnapshotFailedError } from './errors.ts';
import { openSnapshotStore } from './snapshot-store.ts';

/** Large enough for a sync on the way. */
const offered = { slot: 1024, sha256: 'a'.repeat(64), fileBytes: 5_000_000 };

/** Receives all bytes on a disk that fails this call once, as Linux does after a lost write. */
async function receivedWithFailing(call: 'datasync' | 'sync') {
  const dataDir = await mkdtemp(join(tmpdir(), 'synod-incoming-'));
  onTestFinished(() => rm(dataDir, { recursive: true, force: true }));
  const store = await openSnapshotStore({ dataDir, clusterId: 'c-test0001', reservedBytes: 0 });
  const handle = await open(import.meta.filename);
  await handle.close();
  const failing = vi
    .spyOn(Object.getPrototypeOf(handle) as FileHandle, call)
    .mockRejectedValueOnce(Object.assign(new Error('EIO: i/o error'), { code: 'EIO', syscall: call }));
  onTestFinished(() => failing.mockRestore());
  const incoming = await store.receive(offered);
  await incoming.append(0, [new Uint8Array(offered.fileBytes)]);
  return { store, incoming };
}

test.for(['datasync', 'sync'] as const)('a snapshot download restarts if its final %s failed', async (call) => {
  const { store, incoming } = await receivedWithFailing(call);
  await expect(
    store.accept(
      incoming,
      incoming.follow(async () => null),
    ),
  ).rejects.toThrow(SnapshotFailedError);
  expect(await store.partlyFetchedSlot()).toBe(0);
});

test('an interrupted snapshot download starts again instead of resuming if the fsync of its partial file failed', async () => {
  const { store, incoming } = await receivedWithFailing('datasync');
  await incoming.close();
  expect(await store.partlyFetchedSlot()).toBe(0);
});
