/**
 * The operator's limits on clients, as this node enforces them. The rate of a limit is divided equally among the nodes
 * that its client currently uses.
 */
import { type Client, isConsoleClient, clientSelectorsOf } from '../../../shared/contract/clients/client-calls.ts';
import {
  type ActiveClientLimit,
  type AgedClientLimits,
  CLIENT_LIMIT_WINDOW_SECONDS,
  type ClientLimitRequest,
  MAX_CLIENT_LIMITS,
  MAX_CLIENT_LIMIT_TTL_MS,
} from '../../../shared/contract/clients/client-limits.ts';

/** A peer keeps its part of a rate for this long after it has last used it. */
const PEER_USE_MS = 3000;

interface Limit {
  readonly order: ClientLimitRequest;
  readonly setAtMs: number;
  /** A token bucket that holds the requests of one second. */
  tokens: number;
  filledAtMs: number;
  /** The bucket's next tokens belong to delayed requests, which new requests must not overtake. */
  isReserved: boolean;
  readonly delayed: RecentCount;
  readonly failed: RecentCount;
  isInUse: boolean;
  /** When each peer has last used this limit, by member slot. */
  readonly peers: Map<number, number>;
}

export class ClientLimits {
  readonly #nowMs: () => number;
  readonly #onChange: () => void;
  /** Includes limits that have ended, so that a node which missed their end cannot bring them back. */
  readonly #limits = new Map<string, Limit>();
  #matching = new WeakMap<Client, Limit[]>();
  #lastEndMs = -Infinity;

  constructor(nowMs: () => number, onChange: () => void) {
    this.#nowMs = nowMs;
    this.#onChange = onChange;
  }

  /** Replaces the known limit request, even if that request came from a console whose clock is ahead. */
  set(order: ClientLimitRequest): void {
    const known = this.#limits.get(order.client)?.order;
    const isRepeated = known?.version === order.version && known.rate === order.rate && known.ttlMs === order.ttlMs;
    if (!isRepeated) this.merge([{ ...order, version: Math.max(order.version, (known?.version ?? 0) + 1), ageMs: 0 }]);
  }

  /** Returns true if a limit request was new. */
  merge(orders: AgedClientLimits): boolean {
    const nowMs = this.#nowMs();
    const news = orders.filter(
      (order) => order.ageMs < MAX_CLIENT_LIMIT_TTL_MS && supersedes(order, this.#limits.get(order.client)?.order),
    );
    if (news.length === 0) return false;
    for (const { ageMs, ...order } of news) {
      const bucket = { tokens: order.rate, filledAtMs: nowMs, isReserved: false, isInUse: false, peers: new Map() };
      const counts = { delayed: new RecentCount(), failed: new RecentCount() };
      this.#limits.set(order.client, { order, setAtMs: nowMs - ageMs, ...bucket, ...counts });
    }
    const all = [...this.#limits.values()];
    const ended = all.filter((limit) => endOf(limit) <= nowMs).sort((a, b) => b.order.version - a.order.version);
    for (const { order } of ended.slice(MAX_CLIENT_LIMITS)) this.#limits.delete(order.client);
    this.#lastEndMs = Math.max(...all.map(endOf));
    this.#matching = new WeakMap();
    this.#onChange();
    return true;
  }

  orders(): AgedClientLimits {
    return [...this.#limits.values()]
      .map(({ order, setAtMs }) => ({ ...order, ageMs: Math.round(this.#nowMs() - setAtMs) }))
      .filter(({ ageMs }) => ageMs < MAX_CLIENT_LIMIT_TTL_MS);
  }

  active(): ActiveClientLimit[] {
    return this.orders()
      .map(({ client, rate, ttlMs, ageMs, version }) => ({ client, rate, remainingMs: ttlMs - ageMs, version }))
      .filter(({ remainingMs }) => remainingMs > 0);
  }

  /** The active limits, with what they have recently done at this node. */
  report(): ActiveClientLimit[] {
    const nowMs = this.#nowMs();
    return this.active().map((active) => {
      const limit = this.#limits.get(active.client);
      return { ...active, delayed: limit?.delayed.read(nowMs), failed: limit?.failed.read(nowMs) };
    });
  }

  appliesTo(client: Client, nowMs = this.#nowMs()): boolean {
    return nowMs < this.#lastEndMs && this.#limitsOf(client, nowMs).length > 0;
  }

  /** Counts one request, unless it exceeds a limit. */
  admits(client: Client, nowMs = this.#nowMs()): boolean {
    if (nowMs >= this.#lastEndMs) return true;
    const limits = this.#limitsOf(client, nowMs);
    for (const limit of limits) refill(limit, nowMs);
    if (limits.some(isExhausted)) return false;
    for (const limit of limits) limit.tokens -= 1;
    return true;
  }

  /** Keeps the tokens that this client is waiting for, until `clearReservations`. */
  reserve(client: Client): void {
    for (const limit of this.#exhaustedBy(client)) limit.isReserved = true;
  }

  clearReservations(): void {
    for (const limit of this.#limits.values()) limit.isReserved = false;
  }

  noteDelay(client: Client): void {
    for (const { delayed } of this.#exhaustedBy(client)) delayed.add(this.#nowMs());
  }

  noteFailure(client: Client): void {
    const nowMs = this.#nowMs();
    const exhausted = this.#exhaustedBy(client);
    for (const { failed } of exhausted.length > 0 ? exhausted : this.#limitsOf(client, nowMs)) failed.add(nowMs);
  }

  blocks(client: Client): boolean {
    const nowMs = this.#nowMs();
    return nowMs < this.#lastEndMs && this.#limitsOf(client, nowMs).some(({ order }) => order.rate === 0);
  }

  /** The limits that have applied to a request since the last call. */
  takeInUse(): string[] {
    const used = [...this.#limits.values()].filter(({ isInUse }) => isInUse);
    for (const limit of used) limit.isInUse = false;
    return used.map(({ order }) => order.client);
  }

  onPeerUse(memberSlot: number, clients: readonly string[]): void {
    for (const client of clients) this.#limits.get(client)?.peers.set(memberSlot, this.#nowMs());
  }

  #exhaustedBy(client: Client): Limit[] {
    return this.#limitsOf(client, this.#nowMs()).filter(isExhausted);
  }

  #limitsOf(client: Client, nowMs: number): Limit[] {
    let limits = this.#matching.get(client);
    if (limits === undefined) {
      limits = isConsoleClient(client)
        ? []
        : clientSelectorsOf(client).flatMap((selector) => this.#limits.get(selector) ?? []);
      this.#matching.set(client, limits);
    }
    return limits.filter((limit) => nowMs < endOf(limit));
  }
}

class RecentCount {
  readonly #bySecond = new Map<number, number>();

  add(nowMs: number): void {
    const second = Math.floor(nowMs / 1000);
    if (!this.#bySecond.has(second)) this.#forgetOld(nowMs);
    this.#bySecond.set(second, (this.#bySecond.get(second) ?? 0) + 1);
  }

  read(nowMs: number): number {
    this.#forgetOld(nowMs);
    return [...this.#bySecond.values()].reduce((sum, count) => sum + count, 0);
  }

  #forgetOld(nowMs: number): void {
    for (const second of this.#bySecond.keys())
      if (second < nowMs / 1000 - CLIENT_LIMIT_WINDOW_SECONDS) this.#bySecond.delete(second);
  }
}

const isExhausted = ({ tokens, isReserved }: Limit) => tokens < 1 || isReserved;
const endOf = ({ setAtMs, order }: Limit) => setAtMs + order.ttlMs;

/** Limit requests with the same version are ranked too, so that all nodes keep the same request. */
function supersedes(order: ClientLimitRequest, known: ClientLimitRequest | undefined): boolean {
  return !known || (order.version - known.version || known.ttlMs - order.ttlMs || order.rate - known.rate) > 0;
}

function refill(limit: Limit, nowMs: number): void {
  for (const [peer, usedAtMs] of limit.peers) if (nowMs - usedAtMs > PEER_USE_MS) limit.peers.delete(peer);
  const rate = limit.order.rate / (limit.peers.size + 1);
  const passedMs = Math.max(0, nowMs - limit.filledAtMs);
  limit.tokens = Math.min(Math.max(1, rate), limit.tokens + (rate * passedMs) / 1000);
  limit.filledAtMs += passedMs;
  limit.isInUse = true;
}
