/** A queue that serves applications round-robin, their clients round-robin, and each client's items in order. */
import { applicationNameOf } from '../../../shared/contract/clients/client-calls.ts';
import type { KeyedClient } from '../../../monitoring/metrics/clients/counted-call.ts';

/** Owns the work that is not done for a client. */
export const NO_CLIENT: KeyedClient = { key: '', client: { address: '', certificate: null, user: null } };

export class FairQueue<Item> {
  size = 0;
  /** Invariant: no map or list in it is empty. The first entries are served next. */
  readonly #applications = new Map<string, Map<string, Item[]>>();

  has({ key, client }: KeyedClient): boolean {
    return this.#applications.get(applicationNameOf(client))?.has(key) ?? false;
  }

  peekOf({ key, client }: KeyedClient): Item | undefined {
    return this.#applications.get(applicationNameOf(client))?.get(key)?.[0];
  }

  /** The remaining items keep their order. `isRemoved` must not change the queue. */
  removeIf(isRemoved: (item: Item) => boolean): void {
    for (const [application, clients] of this.#applications) {
      for (const [key, items] of clients) {
        const kept = items.filter((item) => !isRemoved(item));
        this.size -= items.length - kept.length;
        if (kept.length > 0) clients.set(key, kept);
        else clients.delete(key);
      }
      if (clients.size === 0) this.#applications.delete(application);
    }
  }

  push({ key, client }: KeyedClient, item: Item): void {
    const application = applicationNameOf(client);
    const clients = this.#applications.get(application) ?? new Map<string, Item[]>();
    const items = clients.get(key) ?? [];
    items.push(item);
    this.#applications.set(application, clients.set(key, items));
    this.size += 1;
  }

  shift(): Item | undefined {
    for (const [application, clients] of this.#applications)
      for (const key of clients.keys()) return this.#take(application, key);
    return undefined;
  }

  /** Takes the oldest item of one client, and moves that client to the back of the queue. */
  shiftOf({ key, client }: KeyedClient): Item | undefined {
    return this.#take(applicationNameOf(client), key);
  }

  #take(application: string, key: string): Item | undefined {
    const clients = this.#applications.get(application);
    const items = clients?.get(key);
    if (clients === undefined || items === undefined) return undefined;
    clients.delete(key);
    if (items.length > 1) clients.set(key, items);
    this.#applications.delete(application);
    if (clients.size > 0) this.#applications.set(application, clients);
    this.size -= 1;
    return items.shift();
  }
}
