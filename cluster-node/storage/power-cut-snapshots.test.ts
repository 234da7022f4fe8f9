import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { beforeEach, expect, test } from 'vitest';
import { record } from '../../test/fixtures/power-cut/recording.ts';
import { temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { DataDamagedError } from './errors.ts';
import { openSnapshotStore, type SnapshotStore } from './snapshot-store.ts';

const MIB = 1 << 20;

let root: string;
beforeEach(() => {
  root = temporaryDisk();
});

const open = (dataDir = root) =>
  openSnapshotStore({ dataDir, clusterId: 'c-test0001', reservedBytes: 0, bytesPerSecond: Infinity });
const stateAt = (slot: number) => Buffer.alloc(1200, `state ${slot} `);
const take = (store: SnapshotStore, slot: number, state = stateAt(slot)) =>
  store.write({ slot, configuration: Uint8Array.of(1), chunks: [state] });

/** Returns a function that fetches a peer's snapshot, or resumes doing so. */
async function peerWith(slot: number) {
  const peer = await open(temporaryDisk());
  const offered = await take(peer, slot);
  const file = readFileSync(peer.pathOf(slot));
  return async (store: SnapshotStore) => {
    const incoming = await store.receive(offered);
    for (let at = incoming.offset; at < file.length; at += 700)
      await incoming.append(at, [file.subarray(at, at + 700)]);
    await store.accept(incoming, incoming.follow(buffer));
  };
}

/** The log may be trimmed up to an acknowledged snapshot. */
async function expectSnapshot(acknowledged: number): Promise<void> {
  const store = await open();
  const slots = await store.slots();
  expect(slots[0] ?? 0).toBeGreaterThanOrEqual(acknowledged);
  for (const slot of slots) expect(stateAt(slot).equals(await buffer(store.read(slot)))).toBe(true);
}

async function takeThree(acknowledge: (slot: number) => void): Promise<void> {
  const store = await open();
  for (const slot of [10, 20, 30]) acknowledge((await take(store, slot)).slot);
}

test('after a power cut a snapshot is complete or absent, and present if it was reported as written', async () => {
  await (await record<number>(root, 0, takeThree)).cutEverywhere(expectSnapshot);
});

test('a snapshot that a node finds at its start after a kill survives a later power cut', async () => {
  const run = await record<number>(root, 0, takeThree);
  const restarts = run.restarts(async (acknowledge) =>
    acknowledge((await (await open()).latest()).snapshot?.slot ?? 0),
  );
  for await (const restart of restarts) await restart.cutEverywhere(expectSnapshot);
});

test('a snapshot fetched from a peer survives a power cut once accepted, and a fetch that the power cut interrupted can be completed', async () => {
  const fetch = await peerWith(50);
  const run = await record<number>(root, 0, async (acknowledge) => {
    await fetch(await open());
    acknowledge(50);
  });
  await run.cutEverywhere(async (acknowledged) => {
    await expectSnapshot(acknowledged);
    const store = await open();
    await fetch(store).catch((error: unknown) => {
      // The partial file had holes, and was discarded.
      if (!(error instanceof DataDamagedError)) throw error;
      return fetch(store);
    });
    await expectSnapshot(50);
  });
});

test('snapshots that a node deleted as untrustworthy do not come back after a power cut', async () => {
  await takeThree(() => undefined);
  const run = await record(root, 20, async () => (await open()).dropAbove(20));
  await run.cutEverywhere(expectSnapshot);
  await run.cutAtEnd(async () => expect(await (await open()).slots()).toEqual([20]));
});

test('a large snapshot is synced in small portions, so that one large fsync does not delay log writes', async () => {
  const run = await record(root, null, async () => void (await take(await open(), 10, Buffer.alloc(6 * MIB))));
  expect(run.maxUnsyncedBytes).toBeGreaterThan(3 * MIB);
  expect(run.maxUnsyncedBytes).toBeLessThan(5 * MIB);
});

test('a large snapshot that is fetched from a peer is synced to disk in small portions, not all at its end', async () => {
  const run = await record(root, null, async () => {
    const incoming = await (await open()).receive({ slot: 10, sha256: 'a'.repeat(64), fileBytes: 10 * MIB });
    for (let at = 0; at < 10 * MIB; at += MIB) await incoming.append(at, [Buffer.alloc(MIB)]);
    await incoming.close();
  });
  expect(run.maxUnsyncedBytes).toBeGreaterThan(3 * MIB);
  expect(run.maxUnsyncedBytes).toBeLessThanOrEqual(8 * MIB);
});
