/** The snapshot store with a full or failing disk, and with files that it cannot use. */
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { beforeEach, expect, test } from 'vitest';
import { failOnce, intercept, reportFreeBytes, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { DataDamagedError } from './errors.ts';
import {
  deletePartialSnapshots,
  newestSnapshotSlot,
  openSnapshotStore,
  type SnapshotStore,
  snapshotSlotOf,
  type SnapshotToWrite,
} from './snapshot-store.ts';

const RESERVED_BYTES = 32 << 20;

let dataDir: string;
let store: SnapshotStore;
beforeEach(async () => {
  dataDir = temporaryDisk();
  store = await openSnapshotStore({ dataDir, clusterId: 'c' });
});

const names = () => readdirSync(join(dataDir, 'snapshots'));
const failure = (code: string) => ({ name: 'SnapshotFailedError', cause: { code } });
const take = (slot: number, more: Partial<SnapshotToWrite> = {}) =>
  store.write({ slot, configuration: Uint8Array.of(1), chunks: [Buffer.from(`state ${slot}`)], ...more });

async function offer(slot = 5) {
  const offered = await take(slot);
  const file = readFileSync(store.pathOf(slot));
  await store.dropAbove(slot - 1);
  return { offered, file };
}

test('the newest snapshot is found by the slot in its file name, and other names are ignored', async () => {
  expect([await newestSnapshotSlot(join(dataDir, 'none')), await store.newestBytes()]).toEqual([0, null]);
  await take(9);
  const { fileBytes } = await take(10);
  writeFileSync(join(dataDir, 'snapshots/other'), '');
  await take(1);
  expect([await newestSnapshotSlot(dataDir), await store.newestBytes(), await store.slots()]).toEqual([
    10,
    fileBytes,
    [10, 9, 1],
  ]);
  const name = basename(store.pathOf(9));
  expect([`x${name}`, `${name}x`, name.replaceAll('0', '9')].map(snapshotSlotOf)).toEqual([null, null, null]);
  expect(await store.openForReading(8)).toBeNull();
});

test('loading the newest snapshot skips files that are misnamed or cannot be decoded, and does not try them again', async () => {
  for (const slot of [1, 2]) await take(slot);
  copyFileSync(store.pathOf(1), store.pathOf(3));
  const damaged: Error[] = [];
  const note = (error: Error) => void damaged.push(error);
  const loaded = await store.load(async (stream, whole) => {
    const state = await text(stream);
    if (whole().slot === 2) throw new Error('unknown format');
    return state;
  }, note);
  expect([loaded, damaged.length]).toEqual(['state 1', 2]);
  expect([await store.load(text, note), (await store.latest()).snapshot?.slot]).toEqual(['state 1', 1]);
  await take(2);
  expect([await store.load(text, note), await store.slots()]).toEqual(['state 2', [2, 1]]);
  await store.dropAbove(0);
  expect(await store.load(text, note)).toBeNull();
});

test('loading a snapshot at startup leaves the checksum of its content to a later check, and a disk read error does not count as damage', async () => {
  await take(1);
  store = await openSnapshotStore({ dataDir, clusterId: 'c' });
  const load = () => store.load(text, () => expect.unreachable());
  for (const read of [load, () => store.reverify(1)]) {
    void failOnce('read', '.snapshot', 'EIO');
    await expect(read()).rejects.toThrow(/^EIO/);
  }
  writeFileSync(store.pathOf(1), readFileSync(store.pathOf(1), 'latin1').replace('state', 'stale'), 'latin1');
  expect([await load(), (await store.latest()).damaged]).toEqual(['stale 1', []]);
  expect(await store.reverify(1)).toBeInstanceOf(DataDamagedError);
  expect(await store.openForReading(1)).toBeNull();
});

test.for(['writeBuffer', 'fsync', 'rename'] as const)('a failed %s leaves only the earlier snapshot', async (call) => {
  await take(1);
  void failOnce(call, 'writing.tmp', 'EIO');
  await expect(take(2)).rejects.toMatchObject(failure('EIO'));
  expect(names()).toEqual([basename(store.pathOf(1))]);
});

test('a node neither takes nor fetches a snapshot if that would use the disk space reserved for the log', async () => {
  const { offered, file } = await offer();
  const incoming = await store.receive(offered);
  await incoming.append(0, [file.subarray(0, -10)]);
  await incoming.close();
  reportFreeBytes(RESERVED_BYTES + 10);
  await (await store.receive(offered)).close();
  await take(1, { neededBytes: 10 });
  expect(await store.partlyFetchedSlot()).toBe(5);
  reportFreeBytes(RESERVED_BYTES + 8);
  await expect(take(2, { neededBytes: 10 })).rejects.toMatchObject(failure('ENOSPC'));
  await expect(store.receive(offered)).rejects.toThrow('free some space');
  expect(names()).toHaveLength(1);
});

test('freeing disk space for the log deletes partial snapshot files and aborts a snapshot transfer, but keeps complete snapshots', async () => {
  const { offered, file } = await offer();
  await take(1);
  const restarted = await openSnapshotStore({ dataDir, clusterId: 'c' });
  for (const makeRoom of [() => deletePartialSnapshots(dataDir), () => restarted.makeRoom()]) {
    await (await store.receive(offered)).close();
    await makeRoom();
    expect(names()).toEqual([basename(store.pathOf(1))]);
  }
  const incoming = await store.receive(offered);
  const building = incoming.follow(buffer);
  await store.makeRoom();
  await store.makeRoom();
  await expect(building).rejects.toThrow('the transfer has ended');
  await expect(incoming.append(0, [file])).rejects.toThrow('because the log needs the disk space');
  await expect(store.accept(incoming, building)).rejects.toThrow('because the log needs the disk space');
});

test('a short disk write of snapshot bytes from a peer is completed, or undone if completing it fails', async () => {
  const { offered, file } = await offer();
  const incoming = await store.receive(offered);
  intercept('writeBuffers', '.incoming', (real, args) => real(...args.with(1, (args[1] as Buffer[]).slice(0, 1))));
  const parts = [file.subarray(0, 9), file.subarray(9)];
  void failOnce('writeBuffer', '.incoming', 'EIO');
  await expect(incoming.append(0, parts)).rejects.toMatchObject({
    ...failure('EIO'),
    message: expect.stringContaining('again later'),
  });
  expect([
    await incoming.append(1, []),
    await incoming.append(0, [file, file]),
    await incoming.append(0, parts),
  ]).toEqual([false, false, true]);
  await store.accept(incoming, incoming.follow(buffer));
  expect(readFileSync(store.pathOf(5))).toEqual(file);
});

test.for([
  ['writeBuffers', 'ENOSPC', false],
  ['rename', 'ENOSPC', false],
  ['rename', 'EIO', true],
  ['fsync', 'EIO', false],
] as const)('after %s fails with %s, a snapshot download is kept for resuming: %s', async ([call, code, isKept]) => {
  const { offered, file } = await offer();
  const incoming = await store.receive(offered);
  void failOnce(call, '.incoming', code);
  const fetching = incoming
    .append(0, [file])
    .then(() => store.accept(incoming, Promise.resolve({ info: offered, built: null })));
  await expect(fetching).rejects.toMatchObject(failure(code));
  const again = await store.receive(offered);
  expect(again.offset).toBe(isKept ? file.length : 0);
  await again.close();
});

test.for([{ slot: 6 }, { sha256: 'a'.repeat(64) }, { fileBytes: 1 }, { clusterId: 'other' }])(
  'a snapshot fetched from a peer is discarded if the peer had announced a different %o',
  async (other) => {
    const { offered } = await offer();
    const incoming = await store.receive(offered);
    await expect(
      store.accept(incoming, Promise.resolve({ info: { ...offered, ...other }, built: null })),
    ).rejects.toThrow(DataDamagedError);
    expect(names()).toEqual([]);
  },
);

test('a snapshot accepted from a peer replaces the oldest one, and the digest that the peer sends cannot be used for path traversal', async () => {
  const { offered, file } = await offer();
  for (const slot of [1, 2]) await take(slot);
  for (const sha256 of [`/${offered.sha256}`, `${offered.sha256}/`])
    await expect(store.receive({ ...offered, sha256 })).rejects.toThrow(RangeError);
  const incoming = await store.receive(offered);
  await incoming.append(0, [file]);
  await store.accept(incoming, incoming.follow(buffer));
  expect(await store.slots()).toEqual([5, 2]);
});

test('writing a snapshot can be aborted while it sleeps to respect its rate limit', async () => {
  store = await openSnapshotStore({ dataDir, clusterId: 'c', bytesPerSecond: 0.001 });
  const abort = new AbortController();
  const taking = take(1, { signal: abort.signal });
  await expect(take(2)).rejects.toThrow('another snapshot');
  await expect.poll(names).toEqual(['writing.tmp']);
  abort.abort();
  await expect(taking).rejects.toMatchObject(failure('ABORT_ERR'));
});

test('a snapshot file is synced every 4 MiB and at its end, and the duration of each fsync is reported', async () => {
  const durations: number[] = [];
  store = await openSnapshotStore({ dataDir, clusterId: 'c', onSynced: (ms) => durations.push(ms) });
  const sinceMs = performance.now();
  await take(1, { chunks: [Buffer.alloc(5 << 20)] });
  expect(durations.map((ms) => ms > 0 && ms < performance.now() - sinceMs)).toEqual([true, true]);
});
