import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { encodeBarrier, generationKeyOf } from '../../../shared/contract/cluster/barrier.ts';
import { encodeConfiguration, firstConfiguration } from '../../../shared/contract/cluster/configuration.ts';
import { PutRequest } from '../../../shared/contract/etcd/rpc.ts';
import { encodeCommand } from '../../../kv/command.ts';
import { KeyValueMachine } from '../../../kv/machine.ts';
import type { DurablePaxosRecord } from '../../../paxos/interface.ts';
import { installSeedSnapshot } from '../../../server/startup/seed.ts';
import { LogComparisonFiles } from '../../../server/state/log-notes.ts';
import { WorkProgressMeter } from '../../../server/telemetry/work-meter.ts';
import { SYNC_MARK_FILE } from '../../../storage/log/commands.ts';
import { PEER_DISKS_FILE } from '../../../shared/contract/host/host-layout.ts';
import { encodePeerDisks } from '../../../storage/notes.ts';
import { readSnapshotFile, SnapshotEncoder } from '../../../storage/snapshot-file.ts';
import { openSnapshotStore } from '../../../storage/snapshot-store.ts';
import { open, segmentPaths } from '../../../storage/storage-under-test.ts';
import { buildSalvagedSnapshotFile } from './build.ts';
import { encodeSalvagedEntries } from './entries.ts';
import { openSalvagedLog } from './salvaged-log.ts';
import { surveyDisk } from './survey.ts';

const BALLOT = 1025;
let root: string;
let source: { dataDir: string; stateDir: string };

function put(slot: number): Uint8Array {
  const envelope = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: 0 };
  const request = PutRequest.create({ key: Buffer.from(`key-${slot}`), value: Buffer.from(`value-${slot}`) });
  return encodeCommand(envelope, { kind: 'put', request });
}

function accepted(slot: number): DurablePaxosRecord {
  const value = put(slot);
  return { kind: 'accepted', entry: { slot, ballot: BALLOT, value, digest: crc32(value) } };
}

/** Slots 1 to 4 are chosen; 5 and 7 are accepted. */
beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'synod-salvage-'));
  source = { dataDir: join(root, 'data'), stateDir: root };
  const { storage, write } = await open(source.dataDir);
  for (const slot of [1, 2, 3, 4]) await write(accepted(slot));
  await write({ kind: 'decided', upTo: 4 }, accepted(5));
  await write(accepted(7));
  await storage.close();
  writeFileSync(join(root, 'born.json'), readFileSync(`${source.dataDir}-born.json`));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const held = {
  chosenUpTo: 4,
  chosen: [{ from: 1, upTo: 4 }],
  accepted: [5, 7].map((slot) => ({ from: slot, upTo: slot, ballot: BALLOT })),
};

function flip(path: string, text: string): void {
  const file = readFileSync(path);
  const at = file.indexOf(text);
  file.writeUInt8(file.readUInt8(at) ^ 1, at);
  writeFileSync(path, file);
}

async function writeSnapshot(slot: number, valueOf = put): Promise<string> {
  const machine = new KeyValueMachine();
  while (machine.appliedUpTo < slot) machine.apply(machine.appliedUpTo + 1, valueOf(machine.appliedUpTo + 1));
  const member = { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: 'db1', peerPort: 1, clientPort: 2 };
  const store = await openSnapshotStore({ dataDir: source.dataDir, clusterId: 'c-test0001' });
  const configuration = encodeConfiguration(firstConfiguration([member]));
  await store.write({ slot, configuration, chunks: machine.snapshot().chunks() });
  return join(source.dataDir, (await surveyDisk(source)).snapshot?.file ?? '');
}

test('the disk scan before a disaster recovery distinguishes chosen values from values that are only accepted', async () => {
  const survey = await surveyDisk(source);
  expect(survey).toMatchObject({ ...held, generationId: 'c-test0001', isWhole: true, troubles: [], snapshot: null });
  expect(survey.shown.map(({ slot, value }) => [slot, value.kind])).toEqual([
    [5, 'command'],
    [7, 'command'],
  ]);
});

test("the disk scan before a disaster recovery lists the slot and ballot of each new leader's first entry, from the log and the snapshot", async () => {
  const barrier = (ballot: number) => encodeBarrier({ generationKey: generationKeyOf('c-test0001'), ballot });
  const { storage, write } = await open(source.dataDir);
  await write({
    kind: 'accepted',
    entry: { slot: 6, ballot: 3073, value: barrier(2049), digest: crc32(barrier(2049)) },
  });
  await storage.close();
  await writeSnapshot(3, (slot) => (slot === 1 ? barrier(BALLOT) : put(slot)));
  expect((await surveyDisk(source)).barriers).toEqual([
    { slot: 3, ballot: BALLOT },
    { slot: 6, ballot: 2049 },
  ]);
});

test('the disk scan before a disaster recovery reads a log without its superblock and last synced position, and reports it as incomplete', async () => {
  for (const file of ['superblock', SYNC_MARK_FILE]) rmSync(join(source.dataDir, file));
  expect(await surveyDisk(source)).toMatchObject({ ...held, generationId: null, isWhole: false });
  expect(await surveyDisk({ ...source, stateDir: null })).toMatchObject({ chosenUpTo: 0, chosen: [], accepted: [] });
});

test('the disk scan before a disaster recovery reports a damaged value, and the chosen values after it stay chosen', async () => {
  flip(segmentPaths(source.dataDir)[0] ?? '', 'value-2');
  expect(await surveyDisk(source)).toMatchObject({
    ...held,
    chosen: [
      { from: 1, upTo: 1 },
      { from: 3, upTo: 4 },
    ],
    damaged: [{ from: 2, upTo: 2, ballot: BALLOT }],
    isWhole: false,
  });
});

test('the disk scan before a disaster recovery reports and skips a damaged snapshot', async () => {
  const path = await writeSnapshot(2);
  expect(await surveyDisk(source)).toMatchObject({ snapshot: { slot: 2 }, chosen: [{ from: 3, upTo: 4 }] });
  flip(path, 'value-1');
  expect(await surveyDisk(source)).toMatchObject({
    ...held,
    snapshot: null,
    troubles: [expect.stringMatching(/is damaged$/)],
  });
});

test('a disaster recovery builds one state from a snapshot and the logs of several nodes, and fails on a bad or lost value', async () => {
  const snapshot = await writeSnapshot(2);
  const entries = [
    [3, 5],
    [4, 7],
  ].map((slots, at) => {
    const ranges = slots.map((slot) => ({ from: slot, upTo: slot }));
    const path = join(root, `entries-${at}`);
    // Each file also has values that are not to be taken from it.
    writeFileSync(
      path,
      Buffer.concat([
        ...encodeSalvagedEntries(openSalvagedLog(source), [
          { from: 3, upTo: 5 },
          { from: 7, upTo: 7 },
        ]),
      ]),
    );
    return { path, slots: ranges };
  });
  const order = { snapshot, entries, empty: [{ from: 6, upTo: 6 }], upTo: 7, to: join(root, 'built') };
  expect(await buildSalvagedSnapshotFile(order)).toMatchObject({ slot: 7, keys: 6, revision: 7 });
  expect((await KeyValueMachine.restore(readSnapshotFile(order.to))).keyCount).toBe(6);
  expect(await buildSalvagedSnapshotFile({ ...order, revisionBump: 1000 })).toMatchObject({
    slot: 7,
    keys: 6,
    revision: 1007,
  });
  await expect(buildSalvagedSnapshotFile({ ...order, empty: [] })).rejects.toThrow('the value of slot 6 is missing');
  flip(entries[1]?.path ?? '', 'value-7');
  await expect(buildSalvagedSnapshotFile(order)).rejects.toThrow('the value of slot 7 is damaged');
});

test("the disk scan before a disaster recovery reports the random ID of the node's data, and the IDs that it knew of its peers' data", async () => {
  const peerMarks = { 2: { incarnation: 'b', syncedUpTo: 9 } };
  writeFileSync(join(source.dataDir, PEER_DISKS_FILE), encodePeerDisks(peerMarks));
  const survey = await surveyDisk(source);
  expect(survey.peerMarks).toEqual(peerMarks);
  expect(readFileSync(join(root, 'born.json'), 'utf8')).toContain(`"${survey.mark?.incarnation}"`);
  expect(survey.mark?.syncedUpTo).toBeGreaterThanOrEqual(7);
});

test("the disk scan before a disaster recovery reports where the node had found its log to differ from its peers' logs", async () => {
  expect((await surveyDisk(source)).differsAt).toBeUndefined();
  const notes = new LogComparisonFiles(source.dataDir, { warn: () => undefined });
  notes.saveOddAt(3);
  notes.saveDiffering(new Map([[2, 3]]));
  await notes.close();
  expect(await surveyDisk(source)).toMatchObject({ differsAt: 3, differsFrom: [2], troubles: [] });
});

test('the snapshot that a disaster recovery builds from empty logs starts at slot 1, so that a node that joins later must fetch it', async () => {
  const order = { snapshot: null, entries: [], empty: [], upTo: 0, to: join(root, 'built') };
  expect(await buildSalvagedSnapshotFile(order)).toMatchObject({ slot: 1, keys: 0, revision: 1 });
});

test('a backup taken at slot 0 becomes a snapshot at slot 1, both in a restore and in a disaster recovery', async () => {
  const path = join(root, 'seed');
  const encoder = new SnapshotEncoder({ clusterId: '', slot: 0, configuration: new Uint8Array(0) });
  const blocks = [encoder.start()];
  for (const chunk of new KeyValueMachine().snapshot().chunks()) blocks.push(...encoder.add(chunk));
  const bytes = Buffer.concat([...blocks, encoder.finish().bytes]);
  writeFileSync(path, bytes);
  const order = { snapshot: path, revisionBump: 1000, entries: [], empty: [], upTo: 1, to: join(root, 'built') };
  expect(await buildSalvagedSnapshotFile(order)).toMatchObject({ slot: 1, revision: 1001 });

  const seed = { path, slot: 1, sha256: createHash('sha256').update(bytes).digest('hex'), revisionBump: 1000 };
  const member = { memberSlot: 1, nodeId: 'n-test0001', name: 'node-1', address: 'db1', peerPort: 1, clientPort: 2 };
  const store = await openSnapshotStore({ dataDir: source.dataDir, clusterId: 'c-test0001' });
  const blank = { firstSlot: 1, recovered: { decidedUpTo: 0, accepted: [] } };
  const parts = { loaded: { seed, config: { members: [member] } }, storage: blank, store, onProgress: () => undefined };
  await installSeedSnapshot({ ...parts, work: new WorkProgressMeter() } as unknown as Parameters<
    typeof installSeedSnapshot
  >[0]);
  const planted = join(source.dataDir, (await surveyDisk(source)).snapshot?.file ?? '');
  const { appliedUpTo, revision } = await KeyValueMachine.restore(readSnapshotFile(planted));
  expect([appliedUpTo, revision]).toEqual([1, 1001]);
});
