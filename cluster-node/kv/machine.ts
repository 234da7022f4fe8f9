/**
 * The replicated key-value machine. It executes the decided slots in order and nothing else changes it, so that nodes
 * that applied the same slots are in the same state: no clock, no randomness, no input except the log. A command that
 * fails does so on every node alike; its error is its result. A command that touches very many keys takes several steps.
 */
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { Barrier } from '../shared/contract/cluster/barrier.ts';
import { isConfigurationValue } from '../shared/contract/cluster/configuration.ts';
import type { RequestId } from '../shared/contract/cluster/peer.ts';
import type { RangeRequest, TxnRequest } from '../shared/contract/etcd/rpc.ts';
import type { EtcdDatabaseMetadata } from '../shared/formats/etcd-buckets.ts';
import { AdminState } from './admin/admin-state.ts';
import { etcdAuthOf } from './admin/etcd-auth.ts';
import { checkKvOperation, checkRangeRequest } from './check.ts';
import { decodeCommand } from './command.ts';
import type { EtcdError } from './errors.ts';
import { executeKvOperation, type KvOperationResult } from './execute.ts';
import type { KeyHistory } from './key-change.ts';
import { hashKeys } from './key-hash.ts';
import type { LeaseTable } from './leases.ts';
import type { StoreMemoryUsage } from './memory-usage.ts';
import { RangeCountCache } from './page-counts.ts';
import { executeRange, type RangeResult, revisionError } from './range.ts';
import { ReadTransaction } from './reading.ts';
import { mixHash, runningChecksum } from './running-checksum.ts';
import { ClientSessions } from './sessions.ts';
import { restoreMachineComponents } from './snapshot-restore.ts';
import { defaultSnapshotRule, type SnapshotRule, SnapshotSchedule } from './snapshot-schedule.ts';
import { MachineSnapshot } from './snapshot-view.ts';
import type { RevisionAtResult, RevisionStamps, StoredStamp } from './stamps.ts';
import { runToCompletion, type WorkSteps } from './steps.ts';
import { MvccStore, type MvccStoreView } from './store.ts';
import { checkTxnCost } from './txn-work.ts';

export interface DatabaseExportSource extends Pick<EtcdDatabaseMetadata, 'leases' | 'auth'> {
  readonly view: MvccStoreView;
}

export interface AppliedEntry {
  readonly request: RequestId;
  readonly result: KvOperationResult;
}

/** The outcome of one step of executing an entry. null: the entry is done and has no result. */
export type ApplyProgress = AppliedEntry | null | 'unfinished';

/** A partly executed log entry. */
interface Running {
  readonly steps: WorkSteps<KvOperationResult>;
  readonly request: RequestId;
  readonly valueBytes: number;
  /** The store's hash and key count before this entry began. */
  readonly hash: number;
  readonly keyCount: number;
  readonly waiting: (() => void)[];
}

export class KeyValueMachine {
  readonly #store = new MvccStore();
  #pages: RangeCountCache | null = null;
  /** Users, roles and alarms. Read-only outside this class. */
  readonly admin = new AdminState(this.#store.leases);
  readonly #sessions = new ClientSessions();
  readonly #schedule: SnapshotSchedule;
  #appliedUpTo: Slot = 0;
  #running: Running | null = null;
  /** The stamp of the entry that is being executed. */
  #stamp: StoredStamp | undefined;
  /** Total size of the values applied since the machine was created or restored. Read-only outside this class. */
  appliedBytes = 0;

  /** `rule` must be the same on all nodes. */
  constructor(rule: SnapshotRule = defaultSnapshotRule) {
    this.#schedule = new SnapshotSchedule(rule);
  }

  /**
   * Restores the machine that produced these bytes (`MachineSnapshot.chunks`), however they are split. Throws
   * SnapshotFormatError if they are damaged, and anything that reading them throws.
   */
  static async restore(
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    rule?: SnapshotRule,
  ): Promise<KeyValueMachine> {
    const machine = new KeyValueMachine(rule);
    const parts = { store: machine.#store, sessions: machine.#sessions, schedule: machine.#schedule };
    machine.#appliedUpTo = await restoreMachineComponents({ ...parts, admin: machine.admin }, chunks);
    return machine;
  }

  /** Revision of the latest change; an empty store is at 1. */
  get revision(): number {
    return this.#store.revision;
  }
  /**
   * Whether the history is compacted up to the latest change. Keys deleted by that change stay in memory until there is
   * a later change.
   */
  get isCurrentRevisionCompacted(): boolean {
    return this.#store.compactedUpTo === this.#store.revision;
  }
  /** Keys that exist now. */
  get keyCount(): number {
    return this.#running?.keyCount ?? this.#store.liveKeys;
  }
  /** The history for watchers. It belongs to this machine, which may be replaced. */
  get history(): KeyHistory {
    return this.#store;
  }
  /** For consoles that inspect the keys. Refs are valid until the next `sweep`. */
  get keys(): Pick<
    MvccStore,
    | 'forEachFrom'
    | 'countExisting'
    | 'latest'
    | 'changedAt'
    | 'visibleRevision'
    | 'versions'
    | 'revision'
    | 'compactedUpTo'
    | 'recreatedAt'
  > {
    return this.#store;
  }
  get leases(): Pick<LeaseTable, 'all' | 'get' | 'keysOf' | 'size' | 'heldBytes' | 'grantors' | 'attribute'> {
    return this.#store.leases;
  }
  get stamps(): Pick<RevisionStamps, 'of' | 'lastUnixMs' | 'lastRevision'> {
    return this.#store.stamps;
  }
  /** The revision that the store had at that time, if the history says so. */
  revisionAt(unixMs: number): RevisionAtResult {
    return this.#store.stamps.revisionAt(unixMs, this.#store);
  }
  /** Memory usage; compaction and `sweep` lower it. */
  get held(): StoreMemoryUsage {
    return this.#store.held;
  }
  /** An estimate of the size of all versions, which is the same on every node. */
  get storedBytes(): number {
    return this.#store.storedBytes;
  }
  walkSizes(): ReturnType<MvccStore['walkSizes']> {
    return this.#store.walkSizes();
  }
  get barrier(): Barrier | null {
    return this.#sessions.barrier;
  }
  /** The last slot that was executed whole; 0 at first. */
  get appliedUpTo(): Slot {
    return this.#appliedUpTo;
  }

  /**
   * Executes the decided value of the next slot (`appliedUpTo + 1`). null for a no-op (0 bytes), for a configuration,
   * a barrier, and a command that was applied before. Copies what it keeps. Throws CommandFormatError, and then the node must
   * stop.
   */
  apply(slot: Slot, value: Uint8Array): AppliedEntry | null {
    let progress = this.begin(slot, value);
    while (progress === 'unfinished') progress = this.continueEntry();
    return progress;
  }

  /**
   * Like `apply`, but takes only the first step. While the entry is unfinished, call `continueEntry` and do not change `value`.
   * Reads of keys see only whole revisions meanwhile; an expiry creates one revision for each lease. Readers of leases
   * must wait for `settled`.
   */
  begin(slot: Slot, value: Uint8Array): ApplyProgress {
    this.#requireSettled();
    if (slot !== this.#appliedUpTo + 1) throw new Error(`slot ${slot} cannot follow slot ${this.#appliedUpTo}`);
    const command = value.length > 0 && !isConfigurationValue(value) ? decodeCommand(value) : null;
    if (command === null || !this.#sessions.admit(command)) return this.#end(null, value.length);
    const { request, operation, user, stamp } = command;
    this.#stamp = stamp;
    if (stamp !== undefined) this.#store.stamps.recordReached(this.#store.revision, stamp.atUnixMs);
    const error = this.admin.refusal(operation, user) ?? checkKvOperation(operation);
    const entry = { store: this.#store, admin: this.admin, slot, stamp };
    const change = error ? ({ kind: 'error', error } as const) : executeKvOperation(operation, entry);
    if ('kind' in change) return this.#end({ request, result: change }, value.length);
    const { hash, liveKeys: keyCount } = this.#store;
    this.#running = { steps: change, request, valueBytes: value.length, hash, keyCount, waiting: [] };
    return this.continueEntry();
  }

  /** Takes the next step of the unfinished entry. */
  continueEntry(): ApplyProgress {
    if (this.#running === null) throw new Error('no entry is unfinished');
    const { steps, request, valueBytes, waiting } = this.#running;
    this.#store.resume();
    const step = steps.next();
    if (!step.done) {
      this.#store.pause();
      return 'unfinished';
    }
    this.#running = null;
    for (const wake of waiting) wake();
    return this.#end({ request, result: step.value }, valueBytes);
  }

  get isSettled(): boolean {
    return this.#running === null;
  }

  /** Resolves when no entry is partly executed. */
  async settled(): Promise<void> {
    while (this.#running !== null) await new Promise<void>((resolve) => this.#running?.waiting.push(resolve));
  }

  /** Reads the machine as it is now, or its past. The pairs in the answer belong to the machine: do not change them. */
  range(request: RangeRequest): RangeResult {
    const error = checkRangeRequest(request);
    return error ? { kind: 'error', error } : runToCompletion(executeRange(this.#store, request));
  }

  /** Opens a consistent read of any size, which holds memory until it is closed. */
  openReading(onKept: (refs: number) => void): ReadTransaction {
    return new ReadTransaction(this.#store, (this.#pages ??= new RangeCountCache(this.#store)), onKept);
  }

  /** Why the transaction would take too long on the present keys, or null. */
  checkWork(request: TxnRequest): WorkSteps<EtcdError | null> {
    return checkTxnCost(this.#store, request);
  }

  /**
   * Eight hex digits, equal on all nodes at equal `appliedUpTo`. Kept up to date with every change, so reading it costs
   * nothing.
   */
  stateHash(): string {
    return (this.#running?.hash ?? this.#store.hash).toString(16).padStart(8, '0');
  }

  /** See running-checksum.ts. Not valid while an entry is partly executed. */
  get checksum(): number {
    const { hash, leases, compactedUpTo } = this.#store;
    const rest = mixHash(
      mixHash(this.#sessions.checksum ^ leases.checksum, compactedUpTo + 1),
      this.admin.auth.revision,
    );
    return runningChecksum(hash, rest);
  }

  /** Hash of the keys at a revision (0: the current one). Call `next` until the generator is done. */
  hashAt(revision: bigint): { readonly kind: 'error'; readonly error: EtcdError } | Generator<void, number, void> {
    const error = revisionError(this.#store, revision);
    return error
      ? { kind: 'error', error }
      : hashKeys(this.#store, revision > 0n ? Number(revision) : this.#store.revision);
  }

  /** Whether a snapshot is due at `appliedUpTo`, as on every node at this slot. */
  get isSnapshotDue(): boolean {
    return this.#schedule.isDue(this.#appliedUpTo, this.#store.storedBytes);
  }

  get isExtraSnapshotDue(): boolean {
    return this.#schedule.isExtraDue(this.#appliedUpTo, this.#store.storedBytes);
  }

  /**
   * The machine at `appliedUpTo`, which can be read while the machine keeps applying. Holds memory until it is read or
   * closed. Throws while an entry is unfinished, as `openContent` does.
   */
  snapshot(): MachineSnapshot {
    this.#requireSettled();
    return new MachineSnapshot({
      slot: this.#appliedUpTo,
      view: this.#store.openView(),
      sessions: this.#sessions.states(),
      leases: this.#store.leases.states(),
      schedule: this.#schedule.state,
      admin: this.admin.content(),
      stamps: this.#store.stamps.isUsed ? this.#store.stamps.openView(this.#store.compactedUpTo) : null,
    });
  }

  /** The clients' data, which can be read while the machine keeps applying. Holds memory until the view is closed. */
  openContent(): DatabaseExportSource {
    this.#requireSettled();
    return {
      view: this.#store.openView(),
      leases: this.#store.leases.states(),
      auth: etcdAuthOf(this.admin.content()),
    };
  }

  /** Only for a copy that reads the archived history. A node changes its store through the log alone. */
  get offlineStore(): MvccStore {
    return this.#store;
  }

  /** Only for the seed of a restored cluster, identically on all founding members: see `MvccStore.raiseRevision`. */
  raiseRevision(by: number): void {
    this.#store.raiseRevision(by);
  }

  /**
   * Frees the memory of compacted versions, examining up to `maxVersions` versions (about 0.2 µs each). Returns true
   * while there is more to do now; versions that an open snapshot sees are kept until it is closed. It has no visible
   * effect, so call it whenever there is time.
   */
  sweep(maxVersions: number): boolean {
    return this.#store.sweep(maxVersions);
  }

  #requireSettled(): void {
    if (!this.isSettled) throw new Error(`slot ${this.#appliedUpTo + 1} is unfinished`);
  }

  #end(applied: AppliedEntry | null, valueBytes: number): AppliedEntry | null {
    this.#store.commit(this.#stamp);
    this.#appliedUpTo += 1;
    this.appliedBytes += valueBytes;
    this.#schedule.applied(this.#appliedUpTo, valueBytes, this.#store.storedBytes);
    return applied;
  }
}
