/** The admitted connections of the client port. */
import type { Socket } from 'node:net';
import type { Client } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientResourceAccounts } from '../accounting/client-accounts.ts';
import { ClientConnection } from '../accounting/client-connection.ts';

/** A blocked client keeps this many connections, or it would reconnect endlessly and never see the refusal. */
const BLOCKED_CONNECTIONS = 8;

export class OpenConnections {
  readonly #accounts: ClientResourceAccounts;
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #sockets = new Map<ClientConnection, Socket>();

  /** `maxBytes` is the budget of one connection. */
  constructor(accounts: ClientResourceAccounts, maxBytes: number) {
    this.#accounts = accounts;
    this.#maxBytes = maxBytes;
  }

  get size(): number {
    return this.#sockets.size;
  }

  add(socket: Socket): ClientConnection {
    const connection = new ClientConnection(socket, this.#accounts, this.#maxBytes);
    if (connection.isWithinShare) this.#sockets.set(connection, socket);
    socket.once('close', () => this.#sockets.delete(connection));
    return connection;
  }

  /** Spares the newest connections of each client, and those that renew leases. */
  closeSurplus(isBlocked: (client: Client) => boolean): void {
    const blocked = [...this.#sockets].filter(([one]) => !one.renewsLeases && isBlocked(one.current.account.client));
    for (const same of Map.groupBy(blocked, ([{ current }]) => current.account).values())
      for (const [, socket] of same.slice(0, -BLOCKED_CONNECTIONS)) socket.destroy();
  }
}
