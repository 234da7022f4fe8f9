/**
 * Keeps a node's state durable when something else deletes or replaces its files. Everything that the files held is in
 * memory too, so the node stops acknowledging, writes them again, and goes on. If a segment or the snapshot is among
 * them, that takes a snapshot and a new log.
 */
import { relative } from 'node:path';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PaxosEntry } from '../../shared/contract/cluster/peer.ts';
import type { LostFile } from '../../storage/file-monitor.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { ReplicatedState, SnapshotManager } from './snapshots.ts';
import { isPermissionDenied, systemErrorOf, describeSystemError } from '../../shared/contract/common/system-error.ts';
import { systemErrorLineOf } from '../../shared/contract/common/last-error.ts';

/** Long enough for a console or a scraper to see it. */
const NOTICE_MS = 60_000;
const MAX_NAMED = 3;

export interface DataFileGuardDeps {
  readonly dataDir: string;
  readonly storage: Pick<NodeStorage, 'files' | 'startNewLog' | 'dropOldLog'>;
  readonly snapshots: Pick<SnapshotManager, 'newestFile' | 'takeNow'>;
  readonly alarms: Pick<AlarmRegistry, 'raise' | 'raiseFor' | 'clear'>;
  readonly state: () => ReplicatedState;
  /** The accepted entries above this slot; null while some of them must still be repaired from the peers. */
  readonly acceptedAbove: (slot: Slot) => readonly PaxosEntry[] | null;
  /** The log's records up to this sequence number are on disk, in files that exist. */
  readonly onDurable: (upTo: number) => void;
}

interface Loss {
  readonly sinceMs: number;
  readonly what: string;
  /** False while only small files are lost. */
  readonly isOfState: boolean;
}

export class DataFileGuard {
  readonly #deps: DataFileGuardDeps;
  /** null: nothing is known to be lost. */
  #loss: Loss | null = null;
  /** The first segment of the new log. It is kept if the snapshot fails, so that retries do not each start another segment. */
  #newSegment: number | null = null;
  #writtenUpTo = 0;
  #checking: Promise<boolean> | null = null;

  constructor(deps: DataFileGuardDeps) {
    this.#deps = deps;
  }

  /** The log has written these records. That counts only while no file is lost. */
  onWritten(upTo: number): void {
    this.#writtenUpTo = upTo;
    if (this.#loss === null) this.#note(this.#deps.storage.files.takeMissing());
    if (this.#loss === null) this.#deps.onDurable(upTo);
  }

  /** How long acknowledgements have been held back; 0 if they are not. */
  heldForMs(nowMs: number): number {
    return this.#loss === null ? 0 : nowMs - this.#loss.sinceMs;
  }

  /** Checks the files, and tries once to repair losses. True if the log or a snapshot was lost. Never rejects. */
  poll(): Promise<boolean> {
    this.#checking ??= this.#poll().finally(() => {
      this.#checking = null;
    });
    return this.#checking;
  }

  /** Like `poll`, but always runs a new check, because a check in progress may already have passed the file. */
  async recheck(): Promise<boolean> {
    return (await this.#checking) === true || this.poll();
  }

  async #poll(): Promise<boolean> {
    const { alarms, onDurable } = this.#deps;
    // Errors are ignored: if the disk cannot even be queried, the log's next write fails.
    if (this.#loss === null) this.#note(await this.#lost().catch(() => []));
    if (this.#loss === null) return false;
    try {
      await this.#rewrite();
    } catch (error) {
      const systemError = systemErrorOf(error);
      if (systemError && isPermissionDenied(systemError)) {
        const text = `it has no permission to access its data (${describeSystemError(systemError)}). Restore the permissions (chown, chmod), and do not restart the node`;
        alarms.raise({ kind: 'filesLost', text, systemError, lastError: systemErrorLineOf(error) });
      } else this.#alarm(`it cannot write its state again yet: ${(error as Error).message}. Do not restart it`);
      return this.#loss.isOfState;
    }
    const { what, isOfState } = this.#loss;
    this.#loss = null;
    alarms.clear({ kind: 'filesLost', text: 'the state is durable again' });
    const text = `${what}. The node has written ${isOfState ? 'its state' : 'them'} again and lost nothing. Exclude this directory from cleanup and log rotation jobs`;
    alarms.raiseFor({ kind: 'filesRewritten', text }, { ms: NOTICE_MS, overText: 'no more files have been lost' });
    onDurable(this.#writtenUpTo);
    return isOfState;
  }

  /** Some losses are detected only once, so a loss of log or snapshot is remembered until it is repaired. */
  #note(lost: readonly LostFile[]): void {
    if (lost.length === 0 || this.#loss?.isOfState) return;
    const { dataDir, storage } = this.#deps;
    const isOfState = lost.some(({ path }) => !storage.files.isSmall(path));
    this.#loss = { sinceMs: this.#loss?.sinceMs ?? performance.now(), what: lossText(dataDir, lost), isOfState };
    this.#alarm(`it is writing ${isOfState ? 'its state' : 'them'} again`);
  }

  async #rewrite(): Promise<void> {
    await this.#deps.storage.files.rewriteSmallFiles();
    if (this.#loss?.isOfState) await this.#rewriteState();
    const lost = await this.#lost();
    this.#note(lost);
    if (lost.length > 0) throw new Error('files were lost again meanwhile');
  }

  async #rewriteState(): Promise<void> {
    const { storage, snapshots, state, acceptedAbove } = this.#deps;
    let start = { slot: 0, segment: 0 };
    // The new log must hold everything above the snapshot, so both begin in one event loop iteration.
    await snapshots.takeNow(state, (slot) => {
      const entries = acceptedAbove(slot);
      if (entries === null) throw new Error('damaged entries must first be repaired from the peers');
      this.#newSegment ??= storage.startNewLog(entries);
      start = { slot, segment: this.#newSegment };
    });
    await storage.dropOldLog(start);
    this.#newSegment = null;
  }

  #lost(): Promise<LostFile[]> {
    const { storage, snapshots } = this.#deps;
    return storage.files.lost(() => snapshots.newestFile);
  }

  #alarm(doing: string): void {
    const text = `${this.#loss?.what}: this node votes for nothing, and ${doing}`;
    this.#deps.alarms.raise({ kind: 'filesLost', text });
  }
}

function lossText(dataDir: string, lost: readonly LostFile[]): string {
  const named = lost.slice(0, MAX_NAMED).map(({ path, how }) => `${relative(dataDir, path)} ${how}`);
  const more = lost.length > MAX_NAMED ? [`${lost.length - MAX_NAMED} more`] : [];
  return `data files in ${dataDir} were lost (${[...named, ...more].join(', ')})`;
}
