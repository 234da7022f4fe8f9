/** The admitted connections of the client port. */
import { Socket } from 'node:net';
import { type Client, isConsoleClient } from '../../../shared/contract/clients/client-calls.ts';
import type { ClientResourceAccounts } from '../accounting/client-accounts.ts';
import { ClientConnection } from '../accounting/client-connection.ts';
import { deadConnectionsAmong, readTcpTables } from './dead-connections.ts';
import type { CallerConnection } from './unreachable-clients.ts';

/** A blocked client keeps this many connections, or it would reconnect endlessly and never see the refusal. */
const BLOCKED_CONNECTIONS = 8;
/** At most this share of the connections gives way at once. The others may only be cut off for a while. */
const GIVING_WAY_SHARE = 1 / 4;

export class OpenConnections {
  readonly #accounts: ClientResourceAccounts;
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #sockets = new Map<ClientConnection, Socket>();
  #isSearching = false;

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

  /** Oldest first, without consoles, probes, and the warm-up's streams in memory. */
  *ofCallers(): Iterable<CallerConnection> {
    for (const [{ current }, socket] of this.#sockets) {
      const who = current.account;
      if (who.hasCalled && !isConsoleClient(who.client) && socket instanceof Socket) yield { who, socket };
    }
  }

  /** While connections or memory are short, closes connections whose clients no longer answer. */
  async closeDeadIfShort(): Promise<void> {
    if (this.#isSearching || !this.#accounts.isAnythingShort) return;
    this.#isSearching = true;
    const tables = await readTcpTables();
    this.#isSearching = false;
    const dead = deadConnectionsAmong(this.#sockets.values(), tables);
    for (const socket of dead.slice(0, Math.ceil(this.size * GIVING_WAY_SHARE))) socket.destroy();
  }

  /** Spares the newest connections of each client, and those that renew leases. */
  closeSurplus(isBlocked: (client: Client) => boolean): void {
    const blocked = [...this.#sockets].filter(([one]) => !one.renewsLeases && isBlocked(one.current.account.client));
    for (const same of Map.groupBy(blocked, ([{ current }]) => current.account).values())
      for (const [, socket] of same.slice(0, -BLOCKED_CONNECTIONS)) socket.destroy();
  }
}
