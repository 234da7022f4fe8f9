/**
 * Works out what it takes to undo some revisions, key by key. It writes nothing: the console does, as a client.
 * A key is written only while its newest version is of those revisions, so no later write is ever overwritten.
 */
import type { KeyText } from '../../../../kv/ordered-map.ts';
import type { WorkSteps } from '../../../../kv/steps.ts';
import { NO_VERSION, type VersionRef, type VersionStore } from '../../../../kv/versions.ts';
import {
  type InspectionAnswer,
  type InspectionRequest,
  MAX_LISTED_KEY_VALUE_BYTES,
} from '../../../../shared/contract/clients/inspection.ts';
import {
  commonPrefix,
  type UndoOutcome,
  maxUndoExampleKeys,
  emptyUndoCounts,
  UNDO_GROUP_SIZE,
} from '../../../../shared/contract/clients/key-changes.ts';
import { keySelector } from '../../../../shared/contract/clients/key-selection.ts';
import { isInRevisionSpans } from '../../../../shared/contract/clients/revision-spans.ts';
import { parseAuthor } from '../../../../shared/contract/clients/stamp.ts';
import { lockKeySuffixes } from '../../accounting/lock-waits.ts';
import { storeAtRevision, versionLeaseOf, type KvMachineAccess, scanKeys } from './keys.ts';

type Request = InspectionRequest<'Undo'>;
type Answer = InspectionAnswer<'Undo'>;

/** The encoding overhead of one key and its value in a guarded transaction. */
const WRITE_BYTES = 48;
/** The overhead of the transaction itself and of its groups. */
const TRANSACTION_BYTES = 16;
/** Stepping to an older version takes as long as comparing this many bytes. */
const BYTES_AS_A_VERSION = 64;

/** The versions of a key that matter. Each but `undone` may be `NO_VERSION`. */
interface Chain {
  readonly newest: VersionRef;
  /** The first version after `undone`. */
  readonly following: VersionRef;
  /** The newest version within the revisions that are undone. */
  readonly undone: VersionRef;
  /** The version that the undone revisions replaced. */
  readonly wanted: VersionRef;
}

export function* planUndo(backend: KvMachineAccess, request: Request): WorkSteps<Answer> {
  const { prefix, from, spans, seen, writing } = request;
  const before = (spans[0]?.[0] ?? 1) - 1;
  const tallies = emptyUndoCounts();
  const writes: Answer['writes'] = [];
  const undoneAt = new Map<number, number>();
  const sum = { common: null as KeyText | null, bytes: 0 };
  storeAtRevision(backend, Math.max(seen, spans.at(-1)?.[1] ?? 0));
  const { revision } = storeAtRevision(backend, before);
  const isSelected = keySelector(request);
  const scanned = yield* scanKeys(backend, { prefix, from, revision: null }, (key, newest, versions) => {
    if (!isSelected(key)) return 0;
    const { chain, steps } = chainOf(versions, newest, request);
    if (chain === null) return steps * BYTES_AS_A_VERSION;
    const { fate, to, doneAt } = decideUndo(backend, key, chain, request);
    const bytes = to === undefined ? 0 : writeBytes(versions, key, to);
    if (writing !== null && to !== undefined) {
      const room = Math.min(writing.pageBytes, request.requestBytes) - TRANSACTION_BYTES;
      if (writes.length === UNDO_GROUP_SIZE ** 2 || (writes.length > 0 && sum.bytes + bytes > room)) return 'full';
      writes.push(writeOf(versions, key, { newest, to }));
    } else if (writes.length === 0) {
      const tally = tallies[writing === null && doneAt !== undefined ? 'same' : fate];
      if (tally.count++ < maxUndoExampleKeys(fate)) tally.keys.push(key.slice(0, MAX_LISTED_KEY_VALUE_BYTES));
      if (writing !== null && doneAt !== undefined) undoneAt.set(doneAt, (undoneAt.get(doneAt) ?? 0) + 1);
      sum.common = commonPrefix(sum.common, key.slice(0, MAX_LISTED_KEY_VALUE_BYTES));
    }
    sum.bytes += bytes;
    return steps * BYTES_AS_A_VERSION + (exists(versions, chain.wanted) ? versions.valueBytes(chain.wanted) : 0);
  });
  // A compaction between two steps may have dropped the version to restore.
  storeAtRevision(backend, before);
  const next = writes[0]?.key ?? scanned.next;
  return { revision, next, tallies, ...sum, writes, undoneAt: undoneByConsoles(backend, undoneAt) };
}

/** `chain` null: the revisions did not touch the key. */
function chainOf(
  versions: VersionStore,
  newest: VersionRef,
  { spans }: Request,
): { chain: Chain | null; steps: number } {
  const first = spans[0]?.[0] ?? Infinity;
  const isUndone = (ref: VersionRef) => ref !== NO_VERSION && isInRevisionSpans(spans, versions.revision(ref));
  let [following, undone, steps] = [NO_VERSION, newest, 0];
  for (; !isUndone(undone); steps++) {
    if (undone === NO_VERSION || versions.revision(undone) < first) return { chain: null, steps };
    following = undone;
    undone = versions.previous(undone);
  }
  let wanted = undone;
  for (; isUndone(wanted); steps++) wanted = versions.previous(wanted);
  return { chain: { newest, following, undone, wanted }, steps };
}

/**
 * Decides how to undo one key. `to`: the version to write. `doneAt`: the revision that has already written it since the
 * preview.
 */
function decideUndo(
  { machine: { keys, leases } }: KvMachineAccess,
  key: KeyText,
  { newest, following, undone, wanted }: Chain,
  { seen, requestBytes }: Request,
): { fate: UndoOutcome; to?: VersionRef; doneAt?: number } {
  const { versions } = keys;
  const isSame = isEqual(versions, newest, wanted);
  if (isLock(versions, key, undone) || isLock(versions, key, wanted)) return { fate: isSame ? 'same' : 'lock' };
  const fate = !exists(versions, undone) ? 'returns' : exists(versions, wanted) ? 'changes' : 'goes';
  const isAfterPreview = following !== NO_VERSION && versions.revision(following) > seen;
  if (isAfterPreview && isEqual(versions, following, wanted) && !isEqual(versions, undone, wanted))
    return { fate, doneAt: versions.revision(following) };
  if (isSame) return { fate: 'same' };
  if (newest !== undone) return { fate: 'writtenSince' };
  // Neither take a key from the holder of a lease, nor hand it back to a holder that has lost it.
  const leased = [newest, wanted].filter((ref) => exists(versions, ref) && versions.hasLease(ref));
  if (leased.some((ref) => leases.get(versions.lease(ref)) !== undefined)) return { fate: 'liveLease' };
  if (leased.length > 0) return { fate: 'deadLease' };
  return writeBytes(versions, key, wanted) + TRANSACTION_BYTES > requestBytes
    ? { fate: 'tooLarge' }
    : { fate, to: wanted };
}

function exists(versions: VersionStore, ref: VersionRef): boolean {
  return ref !== NO_VERSION && !versions.isDeletion(ref);
}

function isEqual(versions: VersionStore, one: VersionRef, other: VersionRef): boolean {
  if (!exists(versions, one) || !exists(versions, other)) return exists(versions, one) === exists(versions, other);
  return (
    versions.lease(one) === versions.lease(other) && Buffer.compare(versions.value(one), versions.value(other)) === 0
  );
}

function isLock(versions: VersionStore, key: KeyText, ref: VersionRef): boolean {
  if (!exists(versions, ref) || !versions.hasLease(ref)) return false;
  return lockKeySuffixes(versions.lease(ref)).some((end) => key.endsWith(end));
}

/** Counts the key twice, because it also appears in the comparison. */
function writeBytes(versions: VersionStore, key: KeyText, to: VersionRef): number {
  return WRITE_BYTES + 2 * key.length + (exists(versions, to) ? versions.valueBytes(to) : 0);
}

function writeOf(versions: VersionStore, key: KeyText, { newest, to }: Record<'newest' | 'to', VersionRef>) {
  const modRevision = exists(versions, newest) ? versions.revision(newest) : 0;
  if (!exists(versions, to)) return { key, modRevision, value: null, lease: null };
  return {
    key,
    modRevision,
    value: Buffer.from(versions.value(to)).toString('base64'),
    lease: versionLeaseOf(versions, to),
  };
}

/**
 * Keeps only revisions written by a console, since a client may have made the same write. Revisions without an author
 * are kept too.
 */
function undoneByConsoles({ machine }: KvMachineAccess, undoneAt: ReadonlyMap<number, number>): Answer['undoneAt'] {
  return [...undoneAt].flatMap(([revision, keys]) => {
    const stamp = machine.stamps.of(revision);
    if (stamp !== null && parseAuthor(stamp.author)?.kind !== 'console') return [];
    return { revision, keys, of: machine.history.byRevision.count(revision, revision, Infinity) };
  });
}
