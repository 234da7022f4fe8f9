/** Range: select at a revision, filter, sort, cut (etcd, server/etcdserver/txn/range.go). */
import type { KeyValue } from '../contract/etcd/kv.ts';
import {
  RangeRequest_SortOrder as Order,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  RangeRequest_SortTarget as Target,
} from '../contract/etcd/rpc.ts';
import { type EtcdError, etcdErrors } from './errors.ts';
import type { Store } from './store.ts';
import type { VersionRef, Versions } from './versions.ts';

export type RangeResult =
  | { readonly kind: 'range'; readonly response: RangeResponse }
  | { readonly kind: 'error'; readonly error: EtcdError };

const noValue = new Uint8Array(0);

/** A header with only the revision; the API fills in the rest. */
export function revisionHeader(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision: BigInt(revision), raftTerm: 0n };
}

/** The error of reading at `revision` (≤ 0: now), or null. */
export function revisionError(store: Store, revision: bigint): EtcdError | null {
  if (revision <= 0n) return null;
  if (revision > store.visibleRevision) return etcdErrors.futureRevision;
  return revision < store.compactedUpTo ? etcdErrors.compacted : null;
}

/** Returns why an answer of this many bytes must not be built, or null. */
export type Admit = (bytes: number) => EtcdError | null;

/** Upper bound on the overhead of a pair in an answer, besides its key and value. */
const PAIR_BYTES = 64;

/**
 * Reads inside the open transaction, or outside one. The request must have been checked. `admit` is called before the
 * pairs are built.
 */
export function range(store: Store, request: RangeRequest, admit: Admit): RangeResult {
  const error = revisionError(store, request.revision);
  if (error) return { kind: 'error', error };
  const { versions } = store;
  const { refs, count } = select(store, request);
  const refusal = admit(bytesOf(versions, refs, request.keysOnly));
  if (refusal) return { kind: 'error', error: refusal };
  const kvs = refs.map((ref) => (request.keysOnly ? { ...versions.pair(ref), value: noValue } : versions.pair(ref)));
  const isCut = request.limit > 0n && BigInt(count.filtered) > request.limit;
  const more = isCut && !request.countOnly;
  const header = revisionHeader(store.visibleRevision);
  return { kind: 'range', response: { header, kvs, more, count: BigInt(count.existing) } };
}

/** The size of the answer to this request. The revision must have been checked. */
export function answerBytes(store: Store, request: RangeRequest): number {
  return bytesOf(store.versions, select(store, request).refs, request.keysOnly);
}

export function bytesOf(versions: Versions, refs: readonly VersionRef[], keysOnly: boolean): number {
  let bytes = 0;
  for (const ref of refs) bytes += PAIR_BYTES + versions.keyBytes(ref) + (keysOnly ? 0 : versions.valueBytes(ref));
  return bytes;
}

export function pairsBytes(pairs: readonly KeyValue[]): number {
  return pairs.reduce((sum, { key, value }) => sum + PAIR_BYTES + key.length + value.length, 0);
}

interface Selection {
  /** The versions to return, in order. */
  readonly refs: readonly VersionRef[];
  readonly count: { readonly existing: number; readonly filtered: number };
}

function select(store: Store, request: RangeRequest): Selection {
  const { revision, limit } = request;
  const existing = store.existing(request, revision > 0n ? Number(revision) : store.visibleRevision);
  if (request.countOnly) return { refs: [], count: { existing: existing.length, filtered: 0 } };
  const matching = filtered(store.versions, existing, request);
  const count = { existing: existing.length, filtered: matching.length };
  const inOrder = sorted(store.versions, matching, request);
  const isCut = limit > 0n && BigInt(inOrder.length) > limit;
  return { refs: isCut ? inOrder.slice(0, Number(limit)) : inOrder, count };
}

function filtered(versions: Versions, refs: VersionRef[], request: RangeRequest): VersionRef[] {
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
function sorted(versions: Versions, refs: VersionRef[], request: RangeRequest): VersionRef[] {
  const byKey = request.sortTarget === Target.KEY;
  if (byKey && request.sortOrder !== Order.DESCEND) return refs;
  const sign = request.sortOrder === Order.DESCEND ? -1 : 1;
  const compare = comparators[request.sortTarget];
  return refs.toSorted((a, b) => sign * compare(versions, a, b));
}

const comparators: Record<Target, (versions: Versions, a: VersionRef, b: VersionRef) => number> = {
  [Target.KEY]: (versions, a, b) => Buffer.compare(versions.key(a), versions.key(b)),
  [Target.VERSION]: (versions, a, b) => versions.version(a) - versions.version(b),
  [Target.CREATE]: (versions, a, b) => versions.createRevision(a) - versions.createRevision(b),
  [Target.MOD]: (versions, a, b) => versions.revision(a) - versions.revision(b),
  [Target.VALUE]: (versions, a, b) => Buffer.compare(versions.value(a), versions.value(b)),
};

export function compareBigints(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
