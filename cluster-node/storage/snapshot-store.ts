/**
 * The snapshots of a node, in `snapshots/` below its data folder:
 *
 *   <slot>.snapshot              whole, durable; the newest two are kept
 *   writing.tmp                  one that is being taken; of no use after a restart
 *   <slot>-<sha256>.incoming     one that is being fetched from a peer
 *
 * None of it is a vote: a snapshot that cannot be written or is damaged costs a longer log or a fetch from a peer, never
 * the node. Writing is slow on purpose and synced as it goes, so that the log's own syncs never queue behind it.
 */
import { mkdir, open, readdir, rm, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { DataDamagedError, SnapshotFailedError } from './errors.ts';
import { readFully, renameDurably, syncFolder, writeFully } from './files.ts';
import {
  type BuildFromSnapshot,
  type SnapshotBuildResult,
  buildFromSnapshotFile,
  readSnapshotFile,
  SnapshotEncoder,
  type SnapshotHeader,
  type SnapshotInfo,
  verifySnapshotFile,
} from './snapshot-file.ts';
import { IncomingSnapshot, LOG_NEEDS_ROOM_MESSAGE, type OfferedSnapshot } from './snapshot-incoming.ts';
import { productionLogSizes } from './sizes.ts';
import { WriteThrottle } from './write-pace.ts';

export const SNAPSHOT_FOLDER = 'snapshots';
const KEPT = 2;
const SLOT_DIGITS = 16;
const TEMPORARY = 'writing.tmp';
const DEFAULT_BYTES_PER_SECOND = 64 * 1024 * 1024;
/** At most this many unsynced bytes stay in the page cache. */
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;
/** Size limit of one read for a peer. */
export const MAX_SNAPSHOT_READ_BYTES = 1024 * 1024;

export interface SnapshotStoreOptions {
  readonly dataDir: string;
  readonly clusterId: string;
  /** Maximum rate at which a snapshot is written. */
  readonly bytesPerSecond?: number;
  /** Bytes that must stay free for the log when a snapshot is fetched; two segments when left out. */
  readonly reservedBytes?: number;
  /** A part of a snapshot was synced to the disk. */
  readonly onSynced?: (tookMs: number) => void;
}

export interface SnapshotToWrite extends Omit<SnapshotHeader, 'clusterId'> {
  /** The machine's stream; abandoned if writing fails. One chunk is requested per event loop iteration. */
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /** Gives up at once unless this many bytes fit beside the log, so that repeated attempts do not fill the disk. */
  readonly neededBytes?: number;
  /** Aborts the attempt. */
  readonly signal?: AbortSignal | undefined;
}

/** The snapshot that a restart can begin from. */
export interface LatestSnapshot {
  readonly snapshot: SnapshotInfo | null;
  /** Newer snapshots that fail their check; they are kept until a new snapshot is written. */
  readonly damaged: readonly DataDamagedError[];
}

/** Reads a file by offset. It keeps working if the snapshot is superseded meanwhile. */
export interface SnapshotReader extends OfferedSnapshot {
  /** At most 1 MiB; fewer than asked for at the end of the file. The bytes are valid until the next call. */
  read(offset: number, maxBytes: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** Makes the folder, and removes what a crash left of a snapshot that was being taken. */
export async function openSnapshotStore(options: SnapshotStoreOptions): Promise<SnapshotStore> {
  const folder = join(options.dataDir, SNAPSHOT_FOLDER);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await rm(join(folder, TEMPORARY), { force: true });
  await syncFolder(options.dataDir);
  // A killed process may have renamed a snapshot without syncing the name, and this process may trim the log up to it.
  await syncFolder(folder);
  return new SnapshotStore(folder, options);
}

/** Reads only the files' names; 0 if there is none, or the folder cannot be read. */
export async function newestSnapshotSlot(dataDir: string): Promise<Slot> {
  const names = await readdir(join(dataDir, SNAPSHOT_FOLDER)).catch(() => []);
  return Math.max(0, ...names.map((name) => snapshotSlotOf(name) ?? 0));
}

/** For a start that ran out of space: deletes partly fetched snapshots, so that the next start has room. */
export function deletePartialSnapshots(dataDir: string): Promise<void> {
  return dropIncoming(join(dataDir, SNAPSHOT_FOLDER));
}

async function dropIncoming(folder: string, isBlocking: (name: string) => boolean = () => true): Promise<void> {
  for (const name of await readdir(folder))
    if (name.endsWith('.incoming') && isBlocking(name)) await rm(join(folder, name), { force: true });
}

export class SnapshotStore {
  readonly #folder: string;
  readonly #clusterId: string;
  readonly #bytesPerSecond: number;
  readonly #reservedBytes: number;
  readonly #onSynced: SnapshotStoreOptions['onSynced'];
  /** Snapshots that were fully read or written since the process started. */
  readonly #checked = new Map<Slot, SnapshotInfo | DataDamagedError>();
  #isWriting = false;
  #incoming: IncomingSnapshot | null = null;

  constructor(folder: string, options: SnapshotStoreOptions) {
    this.#folder = folder;
    this.#clusterId = options.clusterId;
    this.#onSynced = options.onSynced;
    this.#bytesPerSecond = options.bytesPerSecond ?? DEFAULT_BYTES_PER_SECOND;
    this.#reservedBytes = options.reservedBytes ?? 2 * productionLogSizes.segmentBytes;
  }

  /** Slots of all snapshot files, newest first; the files may be damaged. */
  async slots(): Promise<Slot[]> {
    const names = await readdir(this.#folder);
    return names.flatMap((name) => snapshotSlotOf(name) ?? []).sort((left, right) => right - left);
  }

  /** Size of the newest file. null: there is none. */
  async newestBytes(): Promise<number | null> {
    const [slot = 0] = await this.slots();
    return (await stat(this.pathOf(slot)).catch(() => null))?.size ?? null;
  }

  /** How long a snapshot of this size takes at the full rate. */
  writingTimeMs(bytes: number): number {
    return (bytes * 1000) / this.#bytesPerSecond;
  }

  /**
   * Writes a snapshot durably and removes all but the newest two. Throws SnapshotFailedError, whose cause is the system's
   * error (see `isNoSpaceError`) or the signal's reason; nothing is left of the attempt then.
   */
  async write(wanted: SnapshotToWrite): Promise<SnapshotInfo> {
    const { slot, configuration, neededBytes, signal } = wanted;
    if (this.#isWriting) throw new SnapshotFailedError('another snapshot is being written');
    this.#isWriting = true;
    const temporary = join(this.#folder, TEMPORARY);
    try {
      signal?.throwIfAborted();
      if (neededBytes !== undefined && (await this.#freeBytes()) < neededBytes + this.#reservedBytes)
        throw Object.assign(new Error('ENOSPC: no space left beside the log'), { code: 'ENOSPC' });
      const encoder = new SnapshotEncoder({ clusterId: this.#clusterId, slot, configuration });
      const info = await this.#fill(temporary, encoder, wanted);
      await renameDurably(temporary, this.pathOf(slot));
      await this.#keep(info);
      return info;
    } catch (cause) {
      await rm(temporary, { force: true }).catch(() => undefined);
      const text = `the snapshot of slot ${slot} cannot be written to ${this.#folder}`;
      throw new SnapshotFailedError(text, { cause });
    } finally {
      this.#isWriting = false;
    }
  }

  /** The newest snapshot that passes its check. Each file is read once per process run. */
  async latest(): Promise<LatestSnapshot> {
    const damaged: DataDamagedError[] = [];
    for (const slot of await this.slots()) {
      const checked = await this.#check(slot);
      if (!(checked instanceof DataDamagedError)) return { snapshot: checked, damaged };
      damaged.push(checked);
    }
    return { snapshot: null, damaged };
  }

  /**
   * Runs `build` on the newest snapshot that is intact and that it can read, in one pass through the file; null if
   * there is none. `onDamaged` is called for each newer one that cannot be used. Throws the system's errors.
   * `build` must check the stream's own CRC; `reverify` does the rest.
   */
  async load<T>(build: BuildFromSnapshot<T>, onDamaged: (error: DataDamagedError) => void): Promise<T | null> {
    for (const slot of await this.slots()) {
      const known = this.#checked.get(slot);
      const outcome = known instanceof DataDamagedError ? known : await this.#build(slot, build);
      if (!(outcome instanceof DataDamagedError)) return outcome;
      this.#checked.set(slot, outcome);
      onDamaged(outcome);
    }
    return null;
  }

  /** Removes every snapshot of a later slot: their contents are in doubt. */
  async dropAbove(slot: Slot): Promise<void> {
    for (const each of await this.slots()) {
      if (each <= slot) continue;
      await rm(this.pathOf(each), { force: true });
      this.#checked.delete(each);
    }
    await syncFolder(this.#folder);
  }

  /** The machine's stream of a snapshot. Throws DataDamagedError, possibly only at the very end. */
  read(slot: Slot): AsyncIterable<Uint8Array> {
    return readSnapshotFile(this.pathOf(slot));
  }

  async #build<T>(slot: Slot, build: BuildFromSnapshot<T>): Promise<T | DataDamagedError> {
    const path = this.pathOf(slot);
    try {
      const { info, built } = await buildFromSnapshotFile(
        path,
        (stream, whole) => build(stream, () => this.#requireMatching(path, slot, whole())),
        { skipsContent: true },
      );
      this.#checked.set(slot, this.#requireMatching(path, slot, info));
      return built;
    } catch (error) {
      if (error instanceof DataDamagedError) return error;
      throw error;
    }
  }

  /** Opens a snapshot to send to a peer; null if this slot has no intact snapshot. */
  async openForReading(slot: Slot): Promise<SnapshotReader | null> {
    const slots = await this.slots();
    const checked = slots.includes(slot) ? await this.#check(slot) : null;
    if (checked === null || checked instanceof DataDamagedError) return null;
    const handle = await open(this.pathOf(slot), 'r');
    const { sha256, fileBytes } = checked;
    const memory = Buffer.allocUnsafeSlow(MAX_SNAPSHOT_READ_BYTES);
    return {
      slot,
      sha256,
      fileBytes,
      read: async (offset, maxBytes) => {
        const bytes = memory.subarray(0, maxBytes);
        return bytes.subarray(0, await readFully(handle, bytes, offset));
      },
      close: () => handle.close(),
    };
  }

  /** Slot of the partly fetched snapshot; 0 if there is none. */
  async partlyFetchedSlot(): Promise<Slot> {
    const begun = (await readdir(this.#folder)).find((name) => name.endsWith('.incoming'));
    return Number(begun?.slice(0, SLOT_DIGITS) ?? 0);
  }

  /**
   * Starts or resumes fetching the snapshot that a peer offers, and removes any other partly fetched one. If the disk
   * has no room for it beside the log, this deletes the partial file and throws SnapshotFailedError.
   */
  async receive(offered: OfferedSnapshot): Promise<IncomingSnapshot> {
    const { slot, sha256, fileBytes } = offered;
    if (!/^[0-9a-f]{64}$/.test(sha256)) throw new RangeError(`${sha256} is not a SHA-256`);
    const name = `${slotName(slot)}-${sha256}.incoming`;
    await dropIncoming(this.#folder, (other) => other !== name);
    const paths = { partial: join(this.#folder, name), final: this.pathOf(slot) };
    const incoming = await IncomingSnapshot.open(offered, paths, this.#clusterId);
    // Set before the next `await`: the log may need the space meanwhile.
    this.#incoming = incoming;
    const free = await this.#freeBytes();
    const needed = fileBytes - incoming.offset + this.#reservedBytes;
    if (free < needed) {
      await incoming.abandon(LOG_NEEDS_ROOM_MESSAGE);
      throw new SnapshotFailedError(
        `the snapshot of slot ${slot} needs ${needed} bytes in addition to the log, and ${this.#folder} has ${free}; free some space`,
      );
    }
    return incoming;
  }

  /** Frees space for the log by deleting any partly fetched snapshot, even during the fetch. */
  async makeRoom(): Promise<void> {
    await this.#incoming?.abandon(LOG_NEEDS_ROOM_MESSAGE);
    await dropIncoming(this.#folder);
  }

  /** Adds a fetched snapshot to this node's snapshots; see IncomingSnapshot.finish. */
  async accept<T>(
    incoming: IncomingSnapshot,
    building: Promise<SnapshotBuildResult<T>>,
  ): Promise<SnapshotBuildResult<T>> {
    const finished = await incoming.finish(building).finally(() => {
      if (this.#incoming === incoming) this.#incoming = null;
    });
    await this.#keep(finished.info);
    return finished;
  }

  async #freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.#folder);
    return bavail * bsize;
  }

  async #fill(path: string, encoder: SnapshotEncoder, { chunks, signal }: SnapshotToWrite): Promise<SnapshotInfo> {
    const handle = await open(path, 'w', 0o600);
    try {
      const pace = new WriteThrottle(this.#bytesPerSecond, signal);
      let offset = 0;
      let syncedTo = 0;
      const write = async (bytes: Buffer) => {
        await writeFully(handle, bytes, offset);
        offset += bytes.length;
        if (offset - syncedTo >= SYNC_EVERY_BYTES) {
          await this.#timed(handle.datasync());
          syncedTo = offset;
        }
        await pace.afterWrite(bytes.length);
        signal?.throwIfAborted();
      };
      await write(encoder.start());
      for await (const chunk of chunks) {
        await nextTurn(undefined, { signal });
        for (const ready of encoder.add(chunk)) await write(ready);
      }
      const { bytes, info } = encoder.finish();
      await write(bytes);
      await this.#timed(handle.sync());
      return info;
    } finally {
      await handle.close();
    }
  }

  async #timed(sync: Promise<void>): Promise<void> {
    const startedAtMs = performance.now();
    await sync;
    this.#onSynced?.(performance.now() - startedAtMs);
  }

  async #check(slot: Slot): Promise<SnapshotInfo | DataDamagedError> {
    return this.#checked.get(slot) ?? this.reverify(slot);
  }

  /** Verifies the whole file. A damaged snapshot is no longer sent to peers. Throws the system's errors. */
  async reverify(slot: Slot): Promise<SnapshotInfo | DataDamagedError> {
    const path = this.pathOf(slot);
    const checked = await verifySnapshotFile(path)
      .then((info) => this.#requireMatching(path, slot, info))
      .catch((error: unknown) => {
        if (error instanceof DataDamagedError) return error;
        throw error;
      });
    this.#checked.set(slot, checked);
    return checked;
  }

  #requireMatching(path: string, slot: Slot, info: SnapshotInfo): SnapshotInfo {
    if (info.slot === slot && info.clusterId === this.#clusterId) return info;
    throw new DataDamagedError(`${path} holds slot ${info.slot} of the cluster ${info.clusterId}`);
  }

  /** Keeps the newest two intact snapshots and partial fetches newer than `info`, and removes the rest. */
  async #keep(info: SnapshotInfo): Promise<void> {
    this.#checked.set(info.slot, info);
    const incoming = this.#incoming;
    if (incoming !== null && incoming.offered.slot <= info.slot) {
      this.#incoming = null;
      await incoming.abandon(`a snapshot of slot ${info.slot} is here`);
    }
    await dropIncoming(this.#folder, (name) => name < slotName(info.slot + 1));
    const slots = await this.slots();
    const good = slots.filter((slot) => !(this.#checked.get(slot) instanceof DataDamagedError));
    for (const slot of slots) {
      if (good.slice(0, KEPT).includes(slot) || slot === info.slot) continue;
      await rm(this.pathOf(slot), { force: true });
      this.#checked.delete(slot);
    }
  }

  pathOf(slot: Slot): string {
    return join(this.#folder, `${slotName(slot)}.snapshot`);
  }
}

/** The slot of a file in `snapshots/`; null if it is not a complete snapshot. */
export function snapshotSlotOf(fileName: string): Slot | null {
  const digits = /^(\d{16})\.snapshot$/.exec(fileName)?.[1];
  // Reject a number beyond the safe integers: a node never writes one, and it would not convert back to the same name.
  return Number.isSafeInteger(Number(digits)) ? Number(digits) : null;
}

function slotName(slot: Slot): string {
  return String(slot).padStart(SLOT_DIGITS, '0');
}
