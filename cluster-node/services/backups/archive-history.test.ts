/** A node whose disk returns to earlier states, with the real jobs and a real destination. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type BackupMetadata,
  backupName,
  type ParsedBackupName,
  parseBackupName,
} from '../../shared/contract/services/backups.ts';
import { withHistoryIds } from '../../shared/migrations/backup-files.ts';
import { restorableRangesOf } from '../../shared/contract/services/periods.ts';
import { archivedSegmentName } from '../../shared/contract/services/segments.ts';
import { ArchivedSegmentWriter } from '../../shared/formats/segment-format.ts';
import { parseSegmentListing } from '../../shared/formats/segment-listing.ts';
import {
  compareArchiveWithLog,
  findArchiveResumePoints,
  strictArchiveSearch,
  type ArchiveHistoryDeps,
  assignBackupHistories,
  withLogPointChecksums,
} from './archive-history.ts';
import { findArchiveExtent } from './archive-points.ts';
import { checkBackupChain } from './check-chain.ts';
import { FolderBackupStorage } from './folder-store.ts';
import { withoutNeededBackups, pruneSegmentReceipts, putArchivedSegment } from './segment-jobs.ts';
import { listArchivedSegments } from './read-many.ts';
import { S3BackupStorage } from './s3-store.ts';
import { S3_LOGIN, StrictS3 } from './s3-under-test.ts';
import { listValidBackups, putBackup, type BackupStorage, sizeAndDigestOf } from './store.ts';

const CLUSTER = 'c-test0001';
const bytes = [Buffer.from('bytes')];

async function directory(): Promise<BackupStorage> {
  const path = mkdtempSync(join(tmpdir(), 'sy-fork-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return new FolderBackupStorage(path);
}

async function bucket(): Promise<BackupStorage> {
  const url = `http://127.0.0.1:${(await new StrictS3().start()).port}/bucket/prefix`;
  return new S3BackupStorage({ kind: 's3', url, region: 'eu-central-1', ...S3_LOGIN }, { onProgress: () => undefined });
}

/** Slot N makes revision N + 1, and no checksum occurs twice. */
class Node implements ArchiveHistoryDeps {
  readonly generationId = CLUSTER;
  readonly store: BackupStorage;
  disk = { checksums: [0], notes: [] as BackupMetadata[] };
  /** The node has forgotten the checksums before this slot. */
  firstKnownSlot = 0;
  #clock = 1000;

  constructor(store: BackupStorage) {
    this.store = store;
  }

  get slot(): number {
    return this.disk.checksums.length - 1;
  }

  log = () => ({
    appliedUpTo: this.slot,
    checksumAt: (slot: number) => (slot < this.firstKnownSlot ? null : (this.disk.checksums[slot] ?? null)),
  });

  catchUp = async () => {};
  find: ArchiveHistoryDeps['find'] = strictArchiveSearch((search) =>
    findArchiveExtent(this.store, { ...search, generationId: CLUSTER }),
  );

  write(slots: number): this {
    for (let count = 0; count < slots; count++) this.disk.checksums.push(++this.#clock);
    return this;
  }

  /** Returns a function that returns the disk to its present state. */
  copyDisk(): () => this {
    const copy = structuredClone(this.disk);
    return () => Object.assign(this, { disk: structuredClone(copy) });
  }

  async backUp({ isOldRelease = false } = {}): Promise<void> {
    const { slot } = this;
    const named = { clusterId: CLUSTER, clusterName: 'test', createdAtUnixMs: ++this.#clock, isEncrypted: true };
    const place = { slot, revision: slot + 1, checksum: this.disk.checksums[slot], generationId: CLUSTER };
    const file = {
      ...(await sizeAndDigestOf(bytes)),
      snapshotBytes: 1,
      name: backupName(named),
      keyId: 'none',
      sentBy: 1,
    };
    this.disk.notes.unshift({ ...named, ...place, ...file, nodeName: 'node-1' });
    const [placed] = isOldRelease
      ? this.disk.notes.map((note) => ({ ...note, checksum: undefined }))
      : await assignBackupHistories(this, this.disk.notes);
    if (placed) await putBackup(this.store, placed, bytes);
  }

  /** Sends a segment of the first history without a look at the destination. */
  async append(firstSlot: number, { hasLink }: { hasLink: boolean }): Promise<void> {
    const [{ checksums }, lastSlot] = [this.disk, this.slot];
    const segment = { generationId: CLUSTER, firstSlot, lastSlot, revision: lastSlot + 1, untilUnixMs: ++this.#clock };
    const link = hasLink ? { before: checksums[firstSlot - 1], after: checksums[lastSlot] ?? 0 } : undefined;
    const sender = { sentBy: 1, keyId: 'none', link };
    await putArchivedSegment(this.store, { name: archivedSegmentName(segment, { isEncrypted: true }), sender }, bytes);
  }

  /** Returns whether it has found a point to continue. */
  async archive({ hasLink = true, isEncrypted = true } = {}): Promise<boolean> {
    const { backup, log } = await findArchiveResumePoints(this, 0);
    const after = log ?? backup;
    if (after === null) return false;
    const { slot: lastSlot } = this;
    const place = { generationId: after.historyId ?? '', firstSlot: after.slot + 1, lastSlot, revision: lastSlot + 1 };
    const head = { ...place, untilUnixMs: ++this.#clock, checksum: this.disk.checksums[lastSlot] ?? 0 };
    const link = hasLink ? { before: after.checksum, after: head.checksum } : undefined;
    const order = { name: archivedSegmentName(head, { isEncrypted }), sender: { sentBy: 1, keyId: 'none', link } };
    await putArchivedSegment(this.store, order, [new ArchivedSegmentWriter(head).start]);
    return true;
  }

  async verify(): Promise<string> {
    const found = await checkBackupChain(this.store, { generationId: CLUSTER, keyId: 'none', known: null });
    if (found.kind !== 'intact') return found.kind;
    return found.isJoined ? compareArchiveWithLog(this, found.points) : 'notJoined';
  }

  async periods(): Promise<string[]> {
    const segments = parseSegmentListing(await listArchivedSegments(this.store, { clusterId: CLUSTER }));
    const { backups, pieces } = withHistoryIds({
      backups: await listValidBackups(this.store, CLUSTER),
      pieces: segments,
    });
    const { periods, gaps } = restorableRangesOf(backups, pieces);
    return [
      ...periods.map(
        ({ from, to, isDiscarded, isUnverified }) =>
          `${from.revision}-${to.revision}${isDiscarded ? ' discarded' : ''}${isUnverified ? ' unverified' : ''}`,
      ),
      ...gaps.map(({ cause }) => cause),
    ];
  }
}

/** A backup at revision 1, and a segment up to revision 5. */
async function begun(store: BackupStorage): Promise<Node> {
  const node = new Node(store);
  await node.backUp();
  await node.write(4).archive();
  return node;
}

describe.for([
  { where: 'a directory', open: directory },
  { where: 'S3', open: bucket },
])('the archive of backups and log segments in $where', ({ open }) => {
  it.for([2, 10, 20])('branches off if a rolled-back node writes %i slots where it had 10', async (slots) => {
    const node = await begun(await open());
    const restore = node.copyDisk();
    await node.write(10).archive();
    expect(await node.verify()).toBe('same');
    restore().write(slots);
    expect([await node.verify(), await node.archive()]).toEqual(['differs', false]);
    expect(await assignBackupHistories(node, node.disk.notes)).toEqual([]);
    await node.backUp();
    await node.write(1).archive();
    expect(await node.verify()).toBe('same');
    expect(await node.periods()).toEqual([`1-${6 + slots}`, '5-15 discarded']);
  });
});

it('a node whose disk was rolled back finds where its log forks from the backup archive, even inside a segment or before the newest backup', async () => {
  const node = await begun(await directory());
  const restore = node.write(2).copyDisk();
  await node.write(3).archive();
  await node.write(1).backUp();
  await node.write(1).archive();
  await restore().write(20).backUp();
  await node.archive();
  expect([await node.verify(), await node.periods()]).toEqual(['same', ['1-27', '5-12 discarded']]);
});

it("a rolled-back node's fork from the backup archive is found without any archived log, and later backups stay on the new branch", async () => {
  const node = new Node(await directory());
  await node.backUp();
  const restore = node.copyDisk();
  await node.write(3).backUp();
  expect(await restore().write(3).verify()).toBe('differs');
  await node.backUp();
  await node.write(1).backUp();
  const [newest, first, ...older] = await assignBackupHistories(node, node.disk.notes);
  expect([await node.verify(), newest?.generationId, older]).toEqual(['same', first?.generationId, []]);
  expect(newest?.fork).toMatchObject({ shared: { revision: 1 }, discarded: { revision: 4 } });
});

it.for([
  ['the first history', ['1-6', '5-15 discarded', '5-12 discarded']],
  ['the second history', ['1-9', '5-15 discarded', '8-12 discarded']],
  ['the discarded history', ['1-16', '5-12 discarded']],
] as const)('the backup archive can fork again, to a state of %s', async ([state, periods]) => {
  const node = await begun(await directory());
  const ofFirst = node.copyDisk();
  await node.write(10).archive();
  const ofDiscarded = node.copyDisk();
  await ofFirst().write(3).backUp();
  await node.archive();
  const ofSecond = node.copyDisk();
  await node.write(4).archive();
  const restore = {
    'the first history': ofFirst,
    'the second history': ofSecond,
    'the discarded history': ofDiscarded,
  };
  await restore[state]().write(1).backUp();
  await node.archive();
  expect([await node.verify(), await node.periods()]).toEqual(['same', periods]);
});

it('a node that merely lags behind the backup archive is not taken for rolled back, and takes no backup without a quorum', async () => {
  const node = await begun(await directory());
  const behind = node.copyDisk();
  await node.write(3).archive();
  const caughtUp = node.copyDisk();
  behind().catchUp = () => Promise.reject(new Error('no leader'));
  await expect(node.backUp()).rejects.toThrow('needs a quorum');
  node.catchUp = async () => void caughtUp();
  expect(await node.verify()).toBe('same');
});

it('a log archive whose last checksum the node no longer knows is continued, but counts as verified only from the next backup on', async () => {
  const node = await begun(await directory());
  node.write(3).firstKnownSlot = 6;
  expect([await node.archive(), await node.verify()]).toEqual([true, 'notJoined']);
  expect(await node.periods()).toEqual(['1-5', '5-8 unverified']);
  await node.backUp();
  await node.write(2).archive();
  expect([await node.verify(), await node.periods()]).toEqual(['same', ['1-5', '5-8 unverified', '8-10']]);
});

it("no point-in-time restore range spans an undetectable rollback of the cluster, even after the segments' upload receipts were pruned", async () => {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  await node.write(3).archive();
  restore().write(10).firstKnownSlot = 12;
  await node.backUp();
  await node.write(1).archive();
  expect(await node.verify()).toBe('notJoined');
  await node.backUp();
  await node.write(1).archive();
  const [oldest, newest] = [node.disk.notes.at(-1), node.disk.notes[0]] as [BackupMetadata, BackupMetadata];
  await pruneSegmentReceipts(node.store, { oldest, previous: { ...newest, createdAtUnixMs: 10 ** 9 } });
  expect(await node.periods()).toEqual(['1-8', '8-16 unverified', '16-17']);
});

it('an upgrade does not make a node report that its log has forked from an archive of encrypted log segments', async () => {
  const node = await begun(await directory());
  await node.write(3).append(5, { hasLink: false });
  await node.write(1).archive();
  await node.backUp();
  await node.write(1).archive();
  expect([await node.verify(), await node.periods()]).toEqual(['same', ['1-8', '8-9 unverified', '9-10']]);
});

it('two archived log segments whose checksums disagree count as a forked history, even if the node has forgotten its own checksums', async () => {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  await node.write(3).archive();
  await restore().write(10).append(8, { hasLink: true });
  node.firstKnownSlot = 12;
  expect([await node.periods(), await node.archive()]).toEqual([['1-8', 'logMissing'], false]);
  await node.backUp();
  await node.write(1).archive();
  expect([await node.verify(), await node.periods()]).toEqual(['same', ['1-16', '1-8 discarded']]);
});

it('an archived log segment that contradicts the newest backup counts as a forked history, even if the node has no checksums left', async () => {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  await node.write(3).backUp();
  await restore().write(10).append(8, { hasLink: true });
  node.firstKnownSlot = node.slot + 1;
  expect((await node.find({ sinceUnixMs: 0 })).abandoned).toMatchObject({ slot: 7 });
  expect(await node.archive()).toBe(false);
});

it('after a disk rollback, a backup of the discarded writes is not taken for the last common state, although the node still has that backup', async () => {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  await node.write(3).backUp();
  const { notes } = node.disk;
  restore().disk.notes = notes;
  await node.write(5).backUp();
  const forks = (await listValidBackups(node.store, CLUSTER)).flatMap(({ fork }) => fork ?? []);
  expect(forks).toMatchObject([{ shared: { revision: 5 }, discarded: { revision: 8 } }]);
});

/** Revisions 6 to 8 were discarded, and the new history has one backup and ends at revision 7. */
async function forked(): Promise<Node> {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  await node.write(3).archive();
  await restore().write(1).backUp();
  await node.write(1).archive();
  return node;
}

it('a backup archive that forked after a disk rollback stays on the new branch through a downgrade and a second upgrade', async () => {
  const node = await forked();
  await node.backUp({ isOldRelease: true });
  await node.write(5).append(7, { hasLink: false });
  expect(await node.periods()).toEqual(['1-12', '5-8 discarded']);
  await node.backUp();
  await node.write(1).archive();
  await node.backUp();
  await node.write(1).archive();
  const histories = new Set(
    (await listValidBackups(node.store, CLUSTER)).flatMap((note) => (note.fork ? note.generationId : [])),
  );
  expect([await node.verify(), histories.size]).toEqual(['same', 1]);
  expect(await node.periods()).toEqual(['1-12', '5-8 discarded', '12-13 unverified', '13-14']);
});

/** Lets reads of the newest backup's note fail. */
function failReads({ store, disk }: Node, { code, times }: { code: string; times: number }): void {
  const [read, failing] = [store.read.bind(store), `${disk.notes[0]?.name}.json`];
  store.read = (name) => {
    if (name === failing && times-- > 0) throw Object.assign(new Error(code), { code });
    return read(name);
  };
}

it('a backup upload to a forked archive fails if one read of the archive fails, instead of continuing the discarded branch', async () => {
  const node = await forked();
  failReads(node, { code: 'EIO', times: 1 });
  await expect(node.backUp()).rejects.toThrow('EIO');
  await node.backUp();
  expect([await node.verify(), await node.periods()]).toEqual(['same', ['1-7', '5-8 discarded']]);
});

it.for([
  ['EACCES', 0],
  ['EIO', 3],
] as const)("uploads resume although a backup's metadata always fails with %s", async ([code, failures]) => {
  const node = await begun(await directory());
  failReads(node, { code, times: Infinity });
  for (let count = 0; count < failures; count++) await expect(node.backUp()).rejects.toThrow(code);
  await node.backUp();
  expect(await node.verify()).toBe('same');
});

it('a backup whose metadata cannot be read is not pruned, because it may begin a new branch of a forked archive', async () => {
  const node = await forked();
  const [{ name }, older] = node.disk.notes as [BackupMetadata, BackupMetadata];
  const first = parseBackupName(name) as ParsedBackupName;
  expect(await withoutNeededBackups(node.store, { backups: [first, older], expired: new Set([first.name]) })).toEqual(
    new Set(),
  );
});

it("a new archived log segment is verified to continue one that this cluster uploaded, even if the nodes no longer keep that slot's checksum", async () => {
  const node = await begun(await directory());
  const [{ log: written }, ownLog] = [await findArchiveResumePoints(node, 0), node.log];
  node.write(3).firstKnownSlot = 6;
  node.log = () => withLogPointChecksums(ownLog(), [written]);
  expect([await node.archive(), await node.verify()]).toEqual([true, 'same']);
});

it('a log that forks from the backup archive is detected from the checksum in an unencrypted segment of an earlier release', async () => {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  await node.write(3).archive({ hasLink: false, isEncrypted: false });
  expect(await node.verify()).toBe('notJoined');
  expect(await restore().write(5).archive()).toBe(false);
});

it('an archived log segment that follows its predecessor by slot numbers but not by checksum breaks the restorable chain', async () => {
  const node = await begun(await directory());
  const segment = { generationId: CLUSTER, firstSlot: 5, lastSlot: 5, revision: 6, untilUnixMs: 9000 };
  const sender = { sentBy: 1, keyId: 'none', link: { before: 1, after: 2 } };
  await putArchivedSegment(node.store, { name: archivedSegmentName(segment, { isEncrypted: true }), sender }, bytes);
  expect(await node.verify()).toBe('broken');
});

it('pruning keeps the backups on both branches of a forked archive for as long as it keeps an older backup', async () => {
  const node = await begun(await directory());
  const restore = node.copyDisk();
  for (let count = 0; count < 2; count++) await node.write(1).backUp();
  restore();
  for (let count = 0; count < 3; count++) await node.write(1).backUp();
  const backups = (await listValidBackups(node.store, CLUSTER)).sort((a, b) => a.createdAtUnixMs - b.createdAtUnixMs);
  const names = backups.map(({ name }) => name);
  const deleted = async (expired: string[]) => [
    ...(await withoutNeededBackups(node.store, { backups, expired: new Set(expired) })),
  ];
  expect(await deleted(names.slice(1, 5))).toEqual([names[1], names[4]]);
  expect(await deleted(names.slice(0, 5))).toEqual(names.slice(0, 5));
});

it('log archiving may begin at an earlier backup whose checksum the node still knows, but only while no log segment is archived yet', async () => {
  const node = new Node(await directory());
  for (let count = 0; count < 3; count++) await node.write(2).backUp();
  const earlier = async () => (await findArchiveResumePoints(node, 0)).earlier?.map(({ slot }) => slot);
  expect(await earlier()).toEqual([2, 4]);
  node.firstKnownSlot = 3;
  expect(await earlier()).toEqual([4]);
  await node.write(1).archive();
  expect(await earlier()).toBeUndefined();
});
