/**
 * What a node must not forget, in its data folder:
 *
 *   lock           held by the one process that uses the folder
 *   superblock     whose log this is; written last at the first start, so that its presence means "the log was complete"
 *   synced         how far the log was on disk: a log that is shorter has lost promises
 *   log/           segments of records: heads, promised, accepted, decided
 *
 * The log is the source of truth. Its index in memory is rebuilt at startup. Slots that a damaged disk lost are marked
 * faulty, and peers have them. A folder that may have lost a promise refuses to start. docs/internals/storage.md has the format.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../shared/contract/cluster/peer.ts';
import type { RecoveredPaxosState } from '../paxos/interface.ts';
import { checkFirstStartRecord, readFirstStartRecord, writeFirstStartRecord } from './first-start.ts';
import { EssentialDataFiles } from './data-files.ts';
import { DataDamagedError, DataMismatchError, REPLACE_NODE_NOTE } from './errors.ts';
import { checkDataFolder } from './folder-check.ts';
import { createZeroedFile, syncAncestorFolders, syncFolder, writeFileDurably } from './files.ts';
import { StoredSlotReader } from './stored-slot-reader.ts';
import { lockDataFolder } from './lock.ts';
import { LOG_FOLDER, SYNC_MARK_FILE, logSegmentPath } from './log/commands.ts';
import type { LogDamage } from './log/damage.ts';
import { newSyncMark } from './log/mark.ts';
import type { AppendedLogRecord } from './log/planner.ts';
import type { LogSizes } from './log/position.ts';
import { logChecksumSaltOf } from './log/record.ts';
import type { RecoveredLog } from './log/scan.ts';
import { endOfUsedBytes } from './log/segment-scan.ts';
import { LogDriver, type LogEvents } from './log-driver.ts';
import { LogReader } from './log-reader.ts';
import { type OpenedLog, openLog, listLogSegmentNumbers } from './open-log.ts';
import { SealedSegmentCheck } from './sealed-check.ts';
import { productionLogSizes } from './sizes.ts';
import {
  checkSuperblockIdentity,
  readSuperblock,
  STORAGE_FORMAT,
  type Superblock,
  writeSuperblock,
} from './superblock.ts';

export interface NodeStorageOptions {
  readonly dataDir: string;
  /** The file that records that this node has run, outside `dataDir`. */
  readonly firstStartPath: string;
  readonly identity: Pick<Superblock, 'clusterId' | 'nodeId' | 'memberSlot'>;
  readonly events: LogEvents;
  /** Segments that a snapshot of this slot covers are left to `NodeStorage.sealed`. */
  readonly snapshotSlot?: Slot;
  /** Default: `productionLogSizes`. A log must always be opened with the same segment size. */
  readonly sizes?: LogSizes;
}

/**
 * Opens the data folder, making it at the first start. Throws DataLockedError, DataMismatchError, DataDamagedError, or the
 * system's error (ENOSPC, EACCES, EIO).
 */
export async function openNodeStorage(options: NodeStorageOptions): Promise<NodeStorage> {
  const { dataDir, firstStartPath, events, snapshotSlot = 0, sizes = productionLogSizes } = options;
  await mkdir(dataDir, { recursive: true, mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST' && error.code !== 'ENOTDIR') throw error;
    throw new DataMismatchError(
      `the data directory ${dataDir} cannot be created because that path or a parent is a file (${error.message}). Move the file away, or ` +
        'set another dataDir in the configuration, and start the node again.',
      { cause: error },
    );
  });
  checkDataFolder(dataDir, firstStartPath);
  const lock = lockDataFolder(dataDir);
  try {
    const superblock = await openIdentity(options, sizes);
    const { log, sealed } = await openLog(dataDir, {
      salt: logChecksumSaltOf(superblock.incarnation),
      snapshotSlot,
      ...sizes,
    });
    const { position, index } = log;
    const driver = new LogDriver({ dataDir, events, position, index, ...sizes });
    const files = await EssentialDataFiles.open({ dataDir, firstStartPath, superblock, driver, lock });
    return new NodeStorage({ dataDir, superblock, files, driver, log, sealed });
  } catch (error) {
    lock.release();
    throw error;
  }
}

export class NodeStorage {
  readonly superblock: Superblock;
  readonly recovered: RecoveredPaxosState;
  readonly sealed: SealedSegmentCheck;
  readonly #damagesAtStart: readonly LogDamage[];
  /** Size of the torn tail found at start; it had never been synced. */
  readonly droppedBytes: number;
  /** Number of the last record found at start. */
  readonly foundUpTo: number;
  readonly files: EssentialDataFiles;
  readonly #driver: LogDriver;
  readonly #reader: LogReader;
  /** Reads the log for display. */
  readonly held: StoredSlotReader;
  readonly #index: RecoveredLog['index'];
  #baseSlot: Slot;
  #votedUpTo: number;
  /** The core's sequence numbers. `#lastVote`: its last vote. `#counted`: the last durable record when `votedUpTo` last grew. */
  #lastVote = 0;
  #counted = 0;

  constructor(
    parts: OpenedLog & {
      dataDir: string;
      superblock: Superblock;
      files: EssentialDataFiles;
      driver: LogDriver;
    },
  ) {
    const { promised, decidedUpTo, accepted, faulty, index, position } = parts.log;
    this.superblock = parts.superblock;
    this.recovered = { promised, decidedUpTo, accepted, faulty };
    this.#damagesAtStart = parts.log.damages;
    this.sealed = new SealedSegmentCheck({ ...parts, index });
    this.droppedBytes = parts.log.droppedBytes;
    this.foundUpTo = this.#votedUpTo = position.nextNumber - 1;
    this.files = parts.files;
    this.#driver = parts.driver;
    this.#index = index;
    this.#baseSlot = parts.log.baseSlot;
    const place = { dataDir: parts.dataDir, index, salt: position.salt };
    this.#reader = new LogReader(place);
    this.held = new StoredSlotReader({ ...place, faulty, reach: (slot) => this.sealed.reach(slot) });
  }

  /** Damage to the log found at startup, or by the check after it; empty if there is none. */
  get damages(): readonly LogDamage[] {
    return [...this.sealed.damages, ...this.#damagesAtStart];
  }

  /** Recovery figures for the node's log output. */
  get found() {
    const { promised, decidedUpTo, accepted, faulty } = this.recovered;
    const { droppedBytes } = this;
    return { promised, decidedUpTo, undecided: accepted.length, faulty: faulty.length, droppedBytes };
  }

  get gate(): LogDriver['gate'] {
    return this.#driver.gate;
  }

  get unsyncedRecords(): number {
    return this.#driver.planner.unsyncedRecords;
  }

  /** Number of the log's last record on disk. It grows across restarts, and decreases only if the disk loses data. */
  get syncedUpTo(): number {
    return this.#driver.planner.syncedUpTo;
  }

  /**
   * Like `syncedUpTo`, but it grows only with a promise or an acceptance. Nothing depends on the other records, so a
   * disk that loses only those has broken no promise.
   */
  get votedUpTo(): number {
    const { durableUpTo, syncedUpTo } = this.#driver.planner;
    if (Math.min(this.#lastVote, durableUpTo) > this.#counted)
      [this.#votedUpTo, this.#counted] = [syncedUpTo, durableUpTo];
    return this.#votedUpTo;
  }

  /** Bytes in memory that wait for the disk. */
  get unsyncedBytes(): number {
    return this.#driver.planner.unsyncedBytes;
  }

  /** Size of all segments, preallocated space included. */
  get dataBytes(): number {
    return this.#driver.planner.segments.length * this.#driver.planner.segmentBytes;
  }

  /** According to the log, a snapshot covers everything up to this slot; 0 before the first snapshot. */
  get baseSlot(): Slot {
    return this.#baseSlot;
  }

  /** Entries of lower slots are gone: `readEntries` throws LogTrimmedError for them. */
  get firstSlot(): Slot {
    return this.#index.firstSlot;
  }

  /** About how much of the log lies between the entries of two slots; 0 if one of them is not there. */
  bytesBetween(fromSlot: Slot, toSlot: Slot): number {
    const from = this.#approximateLocation(fromSlot);
    const to = this.#approximateLocation(toSlot);
    if (from === null || to === null) return 0;
    return Math.max(0, (to.segment - from.segment) * this.#driver.planner.segmentBytes + to.offset - from.offset);
  }

  #approximateLocation(slot: Slot) {
    if (slot > this.sealed.upTo || slot < this.firstSlot) return this.#index.find(slot);
    const found = this.#driver.planner.segments.find(({ acceptedUpTo }) => acceptedUpTo >= slot);
    return found === undefined ? null : { segment: found.segment, offset: 0 };
  }

  append(records: readonly AppendedLogRecord[]): void {
    const vote = records.findLast(({ record }) => record.kind !== 'decided');
    this.#lastVote = Math.max(this.#lastVote, vote?.sequence ?? 0);
    this.#driver.append(records);
  }

  /**
   * Writes everything appended as soon as the disk is free. If `isAwaited` is false, `onDurable` may be delayed until
   * the next `awaitPendingWrite`, which saves an event loop iteration.
   */
  flush(isAwaited = true): void {
    this.#driver.flush(isAwaited);
  }

  /**
   * Call this when the event loop is awake anyway. Completed writes are reported before this iteration ends, and
   * pending writes as soon as they complete.
   */
  awaitPendingWrite(): void {
    this.#driver.awaitPendingWrite();
  }

  /** See LogDriver. */
  writingForMs(nowMs: number): number {
    return this.#driver.writingForMs(nowMs);
  }

  /** See LogReader.readEntries. */
  async readEntries(fromSlot: Slot, maxBytes: number, memory?: Buffer): Promise<PaxosEntry[]> {
    if (fromSlot >= this.firstSlot && fromSlot <= this.sealed.upTo) await this.sealed.run();
    return this.#reader.readEntries(fromSlot, maxBytes, memory);
  }

  /**
   * Removes whole segments whose entries all precede the last `retainedSlots` slots of the snapshot. The snapshot of
   * `snapshotSlot` must be durable. Resolves when the log on disk records the trim; the files are deleted soon
   * afterwards. Throws LogClosedError if the log is closed first.
   */
  async trimBelow(snapshotSlot: Slot, retainedSlots: number): Promise<void> {
    this.#driver.planner.trim({ snapshotSlot, keepFrom: Math.max(1, snapshotSlot + 1 - retainedSlots) });
    await this.#baseDurable(snapshotSlot);
  }

  /** A durable snapshot from a peer covers everything up to `slot`, whatever the log lacks below. Resolves when the log says so; see `trimBelow`. */
  async installSnapshot(slot: Slot): Promise<void> {
    this.#driver.planner.installSnapshot(slot);
    await this.#baseDurable(slot);
  }

  /** Resolves when the log on disk records this slot as decided. Throws LogClosedError if the log is closed first. */
  untilDecided(slot: Slot): Promise<void> {
    return this.#driver.until(() => this.#index.decidedUpTo >= slot);
  }

  /** Begins a log that needs none of the present files, with these accepted entries. Returns its first segment. */
  startNewLog(entries: readonly PaxosEntry[]): number {
    const segment = this.#driver.planner.startNewLog();
    this.files.forget();
    // Sequence 0 marks these records as copies: the core numbered them when it first made them.
    this.append(entries.map((entry) => ({ sequence: 0, record: { kind: 'accepted', entry } })));
    this.flush();
    return segment;
  }

  /**
   * Resolves when the old log is gone. The snapshot of `slot` must be durable, and `startNewLog` must have been given all
   * later entries.
   */
  async dropOldLog({ segment, slot }: { readonly segment: number; readonly slot: Slot }): Promise<void> {
    const { planner } = this.#driver;
    planner.dropBefore(segment, slot);
    await this.#driver.until(() => planner.hasDropped(segment));
    await this.#baseDurable(slot);
  }

  async #baseDurable(slot: Slot): Promise<void> {
    await this.#driver.until(() => this.#driver.planner.durableBase >= slot);
    this.#baseSlot = Math.max(this.#baseSlot, slot);
  }

  async close(): Promise<void> {
    await Promise.all([this.#driver.close(), this.sealed.close()]);
    await Promise.all([this.#reader.close(), this.held.close()]);
    await this.files.close();
  }
}

/**
 * Returns the folder's superblock. A folder without one is initialized for this node, provided that nothing was ever
 * logged there.
 */
async function openIdentity(
  { dataDir, firstStartPath, identity }: NodeStorageOptions,
  sizes: LogSizes,
): Promise<Superblock> {
  const path = join(dataDir, 'superblock');
  const logDir = join(dataDir, LOG_FOLDER);
  const found = await readSuperblock(path);
  if (found !== null) checkSuperblockIdentity(path, found, identity);
  const firstStart = await readFirstStartRecord(firstStartPath);
  if (firstStart !== null) checkFirstStartRecord(firstStart, dataDir, found);
  if (found !== null) {
    if (firstStart !== null) return found;
    // The first start ended before its record was written, and perhaps before the superblock's name was durable.
    await syncFolder(dataDir);
    await writeFirstStartRecord(firstStartPath, found);
    return found;
  }
  await syncAncestorFolders(dataDir);
  await mkdir(logDir, { recursive: true, mode: 0o700 });
  await discardUnfinishedStart(dataDir);
  const incarnation = randomBytes(8).toString('hex');
  await createZeroedFile(join(dataDir, logSegmentPath(1)), sizes.segmentBytes);
  await writeFileDurably(join(dataDir, SYNC_MARK_FILE), Buffer.from(newSyncMark(logChecksumSaltOf(incarnation))));
  const superblock: Superblock = {
    formatVersion: STORAGE_FORMAT,
    ...identity,
    incarnation,
    createdAtUnixMs: Date.now(),
  };
  await writeSuperblock(path, superblock);
  await writeFirstStartRecord(firstStartPath, superblock);
  return superblock;
}

/**
 * A first start that was cut off before the superblock leaves a log without records. A log with records cannot come
 * from a first start.
 */
async function discardUnfinishedStart(dataDir: string): Promise<void> {
  const logDir = join(dataDir, LOG_FOLDER);
  for (const segment of await listLogSegmentNumbers(dataDir))
    if (endOfUsedBytes(await readFile(join(dataDir, logSegmentPath(segment))), 0) > 0)
      throw new DataDamagedError(
        `${logDir} has records but the superblock is gone; this node must not vote. Replace it: ${REPLACE_NODE_NOTE}.`,
      );
  for (const segment of await listLogSegmentNumbers(dataDir)) await rm(join(dataDir, logSegmentPath(segment)));
}
