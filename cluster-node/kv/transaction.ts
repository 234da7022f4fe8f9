/**
 * Put, DeleteRange and Txn on the store (etcd, server/etcdserver/txn/txn.go). A transaction first evaluates all compares,
 * nested ones too, then checks the operations of the branches taken, and only then executes: from there on nothing fails.
 */
import type { KeyValue } from '../shared/contract/etcd/kv.ts';
import {
  type CompactionResponse,
  type Compare,
  Compare_CompareResult as Comparison,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type PutRequest,
  type PutResponse,
  RangeRequest,
  type RangeResponse,
  type RequestOp,
  type ResponseOp,
  Compare_CompareTarget as Target,
  type TxnRequest,
  type TxnResponse,
} from '../shared/contract/etcd/rpc.ts';
import { type EtcdError, etcdErrors } from './errors.ts';
import {
  type AdmitResponse,
  rangeResponseBytes,
  versionsBytes,
  compareBigints,
  keyValuesBytes,
  type ReadableRevisions,
  executeRange,
  revisionError,
  revisionHeader,
} from './range.ts';
import { VALUE_BYTES_PER_KEY_VISIT, KeyScanner } from './scan.ts';
import type { WorkSteps } from './steps.ts';
import type { MvccStore } from './store.ts';
import { NO_VERSION, type VersionRef, type VersionStore } from './versions.ts';

/** The outcome of a transaction's compares and, in the order of the branch taken, of the transactions nested in it. */
export interface TxnPath {
  readonly succeeded: boolean;
  readonly ops: readonly RequestOp[];
  readonly nested: readonly TxnPath[];
}

const nothing = new Uint8Array(0);
const everyKey = RangeRequest.create();

export function isReadOnlyTxn({ success, failure }: TxnRequest): boolean {
  return success.every(onlyReads) && failure.every(onlyReads);
}

function onlyReads({ request: op }: RequestOp): boolean {
  return op?.$case === 'requestRange' || (op?.$case === 'requestTxn' && isReadOnlyTxn(op.value));
}

/** Whether either branch of the transaction contains a put. */
export function txnHasPut({ success, failure }: TxnRequest): boolean {
  return success.some(mayPut) || failure.some(mayPut);
}

function mayPut({ request: op }: RequestOp): boolean {
  return op?.$case === 'requestPut' || (op?.$case === 'requestTxn' && txnHasPut(op.value));
}

/**
 * Whether the transaction compares one key, puts one key if that succeeds, and otherwise reads at most one key.
 * Kubernetes creates and updates objects in this way. Such a transaction cannot be long or change a key twice, so it
 * needs few checks.
 */
export function isConditionalPut({ compare, success, failure }: TxnRequest): boolean {
  if (compare.length !== 1 || success.length !== 1 || failure.length > 1) return false;
  if (compare[0]?.rangeEnd.length !== 0 || success[0]?.request?.$case !== 'requestPut') return false;
  return failure.every(({ request: op }) => op?.$case === 'requestRange' && !isScan(op));
}

/**
 * The result of `executeTxn` for a conditional put that succeeds, without the cost of steps. In every other case it changes
 * nothing and returns null.
 */
export function tryConditionalPut(store: MvccStore, request: TxnRequest): TxnResponse | null {
  if (!isConditionalPut(request)) return null;
  const compare = request.compare[0] as Compare;
  const op = request.success[0]?.request;
  if (op?.$case !== 'requestPut' || op.value.prevKv || compare.target === Target.VALUE) return null;
  const order = comparatorOf(store.versions, compare)(store.latest(compare.key));
  if (!satisfies(compare.result, order) || putError(store, op.value) !== null) return null;
  const value = executePut(store, op.value);
  return { header: value.header, succeeded: true, responses: [{ response: { $case: 'responsePut', value } }] };
}

/**
 * Whether every range of the transaction allows a stale, local read. A transaction that only compares has no range, so
 * it is treated as linearizable (etcd answers it from the node's own state).
 */
export function isSerializableTxn(request: TxnRequest): boolean {
  const operations = [...request.success, ...request.failure];
  return (
    operations.length > 0 &&
    operations.every(({ request: op }) => op?.$case === 'requestRange' && op.value.serializable)
  );
}

/** Upper bound on the overhead of a response, nested or not, besides its pairs. */
const RESPONSE_BYTES = 64;

/** Upper bound on the encoded size of a response. */
export function kvResponseBytes(response: KvResponse): number {
  if ('responses' in response)
    return response.responses.reduce(
      (sum, { response: op }) => sum + (op ? kvResponseBytes(op.value) : 0),
      RESPONSE_BYTES,
    );
  return RESPONSE_BYTES + keyValuesBytes(pairsIn(response));
}

function pairsIn(response: Exclude<KvResponse, TxnResponse>): readonly KeyValue[] {
  if ('prevKvs' in response) return response.prevKvs;
  if ('kvs' in response) return response.kvs;
  return 'prevKv' in response && response.prevKv ? [response.prevKv] : [];
}

export type KvResponse = PutResponse | DeleteRangeResponse | RangeResponse | TxnResponse | CompactionResponse;

export function putError(store: MvccStore, request: PutRequest): EtcdError | null {
  if (request.lease !== 0n && store.leases.get(request.lease) === undefined) return etcdErrors.leaseNotFound;
  if (!request.ignoreValue && !request.ignoreLease) return null;
  return store.latest(request.key) === NO_VERSION ? etcdErrors.keyNotFound : null;
}

/** The request must have been checked, including by `putError`. Leaves the transaction open. */
export function executePut(store: MvccStore, request: PutRequest): PutResponse {
  const isAskedFor = request.prevKv || request.ignoreValue || request.ignoreLease;
  const latest = isAskedFor ? store.latest(request.key) : NO_VERSION;
  const previous = latest === NO_VERSION ? undefined : store.versions.pair(latest);
  store.put({
    key: request.key,
    value: request.ignoreValue && previous ? previous.value : request.value,
    lease: request.ignoreLease && previous ? previous.lease : request.lease,
  });
  return { header: revisionHeader(store.visibleRevision), prevKv: request.prevKv ? previous : undefined };
}

/** The size of the pairs that a deletion will return. */
export function* deleteResponseBytes(
  store: MvccStore,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
): WorkSteps<number> {
  return prevKv ? yield* rangeResponseBytes(store, { ...everyKey, key, rangeEnd }) : 0;
}

/** Leaves the transaction open. */
export function* deleteRange(store: MvccStore, request: DeleteRangeRequest): WorkSteps<DeleteRangeResponse> {
  const prevKvs: KeyValue[] = [];
  const keep = (pair: VersionRef) => prevKvs.push(store.versions.pair(pair));
  const deleted = yield* store.deleteRange(request, request.prevKv ? keep : undefined);
  return { header: revisionHeader(store.visibleRevision), deleted: BigInt(deleted), prevKvs };
}

/**
 * The request must have been checked. Leaves the transaction open if it succeeds, and changes nothing if it fails.
 * `admit` is called once, before anything is executed, with the total size of all reads.
 */
export function* executeTxn(
  store: MvccStore,
  request: TxnRequest,
  admit: AdmitResponse,
): WorkSteps<TxnResponse | { readonly error: EtcdError }> {
  const path = yield* evaluateCompares(new KeyScanner(store), request, store.revision);
  const ops = opsOfTxnPath(path);
  // Puts anywhere in the path are checked before ranges, as etcd does: it decides which of two errors a client sees.
  const error = putsError(store, ops) ?? rangeRevisionsError(store, ops) ?? admit(yield* readBytes(store, ops));
  if (error) return { error };
  const response = yield* execute(store, path);
  return { ...response, header: revisionHeader(store.visibleRevision) };
}

/** If the store changes between two steps, a view must keep the revision readable. */
export function* evaluateCompares(scanner: KeyScanner, request: TxnRequest, revision: number): WorkSteps<TxnPath> {
  let succeeded = true;
  for (const compare of request.compare) succeeded &&= yield* holds(scanner, compare, revision);
  const ops = succeeded ? request.success : request.failure;
  const nested: TxnPath[] = [];
  for (const { request: op } of ops)
    if (op?.$case === 'requestTxn') nested.push(yield* evaluateCompares(scanner, op.value, revision));
  return { succeeded, ops, nested };
}

function putsError(store: MvccStore, ops: readonly RequestOp[]): EtcdError | null {
  for (const { request } of ops) {
    const error = request?.$case === 'requestPut' ? putError(store, request.value) : null;
    if (error) return error;
  }
  return null;
}

export function rangeRevisionsError(readable: ReadableRevisions, ops: readonly RequestOp[]): EtcdError | null {
  for (const { request } of ops) {
    const error = request?.$case === 'requestRange' ? revisionError(readable, request.value.revision) : null;
    if (error) return error;
  }
  return null;
}

/** Measured on the store before the transaction, so its own puts are not included. */
function* readBytes(store: MvccStore, ops: readonly RequestOp[]): WorkSteps<number> {
  let bytes = 0;
  for (const { request } of ops) {
    if (request?.$case === 'requestRange') bytes += yield* rangeResponseBytes(store, request.value);
    if (request?.$case === 'requestDeleteRange') bytes += yield* deleteResponseBytes(store, request.value);
    if (store.chargeStep(1) || isScan(request)) yield;
    if (request?.$case === 'requestPut' && request.value.prevKv) {
      const latest = store.latest(request.value.key);
      if (latest !== NO_VERSION) bytes += versionsBytes(store.versions, [latest], false);
    }
  }
  return bytes;
}

/** Whether the operation covers several keys or reads history. Many short scans cost as much as a long scan. */
function isScan(op: RequestOp['request']): boolean {
  if (op?.$case === 'requestRange') return op.value.rangeEnd.length > 0 || op.value.revision > 0n;
  return op?.$case === 'requestDeleteRange' && op.value.rangeEnd.length > 0;
}

/** The operations of the branches taken, each list before those nested in it. */
export function opsOfTxnPath({ ops, nested }: TxnPath, found: RequestOp[] = []): RequestOp[] {
  for (const op of ops) found.push(op);
  for (const path of nested) opsOfTxnPath(path, found);
  return found;
}

function* execute(store: MvccStore, path: TxnPath): WorkSteps<TxnResponse> {
  const responses: ResponseOp[] = [];
  let nested = 0;
  for (const { request } of path.ops) {
    if (store.chargeStep(1) || isScan(request)) yield;
    switch (request?.$case) {
      case 'requestRange': {
        const result = yield* executeRange(store, request.value);
        if (result.kind === 'error') throw new Error(`a checked range failed: ${result.error.message}`);
        responses.push({ response: { $case: 'responseRange', value: result.response } });
        break;
      }
      case 'requestPut':
        responses.push({ response: { $case: 'responsePut', value: executePut(store, request.value) } });
        break;
      case 'requestDeleteRange':
        responses.push({ response: { $case: 'responseDeleteRange', value: yield* deleteRange(store, request.value) } });
        break;
      case 'requestTxn': {
        const inner = path.nested[nested++];
        if (!inner) throw new Error('a nested transaction was not evaluated');
        responses.push({ response: { $case: 'responseTxn', value: yield* execute(store, inner) } });
        break;
      }
      case undefined:
        throw new Error('a checked operation is empty');
    }
  }
  return { header: revisionHeader(0), succeeded: path.succeeded, responses };
}

/** Whether `compare` holds for all keys of the range. A missing key counts as zeros, but fails value comparisons. */
function* holds(scanner: KeyScanner, compare: Compare, revision: number): WorkSteps<boolean> {
  const { versions } = scanner.store;
  const orderOf = comparatorOf(versions, compare);
  const isOfValue = compare.target === Target.VALUE;
  let keys = 0;
  const isMet = yield* scanner.every(compare, (newest) => {
    const ref = versions.at(newest, revision);
    if (ref === NO_VERSION || versions.isDeletion(ref)) return true;
    keys++;
    if (isOfValue) scanner.spend(versions.valueBytes(ref) / VALUE_BYTES_PER_KEY_VISIT);
    return satisfies(compare.result, orderOf(ref));
  });
  return keys > 0 ? isMet : !isOfValue && satisfies(compare.result, orderOf(NO_VERSION));
}

function satisfies(result: Comparison, order: number): boolean {
  switch (result) {
    case Comparison.EQUAL:
      return order === 0;
    case Comparison.NOT_EQUAL:
      return order !== 0;
    case Comparison.GREATER:
      return order > 0;
    case Comparison.LESS:
      return order < 0;
    default:
      return true;
  }
}

/**
 * Compares a version (`NO_VERSION`: zeros) with the operand: negative if below it, positive if above. It allocates
 * nothing per version, since there may be a million. An operand that is absent, or has a different target than the
 * compare, counts as zero.
 */
function comparatorOf(versions: VersionStore, { target, targetUnion: operand }: Compare): (ref: VersionRef) => number {
  const toNumber = (numberOf: (ref: VersionRef) => number, wanted: bigint) => {
    // Values beyond 2^53 are rounded, but no field of a version is that large.
    const number = Number(wanted);
    return (ref: VersionRef) => (ref === NO_VERSION ? 0 : numberOf(ref)) - number;
  };
  switch (target) {
    case Target.VALUE: {
      const wanted = operand?.$case === 'value' ? operand.value : nothing;
      return (ref) => Buffer.compare(versions.value(ref), wanted);
    }
    case Target.VERSION:
      return toNumber((ref) => versions.version(ref), operand?.$case === 'version' ? operand.value : 0n);
    case Target.CREATE:
      return toNumber((ref) => versions.createRevision(ref), operand?.$case === 'createRevision' ? operand.value : 0n);
    case Target.MOD:
      return toNumber((ref) => versions.revision(ref), operand?.$case === 'modRevision' ? operand.value : 0n);
    case Target.LEASE: {
      const wanted = operand?.$case === 'lease' ? operand.value : 0n;
      return (ref) => compareBigints(ref === NO_VERSION ? 0n : versions.lease(ref), wanted);
    }
    default:
      return () => 0;
  }
}
