/** Records which client obtained or last renewed each lease through this node. This is neither replicated nor stored on disk. */
import type { Client } from '../../../shared/contract/clients/client-calls.ts';
import {
  type InspectionAnswer,
  type InspectionRequest,
  parseLeaseId,
} from '../../../shared/contract/clients/inspection.ts';
import type { Lease } from '../../../kv/leases.ts';
import type { ClientApiBackend } from '../backend/backend.ts';

/** An entry ends with its lease. */
const clients = new WeakMap<Lease, Client>();

export function noteLeaseClient({ machine }: ClientApiBackend, id: bigint, client: Client): void {
  const lease = machine.leases.get(id);
  if (lease !== undefined) clients.set(lease, client);
}

export function leaseClientOf({ machine }: ClientApiBackend, id: bigint): Client | undefined {
  const lease = machine.leases.get(id);
  return lease && clients.get(lease);
}

export function leaseClients(
  backend: ClientApiBackend,
  request: InspectionRequest<'LeaseClients'>,
): InspectionAnswer<'LeaseClients'> {
  const known = request.leases.flatMap((id) => {
    const client = leaseClientOf(backend, parseLeaseId(id));
    return client ? [{ lease: id, client }] : [];
  });
  return { known };
}
