/** Records conflicts between clients over leases and locks, so that an explanation can name the responsible client. */
import { type Client, identityOf, isConsole } from '../../shared/contract/clients/client-calls.ts';
import { authorIn } from '../../shared/contract/clients/stamp.ts';
import type { KeyValue } from '../../shared/contract/etcd/kv.ts';
import type { NodePort } from './port.ts';

/** null: the lease does not exist, or is not known to belong to a client. */
export function leaseOwner({ machine }: NodePort, id: bigint): Client | null {
  const text = machine.leases.get(id)?.grantor.author;
  const author = text ? authorIn(text) : null;
  return author?.kind === 'client'
    ? { address: author.address, certificate: author.certificate, user: author.user }
    : null;
}

export function noteRevocation({ meter }: NodePort, revoker: Client, owner: Client | null): void {
  if (owner !== null && !isConsole(revoker) && identityOf(owner) !== identityOf(revoker))
    meter.onConflict({ ...revoker, kind: 'revokedLease' });
}

export function noteAbandonedWait(port: NodePort, waiterLease: bigint, holder: KeyValue | null): void {
  if (holder === null || holder.lease === waiterLease) return;
  const owner = leaseOwner(port, holder.lease);
  if (owner !== null) port.meter.onConflict({ ...owner, kind: 'heldLock', revision: Number(holder.createRevision) });
}
