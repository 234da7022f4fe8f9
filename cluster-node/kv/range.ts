/** Range: select at a revision, filter, sort, cut (etcd, server/etcdserver/txn/range.go). */
import type { KeyValue } from '../shared/contract/etcd/kv.ts';
import {
  RangeRequest_SortOrder as Order,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  RangeRequest_SortTarget as Target,
} from '../shared/contract/etcd/rpc.ts';
import { type EtcdError, etcdErrors } from './errors.ts';
import { keyText } from './ordered-map.ts';
import { minInSteps, KEYS_PER_WORK_STEP, type WorkSteps, sortedInSteps } from './steps.ts';
import { keyRangeEnd, type MvccStore } from './store.ts';
import type { VersionRef, VersionStore } from './versions.ts';

export type RangeResult =
  { readonly kind: 'range'; readonly response: RangeResponse } | { readonly kind: 'error'; readonly error: EtcdError };

const noValue = new Uint8Array(0);

/** A header with only the revision; the API fills in the rest. */
export function revisionHeader(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision: BigInt(revision), raftTerm: 0n };
}

/** The revisions that may be read. */
export type ReadableRevisions = Pick<MvccStore, 'visibleRevision' | 'compactedUpTo'>;

/** The error of reading at `revision` (≤ 0: now), or null. */
export function revisionError(store: ReadableRevisions, revision: bigint): EtcdError | null {
  if (revision <= 0n) return null;
  if (revision > store.visibleRevision) return etcdErrors.futureRevision;
  return revision < store.compactedUpTo ? etcdErrors.compacted : null;
}

/** Returns why an answer of this many bytes must not be built, or null. */
export type AdmitResponse = (bytes: number) => EtcdError | null;

/** Upper bound on the overhead of a pair in an answer, besides its key and value. */
const PAIR_BYTES = 64;

/** Reads inside the open transaction, or outside one. The request must have been checked. */
export function* executeRange(store: MvccStore, request: RangeRequest): WorkSteps<RangeResult> {
  const error = revisionError(store, request.revision);
  if (error) return { kind: 'error', error };
  const { refs, more, count } = yield* selectRange(store, request, { now: store.visibleRevision });
  const kvs: KeyValue[] = [];
  for (let at = 0; at < refs.length; at += KEYS_PER_WORK_STEP) {
    if (at > 0) yield;
    kvs.push(...keyValuesOf(store.versions, refs.slice(at, at + KEYS_PER_WORK_STEP), request.keysOnly));
  }
  return {
    kind: 'range',
    response: { header: revisionHeader(store.visibleRevision), kvs, more, count: BigInt(count) },
  };
}

/** The size of the answer to this request. The revision must have been checked. */
export function* rangeResponseBytes(store: MvccStore, request: RangeRequest): WorkSteps<number> {
  const { refs } = yield* selectRange(store, request, { now: store.visibleRevision });
  let bytes = 0;
  for (let at = 0; at < refs.length; at += KEYS_PER_WORK_STEP) {
    if (at > 0) yield;
    bytes += versionsBytes(store.versions, refs.slice(at, at + KEYS_PER_WORK_STEP), request.keysOnly);
  }
  return bytes;
}

export function keyValuesOf(versions: VersionStore, refs: readonly VersionRef[], keysOnly: boolean): KeyValue[] {
  return refs.map((ref) => (keysOnly ? { ...versions.pair(ref), value: noValue } : versions.pair(ref)));
}

export function versionsBytes(versions: VersionStore, refs: readonly VersionRef[], keysOnly: boolean): number {
  let bytes = 0;
  for (const ref of refs) bytes += PAIR_BYTES + versions.keyBytes(ref) + (keysOnly ? 0 : versions.valueBytes(ref));
  return bytes;
}

export function keyValuesBytes(pairs: readonly KeyValue[]): number {
  return pairs.reduce((sum, { key, value }) => sum + PAIR_BYTES + key.length + value.length, 0);
}

export interface RangeSelection {
  /** The versions to return, in order. */
  readonly refs: readonly VersionRef[];
  /** Whether the limit has excluded some keys. */
  readonly more: boolean;
  /** The number of keys in the range, before the filters and the limit. */
  readonly count: number;
}

export interface RangeSelectOptions {
  /** The revision to read at, unless the request names one. */
  readonly now: number;
  /** Called in each step with the number of versions that it has added. */
  readonly onKept?: (refs: number) => void;
  /** The result's `count`, if it is known. Then the keys beyond the limit are not counted. */
  readonly count?: number | undefined;
}

/** Keys in one step. With values of some kilobytes, each visit misses the processor's cache. */
const SELECTED = KEYS_PER_WORK_STEP / 4;

/** If the store changes between two steps, a view must keep the revision readable. */
export function* selectRange(
  store: MvccStore,
  request: RangeRequest,
  selecting: RangeSelectOptions,
): WorkSteps<RangeSelection> {
  const { now, onKept, count: known } = selecting;
  const revision = request.revision > 0n ? Number(request.revision) : now;
  const limit = request.limit > 0n ? Number(request.limit) : Infinity;
  const isInKeyOrder = request.sortTarget === Target.KEY && request.sortOrder !== Order.DESCEND;
  // Selecting one key beyond the limit shows whether the range has more keys.
  const wanted = request.countOnly ? 0 : isInKeyOrder ? limit + 1 : Infinity;
  const refs: VersionRef[] = [];
  const atMost = Math.min(SELECTED, Math.max(wanted, SELECTED / 2));
  let count = 0;
  // A count-only request for a range skips the first loop. The second loop counts faster, as it rarely visits keys.
  let from = request.countOnly && request.rangeEnd.length > 0 ? keyText(request.key) : null;
  for (; from === null || refs.length < wanted; yield) {
    const found: VersionRef[] = [];
    from = store.collectExisting(request, { revision, atMost, from }, found);
    count += found.length;
    const before = refs.length;
    if (before < wanted)
      for (const ref of filtered(store.versions, found, request)) if (refs.length < wanted) refs.push(ref);
    onKept?.(refs.length - before);
    if (from === null || refs.length >= wanted) break;
  }
  if (known !== undefined) from = null;
  while (from !== null) {
    const some = store.countExisting(from, keyRangeEnd(request), { revision, atMost: SELECTED / 2 });
    count += some.count;
    from = some.next;
    if (from !== null) yield;
  }
  const inOrder = isInKeyOrder ? refs : yield* sorted(store.versions, refs, request);
  const more = refs.length > limit;
  return { refs: more ? inOrder.slice(0, limit) : inOrder, more, count: known ?? count };
}

function filtered(versions: VersionStore, refs: VersionRef[], request: RangeRequest): VersionRef[] {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  if (!(minModRevision || maxModRevision || minCreateRevision || maxCreateRevision)) return refs;
  return refs.filter(
    (ref) =>
      isWithin(versions.revision(ref), minModRevision, maxModRevision) &&
      isWithin(versions.createRevision(ref), minCreateRevision, maxCreateRevision),
  );
}

/** A bound of 0 means no bound. */
function isWithin(revision: number, min: bigint, max: bigint): boolean {
  return (min === 0n || revision >= min) && (max === 0n || revision <= max);
}

/** `refs` come by key ascending; equal sort fields keep that order. */
function* sorted(versions: VersionStore, refs: VersionRef[], request: RangeRequest): WorkSteps<VersionRef[]> {
  if (request.sortTarget === Target.KEY) return refs.reverse();
  const sign = request.sortOrder === Order.DESCEND ? -1 : 1;
  const compare = comparators[request.sortTarget];
  const order = (a: VersionRef, b: VersionRef) => sign * compare(versions, a, b);
  // A limit of 1 needs no full sort. This is common: locks and elections ask for the oldest of many keys.
  return yield* (request.limit === 1n ? minInSteps : sortedInSteps)(refs, order);
}

const comparators: Record<
  Exclude<Target, Target.KEY>,
  (versions: VersionStore, a: VersionRef, b: VersionRef) => number
> = {
  [Target.VERSION]: (versions, a, b) => versions.version(a) - versions.version(b),
  [Target.CREATE]: (versions, a, b) => versions.createRevision(a) - versions.createRevision(b),
  [Target.MOD]: (versions, a, b) => versions.revision(a) - versions.revision(b),
  [Target.VALUE]: (versions, a, b) => Buffer.compare(versions.value(a), versions.value(b)),
};

export function compareBigints(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
