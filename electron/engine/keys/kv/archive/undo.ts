/**
 * Plans an undo of compacted changes. The cluster's latest changes and leases are appended to the archived history,
 * which then equals the history of a node that never compacted. So the same rules decide about each key, and the
 * cluster checks the writes in the same way.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  inspectionMethodPath,
  type TailedKeyChange,
} from '../../../../../cluster-node/shared/contract/clients/inspection.ts';
import type { ArchivedHistoryRequest } from '../../../../../cluster-node/shared/contract/services/archived-history.ts';
import type {
  KeyUndoPreview,
  KeyUndoProgress,
  KeyUndoPreviewRequest,
  KeyUndoStep,
} from '../../../../contract/keys/key-undo.ts';
import { type EtcdChannel, EtcdClient } from '../../../hosts/etcd/client.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { previewKeyUndo } from '../undo-preview.ts';
import { runKeyUndoStep } from '../undo-step.ts';
import {
  type ArchiveHandle,
  archiveFor,
  type KeyHistoryDeps,
  historyBounds,
  isCompactedError,
  withEtcdCallInterceptor,
} from './compacted.ts';
import type { ArchiveReaderProcess } from './history-process.ts';
import { archiveFallbackFor, loadArchiveAroundTime } from './reads.ts';

const HISTORY_PATHS = new Set((['Undo', 'Changes', 'RevisionAt'] as const).map(inspectionMethodPath));
const FOLLOW_INTERVAL_MS = 250;
const MAX_FOLLOWED_BYTES = 128 * 2 ** 20;
const CHANGE_OVERHEAD_BYTES = 200;

type Append = Extract<ArchivedHistoryRequest, { kind: 'append' }>;

export async function previewUndoWithArchive(
  deps: KeyHistoryDeps,
  asked: KeyUndoPreviewRequest,
): Promise<KeyUndoPreview> {
  try {
    return await previewKeyUndo(deps, asked);
  } catch (error) {
    const { target } = asked;
    const start = target.kind === 'since' ? { atUnixMs: target.atUnixMs } : { revision: revisionBefore(target) };
    const { archive, compactedUpTo } = await archiveFallbackFor(error, deps, { ...asked, ...start });
    const from =
      target.kind === 'since'
        ? (await loadArchiveAroundTime(archive, { atUnixMs: target.atUnixMs, compactedUpTo, isToEnd: true })).from
        : revisionBefore(target);
    const joined = withEtcdCallInterceptor(
      deps,
      (node) => (path, message) =>
        HISTORY_PATHS.has(path)
          ? useJoined(node, { ...archive, from }, (history) => history.unary(path, message))
          : node.unary(path, message),
    );
    const preview = await previewKeyUndo(joined, asked);
    return { ...preview, notes: [...(preview.notes ?? []), 'The earlier values come from the archived log.'] };
  }
}

/** Also continues an undo whose history is compacted while it runs. */
export function undoStepWithArchive(deps: KeyHistoryDeps, step: KeyUndoStep): Promise<KeyUndoProgress> {
  const archive = archiveFor(deps, { ...step, ...step.plan });
  if (archive === null) return runKeyUndoStep(deps, step);
  const wanted = { ...archive, from: revisionBefore(step.plan) };
  const joined = withEtcdCallInterceptor(deps, (node) => async (path, message) => {
    try {
      return await node.unary(path, message);
    } catch (error) {
      if (!HISTORY_PATHS.has(path) || !isCompactedError(error)) throw error;
      return useJoined(node, wanted, (history) => history.unary(path, message));
    }
  });
  return runKeyUndoStep(joined, step);
}

const revisionBefore = ({ spans }: Pick<KeyUndoStep['plan'], 'spans'>) => Math.max((spans[0]?.[0] ?? 0) - 1, 1);

/** Gives `read` the history from `from` up to now, without gaps. */
async function useJoined<T>(
  node: EtcdChannel,
  { archives, request, from }: ArchiveHandle & { from: number },
  read: (history: ArchiveReaderProcess) => Promise<T>,
): Promise<T> {
  const client = new EtcdClient(node);
  const wanted = { ...request, from, isToEnd: true };
  const catchUpAndRead = async (history: ArchiveReaderProcess) => {
    for await (const part of tailAfter(client, history.loaded.upTo)) await history.send(part);
    return read(history);
  };
  try {
    const { compaction } = await historyBounds(client, false);
    return await archives.use({ ...wanted, upTo: compaction?.revision ?? from }, catchUpAndRead);
  } catch (error) {
    if (!isCompactedError(error)) throw error;
  }
  // The cluster compacted past the replayed history and could do so again, so collect new changes while retrying.
  const { revision } = await historyBounds(client, false);
  const loaded = new AbortController();
  const followed = follow(client, revision, loaded.signal);
  try {
    return await archives.use({ ...wanted, upTo: revision }, async (history) => {
      loaded.abort();
      for (const part of await followed) await history.send(part);
      return catchUpAndRead(history);
    });
  } catch (error) {
    if (!isCompactedError(error)) throw error;
    throw new FailureError({
      kind: 'noSuchRevision',
      message:
        'The cluster compacted its latest changes twice before they could be read, so it is unknown which keys were written after the end of the archived log.',
      nextStep: 'Compact less often, and run the undo again.',
    });
  } finally {
    loaded.abort();
  }
}

/** Collects the changes after a revision until it is stopped, has too many, or fails. */
async function follow(client: EtcdClient, revision: number, signal: AbortSignal): Promise<Append[]> {
  const parts: Append[] = [];
  let bytes = 0;
  try {
    for (; bytes < MAX_FOLLOWED_BYTES; await sleep(FOLLOW_INTERVAL_MS, undefined, { signal }))
      for await (const { changes } of tailAfter(client, parts.at(-1)?.changes.at(-1)?.revision ?? revision)) {
        if (changes.length > 0) parts.push({ kind: 'append', changes, leases: null });
        for (const { key, value } of changes) bytes += CHANGE_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
      }
  } catch {
    // The caller reads the rest from the node, and reports a failure that lasts.
  }
  return parts;
}

/** Yields complete revisions, up to the cluster's revision at the time of the first request. */
async function* tailAfter(client: EtcdClient, revision: number): AsyncGenerator<Append> {
  const cursor = { after: revision, upTo: null as number | null, serializable: false };
  let partial = { changes: [] as TailedKeyChange[], orderId: '' };
  for (;;) {
    const page = await client.inspect('Tail', { ...cursor, skip: partial.changes.length });
    const { completeUpTo, orderId, leases } = page;
    if (partial.changes.length > 0 && partial.orderId !== orderId) {
      partial = { changes: [], orderId };
      continue;
    }
    const changes = partial.changes.concat(page.changes);
    partial = { changes: changes.filter((change) => change.revision > completeUpTo), orderId };
    yield { kind: 'append', changes: changes.filter((change) => change.revision <= completeUpTo), leases };
    if (leases !== null) return;
    [cursor.after, cursor.upTo] = [completeUpTo, page.upTo];
  }
}
