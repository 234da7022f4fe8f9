import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { backupName } from '../../shared/contract/services/backups.ts';
import { archivedSegmentName } from '../../shared/contract/services/segments.ts';
import { MultiFileStreamReader } from '../../shared/formats/file-stream.ts';
import { findArchiveExtent } from './archive-points.ts';
import { FolderBackupStorage } from './folder-store.ts';
import { readToEndMarker } from './job-input.ts';
import { MAX_ARCHIVE_CLOCK_SKEW_MS, pruneArchivedSegments, putArchivedSegment } from './segment-jobs.ts';
import { listArchivedSegments, streamBackupFiles } from './read-many.ts';
import { S3BackupStorage } from './s3-store.ts';
import { S3_LOGIN, StrictS3 } from './s3-under-test.ts';
import { putBackup, type BackupStorage, sizeAndDigestOf } from './store.ts';

const [CLUSTER, HOUR_MS] = ['c-test0001', 3_600_000];
const FOLDER = `${CLUSTER}.log`;
const bytes = [Buffer.from('bytes')];

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), 'sy-pieces-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

async function bucket(): Promise<BackupStorage> {
  const url = `http://127.0.0.1:${(await new StrictS3().start()).port}/bucket/prefix`;
  return new S3BackupStorage({ kind: 's3', url, region: 'eu-central-1', ...S3_LOGIN }, { onProgress: () => undefined });
}

const sender = { sentBy: 1, keyId: 'none' };

/** Slot N is written in hour N. */
const nameOf = (firstSlot: number, lastSlot: number, more = {}) =>
  archivedSegmentName(
    { generationId: CLUSTER, firstSlot, lastSlot, revision: lastSlot, untilUnixMs: lastSlot * HOUR_MS, ...more },
    { isEncrypted: false },
  );

async function backUp(store: BackupStorage, slot: number, generationId = CLUSTER) {
  const named = { clusterId: CLUSTER, clusterName: 'test', createdAtUnixMs: slot * HOUR_MS + 1, isEncrypted: false };
  const content = { ...(await sizeAndDigestOf(bytes)), snapshotBytes: 1, revision: slot, slot, generationId };
  const note = { ...named, ...content, name: backupName(named), nodeName: 'node-1' };
  await putBackup(store, note, bytes);
  return note;
}

describe.for([
  { kind: 'a folder', open: async (): Promise<BackupStorage> => new FolderBackupStorage(folder()) },
  { kind: 'S3', open: bucket },
])('a job on archived log segments in $kind', ({ open }) => {
  it('finds the last slot of the unbroken run of segments that leads to the newest backup or continues it', async () => {
    const store = await open();
    const slots = async (generationId = CLUSTER) => {
      const { backup, log } = await findArchiveExtent(store, { generationId, sinceUnixMs: 0 });
      return [backup?.slot, log?.slot];
    };
    expect(await slots()).toEqual([undefined, undefined]);
    await backUp(store, 10);
    for (const name of [nameOf(11, 20), nameOf(21, 30), nameOf(35, 40)])
      await putArchivedSegment(store, { name, sender }, bytes);
    expect(await slots()).toEqual([10, 30]);
    await backUp(store, 32);
    expect(await slots()).toEqual([32, 30]);
    await backUp(store, 36);
    expect(await slots()).toEqual([36, 40]);
    expect(await slots(`${CLUSTER}/2/5`)).toEqual([undefined, undefined]);
    expect((await store.names()).filter((name) => name.includes('piece'))).toEqual([]);
  });

  it('deletes only its own segments, and none that the oldest backup needs', async () => {
    const store = await open();
    const earlier = { generationId: `${CLUSTER}/2/5` };
    const gone = [nameOf(1, 2, earlier), nameOf(3, 20), `${nameOf(3, 19)}.0123abcd.part`];
    const ofSlowClock = nameOf(21, 25, { untilUnixMs: HOUR_MS });
    const kept = [`${FOLDER}/0-notes.txt`, `${nameOf(3, 4)}.copy`, ofSlowClock, nameOf(15, 30)];
    const foreign = nameOf(1, 2, { generationId: 'c-other001' });
    for (const name of [...gone, ...kept, foreign]) await putArchivedSegment(store, { name, sender }, bytes);
    expect(await pruneArchivedSegments(store, await backUp(store, 20))).toBeNull();
    expect((await store.namesIn(FOLDER)).sort()).toEqual(kept.sort());
    expect(await store.namesIn('c-other001.log')).toEqual([foreign]);
  });

  it('leaves no file of a segment whose node dies during the upload', async () => {
    const store = await open();
    await expect(
      putArchivedSegment(store, { name: nameOf(1, 2), sender }, readToEndMarker([Buffer.from('3\nabc')])),
    ).rejects.toThrow('is incomplete');
    expect(await store.namesIn(FOLDER)).toEqual([]);
  });

  it('lists the sizes of segments only on request', async () => {
    const [store, name] = [await open(), nameOf(1, 2)];
    for (const one of [name, `${name}.copy`]) await store.write(one, bytes);
    expect(await listArchivedSegments(store, { clusterId: CLUSTER })).toBe(`${name}\n`);
    expect(await listArchivedSegments(store, { clusterId: CLUSTER, withSizes: true })).toBe(`${name} 5\n`);
  });

  it('reads many segments in order, up to the first that is missing', async () => {
    const store = await open();
    const names = Array.from({ length: 20 }, (_, at) => nameOf(1, at + 1));
    for (const name of names) await putArchivedSegment(store, { name, sender }, [Buffer.from(name)]);
    const [reader, found] = [new MultiFileStreamReader(), [] as string[]];
    const read = async () => {
      for await (const chunk of streamBackupFiles(store, [...names, nameOf(1, 99), ...names]))
        found.push(...reader.add(chunk).map((part) => (part === null ? '\n' : Buffer.from(part).toString())));
    };
    await expect(read()).rejects.toThrow(/ENOENT|NoSuchKey/);
    expect(found.join('')).toBe(`${names.join('\n')}\n`);
  });
});

it('pruning keeps an archived log segment from the other side of a restore if only clock skew makes it older than the oldest backup', async () => {
  const store = new FolderBackupStorage(folder());
  const oldest = await backUp(store, 20);
  const endingBefore = (ms: number) =>
    nameOf(1, 2, { generationId: `${CLUSTER}/2/5`, untilUnixMs: oldest.createdAtUnixMs - ms });
  const [kept, gone] = [endingBefore(MAX_ARCHIVE_CLOCK_SKEW_MS), endingBefore(MAX_ARCHIVE_CLOCK_SKEW_MS + 1)];
  for (const name of [kept, gone]) await putArchivedSegment(store, { name, sender }, bytes);
  expect(await pruneArchivedSegments(store, oldest)).toBeNull();
  expect(await store.namesIn(FOLDER)).toEqual([kept]);
});

it('an archived log segment of unknown size is sent to S3 as a multipart upload', async () => {
  const [store, large] = [await bucket(), Buffer.alloc(17 * 2 ** 20, 'piece')];
  await putArchivedSegment(store, { name: nameOf(1, 2), sender }, [large]);
  expect((await buffer(store.read(nameOf(1, 2)))).equals(large)).toBe(true);
});

it('an archived log segment that reads back changed after its upload is deleted', async () => {
  const store = new FolderBackupStorage(folder());
  store.read = () => Readable.from([Buffer.from('bites')]);
  await expect(putArchivedSegment(store, { name: nameOf(1, 2), sender }, bytes)).rejects.toThrow(
    'differs from the data written',
  );
  expect(await store.namesIn(FOLDER)).toEqual([]);
});

it("no log segment is archived through a symlink, into a missing backup folder, or into disk space that is reserved for the node's log", async () => {
  const [path, elsewhere] = [folder(), folder()];
  const put = (store: BackupStorage) => putArchivedSegment(store, { name: nameOf(1, 2), sender }, bytes);
  await expect(put(new FolderBackupStorage(path, Number.MAX_VALUE))).rejects.toThrow('reserved for the log');
  await expect(put(new FolderBackupStorage(join(path, 'unmounted')))).rejects.toThrow('ENOENT');
  symlinkSync(elsewhere, join(path, FOLDER));
  await expect(put(new FolderBackupStorage(path))).rejects.toThrow('is not a directory');
  expect([readdirSync(path), readdirSync(elsewhere)]).toEqual([[FOLDER], []]);
});

it('a partly written file of an archived log segment is deleted once a later segment is stored', async () => {
  const path = folder();
  const kept = [nameOf(1, 3), `${nameOf(4, 5)}.0123abcd.part`];
  mkdirSync(join(path, FOLDER));
  for (const name of [`${nameOf(1, 2)}.0123abcd.part`, ...kept]) writeFileSync(join(path, name), 'x');
  await findArchiveExtent(new FolderBackupStorage(path), { generationId: CLUSTER, sinceUnixMs: 0 });
  expect((await new FolderBackupStorage(path).namesIn(FOLDER)).sort()).toEqual(kept);
});
