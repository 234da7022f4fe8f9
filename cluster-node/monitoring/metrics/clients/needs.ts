/** Remembers what each recently served client relies on. Its size is bounded, whatever clients do. */
import { type Client, clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { type ClientNeeds, RECENT_CLIENT_MS } from '../../../shared/contract/clients/needs.ts';
import type { ClientResourceUse } from '../../../shared/contract/clients/resource-use.ts';
import type { MeteredCall } from './counted-call.ts';

export const MAX_REMEMBERED_CLIENTS = 4096;
/** For each client and method. Further prefixes count as the folder that they share. */
const MAX_PREFIXES = 16;
const PRUNE_EVERY_MS = 60_000;

type ServedCall = Pick<MeteredCall, 'who' | 'prefix' | 'isWrite' | 'receivedBytes' | 'txnOps' | 'hasToken'> & {
  readonly method: { readonly name: string };
};

/** The largest amount of the last one to two periods of `RECENT_CLIENT_MS`. */
class RecentPeak {
  #period = 0;
  #present = 0;
  #previous = 0;

  add(amount: number, nowMs: number): void {
    this.#advance(nowMs);
    this.#present = Math.max(this.#present, amount);
  }

  read(nowMs: number): number {
    this.#advance(nowMs);
    return Math.max(this.#present, this.#previous);
  }

  #advance(nowMs: number): void {
    const period = Math.floor(nowMs / RECENT_CLIENT_MS);
    if (period === this.#period) return;
    this.#previous = period === this.#period + 1 ? this.#present : 0;
    this.#present = 0;
    this.#period = period;
  }
}

class UsedPrefixes {
  readonly #listed = new Set<string | null>();
  /** The folder of all prefixes that are not listed. */
  #rest: string | null = null;

  add(prefix: string | null): void {
    if (this.#listed.has(prefix)) return;
    if (prefix === null || this.#listed.size < MAX_PREFIXES) return void this.#listed.add(prefix);
    let rest = this.#rest ?? prefix;
    while (!prefix.startsWith(rest)) rest = rest.slice(0, rest.slice(0, -1).lastIndexOf('/') + 1);
    this.#rest = rest;
  }

  read(): (string | null)[] {
    return this.#rest === null ? [...this.#listed] : [...this.#listed, this.#rest];
  }
}

class Entry {
  readonly client: Client;
  /** The key is the method. A watch may be idle for days, so a prefix stays as long as its client. */
  readonly prefixes = new Map<string, UsedPrefixes>();
  readonly requestBytes = new RecentPeak();
  readonly txnOps = new RecentPeak();
  servedAtMs = 0;
  tokenUsedAtMs = -Infinity;

  constructor(client: Client) {
    this.client = client;
  }
}

export class ClientNeedsTracker {
  readonly #entries = new Map<string, Entry>();
  readonly #holdings: () => readonly ClientResourceUse[];
  readonly #beganAtMs: number;
  #prunedAtMs = -Infinity;
  #cutAtMs = -Infinity;
  #metricsClient: { readonly address: string; readonly atMs: number } | null = null;

  constructor(nowMs: number, holdings: () => readonly ClientResourceUse[]) {
    this.#beganAtMs = nowMs;
    this.#holdings = holdings;
  }

  served(call: ServedCall, nowMs: number): void {
    const entry = this.#entries.get(call.who.key) ?? this.#add(call, nowMs);
    if (entry === null) return;
    entry.servedAtMs = nowMs;
    if (call.isWrite) entry.requestBytes.add(call.receivedBytes, nowMs);
    if (call.txnOps > 0) entry.txnOps.add(call.txnOps, nowMs);
    if (call.hasToken) entry.tokenUsedAtMs = nowMs;
    const method = !call.isWrite && call.method.name === 'KV/Txn' ? 'KV/Range' : call.method.name;
    let prefixes = entry.prefixes.get(method);
    if (prefixes === undefined) entry.prefixes.set(method, (prefixes = new UsedPrefixes()));
    prefixes.add(call.prefix);
  }

  onMetricsConnection(address: string, nowMs: number): void {
    this.#metricsClient = { address, atMs: nowMs };
  }

  read(nowMs: number): Omit<ClientNeeds, 'certificates'> {
    const connected = this.#prune(nowMs);
    const metrics = this.#metricsClient;
    return {
      spanMs: Math.min(nowMs - this.#beganAtMs, RECENT_CLIENT_MS),
      clients: [...this.#entries].map(
        ([key, { client, prefixes, requestBytes, txnOps, servedAtMs, tokenUsedAtMs }]) => ({
          client,
          isConnected: connected.has(key),
          // Counted back from the last call, because an idle watcher needs its password again when it reconnects.
          hasLoggedIn: servedAtMs - tokenUsedAtMs < RECENT_CLIENT_MS,
          uses: [...prefixes].flatMap(([method, all]) => all.read().map((prefix) => ({ method, prefix }))),
          requestBytes: requestBytes.read(nowMs),
          txnOps: txnOps.read(nowMs),
        }),
      ),
      isCut: nowMs - this.#cutAtMs < RECENT_CLIENT_MS,
      metricsClient: metrics !== null && nowMs - metrics.atMs < RECENT_CLIENT_MS ? metrics.address : null,
    };
  }

  #add({ who }: ServedCall, nowMs: number): Entry | null {
    if (nowMs - this.#prunedAtMs >= PRUNE_EVERY_MS) this.#prune(nowMs);
    if (this.#entries.size >= MAX_REMEMBERED_CLIENTS) {
      this.#cutAtMs = nowMs;
      return null;
    }
    const entry = new Entry(who.client);
    this.#entries.set(who.key, entry);
    return entry;
  }

  /** Returns the keys of the connected clients. */
  #prune(nowMs: number): Set<string> {
    this.#prunedAtMs = nowMs;
    const open = this.#holdings().filter(({ connections, watches }) => connections + watches > 0);
    const connected = new Set(open.map(clientKey));
    for (const [key, { servedAtMs }] of this.#entries)
      if (nowMs - servedAtMs >= RECENT_CLIENT_MS && !connected.has(key)) this.#entries.delete(key);
    return connected;
  }
}
