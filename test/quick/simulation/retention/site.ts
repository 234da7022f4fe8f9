/** A cluster's life as its backup destination sees it. The real job uploads and prunes, and the real planner restores. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { putArchivedSegment } from '../../../../cluster-node/services/backups/segment-jobs.ts';
import { listArchivedSegments } from '../../../../cluster-node/services/backups/read-many.ts';
import { sendBackups } from '../../../../cluster-node/services/backups/send-backups.ts';
import {
  type BackupStorage,
  type ByteChunks,
  type FileNameRange,
  isInFileNameRange,
  listValidBackups,
  sizeAndDigestOf,
} from '../../../../cluster-node/services/backups/store.ts';
import {
  type BackupMetadata,
  type BackupRetention,
  backupName,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import {
  type ArchiveFiles,
  type HistoryFork,
  historyIdOf,
  withPreForkFiles,
} from '../../../../cluster-node/shared/contract/services/histories.ts';
import type { LogPoint } from '../../../../cluster-node/shared/contract/services/archiving.ts';
import { restorableRangesOf } from '../../../../cluster-node/shared/contract/services/periods.ts';
import type { RestoreTarget } from '../../../../cluster-node/shared/contract/services/replay.ts';
import { archivedSegmentName } from '../../../../cluster-node/shared/contract/services/segments.ts';
import { parseSegmentListing } from '../../../../cluster-node/shared/formats/segment-listing.ts';
import { planReplayTo } from '../../../../electron/engine/changes/generations/restore/point-in-time/pure/replay-plan.ts';

const CONTENT = [Buffer.from('content')];
const DIGEST = await sizeAndDigestOf(CONTENT);
const REVISION_BUMP = 1_000_000;

export class MemoryStorage implements BackupStorage {
  readonly location = '/memory';
  readonly files: Map<string, Buffer>;

  constructor(files = new Map<string, Buffer>()) {
    this.files = new Map(files);
  }

  names = async () => [...this.files.keys()].filter((name) => !name.includes('/'));
  namesIn = async (folder: string, range: FileNameRange = {}) =>
    [...this.files.keys()].filter((name) => name.startsWith(`${folder}/`) && isInFileNameRange(name, range));
  bytesOf = async (name: string) => this.files.get(name)?.length ?? 0;
  remove = async (name: string) => void this.files.delete(name);

  async *read(name: string) {
    const bytes = this.files.get(name);
    if (bytes === undefined) throw new Error(`${name} is missing`);
    yield bytes;
  }

  async write(name: string, bytes: ByteChunks) {
    this.files.set(name, await buffer(Readable.from(bytes)));
  }
}

/** A point in time that an operator may want back. */
export interface RestorePointUnderTest {
  readonly target: RestoreTarget;
  readonly atUnixMs: number;
  /** The only secret key that the operator has. */
  readonly keyId: string;
}

export interface Site {
  readonly store: MemoryStorage;
  readonly clusterId: string;
  readonly clock: { nowUnixMs: number };
  keep: BackupRetention;
  /** The key of each file that was ever written. null: the file is damaged. */
  readonly keys: Map<string, string | null>;
  readonly points: RestorePointUnderTest[];
}

/** The nodes of one generation. */
export class Generation {
  readonly #site: Site;
  readonly #id: string;
  readonly #number: number;
  #historyId: string;
  #fork: HistoryFork | undefined;
  #slot = 1;
  #keyId: string;
  /** Where the next segment begins. null: at the next backup. */
  #archived: LogPoint | null = null;
  /** The ends of the history's files. */
  #ends: LogPoint[] = [];
  #lastSegment = '';

  constructor(site: Site, number = 1, keyId = 'none') {
    this.#site = site;
    this.#number = number;
    this.#keyId = keyId;
    this.#id = this.#historyId = number === 1 ? site.clusterId : `${site.clusterId}/${number}/${site.clock.nowUnixMs}`;
  }

  write(): void {
    this.#slot += 1;
    const { revision, untilUnixMs: atUnixMs } = this.#now();
    const targets = [
      { kind: 'revision', revision },
      { kind: 'time', atUnixMs: this.#now().untilUnixMs },
    ] as const;
    // A fork uses revisions again, so only a time still means the same state.
    for (const target of targets.slice(this.#fork ? 1 : 0))
      this.#site.points.push({ target, atUnixMs, keyId: this.#keyId });
  }

  async backUp(more: Pick<BackupMetadata, 'isRepair'> = {}, point = this.#now()): Promise<void> {
    const { store, clusterId, keep, keys } = this.#site;
    const { slot, revision, untilUnixMs: createdAtUnixMs } = point;
    const named = { clusterId, clusterName: 'test', createdAtUnixMs, isEncrypted: this.#keyId !== 'none' };
    const place = { slot, revision, checksum: slot, generationId: this.#historyId, fork: this.#fork };
    const file = { ...DIGEST, name: backupName(named), nodeName: 'node-1', snapshotBytes: 1, keyId: this.#keyId };
    keys.set(file.name, this.#keyId);
    const source = { read: () => ReadableStream.from(CONTENT) };
    const notes = [{ ...named, ...place, ...file, ...more }];
    const reason = await sendBackups(store, { clusterId, notes, keep, source, nowUnixMs: createdAtUnixMs });
    if (reason !== null) throw new Error(reason);
    this.#archived ??= point;
    this.#ends.push(point);
  }

  async archive(): Promise<void> {
    if (this.#archived === null) return;
    const [end, before] = [this.#now(), this.#archived.slot];
    const segment = { ...end, generationId: this.#historyId, firstSlot: before + 1, lastSlot: end.slot };
    const name = (this.#lastSegment = archivedSegmentName(segment, { isEncrypted: this.#keyId !== 'none' }));
    const sender = { sentBy: 1, keyId: this.#keyId, link: { before, after: end.slot } };
    await putArchivedSegment(this.#site.store, { name, sender }, CONTENT);
    this.#site.keys.set(name, this.#keyId);
    this.#ends.push((this.#archived = end));
  }

  /** A restore, its undo or a recovery. This generation's nodes may keep running. */
  async replace(): Promise<Generation> {
    const next = new Generation(this.#site, this.#number + 1, this.#keyId);
    await next.backUp();
    return next;
  }

  /** The nodes no longer have the log that follows the archive. */
  async loseLog(): Promise<void> {
    this.write();
    this.#archived = null;
    await this.backUp();
    await this.archive();
  }

  /** The verifier finds the damage, and asks for a backup. */
  async sendDamagedSegment(): Promise<void> {
    await this.archive();
    this.#site.keys.set(this.#lastSegment, null);
    await this.backUp({ isRepair: true });
  }

  async changeKey(): Promise<void> {
    this.#keyId = this.#site.clock.nowUnixMs.toString(16).padStart(12, '0');
    await this.backUp();
  }

  /** The disks return to the state of an earlier file. */
  async revert(filesBack: number): Promise<void> {
    await this.archive();
    const [shared, discarded] = [this.#ends.at(-1 - filesBack), this.#ends.at(-1)];
    if (shared === undefined || discarded === undefined || shared.slot === discarded.slot) return;
    const { points } = this.#site;
    const isReused = ({ target }: RestorePointUnderTest) =>
      target.kind === 'revision' && target.revision > shared.revision;
    points.splice(0, Infinity, ...points.filter((one) => !isReused(one)));
    this.#slot = shared.slot + 1;
    const first = this.#now();
    this.#historyId = historyIdOf(this.#id, first.untilUnixMs);
    this.#fork = { generationId: this.#id, shared, discarded };
    [this.#archived, this.#ends] = [shared, []];
    await this.backUp({}, { ...first, historyId: this.#historyId });
    await this.archive();
  }

  #now(): LogPoint {
    const [slot, untilUnixMs] = [this.#slot, (this.#site.clock.nowUnixMs += 1000)];
    return { slot, revision: this.#number * REVISION_BUMP + slot, untilUnixMs, historyId: this.#historyId };
  }
}

/** What a console finds at the destination. */
export async function listSite({ store, clusterId, keys }: Site) {
  const backups = await listValidBackups(store, clusterId);
  const pieces = parseSegmentListing(await listArchivedSegments(store, { clusterId }));
  const all = withPreForkFiles({ backups, pieces });
  const usableWith = <B extends { name: string }, P extends { name: string }>(
    files: ArchiveFiles<B, P>,
    keyId: string,
  ) => {
    const isUsable = ({ name }: { name: string }) => keys.get(name) === keyId;
    return { backups: files.backups.filter(isUsable), pieces: files.pieces.filter(isUsable) };
  };
  return {
    backups,
    pieces,
    /** The point is in a period of intact files with its key. A backup outside any period expires by its age. */
    isInPeriod({ atUnixMs, keyId }: RestorePointUnderTest): boolean {
      const usable = usableWith({ backups, pieces }, keyId);
      const { periods } = restorableRangesOf(usable.backups, usable.pieces);
      return periods.some(({ from, to }) => from.atUnixMs <= atUnixMs && atUnixMs <= to.atUnixMs);
    },
    /** A restore finds a route to the point, with intact files and its key alone. */
    canRestore: ({ target, keyId }: RestorePointUnderTest) =>
      planReplayTo(target, { all, usable: usableWith(all, keyId) }).kind === 'route',
  };
}
