/** Reads keys at a revision or a time from a node, or from the archived log if the node has compacted it. */
import * as z from 'zod';
import { RangeRequest } from '../../../../../cluster-node/shared/contract/etcd/rpc.ts';
import type { RevisionAtTimeRequest } from '../../../../contract/keys/change-list.ts';
import { ARCHIVE_SOURCE_NAME } from '../../../../contract/keys/kv.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { archivePositionsOf } from '../../../changes/generations/restore/point-in-time/pure/replay-plan.ts';
import { revisionAt } from '../change-list.ts';
import type { KvDeps } from '../nodes-to-ask.ts';
import {
  type ArchiveHandle,
  type KeyHistoryQuery,
  withArchiveSource,
  archiveFor,
  type KeyHistoryDeps,
  isCompactedError,
  lastCompaction,
  notArchivedError,
  withEtcdCallInterceptor,
} from './compacted.ts';
import type { RevisionRange } from './coverage.ts';

export async function withArchiveFallback<T extends object>(
  deps: KeyHistoryDeps,
  asked: KeyHistoryQuery,
  read: (deps: KvDeps) => Promise<T>,
): Promise<T> {
  if (asked.archive === undefined) return read(deps);
  const archive = archiveFor(deps, asked);
  const source: { node?: string } = {};
  const answer = await read(
    withEtcdCallInterceptor(deps, (node) => async (path, message) => {
      try {
        return await node.unary(path, message);
      } catch (error) {
        const revision = isCompactedError(error) ? revisionIn(path, message) : 0;
        if (revision === 0) throw error;
        if (archive === null) {
          const compaction = await lastCompaction(deps, asked);
          throw compaction === null ? error : notArchivedError(compaction);
        }
        source.node = ARCHIVE_SOURCE_NAME;
        const wanted = { ...archive.request, from: revision, upTo: revision };
        return archive.archives.use(wanted, (history) => history.unary(path, message));
      }
    }),
  );
  return 'node' in answer ? { ...answer, ...source } : answer;
}

const inspectedSchema = z.object({ revision: z.number().nullish() });

/** 0: the request names no revision. */
function revisionIn(path: string, message: Uint8Array): number {
  if (path === '/etcdserverpb.KV/Range') return Number(RangeRequest.decode(message).revision);
  return inspectedSchema.parse(JSON.parse(Buffer.from(message).toString())).revision ?? 0;
}

export async function revisionAtWithArchive(deps: KeyHistoryDeps, asked: RevisionAtTimeRequest) {
  try {
    return await revisionAt(deps.nodesFor, asked);
  } catch (error) {
    const { archive, compactedUpTo } = await archiveFallbackFor(error, deps, asked);
    const revisions = await loadArchiveAroundTime(archive, { atUnixMs: asked.atUnixMs, compactedUpTo });
    const found = await archive.archives.use({ ...archive.request, ...revisions }, (history) =>
      revisionAt(withArchiveSource(history, deps).nodesFor, asked),
    );
    return { ...found, node: ARCHIVE_SOURCE_NAME };
  }
}

/** Returns the archive if a call has failed because its time or revision is compacted. Otherwise it throws. */
export async function archiveFallbackFor(
  error: unknown,
  deps: KeyHistoryDeps,
  asked: KeyHistoryQuery & ({ atUnixMs: number } | { revision: number }),
) {
  if (asked.archive === undefined || failureOf(error).kind !== 'noSuchRevision') throw error;
  const compaction = await lastCompaction(deps, asked);
  if (compaction === null) throw error;
  const { revision, completeAfterUnixMs, atUnixMs } = compaction;
  const isTime = 'atUnixMs' in asked;
  if (isTime ? asked.atUnixMs >= Math.min(completeAfterUnixMs, Date.now()) : asked.revision >= revision) throw error;
  const archive = archiveFor(deps, asked);
  if (archive === null) throw isTime && atUnixMs === null ? error : notArchivedError(compaction);
  return { archive, compactedUpTo: revision };
}

/** Loads a range that includes the revision which was current at a compacted time. */
export async function loadArchiveAroundTime(
  { archives, request }: ArchiveHandle,
  { atUnixMs, compactedUpTo, isToEnd = false }: { atUnixMs: number; compactedUpTo: number; isToEnd?: boolean },
): Promise<RevisionRange> {
  const all = await archives.list(request.clusterId);
  const first = archivePositionsOf({ backups: all.backups, pieces: [] })[0]?.slot ?? 0;
  const marks = archivePositionsOf(all).filter(({ slot }) => slot >= first);
  const after = isToEnd ? undefined : marks.find((mark) => mark.atUnixMs >= atUnixMs);
  const upTo = Math.min(after?.revision ?? Infinity, compactedUpTo);
  const before = marks.findLast((mark) => mark.atUnixMs <= atUnixMs) ?? marks[0];
  // A file may contain writes from just after its time, and the first backup has some history from before its time.
  for (let from = Math.min(before?.revision ?? upTo, upTo); ;) {
    const loaded = await archives.use({ ...request, from, upTo, isToEnd }, async (history) => history.loaded);
    if (loaded.from === 1 || (loaded.fromUnixMs ?? Infinity) <= atUnixMs) return { from: loaded.from, upTo };
    from = loaded.from - 1;
  }
}
