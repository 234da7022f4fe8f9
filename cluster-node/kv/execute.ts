/** What each kind of operation does to the store. Its permissions and its form were checked before. */
import type {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  PutResponse,
  ResponseHeader,
  TxnRequest,
  TxnResponse,
} from '../shared/contract/etcd/rpc.ts';
import type { EncodedAuthor } from '../shared/contract/clients/stamp.ts';
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { AdminState } from './admin/admin-state.ts';
import type { KvOperation } from './command.ts';
import { type EtcdError, etcdErrors } from './errors.ts';
import type { LeaseExpiry } from './lease-request.ts';
import { type AdmitResponse, revisionHeader } from './range.ts';
import type { StoredStamp } from './stamps.ts';
import { applyFollowedRevision, applyStandbyChange, type FollowedRevision, type StandbyOutcome } from './standby.ts';
import type { WorkSteps } from './steps.ts';
import type { MvccStore } from './store.ts';
import {
  deleteRange,
  deleteResponseBytes,
  executePut,
  putError,
  executeTxn,
  tryConditionalPut,
} from './transaction.ts';

/** The result of one operation. Headers carry the revision only; the API fills in the rest. */
export type KvOperationResult =
  | { readonly kind: 'put'; readonly response: PutResponse }
  | { readonly kind: 'deleteRange'; readonly response: DeleteRangeResponse }
  | { readonly kind: 'txn'; readonly response: TxnResponse }
  | { readonly kind: 'compact'; readonly response: CompactionResponse }
  | { readonly kind: 'leaseGrant'; readonly response: LeaseGrantResponse }
  | { readonly kind: 'leaseRevoke'; readonly response: LeaseRevokeResponse }
  | { readonly kind: 'leaseRenew'; readonly response: LeaseRenewalsResult }
  | { readonly kind: 'leaseEnd' | 'clock'; readonly response: { readonly header: ResponseHeader } }
  | { readonly kind: 'admin'; readonly response: { readonly header: ResponseHeader; readonly hasChanged: boolean } }
  | {
      readonly kind: 'standby';
      readonly response: { readonly header: ResponseHeader; readonly outcome: StandbyOutcome };
    }
  | { readonly kind: 'error'; readonly error: EtcdError };

export interface LeaseRenewalsResult {
  readonly header: ResponseHeader;
  /** Time to live of each lease that was to be renewed; null: there is no such lease. */
  readonly seconds: readonly (number | null)[];
}

/** The entry of the log that holds the operation, and the state that it changes. */
interface Entry {
  readonly store: MvccStore;
  readonly admin: AdminState;
  readonly slot: Slot;
  readonly stamp: StoredStamp | undefined;
}

/**
 * Limit on the bytes that one write transaction may read. Every node executes the transaction, not only the node that
 * answers the client, so the result must fit into every node's memory.
 */
const MAX_READ_IN_LOG_BYTES = 64 * 1024 * 1024;

const admitInLog: AdmitResponse = (bytes) => (bytes > MAX_READ_IN_LOG_BYTES ? etcdErrors.writeReadsTooMuch : null);

/** Makes the change, or the steps that make it. The caller commits the store's last revision. */
export function executeKvOperation(
  operation: KvOperation,
  entry: Entry,
): KvOperationResult | WorkSteps<KvOperationResult> {
  const { store, admin, slot, stamp } = entry;
  switch (operation.kind) {
    case 'put': {
      const error = putError(store, operation.request);
      return error ? { kind: 'error', error } : { kind: 'put', response: executePut(store, operation.request) };
    }
    case 'deleteRange':
      return deleteKeys(store, operation.request);
    case 'txn': {
      const response = tryConditionalPut(store, operation.request);
      return response === null ? runTransaction(store, operation.request) : { kind: 'txn', response };
    }
    case 'compact':
      return compact(store, operation.request);
    case 'leaseGrant':
      return grantLease(entry, operation.request, stamp?.author ?? operation.grantor);
    case 'leaseRevoke':
      return revokeLease(store, operation.request);
    case 'leaseRenew': {
      const seconds = operation.request.map((id) => store.leases.renew(id, slot));
      return { kind: 'leaseRenew', response: { header: revisionHeader(store.revision), seconds } };
    }
    case 'leaseEnd':
      return endLeases(entry, operation.request);
    case 'admin': {
      const outcome = admin.change(operation.request);
      if (typeof outcome !== 'boolean') return { kind: 'error', error: outcome };
      return { kind: 'admin', response: { header: revisionHeader(store.revision), hasChanged: outcome } };
    }
    case 'clock': {
      const { stamps, revision } = store;
      const unixMs = stamp?.atUnixMs ?? Infinity;
      if (operation.request.wrongUnixMs === stamps.lastUnixMs && unixMs < stamps.lastUnixMs)
        stamps.lowerTimesTo(unixMs);
      return { kind: 'clock', response: { header: revisionHeader(revision) } };
    }
    case 'follow':
      return follow(operation.request, entry);
    case 'standby':
      return standbyResult(applyStandbyChange(operation.request, entry), store);
  }
}

function* follow(revision: FollowedRevision, entry: Entry): WorkSteps<KvOperationResult> {
  return standbyResult(yield* applyFollowedRevision(revision, entry), entry.store);
}

function standbyResult(outcome: StandbyOutcome, store: MvccStore): KvOperationResult {
  return { kind: 'standby', response: { header: revisionHeader(store.visibleRevision), outcome } };
}

function* deleteKeys(store: MvccStore, request: DeleteRangeRequest): WorkSteps<KvOperationResult> {
  const error = admitInLog(yield* deleteResponseBytes(store, request));
  return error ? { kind: 'error', error } : { kind: 'deleteRange', response: yield* deleteRange(store, request) };
}

function* runTransaction(store: MvccStore, request: TxnRequest): WorkSteps<KvOperationResult> {
  const response = yield* executeTxn(store, request, admitInLog);
  return 'error' in response ? { kind: 'error', error: response.error } : { kind: 'txn', response };
}

function grantLease(
  { store, slot }: Entry,
  { ID: id, TTL: ttl }: LeaseGrantRequest,
  grantor?: EncodedAuthor,
): KvOperationResult {
  const { leases } = store;
  if (id === 0n) return { kind: 'error', error: etcdErrors.leaseNotFound };
  if (leases.get(id) !== undefined) return { kind: 'error', error: etcdErrors.leaseExists };
  leases.grant({ id, ttl: Number(ttl), renewedAt: slot }, grantor);
  const header = revisionHeader(store.revision);
  return { kind: 'leaseGrant', response: { header, ID: id, TTL: ttl, error: '' } };
}

function* revokeLease(store: MvccStore, { ID: id }: LeaseRevokeRequest): WorkSteps<KvOperationResult> {
  if (store.leases.get(id) === undefined) return { kind: 'error', error: etcdErrors.leaseNotFound };
  yield* store.endLease(id);
  return { kind: 'leaseRevoke', response: { header: revisionHeader(store.visibleRevision) } };
}

/** Ends each lease in a transaction of its own. */
function* endLeases({ store, stamp }: Entry, ends: readonly LeaseExpiry[]): WorkSteps<KvOperationResult> {
  for (const { id, renewedAt } of ends) {
    if (store.leases.get(id)?.renewedAt !== renewedAt) continue;
    yield* store.endLease(id);
    store.commit(stamp);
  }
  return { kind: 'leaseEnd', response: { header: revisionHeader(store.revision) } };
}

function compact(store: MvccStore, { revision }: CompactionRequest): KvOperationResult {
  if (revision <= store.compactedUpTo) return { kind: 'error', error: etcdErrors.compacted };
  if (revision > store.revision) return { kind: 'error', error: etcdErrors.futureRevision };
  store.compact(Number(revision));
  return { kind: 'compact', response: { header: revisionHeader(store.revision) } };
}
