/** Remembers what each recently served client relies on. Its size is bounded, whatever clients do. */
import { type Client, clientKey, isConsoleClient } from '../../../shared/contract/clients/client-calls.ts';
import { type ClientNeeds, type KeyUse, RECENT_CLIENT_MS } from '../../../shared/contract/clients/needs.ts';
import type { ClientResourceUse } from '../../../shared/contract/clients/resource-use.ts';
import type { TxnRequest } from '../../../shared/contract/etcd/rpc.ts';
import type { KeyedRequest, MeteredCall } from './counted-call.ts';
import { UsedFolders } from './used-folders.ts';

export const MAX_REMEMBERED_CLIENTS = 4096;
const PRUNE_EVERY_MS = 60_000;
const METHODS_OF_OPERATIONS = {
  requestRange: 'KV/Range',
  requestPut: 'KV/Put',
  requestDeleteRange: 'KV/DeleteRange',
  requestTxn: 'KV/Txn',
} as const;

type ServedCall = Pick<MeteredCall, 'who' | 'keys' | 'isWrite' | 'receivedBytes' | 'txnOps' | 'hasToken'> & {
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

class Entry {
  readonly client: Client;
  /** The key is the method. A watch may be idle for days, so a folder stays as long as its client. */
  readonly folders = new Map<string, UsedFolders>();
  readonly keylessMethods = new Set<string>();
  readonly requestBytes = new RecentPeak();
  readonly txnOps = new RecentPeak();
  servedAtMs = 0;
  tokenUsedAtMs = -Infinity;

  constructor(client: Client) {
    this.client = client;
  }

  use(method: string, request: KeyedRequest): void {
    if ('compare' in request) return this.#useTxn(request);
    let folders = this.folders.get(method);
    if (folders === undefined) this.folders.set(method, (folders = new UsedFolders()));
    folders.add(request);
    if (request.prevKv) this.use('KV/Range', { ...request, prevKv: false });
  }

  /** A transaction needs the permissions of both branches, whichever it takes. */
  #useTxn({ compare, success, failure }: TxnRequest): void {
    for (const one of compare) this.use('KV/Range', one);
    for (const branch of [success, failure])
      for (const { request } of branch) if (request) this.use(METHODS_OF_OPERATIONS[request.$case], request.value);
  }

  uses(): KeyUse[] {
    return [
      ...[...this.folders].flatMap(([method, all]) => all.read().map((prefix) => ({ method, prefix }))),
      ...[...this.keylessMethods].map((method) => ({ method, prefix: null })),
    ];
  }
}

export class ClientNeedsTracker {
  readonly #entries = new Map<string, Entry>();
  readonly #holdings: () => readonly ClientResourceUse[];
  readonly #beganAtMs: number;
  #servedAtMs: number | null = null;
  #prunedAtMs = -Infinity;
  #cutAtMs = -Infinity;
  #metricsClient: { readonly address: string; readonly atMs: number } | null = null;

  constructor(nowMs: number, holdings: () => readonly ClientResourceUse[]) {
    this.#beganAtMs = nowMs;
    this.#holdings = holdings;
  }

  served(call: ServedCall, nowMs: number): void {
    this.#servedAtMs = nowMs;
    const entry = this.#entries.get(call.who.key) ?? this.#add(call, nowMs);
    if (entry === null) return;
    entry.servedAtMs = nowMs;
    if (call.isWrite) entry.requestBytes.add(call.receivedBytes, nowMs);
    if (call.txnOps > 0) entry.txnOps.add(call.txnOps, nowMs);
    if (call.hasToken) entry.tokenUsedAtMs = nowMs;
    if (call.keys === null) entry.keylessMethods.add(call.method.name);
    else entry.use(call.method.name, call.keys);
  }

  /** Time since any client was served. A watcher is served for as long as it is open. null: none ever was. */
  usedMsAgo(nowMs: number): number | null {
    if (this.#holdings().some((one) => one.watches > 0 && !isConsoleClient(one))) return 0;
    return this.#servedAtMs === null ? null : Math.max(0, nowMs - this.#servedAtMs);
  }

  onMetricsConnection(address: string, nowMs: number): void {
    this.#metricsClient = { address, atMs: nowMs };
  }

  read(nowMs: number): Omit<ClientNeeds, 'certificates'> {
    const connected = this.#prune(nowMs);
    const metrics = this.#metricsClient;
    return {
      spanMs: Math.min(nowMs - this.#beganAtMs, RECENT_CLIENT_MS),
      clients: [...this.#entries].map(([key, entry]) => ({
        client: entry.client,
        isConnected: connected.has(key),
        // Counted back from the last call, because an idle watcher needs its password again when it reconnects.
        hasLoggedIn: entry.servedAtMs - entry.tokenUsedAtMs < RECENT_CLIENT_MS,
        uses: entry.uses(),
        requestBytes: entry.requestBytes.read(nowMs),
        txnOps: entry.txnOps.read(nowMs),
      })),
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
