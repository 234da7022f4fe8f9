/**
 * Validates a request without looking at the keys (etcd, server/etcdserver/api/v3rpc/key.go). The API checks before it
 * proposes, and the machine again before it applies. The machine's verdict depends on the entry alone, never on a setting.
 */
import { DEFAULT_MAX_REQUEST_BYTES, DEFAULT_MAX_TXN_OPS } from '../shared/contract/cluster/cluster-settings.ts';
import {
  RangeRequest_SortOrder as Order,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  RangeRequest_SortTarget as Target,
  type TxnRequest,
} from '../shared/contract/etcd/rpc.ts';
import type { KvOperation } from './command.ts';
import { type EtcdError, etcdErrors } from './errors.ts';
import { txnMayChangeKeyTwice } from './overlaps.ts';
import { isConditionalPut } from './transaction.ts';

/** The maximum nesting depth of a transaction, independent of the limit on the number of operations. */
export const MAX_TXN_LEVELS = 128;
/** The deepest nesting of an operation that is not marked as large. */
const MAX_PLAIN_TXN_LEVELS = 49;

/** As in etcd (server/lease/lessor.go). */
const MAX_LEASE_SECONDS = 9_000_000_000n;

export function checkRangeRequest(request: RangeRequest): EtcdError | null {
  if (request.key.length === 0) return etcdErrors.emptyKey;
  const { sortOrder, sortTarget } = request;
  const known =
    sortOrder >= Order.NONE && sortOrder <= Order.DESCEND && sortTarget >= Target.KEY && sortTarget <= Target.VALUE;
  return known ? null : etcdErrors.invalidSortOption;
}

export function checkKvOperation(operation: KvOperation): EtcdError | null {
  switch (operation.kind) {
    case 'put':
      return checkPut(operation.request);
    case 'deleteRange':
      return operation.request.key.length === 0 ? etcdErrors.emptyKey : null;
    case 'txn':
      return checkTxn(operation.request, operation.isLarge ? Number.POSITIVE_INFINITY : DEFAULT_MAX_TXN_OPS);
    case 'leaseGrant':
      return operation.request.TTL > MAX_LEASE_SECONDS ? etcdErrors.leaseTtlTooLarge : null;
    case 'compact':
    case 'leaseRevoke':
    case 'leaseRenew':
    case 'leaseEnd':
    case 'admin':
    case 'clock':
    case 'follow':
    case 'standby':
      return null;
  }
}

/** `maxOps`: the limit on each list of operations, reduced by the lengths of the enclosing lists. */
export function checkTxn(request: TxnRequest, maxOps: number): EtcdError | null {
  const error = checkLists(request, maxOps);
  // Each level uses up an operation, so a low limit is reached first. Raising it would not help.
  const mayBeTooDeep = error ? error === etcdErrors.tooManyOps : maxOps > MAX_TXN_LEVELS && !isConditionalPut(request);
  if (mayBeTooDeep && levelsOf(request) > MAX_TXN_LEVELS) return etcdErrors.txnTooDeep;
  if (error || isConditionalPut(request)) return error;
  return txnMayChangeKeyTwice(request) ? etcdErrors.duplicateKey : null;
}

/** Whether an operation that has passed its check must be logged with `isLarge`. */
export function isLargeOperation(operation: KvOperation, requestBytes: number): boolean {
  if (requestBytes > DEFAULT_MAX_REQUEST_BYTES) return true;
  if (operation.kind !== 'txn' || isConditionalPut(operation.request)) return false;
  return (
    checkLists(operation.request, DEFAULT_MAX_TXN_OPS) !== null || levelsOf(operation.request) > MAX_PLAIN_TXN_LEVELS
  );
}

/** The lowest limit on operations that the transaction passes. A nested transaction gets what its parent leaves. */
export function txnOpsOf({ compare, success, failure }: TxnRequest): number {
  let nested = 0;
  for (const ops of [success, failure])
    for (const { request: op } of ops) if (op?.$case === 'requestTxn') nested = Math.max(nested, txnOpsOf(op.value));
  return Math.max(compare.length, success.length, failure.length) + nested;
}

function levelsOf({ success, failure }: TxnRequest): number {
  return [...success, ...failure].reduce(
    (most, { request: op }) => Math.max(most, 1 + (op?.$case === 'requestTxn' ? levelsOf(op.value) : 0)),
    0,
  );
}

function checkPut(request: PutRequest): EtcdError | null {
  if (request.key.length === 0) return etcdErrors.emptyKey;
  if (request.ignoreValue && request.value.length !== 0) return etcdErrors.valueProvided;
  if (request.ignoreLease && request.lease !== 0n) return etcdErrors.leaseProvided;
  return null;
}

function checkLists(request: TxnRequest, opsLeft: number): EtcdError | null {
  const ops = Math.max(request.compare.length, request.success.length, request.failure.length);
  if (ops > opsLeft) return etcdErrors.tooManyOps;
  if (request.compare.some((compare) => compare.key.length === 0)) return etcdErrors.emptyKey;
  return checkOps(request.success, opsLeft - ops) ?? checkOps(request.failure, opsLeft - ops);
}

function checkOps(ops: readonly RequestOp[], opsLeft: number): EtcdError | null {
  for (const op of ops) {
    const error = checkOp(op, opsLeft);
    if (error) return error;
  }
  return null;
}

function checkOp({ request }: RequestOp, opsLeft: number): EtcdError | null {
  switch (request?.$case) {
    case 'requestRange':
      return checkRangeRequest(request.value);
    case 'requestPut':
      return checkPut(request.value);
    case 'requestDeleteRange':
      return request.value.key.length === 0 ? etcdErrors.emptyKey : null;
    case 'requestTxn':
      return checkLists(request.value, opsLeft);
    case undefined:
      return etcdErrors.keyNotFound;
  }
}
