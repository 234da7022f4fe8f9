/**
 * etcdserverpb.Lease. Keys attached to a lease are deleted when it is revoked or expires. Locks and elections of etcd's
 * clients are built on it.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkKvOperation } from '../../../../kv/check.ts';
import type { KvOperation } from '../../../../kv/command.ts';
import type { KvOperationResult } from '../../../../kv/execute.ts';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import type { Client } from '../../../../shared/contract/clients/client-calls.ts';
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import { noteLeaseClient } from '../../accounting/lease-clients.ts';
import { leasedKeySummary, leaseOwner, recordLeaseRevocation } from '../../accounting/lease-conflicts.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { LeaseRenewalBatcher, NO_LEASE_ID, type LeaseRenewal } from '../../backend/lease-renewals.ts';
import type { BidiMethod, BidiStream, GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import type { FairSharing } from '../../limits/fair-sharing.ts';
import {
  rethrowAsGrpcError,
  throwEtcdError,
  tryAnotherNodeError,
  budgetExhaustedError,
  tooManyRequestsError,
} from '../../transport/grpc/errors.ts';
import type { BidiHandler } from '../../transport/grpc/methods.ts';
import { authorizeAndPropose } from '../basics/authorize-and-propose.ts';
import { EtcdResponseHeaders } from '../basics/etcd-ids.ts';
import { decodeRequest, unaryMethod, methodsOf } from '../basics/unary-method.ts';
import { waitUntilApplied } from '../basics/wait-until-applied.ts';

/** Approximate overhead per key in an answer, including the memory needed to build it. */
const KEY_OVERHEAD_BYTES = 128;
/** etcd's answer for a lease that does not exist. */
const NO_LEASE_SECONDS = -1n;

export function leaseMethods(backend: ClientApiBackend): [string, UnaryMethod][] {
  const headers = new EtcdResponseHeaders(backend);

  async function change(operation: KvOperation, call: GrpcCall): Promise<KvOperationResult> {
    const error = checkKvOperation(operation);
    if (error) throwEtcdError(error);
    const result = await authorizeAndPropose(backend, operation, call).catch(rethrowAsGrpcError);
    return result.kind === 'error' ? throwEtcdError(result.error) : result;
  }

  const grant = async ({ ID, TTL }: pb.LeaseGrantRequest, call: GrpcCall): Promise<pb.LeaseGrantResponse> => {
    const shortest = BigInt(backend.minLeaseSeconds);
    const request = { ID: ID === 0n ? randomId() : ID, TTL: TTL < shortest ? shortest : TTL };
    const result = await change({ kind: 'leaseGrant', request, grantor: call.caller.author() }, call);
    if (result.kind !== 'leaseGrant') throw new Error(`a grant was answered with the result of a ${result.kind}`);
    noteLeaseClient(backend, request.ID, call.counted.who.client);
    return headers.complete(result.response);
  };

  const revoke = async (request: pb.LeaseRevokeRequest, call: GrpcCall): Promise<pb.LeaseRevokeResponse> => {
    const owner = leaseOwner(backend, request.ID);
    const { count, prefix } = leasedKeySummary(backend, request.ID);
    const result = await change({ kind: 'leaseRevoke', request }, call);
    recordLeaseRevocation(backend, call.counted.who.client, owner);
    backend.meter.onEvent('deletedKeys', { who: call.counted.who, prefix }, count);
    if (result.kind !== 'leaseRevoke') throw new Error(`a revocation was answered with the result of a ${result.kind}`);
    return headers.complete(result.response);
  };

  const timeToLive = async (
    { ID, keys }: pb.LeaseTimeToLiveRequest,
    call: GrpcCall,
  ): Promise<pb.LeaseTimeToLiveResponse> => {
    await backend.readBarrier(call.timeoutMs, call.caller).catch(rethrowAsGrpcError);
    await waitUntilApplied(backend, call.timeoutMs);
    const { leases } = backend.machine;
    call.caller.require((rights) => !keys || rights.mayReadLease(ID));
    const lease = leases.get(ID);
    const header = headers.now();
    if (lease === undefined) return { header, ID, TTL: NO_LEASE_SECONDS, grantedTTL: 0n, keys: [] };
    if (keys && !call.keepAnswer(lease.keyBytes + lease.keys.size * KEY_OVERHEAD_BYTES)) throw tooManyRequestsError();
    const attached = keys ? leases.keysOf(ID).map((key) => Buffer.from(key, 'latin1')) : [];
    const TTL = BigInt(backend.leaseSecondsLeft(ID) ?? lease.ttl);
    return { header, ID, TTL, grantedTTL: BigInt(lease.ttl), keys: attached };
  };

  const list = async (_: pb.LeaseLeasesRequest, call: GrpcCall): Promise<pb.LeaseLeasesResponse> => {
    await backend.readBarrier(call.timeoutMs, call.caller).catch(rethrowAsGrpcError);
    await waitUntilApplied(backend, call.timeoutMs);
    const { leases } = backend.machine;
    call.caller.require((rights) => [...leases.all()].every(({ id }) => rights.mayReadLease(id)));
    if (!call.keepAnswer(leases.size * 16)) throw tooManyRequestsError();
    return { header: headers.now(), leases: Array.from(leases.all(), ({ id }) => ({ ID: id })) };
  };

  return methodsOf('etcdserverpb.Lease', {
    LeaseGrant: unaryMethod({ request: pb.LeaseGrantRequest, response: pb.LeaseGrantResponse }, grant),
    LeaseRevoke: unaryMethod({ request: pb.LeaseRevokeRequest, response: pb.LeaseRevokeResponse }, revoke),
    LeaseTimeToLive: unaryMethod(
      { request: pb.LeaseTimeToLiveRequest, response: pb.LeaseTimeToLiveResponse },
      timeToLive,
    ),
    LeaseLeases: unaryMethod({ request: pb.LeaseLeasesRequest, response: pb.LeaseLeasesResponse }, list),
  });
}

/** Positive, as etcd chooses them. */
function randomId(): bigint {
  return randomBytes(8).readBigUInt64BE() >> 1n || 1n;
}

type Pacing = Pick<KeepAliveDeps, 'isOverLimit' | 'paceOf'>;

export function keepAliveMethods(
  backend: ClientApiBackend,
  { isOverLimit = () => false, paceOf = () => 'immediate' }: Partial<Pacing> = {},
): [string, BidiMethod][] {
  const headers = new EtcdResponseHeaders(backend);
  const patient = new LeaseRenewalBatcher(backend, { isPatient: true });
  const impatient = new LeaseRenewalBatcher(backend, { isPatient: false });
  const keepAlive: BidiMethod = (bidiCall) =>
    new KeepAliveStream({
      backend,
      bidiCall,
      headers,
      isOverLimit,
      paceOf,
      renewals: bidiCall.caller.isPatient ? patient : impatient,
    });
  return [['/etcdserverpb.Lease/LeaseKeepAlive', keepAlive]];
}

interface KeepAliveDeps {
  readonly backend: ClientApiBackend;
  readonly bidiCall: BidiStream;
  readonly headers: EtcdResponseHeaders;
  readonly renewals: LeaseRenewalBatcher;
  /** Counts a renewal against the operator's limits. */
  readonly isOverLimit: (client: Client) => boolean;
  readonly paceOf: FairSharing['paceRenewal'];
}

/** Approximate memory of a renewal in progress. */
const RENEWAL_BYTES = 512;
/** A delayed renewal waits for a tenth of its lease's time to live, and at most this long. */
const MAX_RENEWAL_DELAY_MS = 500;
/** Further renewals of the same lease are dropped, because delays do not slow a client that never waits for responses. */
const MAX_DELAYED_PER_LEASE = 16;
/** Each delayed renewal reports at most this many lost leases. The client learns of the rest when it renews again. */
const MAX_REPORTED_AS_LOST = 1024;
/** Approximate memory of a lease ID in a list. */
const ID_BYTES = 32;
/** Time for the stream's other renewals to arrive and be forwarded before its client is sent to another node. */
const REDIRECT_DELAY_MS = 100;

/** All leases that this node does not know are paced as one lease, `NO_LEASE_ID`. */
class KeepAliveStream implements BidiHandler {
  readonly #deps: KeepAliveDeps;
  /** The number of renewals that a limit or fair sharing is delaying, by lease. */
  readonly #delayed = new Map<bigint, number>();
  /** Unknown leases whose renewals were dropped. They may exist, because this node may lag. */
  readonly #unverified: bigint[] = [];
  #redirect: NodeJS.Timeout | undefined;
  #inFlight = 0;
  #hasEnded = false;

  constructor(deps: KeepAliveDeps) {
    this.#deps = deps;
  }

  onMessage(bytes: Uint8Array): void {
    const { backend, bidiCall } = this.#deps;
    const { counted } = bidiCall;
    const { ID } = decodeRequest(pb.LeaseKeepAliveRequest, bytes);
    if (backend.isDiskBacklogged) this.#redirect ??= setTimeout(() => this.#redirectIfBacklogged(), REDIRECT_DELAY_MS);
    const pacedId = backend.machine.leases.get(ID) === undefined ? NO_LEASE_ID : ID;
    const pace = this.#deps.paceOf(counted, pacedId, performance.now());
    const isOverLimit = this.#deps.isOverLimit(counted.who.client);
    if (!isOverLimit && pace === 'immediate') return this.#renew(ID);
    const delayed = this.#delayed.get(pacedId) ?? 0;
    const isDropped = pace === 'surplus' ? delayed > 0 : isOverLimit && delayed >= MAX_DELAYED_PER_LEASE;
    // Delaying a renewal slows a client that renews in a loop, without letting its lease expire.
    if (!isDropped) return this.#renew(ID, pacedId);
    if (pacedId === NO_LEASE_ID) {
      if (!bidiCall.room.take(ID_BYTES)) throw budgetExhaustedError();
      this.#unverified.push(ID);
    }
    counted.isLimited = isOverLimit;
    counted.answered(null);
  }

  onEnd(): void {
    this.#hasEnded = true;
    if (this.#inFlight === 0) this.#deps.bidiCall.end();
  }

  onClose(): void {
    clearTimeout(this.#redirect);
  }

  /** A follower with a backlogged disk forwards renewals, but does not learn their results. */
  #redirectIfBacklogged(): void {
    const { backend, bidiCall } = this.#deps;
    this.#redirect = undefined;
    if (backend.isDiskBacklogged && backend.status().believedLeader !== backend.self.memberSlot)
      bidiCall.fail(tryAnotherNodeError());
  }

  /** With `pacedId`, the renewal is delayed. */
  #renew(ID: bigint, pacedId?: bigint): void {
    const { backend, bidiCall, renewals } = this.#deps;
    const askedAtMs = performance.now();
    bidiCall.caller.require((rights) => rights.mayWriteLease(ID));
    if (!bidiCall.room.take(RENEWAL_BYTES)) throw budgetExhaustedError();
    noteLeaseClient(backend, ID, bidiCall.counted.who.client);
    this.#inFlight += 1;
    const renewed = pacedId === undefined ? renewals.renew(ID) : this.#renewLater(ID, pacedId);
    void renewed.catch(rethrowAsGrpcError).then(
      ({ seconds, revision }) => this.#answer(ID, { seconds: secondsLeftOf(seconds, askedAtMs), revision }),
      (error: unknown) => bidiCall.fail(error),
    );
  }

  async #renewLater(ID: bigint, pacedId: bigint): Promise<LeaseRenewal> {
    const { backend, bidiCall, renewals } = this.#deps;
    this.#delayed.set(pacedId, (this.#delayed.get(pacedId) ?? 0) + 1);
    await sleep(Math.min(MAX_RENEWAL_DELAY_MS, 100 * (backend.machine.leases.get(ID)?.ttl ?? 1)));
    const left = (this.#delayed.get(pacedId) ?? 1) - 1;
    if (left === 0) this.#delayed.delete(pacedId);
    else this.#delayed.set(pacedId, left);
    const dropped = this.#unverified.splice(0);
    const renewal = await renewals.renew(ID);
    if (dropped.length === 0 || !bidiCall.isOpen) return renewal;
    // This node has now applied every grant that preceded the dropped renewals.
    bidiCall.room.give(dropped.length * ID_BYTES);
    let reported = 0;
    for (const id of new Set(dropped)) {
      if (backend.machine.leases.get(id) !== undefined) this.#renew(id);
      else if (reported++ < MAX_REPORTED_AS_LOST) this.#respond(id, { seconds: 0, revision: renewal.revision });
    }
    return renewal;
  }

  #answer(ID: bigint, result: { seconds: number; revision: bigint }): void {
    const { bidiCall } = this.#deps;
    if (!bidiCall.isOpen) return;
    bidiCall.room.give(RENEWAL_BYTES);
    this.#inFlight -= 1;
    bidiCall.counted.answered(null);
    this.#respond(ID, result);
    if (this.#hasEnded && this.#inFlight === 0) bidiCall.end();
  }

  #respond(ID: bigint, { seconds, revision }: { seconds: number; revision: bigint }): void {
    const { backend, bidiCall, headers } = this.#deps;
    if (seconds === 0) backend.meter.onConflict({ ...bidiCall.counted.who.client, kind: 'lostLease' });
    bidiCall.send(
      encodeProtobufMessage(pb.LeaseKeepAliveResponse, { header: headers.at(revision), ID, TTL: BigInt(seconds) }),
    );
  }
}

/**
 * Subtracts the whole seconds that the renewal took, because the lease's time runs from the renewal but its holder
 * counts from the response. 0: no such lease.
 */
function secondsLeftOf(seconds: number | null, askedAtMs: number): number {
  return Math.max(0, (seconds ?? 0) - Math.floor((performance.now() - askedAtMs) / 1000));
}
