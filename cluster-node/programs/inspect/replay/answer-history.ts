/** Answers reads of the archived history, with the same code as a node. */
import {
  inspectionPath,
  inspections,
  leaseIdOf,
  type TailChange,
} from '../../../shared/contract/clients/inspection.ts';
import { RangeRequest, RangeResponse } from '../../../shared/contract/etcd/rpc.ts';
import type { HistoryAnswer, HistoryRequest } from '../../../shared/contract/services/archived-history.ts';
import type { KeyValueMachine } from '../../../kv/machine.ts';
import { atOnce } from '../../../kv/steps.ts';
import type { Store } from '../../../kv/store.ts';
import { fail } from '../../../server/api/calls.ts';
import { GrpcError } from '../../../server/api/grpc-frame.ts';
import { activityOf, listChanges } from '../../../server/api/inspection/changes.ts';
import { listFolder } from '../../../server/api/inspection/folders.ts';
import { findKeys, type Port, sizesOf, versionsOf } from '../../../server/api/inspection/keys.ts';
import { planUndo } from '../../../server/api/inspection/undo.ts';

const { List, Find, Sizes, Versions, RevisionAt, Changes, Activity, Undo } = inspections;
const inspectors = new Map<string, (port: Port, request: unknown) => object>([
  [inspectionPath('List'), (port, request) => atOnce(listFolder(port, List.request.parse(request)))],
  [inspectionPath('Find'), (port, request) => atOnce(findKeys(port, Find.request.parse(request)))],
  [inspectionPath('Sizes'), (port, request) => atOnce(sizesOf(port, Sizes.request.parse(request)))],
  [inspectionPath('Versions'), (port, request) => versionsOf(port, Versions.request.parse(request))],
  [inspectionPath('RevisionAt'), (port, request) => port.machine.revisionAt(RevisionAt.request.parse(request).unixMs)],
  [inspectionPath('Changes'), (port, request) => atOnce(listChanges(port, Changes.request.parse(request)))],
  [inspectionPath('Activity'), (port, request) => atOnce(activityOf(port, Activity.request.parse(request)))],
  [inspectionPath('Undo'), (port, request) => atOnce(planUndo(port, Undo.request.parse(request)))],
]);

export function answerHistory(machine: KeyValueMachine, request: HistoryRequest): HistoryAnswer {
  const answer = (code: number, message: string) => ({ code, message, upTo: machine.revision });
  if (request.kind === 'append') {
    append(machine.offlineStore, request.changes);
    if (request.leases !== null) setLeases(machine.offlineStore, new Set(request.leases.map(leaseIdOf)));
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
  return result.kind === 'error' ? fail(result.error) : Buffer.from(RangeResponse.encode(result.response).finish());
}

/** Skips the revisions that the store has. A missing one would hide a write from an undo, so that is fatal. */
function append(store: Store, changes: readonly TailChange[]): void {
  for (const [revision, own] of Map.groupBy(changes, (change) => change.revision)) {
    if (revision <= store.revision) continue;
    for (const change of own) {
      const [key, lease] = [Buffer.from(change.key, 'latin1'), leaseIdOf(change.lease ?? '0')];
      if (lease !== 0n) ensureLease(store, lease);
      if (change.value === null) atOnce(store.deleteRange({ key, rangeEnd: new Uint8Array(0) }));
      else store.put({ key, value: Buffer.from(change.value, 'base64'), lease });
    }
    if (store.commit(own[0]?.stamp ?? undefined) !== revision)
      throw new Error(`revision ${revision} of the cluster does not continue the archived log`);
  }
}

function setLeases(store: Store, alive: ReadonlySet<bigint>): void {
  for (const { id } of store.leases.all()) if (!alive.has(id)) store.leases.remove(id);
  for (const id of alive) ensureLease(store, id);
}

/** An undo only asks whether a lease exists. */
function ensureLease({ leases }: Store, id: bigint): void {
  if (leases.get(id) === undefined) leases.grant({ id, ttl: 0, renewedAt: 0 });
}
