/** Revokes a client's leases in batches. The entries only free space, so they are accepted at a full quota. */
import {
  revokeGrantedCall,
  type RevokedLeases,
  type RevokeGranted,
} from '../../shared/contract/clients/console-writes.ts';
import type { Lease } from '../../kv/leases.ts';
import type { Steps } from '../../kv/steps.ts';
import { decodeRequest, explain, fail } from './calls.ts';
import type { UnaryMethod } from './grpc-server.ts';
import { grantorsNamed, leaseCountOf, LEASES_PER_STEP } from './inspection/grantors.ts';
import { inTurns } from './inspection/inspection-service.ts';
import { type NodePort, NodeUnavailableError } from './port.ts';
import { proposePermitted } from './propose-permitted.ts';

/** Leases and their keys in one entry. Other clients' writes wait while it is applied. */
const MAX_BATCH = 4096;
const MAX_SINGLE_REVOCATIONS = 256;

export function revokeGrantedMethod(port: NodePort): [string, UnaryMethod] {
  const decode = (bytes: Uint8Array) => revokeGrantedCall.request.parse(JSON.parse(Buffer.from(bytes).toString()));
  const exists = (lease: Lease) => port.machine.leases.get(lease.id) === lease;
  const method: UnaryMethod = async (bytes, call) => {
    call.counted.isWrite = true;
    const request = decodeRequest({ decode }, bytes);
    await port.readBarrier(call.timeoutMs, call.caller).catch(explain);
    const batch = await inTurns(nextBatch(port, request), port, call.timeoutMs);
    if (batch.length > 0) {
      const ends = batch.map(({ id, renewedAt }) => ({ id, renewedAt }));
      const result = await proposePermitted(port, { kind: 'leaseEnd', request: ends }, call).catch(explain);
      if (result.kind === 'error') fail(result.error);
      // That entry spares leases that were renewed just before it, and a client may renew without a pause.
      const renewed = batch.filter(exists).slice(0, MAX_SINGLE_REVOCATIONS);
      const revoke = ({ id: ID }: Lease) => proposePermitted(port, { kind: 'leaseRevoke', request: { ID } }, call);
      await Promise.all(renewed.map((lease) => revoke(lease).catch(ignoreRefusal)));
    }
    const answer: RevokedLeases = {
      revoked: batch.length - batch.filter(exists).length,
      isComplete: batch.length === 0,
      remaining: [...grantorsNamed(port, request.by).keys()].reduce((sum, one) => sum + leaseCountOf(port, one), 0),
      unattributed: leaseCountOf(port, null),
    };
    return Buffer.from(JSON.stringify(answer));
  };
  return [revokeGrantedCall.path, method];
}

/** A refusal would tell the console that this call has revoked nothing. The lease is left to the next batch instead. */
function ignoreRefusal(error: unknown): void {
  if (!(error instanceof NodeUnavailableError) || error.mayHaveHappened) explain(error);
}

function* nextBatch(port: NodePort, { by, grantedUpTo }: RevokeGranted): Steps<Lease[]> {
  const grantors = grantorsNamed(port, by);
  const batch: Lease[] = [];
  let [size, visited] = [0, 0];
  for (const lease of port.machine.leases.all()) {
    if (size >= MAX_BATCH || lease.grantedAt > grantedUpTo) break;
    if (grantors.has(lease.grantor.author)) {
      batch.push(lease);
      size += 1 + lease.keys.size;
    }
    if (++visited % LEASES_PER_STEP === 0) yield;
  }
  return batch;
}
