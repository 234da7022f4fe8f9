/**
 * Clients write as soon as a restored or recovered cluster serves, which is seconds before it takes its first backup. A
 * point-in-time restore needs a backup from before those writes, so each node holds the state that it has started from.
 */
import type { SnapshotSource } from '../../server/api/backend/backend.ts';

/** The held state keeps compacted history in memory. This covers the waits of all nodes for the first backup. */
const HOLD_MS = 180_000;

export type BackupSource = SnapshotSource & { readonly checksum: number };

export class HeldSeed {
  #source: BackupSource | null;
  readonly #writtenAtUnixMs: (revision: number) => number | null;

  /** `writtenAtUnixMs` returns null for a revision that is not in the history, or has no time. */
  constructor(source: BackupSource, writtenAtUnixMs: (revision: number) => number | null) {
    this.#source = source;
    this.#writtenAtUnixMs = writtenAtUnixMs;
    setTimeout(() => this.release(), HOLD_MS).unref();
  }

  /**
   * Hands the state over, with the last moment at which it was current. That may be long ago, if this node has started
   * late. null: it was released, or no later write is known.
   */
  take(): { readonly source: BackupSource; readonly untilUnixMs: number } | null {
    const source = this.#source;
    const firstWriteUnixMs = source && this.#writtenAtUnixMs(source.revision + 1);
    if (source === null || firstWriteUnixMs === null) return null;
    this.#source = null;
    return { source, untilUnixMs: firstWriteUnixMs - 1 };
  }

  release(): void {
    this.#source?.close();
    this.#source = null;
  }
}
