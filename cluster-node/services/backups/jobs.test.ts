/** The jobs of `synod-node backup`, carried out in this process on real folders. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { beforeEach, expect, test } from 'vitest';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import type { BackupJob, BackupJobOf } from '../../shared/contract/services/backup-jobs.ts';
import { type BackupMetadata, backupMetadataSchema, backupName } from '../../shared/contract/services/backups.ts';
import { archivedSegmentName } from '../../shared/contract/services/segments.ts';
import { splitOffFirstLine, withEndMarker } from './job-input.ts';
import { carryOutBackupJob } from './jobs.ts';
import type { ByteChunks } from './store.ts';

const [CLUSTER, HOUR_MS] = ['c-test0001', 3_600_000];
const SECRET = Buffer.from('the value of a key');
const identity = await generateIdentity();
const recipient = await identityToRecipient(identity);
const piece = { generationId: CLUSTER, firstSlot: 2, lastSlot: 3, revision: 3, untilUnixMs: 5000 };
let own: { folder: string; keepFreeBytes: number };
let store: { kind: 'folder'; path: string };

beforeEach(() => {
  own = { folder: temporaryDisk(), keepFreeBytes: 0 };
  store = { kind: 'folder', path: temporaryDisk() };
});

async function run(job: BackupJob, input: ByteChunks = []): Promise<Buffer> {
  const output = new PassThrough();
  const printed = buffer(output);
  await carryOutBackupJob(job, { input, output, onProgress: () => undefined }).finally(() => output.end());
  return printed;
}

async function take(hoursAgo: number, { recipients = [] as string[], clusterId = CLUSTER } = {}) {
  const createdAtUnixMs = Date.now() - hoursAgo * HOUR_MS;
  const named = { clusterId, clusterName: 'test', createdAtUnixMs, isEncrypted: recipients.length > 0 };
  const about = { ...named, name: backupName(named), nodeName: 'node-1', revision: 1, slot: 1 };
  const printed = await run({ kind: 'take', ...own, about, nodeVersion: '1.0.0', slot: 1, recipients }, [SECRET]);
  return backupMetadataSchema.parse(JSON.parse(String(printed)));
}

/** Keeps only the newest three. */
const keep = { hours: 0, days: 0, weeks: 0 };

function send(...notes: BackupMetadata[]) {
  return run({ kind: 'send', ...own, clusterId: notes[0]?.clusterId ?? '', notes, store, keep });
}

function sendSegment(more: Partial<BackupJobOf<'sendPiece'>> = {}, input: ByteChunks = withEndMarker([SECRET])) {
  const sender = { sentBy: 1, link: { after: 0 } };
  return run({ kind: 'sendPiece', ...own, ...sender, piece, isFirst: true, recipients: [], store, ...more }, input);
}

async function decrypt(bytes: Uint8Array): Promise<Buffer> {
  const decrypter = new Decrypter();
  decrypter.addIdentity(identity);
  return Buffer.from(await decrypter.decrypt(bytes));
}

const filesOf = (...notes: BackupMetadata[]) => notes.flatMap(({ name }) => [name, `${name}.json`]).sort();
const stored = () => readdirSync(store.path).sort();
const storedSegment = (isEncrypted: boolean) =>
  readFileSync(join(store.path, archivedSegmentName(piece, { isEncrypted })));

test('a backup reaches the destination, is listed there, and is read back whole', async () => {
  const note = await take(0);
  await send(note);
  expect(JSON.parse(String(await run({ kind: 'list', store, clusterId: CLUSTER })))).toEqual({
    ...note,
    prunedBy: keep,
  });
  const read = await run({ kind: 'read', store, name: note.name });
  expect(read).toEqual(readFileSync(join(own.folder, note.name)));
  expect([read.length, note.snapshotBytes, read.includes(SECRET)]).toEqual([note.fileBytes, SECRET.length, true]);
});

test('with an encryption key configured, backups and archived log segments are stored only encrypted', async () => {
  const note = await take(0, { recipients: [recipient] });
  await sendSegment({ recipients: [recipient] });
  for (const file of [readFileSync(join(own.folder, note.name)), storedSegment(true)])
    expect([file.includes(SECRET), (await decrypt(file)).includes(SECRET)]).toEqual([false, true]);
});

test("pruning keeps the newest backups, other clusters' backups and foreign files", async () => {
  const foreign = await take(9, { clusterId: 'c-test0002' });
  await send(foreign);
  writeFileSync(join(store.path, 'notes.txt'), '');
  const notes: BackupMetadata[] = [];
  for (const hoursAgo of [4, 3, 2, 1]) {
    notes.unshift(await take(hoursAgo));
    await send(...notes.slice(0, 1));
  }
  expect(stored()).toEqual(['notes.txt', ...filesOf(foreign, ...notes.slice(0, 3))].sort());
});

test('a backup that has vanished from the backup destination is uploaded again, or else is no longer listed', async () => {
  const [newest, lost, kept] = [await take(1), await take(2), await take(3)];
  await send(newest, lost, kept);
  for (const { name } of [newest, lost]) rmSync(join(store.path, name));
  await send(newest);
  expect(stored()).toEqual(filesOf(newest, kept));
});

test('no backup is pruned if the newest one is damaged, and a damaged older backup is left out', async () => {
  const [newest, ...older] = [await take(0.5), await take(1), await take(2), await take(3)];
  await send(...older);
  writeFileSync(join(own.folder, newest.name), Buffer.alloc(newest.fileBytes));
  await expect(send(newest)).rejects.toThrow('damaged');
  expect(stored()).toEqual(filesOf(...older));
  const next = await take(0);
  await send(next, newest);
  expect(stored()).toEqual(filesOf(next, ...older.slice(0, 2)));
});

test('an archived log segment is stored unchanged, and not at all if its input is incomplete', async () => {
  await expect(sendSegment({}, [])).rejects.toThrow('incomplete');
  expect(() => storedSegment(false)).toThrow('ENOENT');
  await sendSegment();
  expect(storedSegment(false)).toEqual(SECRET);
});

test('a later log segment is not archived to a folder that lacks the earlier ones, such as an empty mount point', async () => {
  await expect(sendSegment({ isFirst: false })).rejects.toThrow('check its mount');
  mkdirSync(join(store.path, `${CLUSTER}.log`));
  await sendSegment({ isFirst: false });
  rmSync(store.path, { recursive: true });
  await expect(sendSegment()).rejects.toThrow('does not exist');
});

test("a backup folder on the same disk as the node's log may not use the space that is reserved for the log", async () => {
  own.keepFreeBytes = Number.MAX_SAFE_INTEGER;
  await expect(sendSegment()).rejects.toThrow('reserved for the log');
});

test("a backup job's input stream is split into its first line and the rest, wherever the chunks end", async () => {
  const { line, rest } = await splitOffFirstLine(
    Readable.from(['{"a"', '}\nb\n', 'c'].map((text) => Buffer.from(text))),
  );
  expect([line, String(await buffer(rest))]).toEqual(['{"a"}', 'b\nc']);
});
