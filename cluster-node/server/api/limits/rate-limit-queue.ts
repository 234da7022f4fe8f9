/**
 * Holds the requests that exceed an operator's limit until its rate allows them. The rate is shared round-robin among
 * the limit's clients, and among each client's flows. A flood of one kind of request therefore does not starve the
 * requests with which the same client stays a leader.
 */
import type { Client } from '../../../shared/contract/clients/client-calls.ts';
import type { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import type { ClientLimits } from './client-limits.ts';
import { FairByteBudget } from '../accounting/fair-budget.ts';

const TICK_MS = 25;

/** `refused`: the wait timed out, the queue is full, or the client is blocked or gone. `closed`: the node stops. */
export type RateLimitWaitResult = 'admitted' | 'refused' | 'closed';

export interface RateLimitedRequest {
  readonly counted: Pick<MeteredCall, 'who' | 'counts'>;
  /** Requests of one flow are admitted in order. */
  readonly flow: string;
  readonly bytes: number;
  readonly startByMs: number;
  /** Called once. It may add another waiter. */
  readonly settle: (result: RateLimitWaitResult) => void;
}

interface Flow {
  readonly memory: FairByteBudget;
  readonly waiters: Set<RateLimitedRequest>;
}

interface WaitingClient {
  readonly client: Client;
  readonly memory: FairByteBudget;
  readonly flows: Map<string, Flow>;
}

export class RateLimitQueue {
  readonly #limits: ClientLimits;
  readonly #memory: FairByteBudget;
  /** Invariant: no client or flow in it is empty. The first entries are served next. */
  readonly #clients = new Map<string, WaitingClient>();
  #timer: NodeJS.Timeout | undefined;

  constructor(limits: ClientLimits, maxBytes: number) {
    this.#limits = limits;
    this.#memory = new FairByteBudget(maxBytes, 15);
  }

  add(waiter: RateLimitedRequest): void {
    const { key, client } = waiter.counted.who;
    const owner: WaitingClient = this.#clients.get(key) ?? { client, memory: this.#memory.part(), flows: new Map() };
    const flow = owner.flows.get(waiter.flow) ?? { memory: owner.memory.part(), waiters: new Set() };
    if (this.#limits.blocks(client) || !flow.memory.take(waiter.bytes)) return waiter.settle('refused');
    flow.waiters.add(waiter);
    owner.flows.set(waiter.flow, flow);
    this.#clients.set(key, owner);
    this.#limits.noteDelay(client);
    this.#limits.reserve(client);
    this.#timer ??= setInterval(() => this.#tick(), TICK_MS).unref();
  }

  close(): void {
    for (const { flows } of this.#clients.values())
      for (const { waiters } of flows.values()) for (const waiter of waiters) this.#settle(waiter, 'closed');
  }

  #tick(): void {
    const nowMs = performance.now();
    this.#refuseOverdue(nowMs);
    this.#limits.clearReservations();
    // A client that is served moves to the end of the map, where this loop meets it again.
    for (const [key, { client, flows }] of this.#clients) {
      const [flow] = flows.values();
      const [waiter] = flow?.waiters ?? [];
      if (waiter === undefined || !this.#limits.admits(client, nowMs)) {
        this.#limits.reserve(client);
        continue;
      }
      moveToEnd(this.#clients, key);
      moveToEnd(flows, waiter.flow);
      this.#settle(waiter, 'admitted');
    }
    if (this.#clients.size > 0) return;
    this.#limits.clearReservations();
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #refuseOverdue(nowMs: number): void {
    for (const { client, flows } of this.#clients.values()) {
      const isBlocked = this.#limits.blocks(client);
      for (const { waiters } of flows.values())
        for (const waiter of waiters)
          if (isBlocked || !waiter.counted.counts || nowMs > waiter.startByMs) this.#settle(waiter, 'refused');
    }
  }

  #settle(waiter: RateLimitedRequest, result: RateLimitWaitResult): void {
    const { key } = waiter.counted.who;
    const flows = this.#clients.get(key)?.flows;
    const flow = flows?.get(waiter.flow);
    if (!flows || !flow?.waiters.delete(waiter)) throw new Error('a delayed request was settled twice');
    flow.memory.give(waiter.bytes);
    if (flow.waiters.size === 0) flows.delete(waiter.flow);
    if (flows.size === 0) this.#clients.delete(key);
    waiter.settle(result);
  }
}

function moveToEnd<Value>(map: Map<string, Value>, key: string): void {
  const value = map.get(key);
  map.delete(key);
  if (value !== undefined) map.set(key, value);
}
