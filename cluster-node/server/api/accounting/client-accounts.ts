/** Accounts for what each connected client holds, and gives it its share of connections, memory and processing time. */
import {
  applicationNameOf,
  type Client,
  clientKey,
  isConsoleClient,
} from '../../../shared/contract/clients/client-calls.ts';
import type { ClientResourceUse, ClientResource } from '../../../shared/contract/clients/resource-use.ts';
import { hasKubeApiServerName } from '../../../shared/contract/clients/kubernetes.ts';
import type { KeyedClient } from '../../../monitoring/metrics/clients/counted-call.ts';
import { FairByteBudget } from './fair-budget.ts';
import { TaskThrottle, TimeSliceQueue } from './time-slices.ts';

/** An application that holds this share of a capacity is reported. One connection can hold half of the memory. */
const EXCESSIVE_RATIO = 0.4;
/** Fewer connections than this are never reported as excessive, however low the limit is. */
const MIN_EXCESSIVE_CONNECTIONS = 16;
/** What all requests without a certificate or token may hold. Streams have budgets of their own, so that they never keep a login out. */
const ANONYMOUS_BYTES = { calls: 16 << 20, streams: 16 << 20, healthWatches: 8 << 20 };

interface Capacities {
  readonly connections: number;
  readonly bytes: number;
  /** The part of `bytes` that clients may hold indefinitely, mostly in watches. */
  readonly lastingBytes: number;
}

interface Share extends Record<keyof Capacities, FairByteBudget> {
  readonly anonymousBytes: Record<keyof typeof ANONYMOUS_BYTES, FairByteBudget>;
  readonly timeSlices: TimeSliceQueue;
}

function subShareOf({ connections, bytes, lastingBytes, anonymousBytes, timeSlices }: Share): Share {
  return {
    connections: connections.part(),
    bytes: bytes.part(),
    lastingBytes: lastingBytes.part(),
    anonymousBytes: {
      calls: anonymousBytes.calls.part(),
      streams: anonymousBytes.streams.part(),
      healthWatches: anonymousBytes.healthWatches.part(),
    },
    timeSlices: new TimeSliceQueue(timeSlices),
  };
}

interface Application {
  readonly share: Share;
  accounts: number;
}

export interface ClientResourceAccount extends KeyedClient {
  readonly share: Share;
  readonly application: Application;
  /** The number of open connections that have used this account. The account is dropped with the last of them. */
  references: number;
  /** The connections whose latest request was this client's. */
  connections: number;
  connectionsInUse: number;
  watches: number;
  isKubernetes: boolean;
  /** The client has sent a request other than a probe. */
  hasCalled: boolean;
}

export class ClientResourceAccounts {
  readonly #capacities: Capacities;
  readonly #whole: Share;
  readonly #applications = new Map<string, Application>();
  readonly #accounts = new Map<string, ClientResourceAccount>();

  constructor(capacities: Capacities) {
    this.#capacities = capacities;
    this.#whole = {
      connections: new FairByteBudget(capacities.connections, 15),
      bytes: new FairByteBudget(capacities.bytes, 15),
      lastingBytes: new FairByteBudget(capacities.lastingBytes, 7),
      anonymousBytes: {
        calls: new FairByteBudget(ANONYMOUS_BYTES.calls, 7),
        streams: new FairByteBudget(ANONYMOUS_BYTES.streams, 7),
        healthWatches: new FairByteBudget(ANONYMOUS_BYTES.healthWatches, 7),
      },
      timeSlices: new TimeSliceQueue(new TaskThrottle()),
    };
  }

  /** The largest holder is refused, or is about to be. */
  get areConnectionsShort(): boolean {
    return this.#whole.connections.isDownToReserve;
  }

  get isAnythingShort(): boolean {
    const { connections, bytes, lastingBytes } = this.#whole;
    return connections.isDownToReserve || bytes.isDownToReserve || lastingBytes.isDownToReserve;
  }

  /** Each call needs one call of `release`. */
  acquire(client: Client): ClientResourceAccount {
    const key = clientKey(client);
    const account = this.#accounts.get(key) ?? this.#open({ key, client });
    account.references += 1;
    return account;
  }

  release(account: ClientResourceAccount): void {
    if (--account.references > 0) return;
    this.#accounts.delete(account.key);
    if (--account.application.accounts === 0) this.#applications.delete(applicationNameOf(account.client));
  }

  /** Without leases, and without the single connection of a peer's probe. */
  holdings(): ClientResourceUse[] {
    const accounts = [...this.#accounts.values()].filter(({ hasCalled, connections }) => hasCalled || connections > 1);
    return [...Map.groupBy(accounts, ({ application }) => application).values()].flatMap((same) => {
      const allConnections = same.reduce((sum, { connections }) => sum + connections, 0);
      const maxConnections = Math.max(MIN_EXCESSIVE_CONNECTIONS, EXCESSIVE_RATIO * this.#capacities.connections);
      return same.map((account) => {
        const { client, connections, connectionsInUse, watches, share, isKubernetes } = account;
        const excessive = this.#excessiveMemory(account);
        // Check the client's own count too: an application with a few connections from each of many hosts is not leaking.
        if (allConnections > maxConnections && connections >= MIN_EXCESSIVE_CONNECTIONS) excessive.push('connections');
        const row = {
          ...client,
          connections,
          connectionsInUse,
          watches,
          leases: 0,
          bufferedBytes: bufferedBytesOf(share),
          ...(isKubernetes && { isKubernetes }),
        };
        return excessive.length === 0 || isConsoleClient(client) ? row : { ...row, excessive };
      });
    });
  }

  #excessiveMemory({ share, application, watches }: ClientResourceAccount): ClientResource[] {
    const { bytes, lastingBytes } = this.#capacities;
    const hasWatches = watches > 0 && share.lastingBytes.isHeavy;
    if (hasWatches && application.share.lastingBytes.held > EXCESSIVE_RATIO * lastingBytes) return ['watches'];
    return share.bytes.isHeavy && bufferedBytesOf(application.share) > (EXCESSIVE_RATIO * bytes) / 2
      ? ['bufferedBytes']
      : [];
  }

  #open(who: KeyedClient): ClientResourceAccount {
    const name = applicationNameOf(who.client);
    const application = this.#applications.get(name) ?? { share: subShareOf(this.#whole), accounts: 0 };
    this.#applications.set(name, application);
    application.accounts += 1;
    const share = subShareOf(application.share);
    const counts = { references: 0, connections: 0, connectionsInUse: 0, watches: 0 };
    const isKubernetes = hasKubeApiServerName(who.client);
    const account = { ...who, application, share, ...counts, isKubernetes, hasCalled: false };
    this.#accounts.set(who.key, account);
    return account;
  }
}

function bufferedBytesOf({ bytes, lastingBytes }: Share): number {
  return bytes.held - lastingBytes.held;
}
