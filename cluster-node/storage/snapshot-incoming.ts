/** A snapshot that is being fetched from a peer. Its file survives a restart, so the fetch resumes where it stopped. */
import { type FileHandle, open, rm } from 'node:fs/promises';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { DataDamagedError, isNoSpaceError, SnapshotFailedError } from './errors.ts';
import { renameDurably, writeFully } from './files.ts';
import { type BuildFromSnapshot, type SnapshotBuildResult, buildFromSnapshotFile } from './snapshot-file.ts';

/** The snapshot that a peer offers. */
export interface OfferedSnapshot {
  readonly slot: Slot;
  /** 64 hex digits, as in SnapshotInfo. */
  readonly sha256: string;
  readonly fileBytes: number;
}

/** Unsynced data stays in the page cache, where too much of it could delay the log's sync. */
const SYNC_EVERY_BYTES = 4 * 1024 * 1024;

export const LOG_NEEDS_ROOM_MESSAGE = 'the log needs the disk space; free some space';

export class IncomingSnapshot {
  readonly offered: OfferedSnapshot;
  readonly #partial: string;
  readonly #final: string;
  readonly #clusterId: string;
  readonly #handle: FileHandle;
  #offset: number;
  #unsyncedBytes = 0;
  /** The latest sync, which runs while the next bytes arrive. */
  #syncing: Promise<void> = Promise.resolve();
  #givenUpBecause: string | null = null;
  #isClosed = false;
  /** Resolves when the file grows or is closed. */
  #change = Promise.withResolvers<void>();

  private constructor(parts: {
    offered: OfferedSnapshot;
    paths: { partial: string; final: string };
    clusterId: string;
    handle: FileHandle;
    offset: number;
  }) {
    this.offered = parts.offered;
    this.#partial = parts.paths.partial;
    this.#final = parts.paths.final;
    this.#clusterId = parts.clusterId;
    this.#handle = parts.handle;
    this.#offset = parts.offset;
  }

  static async open(
    offered: OfferedSnapshot,
    paths: { partial: string; final: string },
    clusterId: string,
  ): Promise<IncomingSnapshot> {
    const handle = await open(paths.partial, 'a+', 0o600);
    let { size: offset } = await handle.stat();
    if (offset > offered.fileBytes) {
      await handle.truncate(0);
      offset = 0;
    }
    return new IncomingSnapshot({ offered, paths, clusterId, handle, offset });
  }

  /** How many bytes of the file are here: ask the peer for what follows. */
  get offset(): number {
    return this.#offset;
  }

  get isComplete(): boolean {
    return this.#offset === this.offered.fileBytes;
  }

  /**
   * Appends bytes of the peer's file. Returns false for a wrong `offset` or for more bytes than were offered. One call
   * at a time. Throws SnapshotFailedError if the write fails. The partial file is then kept, unless the disk is full:
   * the log needs the space.
   */
  async append(offset: number, parts: readonly Uint8Array[]): Promise<boolean> {
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    if (offset !== this.#offset || offset + bytes > this.offered.fileBytes) return false;
    try {
      const { bytesWritten } = await this.#handle.writev(parts, offset);
      if (bytesWritten < bytes)
        await writeFully(this.#handle, Buffer.concat(parts).subarray(bytesWritten), offset + bytesWritten);
      this.#unsyncedBytes += bytes;
      if (this.#unsyncedBytes >= SYNC_EVERY_BYTES) {
        await this.#syncing;
        this.#syncing = this.#handle.datasync();
        // A failure surfaces at the next sync.
        this.#syncing.catch(() => undefined);
        this.#unsyncedBytes = 0;
      }
    } catch (cause) {
      if (this.#givenUpBecause === null && isNoSpaceError(cause)) await this.abandon(LOG_NEEDS_ROOM_MESSAGE);
      // Undo a partial write, since the file is append-only.
      else await this.#handle.truncate(offset).catch(() => undefined);
      const text = `a snapshot from a peer cannot be written to ${this.#partial}, ${this.#availability()}`;
      throw new SnapshotFailedError(text, { cause });
    }
    this.#offset += bytes;
    this.#change.resolve();
    this.#change = Promise.withResolvers();
    return true;
  }

  /** Verifies the snapshot and builds from it while its bytes arrive. Pass the result to `finish`. */
  follow<T>(build: BuildFromSnapshot<T>): Promise<SnapshotBuildResult<T>> {
    const arrived = async (bytes: number) => {
      while (this.#offset < bytes && !this.isComplete && !this.#isClosed) await this.#change.promise;
      if (this.#isClosed) throw new Error('the transfer has ended');
    };
    const building = buildFromSnapshotFile(this.#partial, build, { arrived });
    // Nobody awaits the build if the transfer is interrupted.
    building.catch(() => undefined);
    return building;
  }

  /**
   * Waits for `follow`, and durably makes the file a snapshot of this node. Throws DataDamagedError and
   * removes the file if it is not what was offered or cannot be built; throws SnapshotFailedError on a disk error. Either
   * way this object cannot be used again.
   */
  async finish<T>(building: Promise<SnapshotBuildResult<T>>): Promise<SnapshotBuildResult<T>> {
    let isSynced = false;
    try {
      await this.#syncing;
      await this.#handle.sync();
      isSynced = true;
      await this.#handle.close();
      const { info, built } = await building;
      const { slot, sha256, fileBytes } = this.offered;
      if (info.slot !== slot || info.sha256 !== sha256 || info.fileBytes !== fileBytes)
        throw new DataDamagedError(
          `the snapshot in ${this.#partial} is not the one that was offered at slot ${slot}; it is removed and fetched again`,
        );
      if (info.clusterId !== this.#clusterId)
        throw new DataDamagedError(
          `the fetched snapshot belongs to the cluster ${info.clusterId}, not to ${this.#clusterId}; replace the node that sent it`,
        );
      await renameDurably(this.#partial, this.#final);
      return { info, built };
    } catch (cause) {
      await this.#end().catch(() => undefined);
      const isGivenUp = this.#givenUpBecause !== null;
      // Also delete the file after a failed sync: the next sync would succeed, and the check would read from the page cache
      // bytes that the disk lacks.
      if (!isGivenUp && (!isSynced || cause instanceof DataDamagedError || isNoSpaceError(cause)))
        await rm(this.#partial, { force: true });
      if (!isGivenUp && cause instanceof DataDamagedError) throw cause;
      const text = `the snapshot in ${this.#partial} cannot be finished, ${this.#availability()}`;
      throw new SnapshotFailedError(text, { cause });
    }
  }

  /** Deletes the partial file to free its space. Later calls fail with this reason. */
  async abandon(because: string): Promise<void> {
    this.#givenUpBecause = because;
    await this.#end().catch(() => undefined);
    await rm(this.#partial, { force: true });
  }

  #end(): Promise<void> {
    this.#isClosed = true;
    this.#change.resolve();
    return this.#handle.close();
  }

  #availability(): string {
    return this.#givenUpBecause === null ? 'and is fetched again later' : `because ${this.#givenUpBecause}`;
  }

  /** Closes the partial file and keeps it for a retry, unless a sync has failed: the kernel reports that only once. */
  async close(): Promise<void> {
    await this.#end();
    await this.#syncing.catch(() => rm(this.#partial, { force: true }));
  }
}
