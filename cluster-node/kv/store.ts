/**
 * The keys with their history (multi-version concurrency control, as in etcd's mvcc).
 *
 * Every key has the chain of its versions; a deletion is a version too. A read at revision r sees each key's last
 * version with revision ≤ r. All changes between two `commit` calls share one revision, the next one; a commit without
 * changes does not raise it. Compaction drops versions that no permitted read sees.
 *
 * A long transaction runs in steps. Readers between two steps see nothing of it, because its versions are above the
 * revision at which they read.
 */
import { hashAfterChange } from './change-hash.ts';
import { LeaseTable } from './leases.ts';
import { memoryUsageOf, type StoreMemoryUsage } from './memory-usage.ts';
import { type KeyText, keyText, type MapEntry, OrderedMap } from './ordered-map.ts';
import { RevisionIndex } from './revision-index.ts';
import { RevisionStamps, type StoredStamp } from './stamps.ts';
import { sortedInSteps, type WorkSteps } from './steps.ts';
import { CompactionSweeper } from './sweeper.ts';
import { type NewKeyVersion, NO_VERSION, type VersionRef, VersionStore } from './versions.ts';

/** [key, rangeEnd) in etcd's notation: an empty end means the one key, "\0" means from the key on. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export function isOpenEndedRange(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

/** The exclusive end of a range of more than one key; null if the range is unbounded. */
export function keyRangeEnd({ rangeEnd }: KeyRange): KeyText | null {
  return isOpenEndedRange(rangeEnd) ? null : keyText(rangeEnd);
}

/** What a store holds apart from the versions themselves. */
export interface MvccStoreState {
  readonly revision: number;
  /** -1 when nothing was compacted. */
  readonly compactedUpTo: number;
  readonly hash: number;
  readonly storedBytes: number;
}

/** The store as it was when the view was opened, while the store keeps changing. */
export interface MvccStoreView extends MvccStoreState {
  readonly versions: VersionStore;
  /** All keys, ascending, each with its newest version, which may be newer than the view; see OrderedMap.walk. */
  walk(): () => MapEntry<VersionRef> | null;
  /** Until it is closed, no version that the view can see is freed, and the refs that it returned stay valid. */
  close(): void;
}

/** What `storedBytes` counts for a version besides key and value. Snapshots contain the sum, so it must never change. */
export const VERSION_OVERHEAD_BYTES = 48;
/** Changes per step of a transaction (about a millisecond), and the bytes that count as one more change. */
const CHANGES_PER_STEP = 1024;
const BYTES_PER_CHANGE = 1024;

export class MvccStore {
  /** Resolves the refs that `latest` and `collectExisting` return, which are valid until the next `sweep`. */
  readonly versions = new VersionStore();
  /** The index includes the changes of the open transaction. Read-only outside the store. */
  readonly byRevision = new RevisionIndex(this.versions);
  readonly leases = new LeaseTable();
  readonly stamps = new RevisionStamps();
  /** The newest version of each key. */
  readonly #keys = new OrderedMap<VersionRef>(this.versions);
  readonly #sweeper = new CompactionSweeper(this.#keys, this);
  readonly #views = new Set<MvccStoreView>();
  #revision = 1;
  #compactedUpTo = -1;
  /** The last revision that has deleted a key and put it again, which only etcd's transactions do. 0: there is none. */
  recreatedAt = 0;
  #changes = 0;
  #liveKeys = 0;
  #liveBytes = 0;
  #storedBytes = 0;
  #hash = 0;
  #isPaused = false;
  /** Work in this step, in changes. */
  #work = 0;

  /** Revision of the last commit; 1 before the first. */
  get revision(): number {
    return this.#revision;
  }
  /** What a read inside the open transaction sees: one more than `revision` once it changed something. */
  get visibleRevision(): number {
    return this.#changes > 0 && !this.#isPaused ? this.#revision + 1 : this.#revision;
  }
  /** Reads below this revision are refused; -1 when nothing was compacted. */
  get compactedUpTo(): number {
    return this.#compactedUpTo;
  }
  get liveKeys(): number {
    return this.#liveKeys;
  }
  /** CRC-32 over every change ever made, in order: costs nothing to read, equal on equal prefixes of commands. */
  get hash(): number {
    return this.#hash;
  }
  /** Current memory usage, which depends on the progress of `sweep`. */
  get held(): StoreMemoryUsage {
    return memoryUsageOf(this.#keys, this);
  }
  /** The total size of all versions, as an estimate that is the same on every node: see `compact`. */
  get storedBytes(): number {
    return this.#storedBytes;
  }

  /** `NO_VERSION`: the key does not exist. It includes the changes of a paused transaction. */
  latest(key: Uint8Array): VersionRef {
    const newest = this.#keys.get(keyText(key));
    return newest === undefined || this.versions.isDeletion(newest) ? NO_VERSION : newest;
  }

  /** The revision of the key's last put or deletion. 0: there was none, or compaction has dropped the deletion. */
  changedAt(key: Uint8Array): number {
    const newest = this.#keys.get(keyText(key));
    return newest === undefined ? 0 : this.versions.revision(newest);
  }

  /**
   * Adds the keys that exist in the range at `revision` (compactedUpTo or later) to `found`, ascending. It examines
   * `atMost` keys, and returns the key from which to continue, or null at the end of the range.
   */
  collectExisting(
    range: KeyRange,
    at: { revision: number; atMost: number; from: KeyText | null },
    found: VersionRef[],
  ): KeyText | null {
    let left = at.atMost;
    let next: KeyText | null = null;
    const visit = (newest: VersionRef, key: KeyText) => {
      if (left-- > 0) this.#collect(newest, at.revision, found);
      else next = key;
      return next === null;
    };
    this.forEachIn(range, visit, at.from);
    return next;
  }

  /** Counts some of the keys in [from, end) that exist at `revision`: see `OrderedMap.countExisting`. */
  countExisting(from: KeyText, end: KeyText | null, { revision, atMost }: { revision: number; atMost: number }) {
    const existed = (newest: VersionRef) => {
      const ref = this.versions.at(newest, revision);
      return ref !== NO_VERSION && !this.versions.isDeletion(ref);
    };
    return this.#keys.countExisting(from, end, { revision, atMost, existed });
  }

  #collect(newest: VersionRef, revision: number, found: VersionRef[]): void {
    const ref = this.versions.at(newest, revision);
    if (ref !== NO_VERSION && !this.versions.isDeletion(ref)) found.push(ref);
  }

  /** Calls `visit` with the newest version of each key, until it returns false. `from` null: from the first key on. */
  forEachIn(range: KeyRange, visit: (newest: VersionRef, key: KeyText) => unknown, from: KeyText | null = null): void {
    const text = from ?? keyText(range.key);
    if (range.rangeEnd.length === 0) visit(this.#keys.get(text) ?? NO_VERSION, text);
    else this.#keys.forEachIn(text, keyRangeEnd(range), visit);
  }

  /** Calls `visit` with the newest version of each key from `from` on, also of deleted keys, until it returns false. */
  forEachFrom(from: KeyText, visit: (newest: VersionRef, key: KeyText) => boolean): void {
    this.#keys.forEachIn(from, null, visit);
  }

  /** Each key with its size and that of its value; `key` is null for a deleted one. The store may change between steps. */
  *walkSizes(): Generator<{ readonly key: Uint8Array | null; readonly bytes: number }> {
    const { versions } = this;
    const next = this.#keys.walk();
    for (let entry = next(); entry !== null; entry = next()) {
      const ref = entry.value;
      if (versions.isDeletion(ref)) yield { key: null, bytes: 0 };
      else yield { key: versions.key(ref), bytes: versions.keyBytes(ref) + versions.valueBytes(ref) };
    }
  }

  /** Copies the key and the value. */
  put(change: { readonly key: Uint8Array; readonly value: Uint8Array; readonly lease: bigint }): void {
    const { key, value, lease } = change;
    const revision = this.#revision + 1;
    const ref = this.versions.add({ revision, createRevision: revision, version: 1, lease, key, value });
    this.#link(this.versions.keyText(ref), ref);
    this.#noteChange(ref, ref);
  }

  /** Deletes the range's existing keys and returns their number. Calls `onDeleted` for each pair, in key order. */
  *deleteRange(range: KeyRange, onDeleted?: (pair: VersionRef) => void): WorkSteps<number> {
    const before = this.#changes;
    let next: KeyText | null = null;
    const visit = (newest: VersionRef, key: KeyText) => {
      if (this.chargeStep()) next = key;
      else if (newest === NO_VERSION || this.versions.isDeletion(newest)) this.#work++;
      else {
        onDeleted?.(newest);
        this.#delete(key, newest);
      }
      return next === null;
    };
    for (; ; yield) {
      const from = next;
      next = null;
      this.forEachIn(range, visit, from);
      if (next === null) return this.#changes - before;
    }
  }

  /** Removes the lease, and deletes the keys attached to it in ascending order. */
  *endLease(id: bigint): WorkSteps<void> {
    const keys: KeyText[] = [];
    for (const key of this.leases.remove(id)) {
      keys.push(key);
      if (this.chargeStep(1)) yield;
    }
    for (const key of yield* sortedInSteps(keys, (left, right) => (left < right ? -1 : 1))) {
      this.#delete(key, this.#keys.get(key) as VersionRef);
      if (this.chargeStep()) yield;
    }
  }

  /** Adds `work`, measured in changes. Returns true when a step is full; the caller must then yield. */
  chargeStep(work = 0): boolean {
    this.#work += work;
    if (this.#work < CHANGES_PER_STEP) return false;
    this.#work = 0;
    return true;
  }

  /** Call this before each step of a change, the first one too. */
  resume(): void {
    this.#isPaused = false;
    this.#work = 0;
  }

  /** Until `resume`, reads see the store as it was before the open transaction. Nothing may change it meanwhile. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Ends the open transaction; returns the store's resulting revision. */
  commit(stamp?: StoredStamp): number {
    if (stamp !== undefined && this.#changes > 0) this.stamps.add(this.visibleRevision, stamp.atUnixMs, stamp.author);
    this.#revision = this.visibleRevision;
    this.#changes = 0;
    return this.#revision;
  }

  /**
   * From now on only reads at `revision` or later are permitted; `sweep` frees the versions that they do not see. How
   * much that will be is not known in advance, so `storedBytes` assumes that all revisions are equally large. The
   * caller checked the bounds.
   */
  compact(revision: number): void {
    const share = (this.#revision - revision) / (this.#revision - Math.max(this.#compactedUpTo, 0));
    this.#storedBytes = this.#liveBytes + Math.floor((this.#storedBytes - this.#liveBytes) * share);
    this.#compactedUpTo = revision;
  }

  /** Skips revisions and compacts everything before the new one. */
  raiseRevision(by: number): void {
    this.#revision += by;
    this.compact(this.#revision);
  }

  /** Examines up to `maxVersions` versions and frees compacted ones; true while there is more to do. */
  sweep(maxVersions: number): boolean {
    // Do not sweep during a paused transaction, because it holds version refs.
    if (this.#isPaused) return true;
    let horizon = this.#compactedUpTo;
    for (const view of this.#views) horizon = Math.min(horizon, view.compactedUpTo);
    return this.#sweeper.step(horizon, maxVersions);
  }

  /** For an offline copy without open views: see `CompactionSweeper.sweepAll`. `upTo` must be compacted. */
  sweepAll(upTo: number, isSpared: ((key: KeyText) => boolean) | null): void {
    this.#sweeper.sweepAll(upTo, isSpared);
  }

  /** Makes compacted versions that were never swept readable again. The store can then no longer execute its log. */
  reopenHistory(from: number): void {
    this.#compactedUpTo = from;
  }

  /**
   * Call this only between transactions or while a transaction is paused. In a pause, `hash` and `storedBytes` include
   * the transaction's changes so far.
   */
  openView(): MvccStoreView {
    const reader = this.versions.slabs.openReader();
    const view: MvccStoreView = {
      revision: this.#revision,
      compactedUpTo: this.#compactedUpTo,
      hash: this.#hash,
      storedBytes: this.#storedBytes,
      versions: this.versions,
      walk: () => this.#keys.walk(),
      close: () => {
        this.#views.delete(view);
        this.versions.slabs.closeReader(reader);
      },
    };
    this.#views.add(view);
    return view;
  }

  /** Fills an empty store; `restoreVersion` adds the versions, key by key, newest first. */
  restoreState(state: MvccStoreState): void {
    this.#revision = state.revision;
    this.#compactedUpTo = state.compactedUpTo;
    this.byRevision.dropBefore(state.compactedUpTo);
    this.#hash = state.hash;
    this.#storedBytes = state.storedBytes;
  }

  /** `newer` is the version after it, `NO_VERSION` for the newest of its key. Copies what it keeps. */
  restoreVersion(version: NewKeyVersion, newer: VersionRef): VersionRef {
    const { versions } = this;
    const isPair = version.version > 0;
    const { revision } = version;
    const ref = isPair || revision === this.#compactedUpTo ? versions.add(version) : versions.addDeletion(revision);
    this.byRevision.add(revision, ref);
    // One transaction may have changed the key several times.
    if (newer !== NO_VERSION && versions.revision(newer) === revision) {
      this.byRevision.moveLastBefore(revision, newer);
      if (!isPair) this.recreatedAt = Math.max(this.recreatedAt, revision);
    }
    if (newer !== NO_VERSION) versions.setPrevious(newer, ref);
    else {
      this.#keys.set(keyText(version.key), ref);
      if (isPair) this.#liveKeys++;
      if (version.lease !== 0n) this.leases.attach(version.lease, keyText(version.key), revision);
      this.#liveBytes += this.#liveBytesOf(ref);
    }
    return ref;
  }

  #delete(key: KeyText, pair: VersionRef): void {
    const deletion = this.versions.addDeletion(this.#revision + 1);
    this.#link(key, deletion);
    this.#noteChange(deletion, pair);
  }

  /** Makes a version the newest of its key. */
  #link(text: KeyText, ref: VersionRef): void {
    const { versions } = this;
    const previous = this.#keys.set(text, ref) ?? NO_VERSION;
    const isPair = !versions.isDeletion(ref);
    const wasLive = previous !== NO_VERSION && !versions.isDeletion(previous);
    versions.setPrevious(ref, previous);
    if (isPair && wasLive) versions.setAsSuccessorOf(ref, previous);
    else if (isPair && previous !== NO_VERSION && versions.revision(previous) > this.#revision)
      this.recreatedAt = versions.revision(ref);
    const previousLease = wasLive && versions.hasLease(previous) ? versions.lease(previous) : null;
    if (previousLease !== null) this.leases.detach(previousLease, text);
    if (versions.hasLease(ref)) {
      const lease = versions.lease(ref);
      this.leases.attach(lease, text, lease === previousLease ? 0 : versions.revision(ref));
    }
    this.#liveKeys += Number(isPair) - Number(wasLive);
    this.#liveBytes += this.#liveBytesOf(ref) - (wasLive ? this.#liveBytesOf(previous) : 0);
    this.#storedBytes += VERSION_OVERHEAD_BYTES + versions.keyBytes(ref) + versions.valueBytes(ref);
  }

  #liveBytesOf(ref: VersionRef): number {
    const { versions } = this;
    return versions.isDeletion(ref) ? 0 : VERSION_OVERHEAD_BYTES + versions.keyBytes(ref) + versions.valueBytes(ref);
  }

  /** `pair` is what was put or deleted. */
  #noteChange(change: VersionRef, pair: VersionRef): void {
    const { versions } = this;
    this.#changes++;
    this.#work += 1 + (versions.keyBytes(pair) + versions.valueBytes(pair)) / BYTES_PER_CHANGE;
    this.byRevision.add(this.#revision + 1, change);
    this.#hash = hashAfterChange(this.#hash, versions, { change, pair });
  }
}
