import { implement } from '@orpc/server';
import { contract } from '../../../contract/contract.ts';
import type { LogArchives } from './archive/archives.ts';
import { activityWithArchive, changesWithArchive, versionsWithArchive } from './archive/lists.ts';
import { revisionAtAnyTime, withArchive } from './archive/reads.ts';
import { undoStepWithArchive, previewUndoWithArchive } from './archive/undo.ts';
import { previewRevocation, revocationStep } from './client-leases.ts';
import { diffOfKey } from './key-history.ts';
import { importBatch, previewImport } from './key-import.ts';
import { exportKeys, findKeys, sizesOfKeys } from './key-search.ts';
import { deleteKey, getKey, listKeyValues, putKey, restoreKey } from './key-values.ts';
import { getLease, listLeases, listLocks, revokeLease } from './leases.ts';
import type { DataParts } from './nodes-to-ask.ts';

export function kvHandlers(parts: DataParts, archives: LogArchives | null = null) {
  const os = implement(contract.kv);
  const history = (signal: AbortSignal | undefined) => ({ ...parts, archives, signal });
  return os.router({
    list: os.list.handler(({ input, signal }) =>
      withArchive(history(signal), input, (own) => listKeyValues(own, input)),
    ),
    get: os.get.handler(({ input, signal }) => withArchive(history(signal), input, (own) => getKey(own, input))),
    put: os.put.handler(({ input }) => putKey(parts, input)),
    delete: os.delete.handler(({ input }) => deleteKey(parts, input)),
    restore: os.restore.handler(({ input, signal }) =>
      withArchive(history(signal), input, (own) => restoreKey(own, input)),
    ),
    versions: os.versions.handler(({ input, signal }) => versionsWithArchive(history(signal), input)),
    diff: os.diff.handler(({ input, signal }) =>
      withArchive(history(signal), input, (own) => diffOfKey(own.nodesFor, input)),
    ),
    find: os.find.handler(({ input, signal }) =>
      withArchive(history(signal), input, (own) => findKeys(own.nodesFor, input)),
    ),
    sizes: os.sizes.handler(({ input, signal }) =>
      withArchive(history(signal), input, (own) => sizesOfKeys(own.nodesFor, input)),
    ),
    export: os.export.handler(({ input, signal }) =>
      withArchive(history(signal), input, (own) => exportKeys(own.nodesFor, input)),
    ),
    previewImport: os.previewImport.handler(({ input }) => previewImport(parts, input)),
    import: os.import.handler(({ input }) => importBatch(parts, input)),
    changes: os.changes.handler(({ input, signal }) => changesWithArchive(history(signal), input)),
    activity: os.activity.handler(({ input, signal }) => activityWithArchive(history(signal), input)),
    revisionAt: os.revisionAt.handler(({ input, signal }) => revisionAtAnyTime(history(signal), input)),
    archiveProgress: os.archiveProgress.handler(({ input }) => archives?.progress(input.clusterId) ?? null),
    previewUndo: os.previewUndo.handler(({ input, signal }) => previewUndoWithArchive(history(signal), input)),
    undo: os.undo.handler(({ input, signal }) => undoStepWithArchive(history(signal), input)),
  });
}

export function leaseHandlers(parts: DataParts) {
  const os = implement(contract.leases);
  return os.router({
    list: os.list.handler(({ input }) => listLeases(parts, input)),
    get: os.get.handler(({ input }) => getLease(parts, input)),
    revoke: os.revoke.handler(({ input }) => revokeLease(parts, input)),
    previewRevokeBy: os.previewRevokeBy.handler(({ input }) => previewRevocation(parts, input)),
    revokeBy: os.revokeBy.handler(({ input }) => revocationStep(parts, input)),
    locks: os.locks.handler(({ input }) => listLocks(parts, input)),
  });
}
