/** Revokes a client's leases in batches. The entries only free space, so they are accepted at a full quota. */
import type { KvOperation } from '../../../../kv/command.ts';
import { etcdErrors } from '../../../../kv/errors.ts';
import type { LeaseTableEntry } from '../../../../kv/leases.ts';
import type { WorkSteps } from '../../../../kv/steps.ts';
import {
  revokeClientLeasesCall,
  type RevokedLeases,
  type RevokeClientLeasesRequest,
} from '../../../../shared/contract/clients/console-writes.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { GrpcCall, UnaryMethod } from '../../identity/identified-call.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import { decodeJsonRequest } from '../basics/unary-method.ts';
import { grantorsNamed, leaseCountOf, LEASES_PER_INSPECTION_STEP } from '../inspection/grantors.ts';
import { runTimeSliced } from '../inspection/inspection-service.ts';

/** Leases and their keys in one entry. Other clients' writes wait while it is applied. */
const MAX_BATCH = 4096;

export function revokeClientLeasesMethod(backend: ClientApiBackend): [string, UnaryMethod] {
  const method: UnaryMethod = async (bytes, call) => {
    call.counted.isWrite = true;
    const request = decodeJsonRequest(revokeClientLeasesCall.request, bytes);
    await backend.readBarrier(call.timeoutMs, call.caller).catch(rethrowAsGrpcError);
    if (backend.status().believedLeader !== backend.self.memberSlot) throwEtcdError(etcdErrors.notLeader);
    const { batch, matching, spared } = await runTimeSliced(nextBatch(backend, request), backend, call.timeoutMs);
    // More leases match if this node knows grantors that were unknown during the preview.
    const isOutdated = request.generation !== backend.generation || matching > request.total;
    const isComplete = isOutdated || batch.length === 0;
    const answer: RevokedLeases = {
      revoked: isComplete ? 0 : await revoke(backend, { ...request, batch }, call),
      isComplete,
      isOutdated,
      spared,
      remaining: leasesGrantedBy(backend, request.by),
      unattributed: leaseCountOf(backend, null),
    };
    return Buffer.from(JSON.stringify(answer));
  };
  return [revokeClientLeasesCall.path, method];
}

function leasesGrantedBy(backend: ClientApiBackend, by: string): number {
  return [...grantorsNamed(backend, by).keys()].reduce((sum, one) => sum + leaseCountOf(backend, one), 0);
}

export const hasNewlyAttachedKeys = (
  lease: Readonly<LeaseTableEntry>,
  { attachedUpTo }: Pick<RevokeClientLeasesRequest, 'attachedUpTo'>,
) => lease.keys.size > 0 && lease.attachedUpTo > attachedUpTo;

/** Checks the batch again in a reserved slot: until then, clients can attach keys, renew a lease or reuse its ID. */
async function revoke(
  backend: ClientApiBackend,
  order: RevokeClientLeasesRequest & { readonly batch: readonly Readonly<LeaseTableEntry>[] },
  { caller, timeoutMs, counted }: GrpcCall,
): Promise<number> {
  let covered = order.batch;
  const narrow = (): KvOperation => {
    covered = covered.filter(
      (lease) => backend.machine.leases.get(lease.id) === lease && !hasNewlyAttachedKeys(lease, order),
    );
    return { kind: 'leaseEnd', request: covered };
  };
  const by = { user: caller.user(), author: caller.author(), isPatient: caller.isPatient, call: counted, narrow };
  const result = await backend.propose({ kind: 'leaseEnd', request: covered }, timeoutMs, by).catch(rethrowAsGrpcError);
  return result.kind === 'error' ? throwEtcdError(result.error) : covered.length;
}

function* nextBatch(
  backend: ClientApiBackend,
  request: RevokeClientLeasesRequest,
): WorkSteps<{ batch: LeaseTableEntry[]; matching: number; spared: number }> {
  const grantors = grantorsNamed(backend, request.by);
  // Counting every match for every batch takes quadratic time, so it is done only if there can be too many.
  const mustCountAll = request.unattributed !== 0 && leasesGrantedBy(backend, request.by) > request.total;
  const batch: LeaseTableEntry[] = [];
  let [size, visited, matching, spared] = [0, 0, 0, 0];
  for (const lease of backend.machine.leases.all()) {
    if (lease.grantedAt > request.grantedUpTo || (size >= MAX_BATCH && !mustCountAll)) break;
    if (++visited % LEASES_PER_INSPECTION_STEP === 0) yield;
    if (!grantors.has(lease.grantor.author)) continue;
    matching++;
    if (hasNewlyAttachedKeys(lease, request)) spared++;
    else if (size < MAX_BATCH) {
      batch.push(lease);
      size += 1 + lease.keys.size;
    }
  }
  return { batch, matching, spared };
}
