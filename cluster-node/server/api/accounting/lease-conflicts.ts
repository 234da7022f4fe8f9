/** Records conflicts between clients over leases and locks, so that an explanation can name the responsible client. */
import {
  type Client,
  clientKey,
  clientIdentityOf,
  isConsoleClient,
} from '../../../shared/contract/clients/client-calls.ts';
import { parseAuthor } from '../../../shared/contract/clients/stamp.ts';
import { prefixOfKey } from '../../../monitoring/metrics/clients/prefix.ts';
import type { ClientApiBackend } from '../backend/backend.ts';

/** null: the lease does not exist, or is not known to belong to a client. */
export function leaseOwner({ machine }: Pick<ClientApiBackend, 'machine'>, id: bigint): Client | null {
  return clientOfAuthor(machine.leases.get(id)?.grantor.author);
}

/** null: the author is unknown, or is not a client. */
export function clientOfAuthor(text: string | null | undefined): Client | null {
  const author = text ? parseAuthor(text) : null;
  return author?.kind === 'client'
    ? { address: author.address, certificate: author.certificate, user: author.user }
    : null;
}

export function recordLeaseRevocation({ meter }: ClientApiBackend, revoker: Client, owner: Client | null): void {
  if (owner !== null && !isConsoleClient(revoker) && clientIdentityOf(owner) !== clientIdentityOf(revoker))
    meter.onConflict({ ...revoker, kind: 'revokedLease' });
}

/** How many keys the lease has, and the prefix of the first. */
export function leasedKeySummary({ machine }: Pick<ClientApiBackend, 'machine'>, id: bigint) {
  const keys = machine.leases.get(id)?.keys;
  const [first] = keys ?? [];
  return { count: keys?.size ?? 0, prefix: first === undefined ? null : prefixOfKey(Buffer.from(first, 'latin1')) };
}

/**
 * Call this before proposing a lease's expiry, and call the returned function afterwards. It records the expiry unless
 * a renewal has saved the lease.
 */
export function prepareLeaseExpiryEvent(backend: Pick<ClientApiBackend, 'machine' | 'meter'>, id: bigint): () => void {
  const { prefix } = leasedKeySummary(backend, id);
  const client = prefix === null ? null : leaseOwner(backend, id);
  return () => {
    if (client !== null && backend.machine.leases.get(id) === undefined)
      backend.meter.onEvent('expiredLeases', { who: { client, key: clientKey(client) }, prefix });
  };
}
