import { implement } from '@orpc/server';
import { contract } from '../../../contract/contract.ts';
import { activityOf, listChanges, revisionAt } from './change-list.ts';
import { previewRevocation, revocationStep } from './client-leases.ts';
import { diffOfKey, versionsOfKey } from './key-history.ts';
import { importBatch, previewImport } from './key-import.ts';
import { exportKeys, findKeys, sizesOfKeys } from './key-search.ts';
import { deleteKey, getKey, listKeyValues, putKey, restoreKey } from './key-values.ts';
import { getLease, listLeases, listLocks, revokeLease } from './leases.ts';
import type { DataParts } from './nodes-to-ask.ts';
import { previewUndo } from './undo-preview.ts';
import { undoStep } from './undo-step.ts';

export function kvHandlers(parts: DataParts) {
  const os = implement(contract.kv);
  const { nodesFor } = parts;
  return os.router({
    list: os.list.handler(({ input }) => listKeyValues(parts, input)),
    get: os.get.handler(({ input }) => getKey(parts, input)),
    put: os.put.handler(({ input }) => putKey(parts, input)),
    delete: os.delete.handler(({ input }) => deleteKey(parts, input)),
    restore: os.restore.handler(({ input }) => restoreKey(parts, input)),
    versions: os.versions.handler(({ input }) => versionsOfKey(nodesFor, input)),
    diff: os.diff.handler(({ input }) => diffOfKey(nodesFor, input)),
    find: os.find.handler(({ input }) => findKeys(nodesFor, input)),
    sizes: os.sizes.handler(({ input }) => sizesOfKeys(nodesFor, input)),
    export: os.export.handler(({ input }) => exportKeys(nodesFor, input)),
    previewImport: os.previewImport.handler(({ input }) => previewImport(parts, input)),
    import: os.import.handler(({ input }) => importBatch(parts, input)),
    changes: os.changes.handler(({ input }) => listChanges(nodesFor, input)),
    activity: os.activity.handler(({ input }) => activityOf(nodesFor, input)),
    revisionAt: os.revisionAt.handler(({ input }) => revisionAt(nodesFor, input)),
    previewUndo: os.previewUndo.handler(({ input }) => previewUndo(parts, input)),
    undo: os.undo.handler(({ input }) => undoStep(parts, input)),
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
