/** Lets a call wait for the end of a long entry, for no longer than its client waits. */
import { etcdErrors } from '../../../../kv/errors.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';
import { throwEtcdError } from '../../transport/grpc/errors.ts';

/** Resolves when no entry is partly executed. Rejects with GrpcError. */
export async function waitUntilApplied(
  { machine }: Pick<ClientApiBackend, 'machine'>,
  timeoutMs: number,
): Promise<void> {
  if (machine.isSettled) return;
  const late = Promise.withResolvers<void>();
  const timer = setTimeout(late.resolve, timeoutMs);
  await Promise.race([machine.settled(), late.promise]);
  clearTimeout(timer);
  if (!machine.isSettled) throwEtcdError(etcdErrors.timeout);
}
