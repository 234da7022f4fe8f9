import { chmodSync, globSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type BackupMetadata, backupName } from '../../shared/contract/services/backups.ts';
import { archivedSegmentName } from '../../shared/contract/services/segments.ts';
import type { BackupChain } from '../../shared/contract/services/verification.ts';
import { checkBackupChain } from './check-chain.ts';
import { FolderBackupStorage } from './folder-store.ts';
import { pruneSegmentReceipts, putArchivedSegment } from './segment-jobs.ts';
import { encryptionKeyIdOf } from './receipts.ts';
import { S3BackupStorage } from './s3-store.ts';
import { S3_LOGIN, StrictS3 } from './s3-under-test.ts';
import { putBackup, type BackupStorage, sizeAndDigestOf } from './store.ts';

const [CLUSTER, HOUR_MS] = ['c-test0001', 3_600_000];
const keyId = encryptionKeyIdOf(['age1a', 'age1b']);
const bytes = [Buffer.from('bytes')];

function directory(): BackupStorage {
  const path = mkdtempSync(join(tmpdir(), 'sy-chain-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return new FolderBackupStorage(path);
}

async function bucket(): Promise<BackupStorage> {
  const url = `http://127.0.0.1:${(await new StrictS3().start()).port}/bucket/prefix`;
  return new S3BackupStorage({ kind: 's3', url, region: 'eu-central-1', ...S3_LOGIN }, { onProgress: () => undefined });
}

/** Slot N is written in hour N. */
const segment = (slot: number) =>
  archivedSegmentName(
    { generationId: CLUSTER, firstSlot: slot, lastSlot: slot, revision: slot, untilUnixMs: slot * HOUR_MS },
    { isEncrypted: true },
  );

async function backUp(store: BackupStorage, slot: number, more: Partial<BackupMetadata> = {}) {
  const named = { clusterId: CLUSTER, clusterName: 'test', createdAtUnixMs: slot * HOUR_MS, isEncrypted: true };
  const content = { ...(await sizeAndDigestOf(bytes)), snapshotBytes: 1, revision: slot, slot, generationId: CLUSTER };
  const note = { ...named, ...content, name: backupName(named), nodeName: 'node-1', keyId, sentBy: 1, ...more };
  await putBackup(store, note, bytes);
  return note;
}

/** A backup at slot 1, and segments 2 and 3, each from the member with that number. */
async function fill(store: BackupStorage): Promise<BackupChain> {
  const { name } = await backUp(store, 1);
  for (const slot of [2, 3])
    await putArchivedSegment(store, { name: segment(slot), sender: { sentBy: slot, keyId } }, bytes);
  return { backup: name, end: { slot: 3, revision: 3, untilUnixMs: 3 * HOUR_MS, historyId: CLUSTER }, lastWriter: 3 };
}

const check = (store: BackupStorage, known: BackupChain | null = null) =>
  checkBackupChain(store, { generationId: CLUSTER, keyId, known });

type Harm = (store: BackupStorage, chain: BackupChain) => Promise<unknown>;
const harms: [what: string, kind: string, Harm][] = [
  ['an empty segment', 'broken', (store) => store.write(segment(2), [])],
  ['a truncated last segment', 'broken', (store) => store.write(segment(3), [Buffer.from('byte')])],
  ['a deleted segment', 'broken', (store) => store.remove(segment(2))],
  ['a truncated backup', 'broken', (store, { backup }) => store.write(backup, [Buffer.from('byte')])],
  ['a deleted backup', 'broken', (store, { backup }) => store.remove(backup)],
  ['a damaged note', 'broken', (store, { backup }) => store.write(`${backup}.json`, bytes)],
  ['a segment without a receipt', 'outdated', (store) => store.write(segment(4), bytes)],
  [
    'a segment for other keys',
    'outdated',
    (store) =>
      putArchivedSegment(
        store,
        { name: segment(4), sender: { sentBy: 1, keyId: encryptionKeyIdOf(['age1a']) } },
        bytes,
      ),
  ],
  ['a backup for other keys', 'outdated', (store) => backUp(store, 1, { keyId: encryptionKeyIdOf() })],
  ['a backup of 0.4.0', 'outdated', (store) => backUp(store, 1, { keyId: undefined, sentBy: undefined })],
  ['a backup of another generation', 'outdated', (store) => backUp(store, 1, { generationId: `${CLUSTER}/2/5` })],
];

describe.for([
  { where: 'a directory', open: async () => directory() },
  { where: 'S3', open: bucket },
])('the check of a backup and its archived log segments in $where', ({ open }) => {
  it('finds the last slot that can be restored, and the node that uploaded it', async () => {
    const store = await open();
    expect(await check(store)).toEqual({ kind: 'empty' });
    const chain = await fill(store);
    expect(await check(store)).toMatchObject({ kind: 'intact', chain });
  });

  it.for(harms)('finds %s in a chain that was verified before, until the next backup', async ([, kind, harm]) => {
    const store = await open();
    const chain = await fill(store);
    await harm(store, chain);
    expect(await check(store, chain)).toMatchObject({ kind, backupAtUnixMs: HOUR_MS });
    await backUp(store, 4);
    expect(await check(store, chain)).toMatchObject({ kind: 'intact', chain: { end: { slot: 4 } } });
  });

  it("deletes only the segments' upload receipts that predate a backup, and no segment", async () => {
    const store = await open();
    await fill(store);
    const previous = await backUp(store, 3);
    expect(await pruneSegmentReceipts(store, { oldest: previous, previous })).toBeNull();
    expect(await store.namesIn(`${CLUSTER}.log-receipts`)).toEqual([expect.stringContaining('.s3-3.')]);
    expect(await store.namesIn(`${CLUSTER}.log`)).toHaveLength(2);
  });
});

it.for(['backup', 'segment'])("repeated archive checks read a %s's content only once", async (file) => {
  const store = directory();
  const chain = await fill(store);
  writeFileSync(join(store.location, file === 'backup' ? chain.backup : segment(2)), 'bites');
  expect([(await check(store)).kind, (await check(store, chain)).kind]).toEqual(['broken', 'intact']);
});

it.for([
  ['700', '600'],
  ['755', '600'],
  ['770', '640'],
  ['2770', '640'],
  ['777', '640'],
] as const)('in a destination of mode %s, backup files have mode %s', async ([ofDirectory, ofFiles]) => {
  const store = directory();
  chmodSync(store.location, ofDirectory);
  await fill(store);
  const files = globSync(join(store.location, '**'))
    .map((path) => statSync(path))
    .filter((one) => one.isFile());
  expect(new Set(files.map(({ mode }) => (mode & 0o777).toString(8)))).toEqual(new Set([ofFiles]));
});

it('a Unix group that may only read the backup folder gets no right to delete archived log segments', async () => {
  const store = directory();
  chmodSync(store.location, 0o2750);
  await fill(store);
  expect(statSync(join(store.location, `${CLUSTER}.log`)).mode & 0o777).toBe(0o750);
});

it('an archived log segment is not deleted as corrupt if another node has replaced it before its uploader read it back', async () => {
  const store = directory();
  await fill(store);
  const overtaken = new FolderBackupStorage(store.location);
  overtaken.read = async function* (name) {
    await putArchivedSegment(store, { name, sender: { sentBy: 2, keyId } }, [Buffer.from('other')]);
    yield* store.read(name);
  };
  await putArchivedSegment(overtaken, { name: segment(4), sender: { sentBy: 1, keyId } }, bytes);
  expect(await check(store)).toMatchObject({ chain: { end: { slot: 4 }, lastWriter: 2 } });
});
