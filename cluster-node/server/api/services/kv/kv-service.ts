/**
 * etcdserverpb.KV. Changes are replicated and answered once applied here. Reads wait until this node has applied all that
 * was acknowledged before them, unless the caller settles for this node's own state (`serializable`).
 */
import { checkKvOperation, checkRangeRequest, checkTxn, isLargeOperation, txnOpsOf } from '../../../../kv/check.ts';
import type { KvOperation } from '../../../../kv/command.ts';
import { type EtcdError, etcdErrors } from '../../../../kv/errors.ts';
import type { KvOperationResult } from '../../../../kv/execute.ts';
import { decodePut } from '../../../../kv/put-request.ts';
import { type KvResponse, isReadOnlyTxn, isSerializableTxn, kvResponseBytes } from '../../../../kv/transaction.ts';
import type { KeyedRequest } from '../../../../monitoring/metrics/clients/counted-call.ts';
import { prefixOfKey } from '../../../../monitoring/metrics/clients/prefix.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { firstKeyOfTxn } from '../../accounting/call-counting.ts';
import { recordTxnConflict } from '../../accounting/lock-waits.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import type { RequestLimits } from '../../limits/server-limits.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import type { GrpcResponse } from '../../transport/grpc/methods.ts';
import { authorizeAndPropose } from '../basics/authorize-and-propose.ts';
import { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { decodeRequest, unaryMethod, withRequestBytes, methodsOf } from '../basics/unary-method.ts';
import { answerRange, answerTransaction } from './read-answer.ts';

type ChangeCall = GrpcCall & { readonly requestBytes: number };
type ResponseOf<K> = Extract<KvOperationResult, { kind: K; response: unknown }>['response'];

/** `etcdctl endpoint health` reports that a node can commit if it answers this read. */
function isHealthCheck({ key, rangeEnd, serializable }: pb.RangeRequest): boolean {
  return !serializable && rangeEnd.length === 0 && Buffer.from(key).toString() === 'health';
}

export function kvMethods(
  backend: ClientApiBackend,
  { maxTxnOps, maxRequestBytes }: RequestLimits,
): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(backend);

  function observe(kind: 'write' | 'read', { counted }: GrpcCall): void {
    if (counted.counts) backend.observe(kind, performance.now() - counted.startedAtMs);
  }

  function change<T extends KvResponse>(
    operation: KvOperation,
    call: ChangeCall,
    responseIn: (result: KvOperationResult) => T,
  ): Promise<T> {
    if (call.requestBytes > maxRequestBytes) throwEtcdError(etcdErrors.requestTooLarge);
    const error = operation.kind === 'txn' ? checkTxn(operation.request, maxTxnOps) : checkKvOperation(operation);
    if (error) reject(call, error);
    const logged: KvOperation = isLargeOperation(operation, call.requestBytes)
      ? { ...operation, isLarge: true }
      : operation;
    return authorizeAndPropose(backend, logged, call).then((result) => {
      const response = responseIn(result);
      // The change has happened, so the error must not look like a refusal.
      if (!call.keepAnswer(kvResponseBytes(response))) throwEtcdError(etcdErrors.timeout);
      observe('write', call);
      return headers.complete(response);
    }, rethrowAsGrpcError);
  }

  function read(
    call: GrpcCall,
    serializable: boolean,
    makeAnswer: () => GrpcResponse | Promise<GrpcResponse>,
  ): GrpcResponse | Promise<GrpcResponse> {
    const observed = (answer: GrpcResponse) => {
      observe('read', call);
      return answer;
    };
    const answerNow = () => {
      const answer = makeAnswer();
      return answer instanceof Promise ? answer.then(observed) : observed(answer);
    };
    if (serializable) backend.onLocalRead();
    return serializable
      ? answerNow()
      : backend.readBarrier(call.timeoutMs, call.caller).then(answerNow, rethrowAsGrpcError);
  }

  const range: UnaryMethod = (bytes, call) => {
    const request = decodeRequest(pb.RangeRequest, bytes);
    countRequest(call, request);
    const error = checkRangeRequest(request);
    if (error) throwEtcdError(error);
    if (backend.awaitsCommit && isHealthCheck(request)) throwEtcdError(etcdErrors.uncommitted);
    return read(call, request.serializable, () => {
      call.caller.require((rights) => rights.mayRead(request));
      return answerRange({ machine: backend.machine, headers, call }, request);
    });
  };

  const txn: UnaryMethod = (bytes, call) => {
    const request = decodeRequest(pb.TxnRequest, bytes);
    countRequest(call, request);
    call.counted.isWrite = !isReadOnlyTxn(request);
    if (call.counted.isWrite) {
      const changed = change({ kind: 'txn', request }, withRequestBytes(call, bytes.length), responseOf('txn'));
      call.counted.txnOps = txnOpsOf(request);
      return changed.then((response) => {
        recordTxnConflict(backend, call.counted, { request, response });
        return encodeProtobufMessage(pb.TxnResponse, response);
      });
    }
    const flaw = checkTxn(request, maxTxnOps);
    if (flaw) reject(call, flaw);
    call.counted.txnOps = txnOpsOf(request);
    return read(call, isSerializableTxn(request), () => {
      const error = call.caller.denial((rights) => rights.mayTransact(request));
      if (error) throwEtcdError(error);
      return answerTransaction({ machine: backend.machine, headers, call }, request);
    });
  };

  return methodsOf('etcdserverpb.KV', {
    Range: range,
    Put: unaryMethod(
      { request: { decode: (bytes) => decodePut(bytes, 0) }, response: pb.PutResponse },
      (request, call) => change({ kind: 'put', request }, countRequest(call, request), responseOf('put')),
    ),
    DeleteRange: unaryMethod({ request: pb.DeleteRangeRequest, response: pb.DeleteRangeResponse }, (request, call) =>
      change({ kind: 'deleteRange', request }, countRequest(call, request), (result) => {
        const response = responseOf('deleteRange')(result);
        call.counted.note('deletedKeys', Number(response.deleted));
        return response;
      }),
    ),
    Txn: txn,
    Compact: unaryMethod({ request: pb.CompactionRequest, response: pb.CompactionResponse }, (request, call) => {
      call.counted.compactsAt = Number(request.revision);
      return change({ kind: 'compact', request }, call, responseOf('compact'));
    }),
  });
}

function reject({ counted }: GrpcCall, flaw: EtcdError): never {
  if (flaw === etcdErrors.tooManyOps) counted.note('oversizedTransactions');
  throwEtcdError(flaw);
}

/** Counts the call under its first key's prefix. */
function countRequest<C extends GrpcCall>(call: C, request: KeyedRequest): C {
  const key = 'compare' in request ? firstKeyOfTxn(request) : request.key;
  call.counted.keys = request;
  if (key !== undefined) call.counted.prefix = prefixOfKey(key);
  return call;
}

function responseOf<K extends KvOperation['kind']>(kind: K): (result: KvOperationResult) => ResponseOf<K> {
  return (result) => {
    if (result.kind === 'error') throwEtcdError(result.error);
    if (result.kind !== kind) throw new Error(`a ${kind} was answered with the result of a ${result.kind}`);
    return result.response as ResponseOf<K>;
  };
}
