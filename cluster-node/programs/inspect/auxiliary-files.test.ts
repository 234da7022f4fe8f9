import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { checkFileType, checkFileTypes } from '../../storage/folder-check.ts';
import { encodePeerDisks, encodeQuarantine, type Quarantine } from '../../storage/notes.ts';
import { openSnapshotStore } from '../../storage/snapshot-store.ts';
import { openNodeStorage } from '../../storage/storage.ts';
import { formatDataFolderReport, runInspectCommand } from './command.ts';
import { inspectDataFolder } from './inspect.ts';

let folder: string;
let dataDir: string;
const clusterId = 'c-test0001';

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'synod-inspect-'));
  dataDir = join(folder, 'data');
  const identity = { clusterId, nodeId: 'n-test0001', memberSlot: 1 };
  const events = { onDurable: () => {}, onStalled: () => {}, onFatal: () => {} };
  await (await openNodeStorage({ dataDir, firstStartPath: join(folder, 'born.json'), identity, events })).close();
  await snapshot(1024);
  await snapshot(2048);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function snapshot(slot: number, ofCluster = clusterId): Promise<void> {
  const store = await openSnapshotStore({ dataDir, clusterId: ofCluster });
  await store.write({ slot, configuration: Uint8Array.of(2), chunks: [Buffer.alloc(100_000, `slot ${slot}`)] });
}

const inspect = () => inspectDataFolder(dataDir, null);
const fileOf = (slot: number) => `snapshots/${String(slot).padStart(16, '0')}.snapshot`;

function flip(file: string, offset: number): void {
  const bytes = readFileSync(join(dataDir, file));
  bytes[offset] = (bytes[offset] as number) ^ 1;
  writeFileSync(join(dataDir, file), bytes);
}

const quarantine: Quarantine = {
  trustedUpTo: 1024,
  reason: 'differs at slot 2048',
  atUnixMs: 1_700_000_000_000,
  count: 1,
  isOver: false,
};

test('the inspect command lists the snapshots of an intact data directory, newest first, and none of the optional files', async () => {
  const report = await inspect();
  expect(report).toMatchObject({ verdict: 'sound', knownDisks: null, quarantine: null, incoming: [] });
  expect(report.snapshots).toEqual(
    [2048, 1024].map((slot) => ({
      file: fileOf(slot),
      slot,
      sizeBytes: expect.any(Number),
      sha256: expect.stringMatching(/^[0-9a-f]{64}$/),
      damage: null,
    })),
  );
});

test.each([
  ['a flipped bit', async () => flip(fileOf(2048), 50_000), /chunk 0 at byte \d+ is damaged/],
  [
    'a cut file',
    async () => writeFileSync(join(dataDir, fileOf(2048)), readFileSync(join(dataDir, fileOf(2048))).subarray(0, 99)),
    /./,
  ],
  ['another cluster', () => snapshot(2048, 'c-other001'), /holds slot 2048 of the cluster c-other001/],
])('the inspect command reports a snapshot with %s as damaged', async (_, harm, what) => {
  await harm();
  const report = await inspect();
  expect(report).toMatchObject({ verdict: 'faulty', reason: expect.stringContaining(`${fileOf(2048)} is damaged`) });
  expect(report.snapshots.map(({ damage }) => damage)).toEqual([expect.stringMatching(what), null]);
});

test('the inspect command lists a partly fetched snapshot, and still reports the data directory as sound', async () => {
  const store = await openSnapshotStore({ dataDir, clusterId });
  const incoming = await store.receive({ slot: 4096, sha256: 'a'.repeat(64), fileBytes: 100 });
  await incoming.append(0, [new Uint8Array(60)]);
  await incoming.close();
  expect(await inspect()).toMatchObject({ verdict: 'sound', incoming: [{ sizeBytes: 60 }] });
});

test("the inspect command shows the file in which a node remembers the identity of its peers' disks, and reports damage to it", async () => {
  const disk = { incarnation: '0123456789abcdef', syncedUpTo: 7 };
  writeFileSync(join(dataDir, 'peers.json'), encodePeerDisks({ 2: disk }));
  expect(await inspect()).toMatchObject({
    verdict: 'sound',
    knownDisks: { contents: { 2: disk }, damage: null },
  });
  flip('peers.json', 20);
  const { verdict, reason, knownDisks } = await inspect();
  expect({ verdict, reason }).toEqual({
    verdict: 'faulty',
    reason: expect.stringContaining('rebuilt as the other members connect'),
  });
  expect(knownDisks).toEqual({ contents: null, damage: expect.stringContaining('fails verification') });
});

test("the inspect command reports whether a node is quarantined for data that differs from the majority's, was so, or has a damaged quarantine file", async () => {
  const path = join(dataDir, 'quarantine.json');
  writeFileSync(path, encodeQuarantine(quarantine));
  expect(await inspect()).toMatchObject({
    verdict: 'faulty',
    reason: expect.stringContaining('differ from the majority'),
    quarantine: { contents: quarantine },
  });
  writeFileSync(path, encodeQuarantine({ ...quarantine, isOver: true }));
  expect(await inspect()).toMatchObject({ verdict: 'sound', quarantine: { contents: { isOver: true } } });
  writeFileSync(path, '{"trustedUpTo":');
  expect(await inspect()).toMatchObject({ verdict: 'faulty', quarantine: { contents: null } });
});

test('the inspect command reports that a node would refuse to start with a directory in the place of a data file', async () => {
  rmSync(join(dataDir, 'synced'));
  mkdirSync(join(dataDir, 'synced'));
  expect(await inspect()).toMatchObject({
    verdict: 'refuses',
    reason: expect.stringContaining(`${join(dataDir, 'synced')} is a directory where a file should be`),
  });
});

test('the inspect command reports an implausibly large file in the data directory without reading it', async () => {
  writeFileSync(join(dataDir, 'quarantine.json'), '');
  truncateSync(join(dataDir, 'quarantine.json'), 5e9);
  expect(await inspect()).toMatchObject({
    verdict: 'refuses',
    reason: expect.stringContaining('quarantine.json has 5000000000 bytes'),
  });
});

test('the inspect command refuses a --data path that is not a directory', async () => {
  for (const path of [join(folder, 'nowhere'), join(dataDir, 'superblock')])
    await expect(runInspectCommand(['--data', path])).rejects.toThrow(`--data ${path}: no such directory`);
});

test('the check of file types in a data directory skips files that vanish meanwhile, but refuses a broken symbolic link', () => {
  writeFileSync(join(dataDir, 'peers.json.tmp'), '');
  const seen: string[] = [];
  const vanish = (path: string, expected: 'file' | 'folder') => {
    seen.push(path);
    if (expected === 'file') rmSync(path);
    checkFileType(path, expected);
  };
  checkFileTypes(dataDir, vanish);
  expect(seen.length).toBeGreaterThan(5);
  symlinkSync('nowhere', join(dataDir, 'disk-failed'));
  expect(() => checkFileTypes(dataDir)).toThrow(/disk-failed cannot be accessed and may be a broken link/);
});

test("the inspect command advises replacing a node whose Paxos log is missing, but not if the data directory's superblock is missing too", async () => {
  rmSync(join(dataDir, 'log'), { recursive: true });
  const words = async () => formatDataFolderReport(await inspect(), null);
  expect(await words()).toMatch(/superblock {4}4 of 4 copies intact[^]*verdict {7}refuses[^]*replace the node/);
  rmSync(join(dataDir, 'superblock'));
  const nobodys = await words();
  expect(nobodys).toMatch(/verdict {7}refuses/);
  expect(nobodys).not.toContain('replace the node');
});

test("the inspect command says that no member has connected yet if the node's list of its peers' disks is empty", async () => {
  writeFileSync(join(dataDir, 'peers.json'), encodePeerDisks({}));
  expect(formatDataFolderReport(await inspect(), null)).toContain('known disks   no other member has connected yet');
});
