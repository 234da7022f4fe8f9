/** Answers reads of the archived history, with the same code as a node. */
import type { KeyValueMachine } from '../../../kv/machine.ts';
import { runToCompletion } from '../../../kv/steps.ts';
import type { MvccStore } from '../../../kv/store.ts';
import { changeActivityOf, listKeyChanges } from '../../../server/api/services/inspection/changes.ts';
import { listKeyFolder } from '../../../server/api/services/inspection/folders.ts';
import {
  findKeys,
  type KvMachineAccess,
  keySizesOf,
  keyVersionsOf,
} from '../../../server/api/services/inspection/keys.ts';
import { planUndo } from '../../../server/api/services/inspection/undo.ts';
import { throwEtcdError, GrpcError } from '../../../server/api/transport/grpc/errors.ts';
import {
  inspectionMethodPath,
  inspectionCalls,
  parseLeaseId,
  type TailedKeyChange,
} from '../../../shared/contract/clients/inspection.ts';
import { RangeRequest, RangeResponse } from '../../../shared/contract/etcd/rpc.ts';
import type {
  ArchivedHistoryAnswer,
  ArchivedHistoryRequest,
} from '../../../shared/contract/services/archived-history.ts';

const { List, Find, Sizes, Versions, RevisionAt, Changes, Activity, Undo } = inspectionCalls;
const inspectors = new Map<string, (backend: KvMachineAccess, request: unknown) => object>([
  [
    inspectionMethodPath('List'),
    (backend, request) => runToCompletion(listKeyFolder(backend, List.request.parse(request))),
  ],
  [inspectionMethodPath('Find'), (backend, request) => runToCompletion(findKeys(backend, Find.request.parse(request)))],
  [
    inspectionMethodPath('Sizes'),
    (backend, request) => runToCompletion(keySizesOf(backend, Sizes.request.parse(request))),
  ],
  [inspectionMethodPath('Versions'), (backend, request) => keyVersionsOf(backend, Versions.request.parse(request))],
  [
    inspectionMethodPath('RevisionAt'),
    (backend, request) => backend.machine.revisionAt(RevisionAt.request.parse(request).unixMs),
  ],
  [
    inspectionMethodPath('Changes'),
    (backend, request) => runToCompletion(listKeyChanges(backend, Changes.request.parse(request))),
  ],
  [
    inspectionMethodPath('Activity'),
    (backend, request) => runToCompletion(changeActivityOf(backend, Activity.request.parse(request))),
  ],
  [inspectionMethodPath('Undo'), (backend, request) => runToCompletion(planUndo(backend, Undo.request.parse(request)))],
]);

export function answerHistoryRequest(machine: KeyValueMachine, request: ArchivedHistoryRequest): ArchivedHistoryAnswer {
  const answer = (code: number, message: string) => ({ code, message, upTo: machine.revision });
  if (request.kind === 'append') {
    append(machine.offlineStore, request.changes);
    if (request.leases !== null) setLeases(machine.offlineStore, new Set(request.leases.map(parseLeaseId)));
    return answer(0, '');
  }
  try {
    return answer(0, read(machine, request.path, Buffer.from(request.message, 'base64')).toString('base64'));
  } catch (error) {
    if (error instanceof GrpcError) return answer(error.code, error.message);
    throw error;
  }
}

function read(machine: KeyValueMachine, path: string, message: Buffer): Buffer {
  const inspect = inspectors.get(path);
  if (inspect !== undefined) return Buffer.from(JSON.stringify(inspect({ machine }, JSON.parse(message.toString()))));
  if (path !== '/etcdserverpb.KV/Range') throw new Error(`the archived history cannot answer ${path}`);
  const result = machine.range(RangeRequest.decode(message));
  return result.kind === 'error'
    ? throwEtcdError(result.error)
    : Buffer.from(RangeResponse.encode(result.response).finish());
}

/** Appends the revisions that the store does not have yet. A gap is fatal, because it would hide a write from an undo. */
function append(store: MvccStore, changes: readonly TailedKeyChange[]): void {
  for (const [revision, own] of Map.groupBy(changes, (change) => change.revision)) {
    if (revision <= store.revision) continue;
    for (const change of own) {
      const [key, lease] = [Buffer.from(change.key, 'latin1'), parseLeaseId(change.lease ?? '0')];
      if (lease !== 0n) ensureLease(store, lease);
      if (change.value === null) runToCompletion(store.deleteRange({ key, rangeEnd: new Uint8Array(0) }));
      else store.put({ key, value: Buffer.from(change.value, 'base64'), lease });
    }
    if (store.commit(own[0]?.stamp ?? undefined) !== revision)
      throw new Error(`revision ${revision} of the cluster does not continue the archived log`);
  }
}

function setLeases(store: MvccStore, alive: ReadonlySet<bigint>): void {
  for (const { id } of store.leases.all()) if (!alive.has(id)) store.leases.remove(id);
  for (const id of alive) ensureLease(store, id);
}

/** Creates a placeholder for a missing lease. That is enough, because an undo only checks whether a lease exists. */
function ensureLease({ leases }: MvccStore, id: bigint): void {
  if (leases.get(id) === undefined) leases.grant({ id, ttl: 0, renewedAt: 0 });
}
