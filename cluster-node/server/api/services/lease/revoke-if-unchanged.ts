/** Revokes one lease, with the check that revoke-client-leases.ts makes for a client's leases. */
import type { KvOperation } from '../../../../kv/command.ts';
import { etcdErrors } from '../../../../kv/errors.ts';
import { revokeIfUnchangedCall } from '../../../../shared/contract/clients/console-writes.ts';
import { parseLeaseId } from '../../../../shared/contract/clients/inspection.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { UnaryMethod } from '../../identity/identified-call.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';
import { decodeJsonRequest } from '../basics/unary-method.ts';
import { hasNewlyAttachedKeys } from './revoke-client-leases.ts';

/** A reserved slot must be filled. */
const NO_CHANGE: KvOperation = { kind: 'leaseEnd', request: [] };

export function revokeIfUnchangedMethod(backend: ClientApiBackend): [string, UnaryMethod] {
  const answer = (revision: number | null) => Buffer.from(JSON.stringify({ revision }));
  const method: UnaryMethod = async (bytes, { caller, counted, timeoutMs }) => {
    counted.isWrite = true;
    const request = decodeJsonRequest(revokeIfUnchangedCall.request, bytes);
    const id = parseLeaseId(request.lease);
    const mustStay = () => {
      const lease = backend.machine.leases.get(id);
      return request.generation !== backend.generation || (lease !== undefined && hasNewlyAttachedKeys(lease, request));
    };
    await backend.readBarrier(timeoutMs, caller).catch(rethrowAsGrpcError);
    if (mustStay()) return answer(null);
    const leads = backend.status().believedLeader === backend.self.memberSlot;
    if (!leads && !request.mayForward) throwEtcdError(etcdErrors.notLeader);
    const revocation: KvOperation = { kind: 'leaseRevoke', request: { ID: id } };
    const narrow = () => (mustStay() ? NO_CHANGE : revocation);
    const by = { user: caller.user(), author: caller.author(), isPatient: caller.isPatient, call: counted };
    const result = await backend
      .propose(revocation, timeoutMs, leads ? { ...by, narrow } : by)
      .catch(rethrowAsGrpcError);
    if (result.kind === 'error') return throwEtcdError(result.error);
    return answer(result.kind === 'leaseRevoke' ? Number(result.response.header?.revision) : null);
  };
  return [revokeIfUnchangedCall.path, method];
}
