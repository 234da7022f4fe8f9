/** The connections of the client port whose client is known. */
import type { Socket } from 'node:net';
import type { Client } from '../../shared/contract/clients/client-calls.ts';
import type { ClientAccounts } from './client-accounts.ts';
import { ClientConnection } from './client-connection.ts';

/** A blocked client keeps these, because it would otherwise reconnect without end and never see the refusal. */
const BLOCKED_CONNECTIONS = 8;

export class OpenConnections {
  readonly #accounts: ClientAccounts;
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #sockets = new Map<ClientConnection, Socket>();

  /** `maxBytes` is the budget of one connection. */
  constructor(accounts: ClientAccounts, maxBytes: number) {
    this.#accounts = accounts;
    this.#maxBytes = maxBytes;
  }

  add(socket: Socket): ClientConnection {
    const connection = new ClientConnection(socket, this.#accounts, this.#maxBytes);
    this.#sockets.set(connection, socket);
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
