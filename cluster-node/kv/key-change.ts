/** The changes that watchers get, and the two ways to find them: by revision, or by key. */
import type { KeyText } from './ordered-map.ts';
import type { KeyRangeGroup, KeyRangeIndex, KeyTextRange } from './range-index.ts';
import type { KeyRange, MvccStore } from './store.ts';
import { NO_VERSION, type VersionRef, type VersionStore } from './versions.ts';

/** The part of the store that watchers need. */
export type KeyHistory = Pick<MvccStore, 'revision' | 'compactedUpTo' | 'versions' | 'byRevision' | 'forEachIn'>;

export interface KeyChange {
  readonly revision: number;
  readonly key: KeyText;
  /**
   * The new version. Valid until the next `sweep` or, for a reader that was already open, until that reader is closed.
   */
  readonly ref: VersionRef;
}

/** Both ends are inclusive, and neither is compacted. */
interface Revisions {
  readonly from: number;
  readonly upTo: number;
}

interface FoundChanges<Member> {
  readonly byGroup: Map<KeyRangeGroup<Member>, KeyChange[]>;
  /** The changes are complete up to this revision. */
  readonly upTo: number;
}

/** The size at which a chunk of changes ends. A chunk always ends with a whole revision. */
const CHUNK_BYTES = 64 * 1024;
/** The overhead of a change besides its key and value. */
const CHANGE_BYTES = 64;
const CHUNKS_PER_STEP = 8;

/**
 * Reads these revisions once for all ranges. Only watched changes take memory. With `isOneStep`, it stops at about one
 * chunk per range, so that it reads few changes that cannot be delivered yet.
 */
export function changesByRevision<Member extends KeyTextRange>(
  { versions, byRevision }: KeyHistory,
  ranges: KeyRangeIndex<Member>,
  { from, upTo, isOneStep }: Revisions & { readonly isOneStep: boolean },
): FoundChanges<Member> {
  const byGroup = new Map<KeyRangeGroup<Member>, KeyChange[]>();
  const found = { byGroup, upTo };
  let bytes = 0;
  let change: KeyChange;
  const collect = (group: KeyRangeGroup<Member>) => {
    const changes = byGroup.get(group);
    if (changes === undefined) byGroup.set(group, [change]);
    else changes.push(change);
    if (isOneStep) bytes += bytesOf(versions, change);
  };
  byRevision.forEach(from, upTo, (ref, revision) => {
    if (bytes > 0 && bytes >= CHUNK_BYTES * Math.min(byGroup.size, CHUNKS_PER_STEP) && revision > change.revision) {
      found.upTo = revision - 1;
      return false;
    }
    change = { revision, key: versions.changedKey(ref), ref };
    ranges.forEachWith(change.key, collect);
    return true;
  });
  return found;
}

/**
 * The changes of one range, ordered by revision and then by key. null if there are more than `maxChanges`, or if more
 * than `maxVisits` versions would have to be examined.
 */
export function changesByKey(
  history: KeyHistory,
  range: KeyRange,
  { from, upTo, maxChanges, maxVisits }: Revisions & { readonly maxChanges: number; readonly maxVisits: number },
): KeyChange[] | null {
  const { versions } = history;
  const found: KeyChange[] = [];
  let visits = 0;
  const isWithinLimits = () => found.length <= maxChanges && visits <= maxVisits;
  history.forEachIn(range, (newest, key) => {
    for (let ref = newest; ref !== NO_VERSION && isWithinLimits(); ref = versions.previous(ref)) {
      visits++;
      const revision = versions.revision(ref);
      if (revision < from) break;
      if (revision > upTo) continue;
      // One transaction may have changed the key several times.
      const at = 1 + found.findLastIndex((other) => other.revision !== revision || other.key !== key);
      found.splice(at, 0, { revision, key, ref });
    }
    return isWithinLimits();
  });
  return isWithinLimits() ? found.sort((left, right) => left.revision - right.revision) : null;
}

/** The key-value pair that this change replaced. `NO_VERSION`: the key did not exist, or that pair was compacted. */
export function previousVersion(versions: VersionStore, { revision, ref }: KeyChange): VersionRef {
  const before = versions.version(ref) === 1 ? NO_VERSION : versions.at(versions.previous(ref), revision - 1);
  return before === NO_VERSION || versions.isDeletion(before) ? NO_VERSION : before;
}

/** A chunk never ends inside a revision. */
export function endOfEventBatch(changes: readonly KeyChange[], from: number, versions: VersionStore): number {
  let bytes = 0;
  for (let at = from; at < changes.length; at++) {
    const change = changes[at] as KeyChange;
    if (bytes >= CHUNK_BYTES && change.revision !== changes[at - 1]?.revision) return at;
    bytes += bytesOf(versions, change);
  }
  return changes.length;
}

/** Counts the larger of the new and the previous value: with `prev_kv`, a chunk of deletions could otherwise be gigabytes. */
function bytesOf(versions: VersionStore, { key, ref }: KeyChange): number {
  const previous = versions.previous(ref);
  const previousBytes = previous === NO_VERSION ? 0 : versions.valueBytes(previous);
  return CHANGE_BYTES + key.length + Math.max(versions.valueBytes(ref), previousBytes);
}
