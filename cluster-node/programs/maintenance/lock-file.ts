/** The maintenance lock that this node has granted, and the locks known to have ended. Both survive a restart. */
import * as z from 'zod';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { describeSystemError, systemErrorOf } from '../../shared/contract/common/system-error.ts';
import { type MaintenanceLock, maintenanceLockSchema } from '../../shared/contract/services/maintenance.ts';

export interface MaintenanceLockFileDeps {
  /** What `write` was last given. */
  readonly kept: string | null;
  readonly write: (text: string) => Promise<void>;
  readonly isMember: (nodeId: string) => boolean;
  readonly monotonicMs: () => number;
  readonly unixMs: () => number;
}

const noteSchema = z.object({
  atUnixMs: z.number(),
  turn: maintenanceLockSchema.nullable(),
  ended: z.array(z.string()),
});
const MAX_ENDED = 256;

export class MaintenanceLockFile {
  readonly #deps: MaintenanceLockFileDeps;
  #granted: (Omit<MaintenanceLock, 'remainingMs'> & { readonly untilMs: number }) | null = null;
  #ended: readonly string[];
  #written = Promise.resolve(true);
  /** Why the last write failed, in words that follow the node's name. null: it succeeded. */
  writeFailure: string | null = null;

  constructor(deps: MaintenanceLockFileDeps) {
    this.#deps = deps;
    // A node whose lock file is damaged learns of the lock from its peers.
    const note = tryParseJson(noteSchema, deps.kept);
    this.#ended = note?.ended ?? [];
    // The clock may have been set back since the file was written.
    if (note?.turn) this.#hold(note.turn, note.turn.remainingMs - Math.max(0, deps.unixMs() - note.atUnixMs));
  }

  get turn(): MaintenanceLock | null {
    if (this.#granted === null) return null;
    const { untilMs, ...lock } = this.#granted;
    const remainingMs = Math.round(untilMs - this.#deps.monotonicMs());
    return remainingMs > 0 && this.#deps.isMember(lock.nodeId) ? { ...lock, remainingMs } : null;
  }

  hasEnded(lockId: string): boolean {
    return this.#ended.includes(lockId);
  }

  /** True once the grant is on disk. It lasts at least as long as a lock that it replaces. */
  async grant(wanted: MaintenanceLock, replaces: readonly string[] = []): Promise<boolean> {
    const held = this.turn ?? wanted;
    if (![wanted.turnId, ...replaces].includes(held.turnId) || this.hasEnded(wanted.turnId)) return false;
    this.#hold(wanted, Math.max(wanted.remainingMs, held.remainingMs));
    return this.write();
  }

  async end(lockId: string): Promise<void> {
    if (this.hasEnded(lockId)) return;
    this.#ended = [...this.#ended, lockId].slice(-MAX_ENDED);
    if (this.#granted?.turnId === lockId) this.#granted = null;
    await this.write();
  }

  #hold({ turnId, nodeId, isStop }: MaintenanceLock, forMs: number): void {
    this.#granted = { turnId, nodeId, ...(isStop && { isStop }), untilMs: this.#deps.monotonicMs() + forMs };
  }

  /** False if the write failed. */
  write(): Promise<boolean> {
    const { write, unixMs } = this.#deps;
    this.#written = this.#written
      .then(() => write(JSON.stringify({ atUnixMs: unixMs(), turn: this.turn, ended: this.#ended })))
      .then(() => null, describeWriteFailure)
      .then((failure) => (this.writeFailure = failure) === null);
    return this.#written;
  }
}

export function describeWriteFailure(error: unknown): string {
  const cause = systemErrorOf(error);
  const why = ['ENOSPC', 'EDQUOT'].includes(cause?.code ?? '') ? ', because the disk with its own files is full' : '';
  return `cannot store the maintenance lock${why} (${cause ? describeSystemError(cause) : String(error)})`;
}
