/**
 * Frees the versions that a compaction dropped. A compaction takes effect at once, because readers check
 * `compactedUpTo`. The memory is freed afterwards, in steps that examine a bounded number of versions. A first pass
 * over all keys drops versions, and finds the stamps that are still needed. If it leaves holes in the slabs, further
 * passes move the remaining versions. Its progress has no visible effect.
 */
import type { KeyText, MapEntry, OrderedMap } from './ordered-map.ts';
import type { RevisionIndex } from './revision-index.ts';
import type { RevisionStamps } from './stamps.ts';
import { NO_VERSION, type VersionRef, type VersionStore } from './versions.ts';

/**
 * The position of a pass over all keys: `newer` is the version after `version`, `NO_VERSION` when that was the newest.
 */
interface Cursor {
  readonly key: KeyText;
  readonly newer: VersionRef;
  readonly version: VersionRef;
  /** `version` and all earlier ones are dropped. */
  readonly isDropping: boolean;
}

/** Moving this many bytes counts as examining one more version. */
const BYTES_PER_VERSION = 1024;
/** Trimming a page of stamps counts as examining this many versions. */
const VERSIONS_PER_PAGE = 512;

export class CompactionSweeper {
  readonly #keys: OrderedMap<VersionRef>;
  readonly #versions: VersionStore;
  readonly #index: RevisionIndex;
  readonly #stamps: RevisionStamps;
  /** The stamp trimming that belongs to the last pass that dropped versions. */
  #trim: ReturnType<RevisionStamps['beginTrim']> | null = null;
  /** The compaction revision that has been swept, or that the current pass is sweeping. */
  #sweptUpTo = -1;
  #pass: 'none' | 'dropping' | 'moving' = 'none';
  /** The last pass moved versions, and may have left more to move. */
  #hasMoved = false;
  #walk: (() => MapEntry<VersionRef> | null) | null = null;
  #place: Cursor | null = null;
  /** Versions that the present step may still examine. */
  #left = 0;
  #isSpared: ((key: KeyText) => boolean) | null = null;

  constructor(
    keys: OrderedMap<VersionRef>,
    store: { versions: VersionStore; byRevision: RevisionIndex; stamps: RevisionStamps },
  ) {
    this.#index = store.byRevision;
    this.#stamps = store.stamps;
    this.#keys = keys;
    this.#versions = store.versions;
  }

  /**
   * Examines up to `maxVersions` versions; true while there is more to do. `horizon`: nobody reads below this revision.
   */
  step(horizon: number, maxVersions: number): boolean {
    const sortedBefore = this.#index.sorted;
    for (this.#left = maxVersions; this.#left > this.#index.sorted - sortedBefore; this.#left--) {
      if (this.#pass === 'none' && !this.#beginNext(horizon)) return false;
      this.#place ??= this.#nextKey();
      if (this.#place === null) this.#endPass();
      else this.#place = this.#pass === 'dropping' ? this.#drop(this.#place) : this.#move(this.#place);
    }
    return this.#pass !== 'none' || this.#beginNext(horizon);
  }

  /** Sweeps in one go. With `isSpared`, those keys keep all their versions, and all stamps are kept. */
  sweepAll(horizon: number, isSpared: ((key: KeyText) => boolean) | null): void {
    this.#isSpared = isSpared;
    this.#sweptUpTo = -1;
    this.step(horizon, Infinity);
    this.#isSpared = null;
  }

  /** False: there is nothing to do now. */
  #beginNext(horizon: number): boolean {
    if (horizon > this.#sweptUpTo) {
      this.#sweptUpTo = horizon;
      if (this.#isSpared === null) {
        this.#index.dropBefore(horizon);
        this.#trim = this.#stamps.beginTrim(horizon);
      }
      this.#begin('dropping');
    } else if (this.#hasMoved && !this.#versions.slabs.isHeldBack) {
      this.#hasMoved = false;
      if (this.#versions.slabs.chooseSlabsToEmpty()) this.#begin('moving');
    }
    return this.#pass !== 'none';
  }

  #begin(pass: 'dropping' | 'moving'): void {
    this.#pass = pass;
    this.#walk = this.#keys.walk();
  }

  #endPass(): void {
    if (this.#trim?.steps.next().done === false) {
      this.#left -= VERSIONS_PER_PAGE;
      this.#walk = null;
      return;
    }
    this.#trim = null;
    this.#hasMoved = this.#pass === 'moving';
    if (this.#pass === 'dropping' && this.#versions.slabs.chooseSlabsToEmpty()) this.#begin('moving');
    else this.#pass = 'none';
  }

  #nextKey(): Cursor | null {
    const next = this.#walk?.() ?? null;
    if (next === null) return null;
    return { key: next.key, newer: NO_VERSION, version: next.value, isDropping: false };
  }

  /** Like `#move`, returns the key's next version, or null after its last. */
  #drop(place: Cursor): Cursor | null {
    if (this.#isSpared?.(place.key)) return null;
    const { newer, version } = place;
    const versions = this.#versions;
    const previous = versions.previous(version);
    if (!place.isDropping && versions.isKept(version, this.#sweptUpTo)) {
      const isLast = versions.isLastKept(version, this.#sweptUpTo);
      const losesKey = isLast && previous !== NO_VERSION && versions.isDeletion(version);
      if (losesKey && !this.#isStillThere(place)) return this.#restartAtNewest(place);
      if (isLast) versions.setPrevious(version, NO_VERSION);
      if (isLast) this.#trim?.view.mark(versions.revision(version));
      if (losesKey) this.#replace(place, versions.addDeletion(versions.revision(version), versions.key(previous)));
      return placeAt(place, { newer: version, version: previous, isDropping: isLast });
    }
    if (!place.isDropping) {
      if (!this.#isStillThere(place)) return this.#restartAtNewest(place);
      if (newer !== NO_VERSION) versions.setPrevious(newer, NO_VERSION);
      else this.#keys.delete(place.key);
    }
    this.#index.replace(version, null);
    versions.drop(version);
    return placeAt(place, { newer, version: previous, isDropping: true });
  }

  #move(place: Cursor): Cursor | null {
    const { version } = place;
    const versions = this.#versions;
    let moved = version;
    if (versions.slabs.shouldMove(version)) {
      if (!this.#isStillThere(place)) return this.#restartAtNewest(place);
      moved = versions.copy(version);
      this.#replace(place, moved);
    }
    return placeAt(place, { newer: moved, version: versions.previous(moved), isDropping: false });
  }

  #replace({ key, newer, version }: Cursor, copy: VersionRef): void {
    if (newer !== NO_VERSION) this.#versions.setPrevious(newer, copy);
    else this.#keys.set(key, copy);
    this.#left -= Math.floor((this.#versions.keyBytes(copy) + this.#versions.valueBytes(copy)) / BYTES_PER_VERSION);
    this.#index.replace(version, copy);
    this.#versions.drop(version);
  }

  /** False if the cursor's version was its key's newest version and no longer is. */
  #isStillThere({ key, newer, version }: Cursor): boolean {
    return newer !== NO_VERSION || this.#keys.get(key) === version;
  }

  #restartAtNewest({ key }: Cursor): Cursor | null {
    return placeAt({ key }, { newer: NO_VERSION, version: this.#keys.get(key) ?? NO_VERSION, isDropping: false });
  }
}

function placeAt({ key }: Pick<Cursor, 'key'>, at: Omit<Cursor, 'key'>): Cursor | null {
  return at.version === NO_VERSION ? null : { key, ...at };
}
