/**
 * etcd's recipe for locks and elections (client/v3/concurrency), carried out by the node for clients that use the lock
 * and election services. Each client puts a key below the lock's name, attached to a lease. The key that was created
 * first holds the lock, and each waiter watches the key before its own.
 */
import { randomBytes } from 'node:crypto';
import type { KvOperation } from '../../../../kv/command.ts';
import { etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import type { KeyRange } from '../../../../kv/store.ts';
import type { Watcher } from '../../../../kv/watches.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import type { EncodedAuthor } from '../../../../shared/contract/clients/stamp.ts';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../../shared/contract/cluster/cluster-settings.ts';
import type { KeyValue } from '../../../../shared/contract/etcd/kv.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { type ClientCall, type ClientApiBackend, MAX_CALL_TIMEOUT_MS } from '../../backend/backend.ts';
import type { ApiCaller } from '../../identity/caller.ts';
import { rethrowAsGrpcError, throwEtcdError, rethrowAfterWrite } from '../../transport/grpc/errors.ts';
import { authorizeAndPropose } from '../basics/authorize-and-propose.ts';

/** Length of the lease for a client that supplied none. Nobody renews it. */
const OWN_LEASE_SECONDS = 60n;

export interface LockWaiter {
  readonly key: Uint8Array;
  readonly createRevision: bigint;
  readonly lease: bigint;
}

/** Acts for one call, with its caller's permissions. */
export class LockQueue {
  readonly #backend: ClientApiBackend;
  readonly #isPatient: boolean;
  readonly #user: string | undefined;
  readonly #author: EncodedAuthor;
  readonly #maxBytes: number;
  readonly #call: ClientCall | undefined;

  /** Throws GrpcError for an invalid token. */
  constructor(
    backend: ClientApiBackend,
    caller: Pick<ApiCaller, 'user' | 'author' | 'isPatient'>,
    { maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES, call }: { maxRequestBytes?: number; call?: ClientCall } = {},
  ) {
    this.#backend = backend;
    this.#call = call;
    this.#user = caller.user();
    this.#author = caller.author();
    this.#isPatient = caller.isPatient;
    // Cap the size at the default limit, because these writes are never marked as large.
    this.#maxBytes = Math.min(maxRequestBytes, DEFAULT_MAX_REQUEST_BYTES);
  }

  /**
   * Resolves once the caller's key is first in the queue. An abort removes the key if it is still waiting. A lease that
   * already has a key keeps its position, with the new `value` if given. Throws GrpcError. `onPlaced` is called when
   * the key is written and only waiting remains.
   */
  async enter(
    { name, lease, value }: { name: Uint8Array; lease: bigint; value?: Uint8Array },
    signal: AbortSignal,
    onPlaced?: () => void,
  ): Promise<LockWaiter> {
    const under = lease === 0n ? await this.#grant() : lease;
    const key = Buffer.concat([prefixOf(name), Buffer.from(under.toString(16))]);
    const put = pb.PutRequest.fromPartial({ key, lease: under, ...(value && { value }) });
    const { succeeded, header, responses } = await this.txn({
      compare: [createdAt(key, 0n)],
      success: [{ request: { $case: 'requestPut', value: put } }],
      failure: [{ request: { $case: 'requestRange', value: pb.RangeRequest.fromPartial({ key }) } }],
    });
    const found = responses[0]?.response;
    const known = found?.$case === 'responseRange' ? found.value.kvs[0] : undefined;
    const createRevision = succeeded ? (header?.revision ?? 0n) : (known?.createRevision ?? 0n);
    const place = { key, createRevision, lease: under };
    try {
      if (known && value && Buffer.compare(known.value, value) !== 0) await this.proclaim(place, value);
      onPlaced?.();
      const hasWaited = await this.#waitForLock(name, createRevision, signal);
      // On a lagging node the caller may seem to be first, although its lease has ended and another client has the
      // lock.
      if (hasWaited) await this.catchUp();
      signal.throwIfAborted();
    } catch (error) {
      // If this call granted the lease, a retry would get a new lease and wait behind this key. So delete the key, and if
      // that fails, tell the client that the outcome is unknown.
      if (lease === 0n) await this.#cleanUp(deletionOf(key, createRevision)).catch(() => rethrowAfterWrite(error));
      else await this.#stopWaiting(name, place).catch(() => undefined);
      throw error;
    }
    if (this.#range({ key }).every((one) => one.createRevision !== createRevision))
      throwEtcdError({ code: 2, message: 'mutex: session is expired' });
    return place;
  }

  /** Changes the value of a key that is still in the queue. Throws GrpcError. */
  async proclaim({ key, createRevision, lease }: LockWaiter, value: Uint8Array): Promise<void> {
    const { succeeded } = await this.txn({
      compare: [createdAt(key, createRevision)],
      success: [{ request: { $case: 'requestPut', value: pb.PutRequest.fromPartial({ key, value, lease }) } }],
      failure: [],
    });
    if (!succeeded) throwEtcdError({ code: grpcCode.unknown, message: 'election: not leader' });
  }

  /** Leaves the queue. Returns whether the key was still in it. */
  async leave({ key, createRevision }: Pick<LockWaiter, 'key' | 'createRevision'>): Promise<boolean> {
    const { succeeded } = await this.txn(deletionOf(key, createRevision));
    return succeeded;
  }

  /** Resolves once this node has applied all that was acknowledged before. Throws GrpcError. */
  catchUp(): Promise<void> {
    return this.#backend.readBarrier(MAX_CALL_TIMEOUT_MS, { isPatient: this.#isPatient }).catch(rethrowAsGrpcError);
  }

  /** The holder's key, according to this node's state; null: there is none. */
  first(name: Uint8Array): KeyValue | null {
    const [first = null] = this.#range({
      ...rangeBelow(name),
      limit: 1n,
      sortTarget: pb.RangeRequest_SortTarget.CREATE,
      sortOrder: pb.RangeRequest_SortOrder.ASCEND,
    });
    return first;
  }

  /** Calls back after changes below the name, until the returned function is called. */
  watch(name: Uint8Array, onChange: () => void): () => void {
    return this.#watch(rangeBelow(name), onChange);
  }

  txn(request: pb.TxnRequest): Promise<pb.TxnResponse> {
    return this.#txn(request, this.#call);
  }

  /** A transaction that is sent even if the client has gone. */
  #cleanUp(request: pb.TxnRequest): Promise<pb.TxnResponse> {
    return this.#txn(request, undefined);
  }

  async #txn(request: pb.TxnRequest, call: ClientCall | undefined): Promise<pb.TxnResponse> {
    if (encodeProtobufMessage(pb.TxnRequest, request).length > this.#maxBytes)
      throwEtcdError(etcdErrors.requestTooLarge);
    const result = await this.#propose({ kind: 'txn', request }, call).catch(rethrowAsGrpcError);
    // Like etcd, pass on only the message of a store error, not its code.
    if (result.kind === 'error') throwEtcdError({ ...result.error, code: grpcCode.unknown });
    if (result.kind !== 'txn') throw new Error(`a transaction was answered with the result of a ${result.kind}`);
    return result.response;
  }

  /** A key that is first in the queue is kept: the client may have retried on another node, and now hold the lock. */
  async #stopWaiting(name: Uint8Array, { key, createRevision }: LockWaiter): Promise<void> {
    const noneIsEarlier = pb.Compare.fromPartial({
      ...rangeBelow(name),
      result: pb.Compare_CompareResult.GREATER,
      target: pb.Compare_CompareTarget.CREATE,
      targetUnion: { $case: 'createRevision', value: createRevision - 1n },
    });
    await this.#cleanUp({
      compare: [noneIsEarlier],
      success: [],
      failure: [{ request: { $case: 'requestTxn', value: deletionOf(key, createRevision) } }],
    });
  }

  #propose(operation: KvOperation, call: ClientCall | undefined) {
    const caller = { user: () => this.#user, author: () => this.#author, isPatient: this.#isPatient, isConsole: false };
    return authorizeAndPropose(this.#backend, operation, { caller, timeoutMs: MAX_CALL_TIMEOUT_MS, counted: call });
  }

  async #grant(): Promise<bigint> {
    const ID = BigInt.asUintN(63, randomBytes(8).readBigUInt64BE());
    const request = { ID, TTL: OWN_LEASE_SECONDS };
    const result = await this.#propose({ kind: 'leaseGrant', request }, this.#call).catch(rethrowAsGrpcError);
    if (result.kind === 'error') throwEtcdError(result.error);
    return ID;
  }

  /** False: nobody was ahead. */
  async #waitForLock(name: Uint8Array, createRevision: bigint, signal: AbortSignal): Promise<boolean> {
    for (let hasWaited = false; ; hasWaited = true) {
      signal.throwIfAborted();
      const before = this.#predecessorOf(name, createRevision);
      if (before === null) return hasWaited;
      await this.#waitForChange(before.key, signal);
    }
  }

  /** The key just before this one in the queue. */
  #predecessorOf(name: Uint8Array, createRevision: bigint): KeyValue | null {
    const [last = null] = this.#range({
      ...rangeBelow(name),
      limit: 1n,
      sortTarget: pb.RangeRequest_SortTarget.CREATE,
      sortOrder: pb.RangeRequest_SortOrder.DESCEND,
      maxCreateRevision: createRevision - 1n,
    });
    return last;
  }

  #range(request: Partial<pb.RangeRequest>): readonly KeyValue[] {
    const { machine } = this.#backend;
    const whole = pb.RangeRequest.fromPartial(request);
    const denial = machine.admin.denial(this.#user ?? '', (rights) => rights.mayRead(whole));
    if (denial) throwEtcdError(denial);
    const result = machine.range(whole);
    return result.kind === 'error' ? throwEtcdError(result.error) : result.response.kvs;
  }

  /** Resolves when the key changes next, or when nobody waits any more. */
  #waitForChange(key: Uint8Array, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        stop();
        signal.removeEventListener('abort', end);
        resolve();
      };
      const stop = this.#watch({ key, rangeEnd: new Uint8Array(0) }, end);
      signal.addEventListener('abort', end);
      // The key may have been deleted before the watch began.
      if (signal.aborted || this.#range({ key }).length === 0) end();
    });
  }

  #watch(range: KeyRange, onChange: () => void): () => void {
    const { watches } = this.#backend;
    let isStopped = false;
    // Look up the machine on each call, because it may have been replaced.
    const begin = () => watches.add(watcher, this.#backend.machine.revision + 1);
    const watcher: Watcher = {
      range,
      hasRoom: true,
      deliver: () => {
        // Watchers must not be added or removed while they are being notified.
        queueMicrotask(onChange);
        return true;
      },
      onCaughtUp: () => undefined,
      onLost: () =>
        queueMicrotask(() => {
          if (isStopped) return;
          begin();
          onChange();
        }),
    };
    begin();
    return () => {
      isStopped = true;
      watches.remove(watcher);
    };
  }
}

function createdAt(key: Uint8Array, createRevision: bigint): pb.Compare {
  return pb.Compare.fromPartial({
    key,
    result: pb.Compare_CompareResult.EQUAL,
    target: pb.Compare_CompareTarget.CREATE,
    targetUnion: { $case: 'createRevision', value: createRevision },
  });
}

function deletionOf(key: Uint8Array, createRevision: bigint): pb.TxnRequest {
  return {
    compare: [createdAt(key, createRevision)],
    success: [{ request: { $case: 'requestDeleteRange', value: pb.DeleteRangeRequest.fromPartial({ key }) } }],
    failure: [],
  };
}

function prefixOf(name: Uint8Array): Buffer {
  return Buffer.concat([name, Buffer.from('/')]);
}

/** "0" is the character after "/". */
export function rangeBelow(name: Uint8Array): KeyRange {
  return { key: prefixOf(name), rangeEnd: Buffer.concat([name, Buffer.from('0')]) };
}
