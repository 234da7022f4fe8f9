/** Proposes an administrative change. */
import { type AdminChange, adminChangeSchema } from '../../../../kv/admin/admin-change.ts';
import { rootOnly } from '../../../../kv/admin/rights.ts';
import { authErrors, etcdErrors } from '../../../../kv/errors.ts';
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../../shared/contract/cluster/cluster-settings.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import type { GrpcCall } from '../../identity/identified-call.ts';
import { rethrowAsGrpcError, throwEtcdError } from '../../transport/grpc/errors.ts';

/** Resolves with false if nothing had to change. Rejects with GrpcError. */
export async function proposeAdminChange(
  backend: ClientApiBackend,
  change: AdminChange,
  { caller, timeoutMs, counted }: GrpcCall,
): Promise<boolean> {
  // An entry that cannot be decoded would stop every node, and protobuf lets any number pass for an enum.
  if (!adminChangeSchema.safeParse(change).success) throwEtcdError(authErrors.invalidManagement);
  if (Buffer.byteLength(JSON.stringify(change)) > DEFAULT_MAX_REQUEST_BYTES) throwEtcdError(etcdErrors.requestTooLarge);
  await backend.readBarrier(timeoutMs, caller).catch(rethrowAsGrpcError);
  caller.require(rootOnly);
  const by = { user: caller.user(), isPatient: caller.isPatient, call: counted };
  const result = await backend.propose({ kind: 'admin', request: change }, timeoutMs, by).catch(rethrowAsGrpcError);
  if (result.kind === 'error') throwEtcdError(result.error);
  if (result.kind !== 'admin') throw new Error(`${change.verb} was answered with the result of a ${result.kind}`);
  return result.response.hasChanged;
}
