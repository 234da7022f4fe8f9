/** The log and the snapshot store on a real file system that is full. Mounting one needs root. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isNoSpaceError, LogClosedError, SnapshotFailedError } from '../../../../cluster-node/storage/errors.ts';
import { openSnapshotStore, type SnapshotStore } from '../../../../cluster-node/storage/snapshot-store.ts';
import { accepted, open } from '../../../../cluster-node/storage/storage-under-test.ts';

/** Twenty of them fill a segment and a quarter, ten more go into the second one. */
const VALUE = 'x'.repeat(1_000_000);
const values = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, at) => accepted(from + at, 1025, VALUE));

const clusterId = 'c-test0001';
const configuration = Uint8Array.of(2, 7, 7);
const writeAt = (store: SnapshotStore, slot: number) =>
  store.write({ slot, configuration, chunks: [Buffer.alloc(300_000)] });

/** 40 MiB have room for two segments, but not for a third. */
function mountSmall(size: string, skip: (why: string) => never): string {
  const path = mkdtempSync(join(tmpdir(), 'small-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', path], { stdio: 'ignore' });
  } catch {
    skip('skipped: no right to mount a small file system');
  }
  // Lazily, because files may still be open.
  onTestFinished(() => void execFileSync('umount', ['-l', path]));
  return path;
}

test('a full disk stalls the log without loss, and writes resume when space is freed', async ({ skip }) => {
  const small = mountSmall('40m', skip);
  const dataDir = join(small, 'data');
  const { storage, write, stalls } = await open(dataDir);
  const text = 'x'.repeat(1_000_000);
  let written = 0;
  const writing = (async () => {
    for (let slot = 1; slot <= 40; slot++) {
      await write(accepted(slot, 1025, text));
      written = slot;
    }
  })();
  const endMs = performance.now() + 10_000;
  while (stalls.length === 0 && performance.now() < endMs) await new Promise((resolve) => setTimeout(resolve, 10));
  expect(stalls).toEqual([true]);
  expect(written).toBeGreaterThan(20);
  expect(storage.unsyncedBytes).toBeGreaterThan(1_000_000);
  execFileSync('mount', ['-o', 'remount,size=100m', small]);
  await writing;
  expect(stalls).toEqual([true, false]);
  expect(storage.unsyncedBytes).toBe(0);
  await storage.close();
  const again = await open(dataDir);
  expect(again.storage.recovered.accepted).toHaveLength(40);
  await again.storage.close();
});

test('closing the log on a full disk does not wait for the next segment, and keeps all writes', async ({ skip }) => {
  const dataDir = join(mountSmall('40m', skip), 'data');
  const { storage, write, stalls } = await open(dataDir);
  // From here on the third segment is being prepared, but no write waits for it yet.
  for (const value of values(1, 21)) await write(value);
  expect(stalls).toEqual([]);
  await storage.close();
  const again = await open(dataDir);
  expect(again.storage.recovered.accepted).toHaveLength(21);
  await again.storage.close();
});

test('closing the log completes if the disk fills meanwhile, and fails the pending operations', async ({ skip }) => {
  const dataDir = join(mountSmall('40m', skip), 'data');
  const { storage, write } = await open(dataDir);
  for (const value of values(1, 10)) await write(value);
  void write(...values(11, 40));
  const trimming = storage.trimBelow(5, 1).catch((error: unknown) => error);
  await storage.close();
  expect(await trimming).toBeInstanceOf(LogClosedError);
  const again = await open(dataDir);
  const { accepted: found } = again.storage.recovered;
  expect(found.length).toBeGreaterThan(20);
  expect(found.map(({ slot }) => slot)).toEqual(found.map((_, at) => at + 1));
  await again.storage.close();
});

test('a snapshot that fills the disk fails and is deleted, and the next one succeeds', async ({ skip }) => {
  const small = mountSmall('4m', skip);
  const store = await openSnapshotStore({ dataDir: small, clusterId, reservedBytes: 0 });
  await writeAt(store, 1024);
  const tooLarge = { slot: 2048, configuration, chunks: [Buffer.alloc(8_000_000)] };
  const failure = await store.write(tooLarge).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(SnapshotFailedError);
  expect(isNoSpaceError((failure as SnapshotFailedError).cause)).toBe(true);
  expect(readdirSync(join(small, 'snapshots'))).toEqual(['0000000000001024.snapshot']);
  await writeAt(store, 4096);
  expect((await store.latest()).snapshot?.slot).toBe(4096);
});

test('a partly fetched snapshot is deleted when the log needs the space, and fetched again later', async ({ skip }) => {
  const small = mountSmall('4m', skip);
  const store = await openSnapshotStore({ dataDir: small, clusterId, reservedBytes: 1_000_000 });
  const names = () => readdirSync(join(small, 'snapshots'));
  const offered = { slot: 8192, sha256: 'b'.repeat(64), fileBytes: 2_500_000 };
  const fetchHalf = async () => {
    const incoming = await store.receive(offered);
    while (incoming.offset < 1_250_000) await incoming.append(incoming.offset, [new Uint8Array(250_000)]);
    return incoming;
  };
  await (await fetchHalf()).close();
  const resumed = await store.receive(offered);
  expect(resumed.offset).toBe(1_250_000);
  await resumed.close();

  // The rest no longer fits: the fetch does not start, and the partial file is deleted.
  const other = join(small, 'other');
  writeFileSync(other, Buffer.alloc(2_000_000));
  await expect(store.receive(offered)).rejects.toThrow(
    /needs 2250000 bytes in addition to the log, .*; free some space/,
  );
  expect(names()).toEqual([]);

  // Something else takes the room meanwhile.
  rmSync(other);
  const incoming = await fetchHalf();
  writeFileSync(other, Buffer.alloc(2_500_000));
  const rest = incoming.append(incoming.offset, [new Uint8Array(1_000_000)]);
  await expect(rest).rejects.toThrow(/because the log needs the disk space/);
  expect(names()).toEqual([]);

  // The log needs the space, both during a fetch and between fetches.
  rmSync(other);
  const interrupted = await fetchHalf();
  await store.makeRoom();
  expect(names()).toEqual([]);
  await expect(interrupted.append(interrupted.offset, [new Uint8Array(10)])).rejects.toThrow(SnapshotFailedError);
  await (await fetchHalf()).close();
  await store.makeRoom();
  expect(names()).toEqual([]);
  expect((await store.receive(offered)).offset).toBe(0);
});
