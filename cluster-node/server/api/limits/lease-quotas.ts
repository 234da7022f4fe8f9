/** How much of the quota each client's leases take. A leak of leases must not stop the puts of other clients. */
import { applicationNameOf, type Client, clientKey } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientResourceUse } from '../../../shared/contract/clients/resource-use.ts';
import { clientOfAuthor } from '../accounting/lease-conflicts.ts';
import type { ClientApiBackend } from '../backend/backend.ts';

/** An application whose leases take this share of the quota is reported. */
const EXCESSIVE_RATIO = 0.25;
/** Such an application is granted no more leases while the database takes this share of the quota. */
const NEARLY_FULL_RATIO = 0.85;
const RECOUNT_MS = 250;

type Backend = Pick<ClientApiBackend, 'machine' | 'quotaBytes'>;

export class ClientLeaseQuotas {
  readonly #backend: Backend;
  /** Keyed by the machine's entry for a grantor. null: the grantor is not a client. */
  readonly #clients = new WeakMap<object, Client | null>();
  #excessive = { keys: new Set<string>(), atMs: -Infinity };

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  mayGrant(key: string, nowMs: number): boolean {
    const { machine, quotaBytes } = this.#backend;
    if (quotaBytes === null || machine.leases.heldBytes <= EXCESSIVE_RATIO * quotaBytes) return true;
    if (machine.held.totalBytes < NEARLY_FULL_RATIO * quotaBytes) return true;
    if (nowMs - this.#excessive.atMs >= RECOUNT_MS) {
      const holders = this.holdings().filter(({ excessive }) => excessive);
      this.#excessive = { keys: new Set(holders.map(clientKey)), atMs: nowMs };
    }
    return !this.#excessive.keys.has(key);
  }

  /** What each client holds, counting only leases. */
  holdings(): ClientResourceUse[] {
    const { machine, quotaBytes } = this.#backend;
    const grantors = [...machine.leases.grantors.values()].flatMap((grantor) => {
      const client = this.#clientOf(grantor);
      return client === null ? [] : { client, leases: grantor.count, bytes: grantor.bytes };
    });
    return [...Map.groupBy(grantors, ({ client }) => applicationNameOf(client)).values()].flatMap((same) => {
      const allBytes = same.reduce((sum, { bytes }) => sum + bytes, 0);
      const isExcessive = allBytes > EXCESSIVE_RATIO * (quotaBytes ?? Infinity);
      return same.map(({ client, leases, bytes }): ClientResourceUse => {
        const row = { ...client, connections: 0, watches: 0, leases, bufferedBytes: 0 };
        return isExcessive && 2 * bytes * same.length >= allBytes ? { ...row, excessive: ['leases'] } : row;
      });
    });
  }

  #clientOf(grantor: { readonly author: string | null }): Client | null {
    const known = this.#clients.get(grantor);
    if (known !== undefined) return known;
    const client = clientOfAuthor(grantor.author);
    this.#clients.set(grantor, client);
    return client;
  }
}
