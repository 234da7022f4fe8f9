/** Continues lists of changes and versions in the archived log, backwards, one backup with its segments at a time. */
import type {
  WriteActivity,
  WriteActivityRequest,
  KeyChangeList,
  KeyChangeListRequest,
} from '../../../../contract/keys/change-list.ts';
import type { KeyVersions, KeyVersionsRequest } from '../../../../contract/keys/key-history.ts';
import type { MissingHistory } from '../../../../contract/keys/kv.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import {
  MAX_WRITE_IN_FLIGHT_MS,
  archivePositionsOf,
} from '../../../changes/generations/restore/point-in-time/pure/replay-plan.ts';
import { writeActivityOf, mergeActivityBuckets, fetchKeyChangeList } from '../change-list.ts';
import { versionsOfKey } from '../key-history.ts';
import type { NodeSelector } from '../nodes-to-ask.ts';
import {
  type ArchiveHandle,
  type KeyHistoryQuery,
  withArchiveSource,
  archiveFor,
  type Compaction,
  compactionIn,
  describeCompaction,
  type KeyHistoryDeps,
  lastCompaction,
  notArchivedError,
} from './compacted.ts';
import { ArchiveGap } from './coverage.ts';

export async function listChangesWithArchive(
  deps: KeyHistoryDeps,
  asked: KeyChangeListRequest,
): Promise<KeyChangeList> {
  const list = await fetchKeyChangeList(deps.nodesFor, asked);
  if (list.next !== null) return list;
  const { changes } = list;
  const rest = await walkBack(deps, asked, {
    compaction: compactionIn(list),
    upTo: Math.min(asked.upTo ?? Infinity, (changes.at(-1)?.revision ?? Infinity) - 1),
    count: () => changes.length,
    hasEnough: () => changes.length > 0,
    async read(nodesFor, upTo) {
      const page = await fetchKeyChangeList(nodesFor, { ...asked, upTo, limit: asked.limit - changes.length });
      changes.push(...page.changes);
      list.hasUnrecorded ||= page.hasUnrecorded;
      return page.next;
    },
  });
  return { ...list, ...rest };
}

export async function writeActivityWithArchive(
  deps: KeyHistoryDeps,
  asked: WriteActivityRequest,
): Promise<WriteActivity> {
  const activity = await writeActivityOf(deps.nodesFor, asked);
  if (asked.fromUnixMs === null || archiveFor(deps, asked) === null) return activity;
  const { unread } = await walkBack(deps, asked, {
    compaction: await lastCompaction(deps, asked),
    upTo: Infinity,
    count: () => activity.buckets.length,
    hasEnough: () => false,
    async read(nodesFor, upTo) {
      const { buckets, largest } = await writeActivityOf(nodesFor, asked, upTo);
      activity.buckets = mergeActivityBuckets([...buckets, ...activity.buckets]);
      if ((largest?.deletes ?? 0) > (activity.largest?.deletes ?? 0)) activity.largest = largest;
      return null;
    },
  });
  return { ...activity, ...(unread && { unread }) };
}

export async function keyVersionsWithArchive(deps: KeyHistoryDeps, asked: KeyVersionsRequest): Promise<KeyVersions> {
  const { revision, limit } = asked;
  const before = revision === null || asked.archive === undefined ? null : await lastCompaction(deps, asked);
  const isGone = revision !== null && before !== null && revision < before.revision;
  if (isGone && archiveFor(deps, asked) === null) throw notArchivedError(before);
  const live = await versionsOfKey(deps.nodesFor, isGone ? { ...asked, revision: null, limit: 1 } : asked);
  if (live.hasMore && !isGone) return live;
  const versions = isGone ? [] : live.versions;
  const older = () => (versions.at(-1)?.revision ?? Infinity) - 1;
  const { next, unread } = await walkBack(deps, asked, {
    compaction: await lastCompaction(deps, asked),
    upTo: Math.min(revision ?? Infinity, older()),
    count: () => versions.length,
    hasEnough: () => versions.at(-1)?.version === 1,
    async read(nodesFor, upTo) {
      const page = await versionsOfKey(nodesFor, { ...asked, revision: upTo, limit: limit - versions.length });
      // A backup also contains the key's last version from before the backup's history begins.
      versions.push(...page.versions.filter((one) => one.revision <= older()));
      return page.hasMore ? older() : null;
    },
    older,
  });
  return { ...live, versions, hasMore: next !== null, ...(unread && { unread }) };
}

type Listing = KeyHistoryQuery & { fromUnixMs?: number | null; toUnixMs?: number | null; limit?: number };

interface Walk {
  readonly compaction: Compaction | null;
  readonly upTo: number;
  /** The number of results so far. */
  readonly count: () => number;
  /** Whether a list without a start time may end here, although its page is not full. */
  readonly hasEnough: () => boolean;
  /** Reads backwards from `upTo`. Returns the revision to continue at if the page is full, or else null. */
  readonly read: (nodesFor: NodeSelector, upTo: number) => Promise<number | null>;
  /** The newest revision that may have further results, if the results so far determine it. */
  readonly older?: () => number;
}

/** Returns partial results if the rest cannot be read. Fails only if there are no results at all. */
async function walkBack(
  deps: KeyHistoryDeps,
  asked: Listing,
  walk: Walk,
): Promise<{ next: number | null; unread?: MissingHistory }> {
  const { compaction } = walk;
  if (compaction === null || walk.upTo <= 1 || (asked.fromUnixMs ?? 0) > compaction.completeAfterUnixMs)
    return { next: null };
  const upTo = Math.min(walk.upTo, compaction.revision);
  const archive = archiveFor(deps, asked);
  if (archive === null) {
    const isArchived = deps.archives?.has(asked.clusterId) ?? false;
    const reasons = [describeCompaction(compaction, { isArchived })];
    return { next: null, unread: { reasons, ...(isArchived && { archivedUpTo: upTo }) } };
  }
  const reasons: string[] = [];
  try {
    const next = await walkArchive({ ...deps, archive }, asked, { ...walk, upTo, onGap: (gap) => reasons.push(gap) });
    return { next, ...(reasons.length > 0 && { unread: { reasons } }) };
  } catch (error) {
    if (!(error instanceof FailureError) || walk.count() === 0) throw error;
    const { kind, message, nextStep } = error.failure;
    reasons.push(`Older changes could not be read. ${message} ${nextStep}`);
    return { next: null, unread: { reasons, needsIdentity: kind === 'identityNeeded' } };
  }
}

async function walkArchive(
  deps: KeyHistoryDeps & { archive: ArchiveHandle },
  { fromUnixMs = null, toUnixMs = null, limit = Infinity }: Listing,
  walk: Walk & { onGap: (reason: string) => void },
): Promise<number | null> {
  const { archives, request } = deps.archive;
  const marks = toUnixMs === null ? [] : archivePositionsOf(await archives.list(request.clusterId));
  const end = marks.find(({ atUnixMs }) => atUnixMs >= (toUnixMs ?? 0) + MAX_WRITE_IN_FLIGHT_MS);
  for (let upTo = Math.min(walk.upTo, end?.revision ?? Infinity); upTo > 1;) {
    if (walk.count() >= limit) return upTo;
    try {
      const start = upTo;
      const { next, loaded } = await archives.use({ ...request, from: upTo - 1, upTo }, async (history) => ({
        next: await walk.read(withArchiveSource(history, deps).nodesFor, start),
        loaded: history.loaded,
      }));
      if (next !== null || (loaded.fromUnixMs ?? Infinity) < (fromUnixMs ?? 0)) return next;
      upTo = Math.min(loaded.from, walk.older?.() ?? Infinity);
      // Without a start time, stop early: filling the page could mean replaying the whole archive.
      if (fromUnixMs === null && walk.hasEnough() && upTo > 1) return upTo;
    } catch (error) {
      if (!(error instanceof ArchiveGap)) throw error;
      walk.onGap(error.message);
      if (error.before === null || error.before.atUnixMs + MAX_WRITE_IN_FLIGHT_MS < (fromUnixMs ?? 0)) break;
      upTo = error.before.revision;
    }
  }
  return null;
}
