/**
 * Notices that a file is no longer what the node wrote. A write to an open file succeeds after its name was deleted, and
 * a closed file is read only at the next start, so without this nothing would fail until it is too late.
 */
import type { Stats } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { isNotFoundError } from './errors.ts';
import { readFully } from './files.ts';

/** How many bytes of a write are read back: a record's header, which has a checksum and so is never all zeros. */
const WITNESS_BYTES = 64;

export interface WatchedFile {
  readonly path: string;
  /** The size that the file had when it was written, if known. */
  readonly sizeBytes?: number;
  /** The node may still write to the file, so its modification time is ignored. */
  readonly isInUse?: boolean;
}

export interface LostFile {
  readonly path: string;
  readonly how: 'gone' | 'replaced' | 'changed';
}

/** Where a durable write began. */
export interface WriteLocation {
  readonly path: string;
  readonly offset: number;
}

interface Sighting {
  /** null: the file was missing at the start. */
  readonly stats: Stats | null;
  readonly isInUse: boolean;
}

export class LostFileMonitor {
  #seen = new Map<string, Sighting>();
  #witness: (WriteLocation & { readonly bytes: Buffer }) | null = null;

  /** Takes the files' current state as the baseline, even if missing: startup has handled earlier losses. */
  async accept(files: readonly WatchedFile[]): Promise<void> {
    for (const { path, isInUse = false } of files) this.#seen.set(path, { stats: await statOrNull(path), isInUse });
  }

  /** Discards the baseline after the node has rewritten its files. */
  forget(): void {
    this.#seen.clear();
    this.#witness = null;
  }

  /** One file at a time, so that a disk that hangs holds one thread of the pool. Throws the system's error. */
  async lost(files: readonly WatchedFile[]): Promise<LostFile[]> {
    const seen = new Map<string, Sighting>();
    const lost: LostFile[] = [];
    for (const file of files) {
      const { path, isInUse = false } = file;
      const before = this.#seen.get(path);
      const stats = await statOrNull(path).catch(unlessOutOfReach);
      const how = lossOf(file, before, stats);
      if (how !== null) lost.push({ path, how });
      const kept = how === null ? { stats, isInUse } : before;
      if (kept !== undefined) seen.set(path, kept);
    }
    this.#seen = seen;
    return lost;
  }

  /**
   * Detects an older copy written over a file in use, which leaves the inode and size unchanged. It reads back the
   * newest write, and the write that was newest at the previous call. Throws the system's error.
   */
  async findOverwritten(newest: WriteLocation): Promise<LostFile[]> {
    const before = this.#witness;
    if (before !== null && !before.bytes.equals(await bytesAt(before))) {
      this.#witness = null;
      return [{ path: before.path, how: 'changed' }];
    }
    const isSamePlace = before?.path === newest.path && before.offset === newest.offset;
    const bytes = isSamePlace ? before.bytes : await bytesAt(newest);
    this.#witness = { ...newest, bytes };
    return bytes.some((byte) => byte !== 0) ? [] : [{ path: newest.path, how: 'changed' }];
  }
}

/** Inaccessible files count as missing: if a user has replaced their folder, the next start cannot find them. */
function unlessOutOfReach(error: NodeJS.ErrnoException): null {
  if (error.code === 'EACCES' || error.code === 'ESTALE') return null;
  throw error;
}

function lossOf(file: WatchedFile, before: Sighting | undefined, now: Stats | null): LostFile['how'] | null {
  if (before?.stats === null) return null;
  if (now === null) return 'gone';
  if (before === undefined) return now.size === (file.sizeBytes ?? now.size) ? null : 'changed';
  if (now.ino !== before.stats.ino) return 'replaced';
  const isTouched = !before.isInUse && now.mtimeMs !== before.stats.mtimeMs;
  return isTouched || now.size !== before.stats.size ? 'changed' : null;
}

/** null: there is no such file. */
export function statOrNull(path: string): Promise<Stats | null> {
  return stat(path).catch((error: unknown) => {
    if (isNotFoundError(error)) return null;
    throw error;
  });
}

/** Zeros where the file is missing or too short. */
async function bytesAt({ path, offset }: WriteLocation): Promise<Buffer> {
  const bytes = Buffer.alloc(WITNESS_BYTES);
  try {
    const handle = await open(path, 'r');
    await readFully(handle, bytes, offset).finally(() => handle.close());
  } catch (error) {
    if (!isNotFoundError(error)) throw error;
  }
  return bytes;
}
