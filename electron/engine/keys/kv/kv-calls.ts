import { implement } from '@orpc/server';
import { contract } from '../../../contract/contract.ts';
import type { LogArchives } from './archive/archives.ts';
import { writeActivityWithArchive, listChangesWithArchive, keyVersionsWithArchive } from './archive/lists.ts';
import { revisionAtWithArchive, withArchiveFallback } from './archive/reads.ts';
import { undoStepWithArchive, previewUndoWithArchive } from './archive/undo.ts';
import { previewLeaseRevocation, runLeaseRevocationStep } from './client-leases.ts';
import { diffOfKey } from './key-history.ts';
import { importKeyBatch, previewKeyImportBatch } from './key-import.ts';
import { exportKeys, findKeys, sizesOfKeys } from './key-search.ts';
import { deleteKey, getKey, listKeyValues, putKey, restoreKey } from './key-values.ts';
import { getLease, listLeases, listLocks, revokeLease } from './leases.ts';
import type { KvDeps } from './nodes-to-ask.ts';

export function kvHandlers(deps: KvDeps, archives: LogArchives | null = null) {
  const os = implement(contract.keys);
  const history = (signal: AbortSignal | undefined) => ({ ...deps, archives, signal });
  return os.router({
    list: os.list.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => listKeyValues(own, input)),
    ),
    get: os.get.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => getKey(own, input)),
    ),
    put: os.put.handler(({ input }) => putKey(deps, input)),
    delete: os.delete.handler(({ input }) => deleteKey(deps, input)),
    restore: os.restore.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => restoreKey(own, input)),
    ),
    versions: os.versions.handler(({ input, signal }) => keyVersionsWithArchive(history(signal), input)),
    diff: os.diff.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => diffOfKey(own.nodesFor, input)),
    ),
    find: os.find.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => findKeys(own.nodesFor, input)),
    ),
    sizes: os.sizes.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => sizesOfKeys(own.nodesFor, input)),
    ),
    export: os.export.handler(({ input, signal }) =>
      withArchiveFallback(history(signal), input, (own) => exportKeys(own, input)),
    ),
    previewImport: os.previewImport.handler(({ input }) => previewKeyImportBatch(deps, input)),
    import: os.import.handler(({ input }) => importKeyBatch(deps, input)),
    changes: os.changes.handler(({ input, signal }) => listChangesWithArchive(history(signal), input)),
    activity: os.activity.handler(({ input, signal }) => writeActivityWithArchive(history(signal), input)),
    revisionAt: os.revisionAt.handler(({ input, signal }) => revisionAtWithArchive(history(signal), input)),
    archiveProgress: os.archiveProgress.handler(({ input }) => archives?.progress(input.clusterId) ?? null),
    previewUndo: os.previewUndo.handler(({ input, signal }) => previewUndoWithArchive(history(signal), input)),
    undo: os.undo.handler(({ input, signal }) => undoStepWithArchive(history(signal), input)),
  });
}

export function leaseHandlers(deps: KvDeps) {
  const os = implement(contract.leases);
  return os.router({
    list: os.list.handler(({ input }) => listLeases(deps, input)),
    get: os.get.handler(({ input }) => getLease(deps, input)),
    revoke: os.revoke.handler(({ input }) => revokeLease(deps, input)),
    previewRevokeBy: os.previewRevokeBy.handler(({ input }) => previewLeaseRevocation(deps, input)),
    revokeBy: os.revokeBy.handler(({ input }) => runLeaseRevocationStep(deps, input)),
    locks: os.locks.handler(({ input }) => listLocks(deps, input)),
  });
}
