/** The traffic lists of a few seconds. Their size is bounded, whatever clients do. */
import type { ClientEvent, ClientEventKind } from '../../../shared/contract/clients/client-events.ts';
import {
  type CallOutcome,
  type Client,
  type ClientUsage,
  type HandshakeCounts,
  clientKey,
} from '../../../shared/contract/clients/client-calls.ts';
import {
  totalTrafficBytes,
  type ClientCompactions,
  type ClientConflict,
  clientConflictKey,
  type NotableRequest,
  rankRows,
  type ClientTraffic,
} from '../../../shared/contract/clients/traffic.ts';
import type { MeteredCall, ClientEventSubject, KeyedClient } from './counted-call.ts';
import { LastCallTimes, ClientUsageCounter } from './counter.ts';

/** Further clients and prefixes share one row. */
export const MAX_TRAFFIC_ROWS = 256;
const MAX_REQUESTS = 10;
/** For each client and kind of event. Further prefixes share one row. */
const MAX_EVENT_PREFIXES = 8;

const everybodyElse: Client = { address: '', certificate: null, user: null };
const others: KeyedClient = { key: clientKey(everybodyElse), client: everybodyElse };

class ClientCounter extends ClientUsageCounter {
  readonly refusedHandshakes: HandshakeCounts = {};
  lastFailure: ClientUsage['lastFailure'] = null;
  compactions: ClientCompactions | null = null;
  readonly events: { [kind in ClientEventKind]?: Map<string | null, ClientEvent> } = {};
  readonly client: Client;
  readonly standing: LastCallTimes;

  constructor(client: Client, standing: LastCallTimes) {
    super();
    this.client = client;
    this.standing = standing;
  }
}

/** The requests with the highest score, one for each client, method and prefix. */
class WorstRequests {
  /** A request with this score or less is not kept. */
  #bar = -1;
  #kept: { readonly score: number; readonly key: string; readonly atMs: number; readonly request: NotableRequest }[] =
    [];

  offer(call: MeteredCall, score: number, end: { readonly outcome: CallOutcome; readonly atMs: number }): void {
    const { who, prefix, method, receivedBytes, sentBytes } = call;
    const { outcome, atMs } = end;
    const tookMs = Math.round((atMs - call.startedAtMs) * 10) / 10;
    const client = who.client;
    const request = { agoMs: 0, method: method.name, prefix, client, outcome, tookMs, receivedBytes, sentBytes };
    const rest = this.#kept.filter((one) => !isAlike(one, call));
    this.#kept = rankRows([...rest, { score, key: who.key, atMs, request }], (one) => one.score).slice(0, MAX_REQUESTS);
    this.#bar = this.#kept[MAX_REQUESTS - 1]?.score ?? -1;
  }

  wants(call: MeteredCall, score: number): boolean {
    if (score <= this.#bar) return false;
    for (const one of this.#kept) if (isAlike(one, call)) return score > one.score;
    return true;
  }

  read(nowMs: number): NotableRequest[] {
    return this.#kept.map(({ atMs, request }) => ({ ...request, agoMs: Math.round(nowMs - atMs) }));
  }
}

function isAlike({ key, request }: { key: string; request: NotableRequest }, call: MeteredCall): boolean {
  return request.prefix === call.prefix && request.method === call.method.name && key === call.who.key;
}

export class TrafficWindow {
  readonly beganAtMs: number;
  readonly #standings: Map<string, LastCallTimes>;
  readonly #clients = new Map<string, ClientCounter>();
  readonly #methods = new Map<string, ClientUsageCounter>();
  readonly #prefixes = new Map<string | null, ClientUsageCounter>();
  readonly #slowest = new WorstRequests();
  readonly #largest = new WorstRequests();
  readonly #conflicts = new Map<string, ClientConflict>();
  #compactedCalls = 0;

  /** `standings` is keyed by `clientKey`, and outlives the window. */
  constructor(beganAtMs: number, standings: Map<string, LastCallTimes>) {
    this.beganAtMs = beganAtMs;
    this.#standings = standings;
  }

  get isEmpty(): boolean {
    return this.#clients.size === 0 && this.#conflicts.size === 0;
  }

  client(who: KeyedClient): ClientCounter {
    const known = this.#clients.get(who.key);
    if (known !== undefined) return known;
    if (this.#clients.size >= MAX_TRAFFIC_ROWS && who !== others) return this.client(others);
    const counter = new ClientCounter(who.client, this.#standings.get(who.key) ?? new LastCallTimes());
    this.#standings.set(who.key, counter.standing);
    this.#clients.set(who.key, counter);
    return counter;
  }

  /** Returns the row of the call's client. */
  add(call: MeteredCall, outcome: CallOutcome | null, nowMs: number): ClientCounter {
    const { method, prefix, receivedBytes, sentBytes } = call;
    const client = this.client(call.who);
    client.add(outcome, receivedBytes, sentBytes);
    rowOf(this.#methods, method.name).add(outcome, receivedBytes, sentBytes);
    if (prefix !== null) {
      const hasRow = this.#prefixes.size < MAX_TRAFFIC_ROWS || this.#prefixes.has(prefix);
      rowOf(this.#prefixes, hasRow ? prefix : null).add(outcome, receivedBytes, sentBytes);
    }
    if (call.rejection === 'compacted' && call.compactsAt === null) this.#compactedCalls += 1;
    if (call.compactsAt !== null && outcome === 'ok')
      client.compactions = { ...client.client, count: (client.compactions?.count ?? 0) + 1, revision: call.compactsAt };
    if (outcome === null || outcome === 'limited' || !method.isTimed) return client;
    const tookMs = nowMs - call.startedAtMs;
    if (this.#slowest.wants(call, tookMs)) this.#slowest.offer(call, tookMs, { outcome, atMs: nowMs });
    if (this.#largest.wants(call, totalTrafficBytes(call)))
      this.#largest.offer(call, totalTrafficBytes(call), { outcome, atMs: nowMs });
    return client;
  }

  addEvent(kind: ClientEventKind, subject: ClientEventSubject, count: number): void {
    const { events, client } = this.client(subject.who);
    const rows = (events[kind] ??= new Map<string | null, ClientEvent>());
    const prefix = rows.size < MAX_EVENT_PREFIXES || rows.has(subject.prefix) ? subject.prefix : null;
    const row = rows.get(prefix);
    if (row === undefined) rows.set(prefix, { ...client, kind, prefix, count });
    else row.count += count;
  }

  addConflict(conflict: ClientConflict): void {
    const key = clientConflictKey(conflict);
    const count = this.#conflicts.get(key)?.count ?? 0;
    // A busy lock has many holders, so `heldLock` may fill only half of the table. The rest is for other kinds of conflict.
    const maxRows = conflict.kind === 'heldLock' ? MAX_TRAFFIC_ROWS : 2 * MAX_TRAFFIC_ROWS;
    if (count > 0 || this.#conflicts.size < maxRows)
      this.#conflicts.set(key, { ...conflict, count: count + conflict.count });
  }

  clients(): ClientUsage[] {
    return [...this.#clients.values()].map((counter) => ({
      ...counter.client,
      ...counter.read(),
      refusedHandshakes: { ...counter.refusedHandshakes },
      lastFailure: counter.lastFailure,
    }));
  }

  /** The result's `atUnixMs` is the monotonic `nowMs`. */
  read(nowMs: number): ClientTraffic {
    return {
      atUnixMs: Math.round(nowMs),
      spanMs: Math.round(nowMs - this.beganAtMs),
      clients: this.clients(),
      methods: [...this.#methods].map(([method, counter]) => ({ method, ...counter.read() })),
      prefixes: [...this.#prefixes].map(([prefix, counter]) => ({ prefix, ...counter.read() })),
      slowest: this.#slowest.read(nowMs),
      largest: this.#largest.read(nowMs),
      compactions: [...this.#clients.values()].flatMap(({ compactions }) => compactions ?? []),
      conflicts: [...this.#conflicts.values()],
      events: [...this.#clients.values()]
        .flatMap(({ events }) => Object.values(events))
        .flatMap((rows) => Array.from(rows.values(), (row) => ({ ...row }))),
      compactedCalls: this.#compactedCalls,
    };
  }
}

function rowOf<Key>(rows: Map<Key, ClientUsageCounter>, key: Key): ClientUsageCounter {
  let row = rows.get(key);
  if (row === undefined) rows.set(key, (row = new ClientUsageCounter()));
  return row;
}
