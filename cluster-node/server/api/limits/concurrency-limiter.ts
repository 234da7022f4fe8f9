/**
 * Limits the requests of one kind that a node executes at once, and queues the others fairly. A request occupies
 * "seats" by its size, as in Kubernetes' API Priority and Fairness.
 *
 * Requests that are being executed wait in queues that know nothing of clients: for the disk, the peers and the event
 * loop. While clients compete, the limit shrinks until those queues are short. The backlog then waits here, where a
 * light client passes it.
 */
import { applicationNameOf } from '../../../shared/contract/clients/client-calls.ts';
import type { KeyedClient } from '../../../monitoring/metrics/clients/counted-call.ts';
import { FairQueue } from './fair-queue.ts';
import type { InFlightWriteWindow } from './write-window.ts';

/** Three quarters of what the core accepts. The rest is left to lease renewals and consoles. */
export const MAX_LIMITER_SEATS = 3072;
const SEAT_BYTES = 16 * 1024;
/** `minSeatsPerMs` applies to requests of up to this size. */
const MIN_RATE_BYTES = 512;
const SHRINK = 0.75;
const GROW = 1.2;
/** A client with fewer seats is not queued. */
const LIGHT_SEATS = 2;

const seatsOf = (bytes: number) => 1 + Math.floor(bytes / SEAT_BYTES);
const isSmall = ({ bytes }: ConcurrencyLimiterRequest) => bytes < SEAT_BYTES;

export interface ConcurrencyLimiterOptions {
  readonly minSeats: number;
  /**
   * The limit always allows this rate of small requests, so that a slow disk is not mistaken for overload. The same rate
   * of large requests could exceed what the disk writes, and the limit would then grow with the backlog.
   */
  readonly minSeatsPerMs: number;
  /** Limits the bytes being written, even for a sole client. Only small requests of light clients bypass this window. */
  readonly window?: InFlightWriteWindow;
  /** The limit shrinks if even the fastest request of a round takes longer. */
  readonly targetMs: () => number;
  readonly isContended: (nowMs: number) => boolean;
  readonly nowMs: () => number;
  /** Calls back at the end of this iteration of the event loop. */
  readonly afterSlice: (run: () => void) => void;
}

/** Frees a request's seats. `isWritten`: its bytes went through the log. */
export type ReleaseSeats = (isWritten?: boolean) => void;

export interface ConcurrencyLimiterRequest {
  readonly who: KeyedClient;
  readonly bytes: number;
  /** Must not throw, and must call `release` once. */
  readonly start: (release: ReleaseSeats) => void;
  /** Called while the request is queued, with its expected latency. Returning true drops the request. */
  readonly expires?: (latencyMs: number) => boolean;
}

export class ConcurrencyLimiter {
  /** The limit for a client that is alone. */
  maxSeats = MAX_LIMITER_SEATS;
  /** Set by every request. The owner may reset it. */
  isInUse = false;
  /** The latencies of the last two rounds since the queue formed. A single slow round may be a stall that has ended. */
  #latenciesMs: [number, number] = [0, 0];
  readonly #options: ConcurrencyLimiterOptions;
  readonly #queue = new FairQueue<ConcurrencyLimiterRequest>();
  readonly #seatsOfClients = new Map<string, number>();
  readonly #seatsOfApplications = new Map<string, number>();
  #seats = 0;
  /** A moving average over the requests that did not bypass the queue. */
  #bytesPerRequest = 0;
  /** The part of `#seats` that light clients took without waiting in the queue. */
  #bypassSeats = 0;
  /** The limit on seats while clients compete. */
  #limit: number;
  #finished: {
    readonly request: ConcurrencyLimiterRequest;
    readonly startedAtMs: number;
    readonly isBypass: boolean;
    readonly isWritten: boolean;
  }[] = [];
  #isSliceDue = false;
  /** A round ends when a request that started in it has finished. */
  #round = { beganAtMs: 0, fastestMs: Infinity };

  constructor(options: ConcurrencyLimiterOptions) {
    this.#options = options;
    this.#limit = options.minSeats;
  }

  get queued(): number {
    return this.#queue.size;
  }

  /** The fast path for a client that is alone. If it returns true, call `leave` later; otherwise use `submit`. */
  enter(bytes: number, nowMs: number): boolean {
    this.isInUse = true;
    if (this.#queue.size > 0 || this.#seats >= this.maxSeats || this.#options.isContended(nowMs)) return false;
    if (!this.#hasWindow(nowMs)) return false;
    this.#seats += seatsOf(bytes);
    this.#options.window?.take(bytes);
    return true;
  }

  leave(bytes: number, isWritten = false): void {
    this.#seats -= seatsOf(bytes);
    this.#options.window?.give(bytes, isWritten);
    if (this.#queue.size > 0) this.#scheduleSlice();
  }

  submit(request: ConcurrencyLimiterRequest): void {
    const nowMs = this.#options.nowMs();
    const hasRoom = this.#queue.size === 0 && this.#seats < this.#limit && this.#hasWindow(nowMs);
    if (hasRoom || (this.#mayBypass(request, nowMs) && !this.#queue.has(request.who)))
      return this.#start(request, nowMs, !hasRoom);
    if (this.#queue.size === 0) this.#latenciesMs = [0, 0];
    this.#queue.push(request.who, request);
  }

  /** Call it regularly: requests expire and the competition ends even if no request finishes. */
  resume(): void {
    this.#queue.removeIf((request) => request.expires?.(0) ?? false);
    if (this.#queue.size > 0) this.#scheduleSlice();
  }

  #hasWindow(nowMs: number): boolean {
    return this.#options.window?.hasRoom(nowMs) ?? true;
  }

  #mayBypass(request: ConcurrencyLimiterRequest, nowMs: number): boolean {
    return this.#isLight(request.who) && (isSmall(request) || this.#hasWindow(nowMs));
  }

  /** Checks the application's seats too, because a thousand light clients of one application add up to a heavy load. */
  #isLight(who: KeyedClient): boolean {
    return (
      (this.#seatsOfClients.get(who.key) ?? 0) < LIGHT_SEATS &&
      (this.#seatsOfApplications.get(applicationNameOf(who.client)) ?? 0) < this.#limit + this.#options.minSeats
    );
  }

  #start(request: ConcurrencyLimiterRequest, startedAtMs: number, isBypass: boolean): void {
    const seats = seatsOf(request.bytes);
    if (isBypass) this.#bypassSeats += seats;
    if (!isBypass || !isSmall(request)) this.#options.window?.take(request.bytes);
    this.#charge(request.who, seats);
    // Free the seats only after this event loop iteration, or one iteration could admit unlimited requests that finish at
    // once.
    request.start((isWritten = false) => {
      this.#finished.push({ request, startedAtMs, isBypass, isWritten });
      this.#scheduleSlice();
    });
  }

  #charge({ key, client }: KeyedClient, seats: number): void {
    this.#seats += seats;
    add(this.#seatsOfClients, key, seats);
    add(this.#seatsOfApplications, applicationNameOf(client), seats);
  }

  #scheduleSlice(): void {
    if (this.#isSliceDue) return;
    this.#isSliceDue = true;
    this.#options.afterSlice(() => this.#runSlice());
  }

  #runSlice(): void {
    this.#isSliceDue = false;
    const nowMs = this.#options.nowMs();
    let latestStartMs = -Infinity;
    const finished = this.#finished;
    for (const { request, startedAtMs, isBypass, isWritten } of finished) {
      const seats = seatsOf(request.bytes);
      if (isBypass) this.#bypassSeats -= seats;
      else this.#bytesPerRequest += (request.bytes - this.#bytesPerRequest) / 8;
      if (!isBypass || !isSmall(request)) this.#options.window?.give(request.bytes, isWritten);
      this.#charge(request.who, -seats);
      // A write that is rejected at once does not show that the log keeps up.
      if (isWritten || this.#options.window === undefined || nowMs - startedAtMs > this.#options.targetMs())
        latestStartMs = Math.max(latestStartMs, startedAtMs);
    }
    this.#finished = [];
    this.#round.fastestMs = Math.min(this.#round.fastestMs, nowMs - latestStartMs);
    if (latestStartMs >= this.#round.beganAtMs) this.#endRound(nowMs);
    this.#startQueued(nowMs);
    // Let these clients' next requests bypass the queue if they may. Otherwise each request of a short burst would wait for
    // another client's long request.
    for (const { request } of finished) {
      const next = this.#queue.size > 0 && this.#queue.peekOf(request.who);
      if (!next || !this.#mayBypass(next, nowMs)) continue;
      this.#queue.shiftOf(request.who);
      if (!next.expires?.(0)) this.#start(next, nowMs, true);
    }
  }

  /** The queue always gets `minSeats`. Otherwise light clients that together fill the lane would starve it. */
  #startQueued(nowMs: number): void {
    const limit = this.#options.isContended(nowMs) ? this.#limit : this.maxSeats;
    while (this.#seats < limit || this.#seats - this.#bypassSeats < this.#options.minSeats) {
      if (!this.#hasWindow(nowMs)) return;
      const request = this.#queue.shift();
      if (request === undefined) return;
      if (!request.expires?.(Math.min(...this.#latenciesMs))) this.#start(request, nowMs, false);
    }
  }

  #endRound(nowMs: number): void {
    const { minSeats, minSeatsPerMs, targetMs } = this.#options;
    const { fastestMs } = this.#round;
    this.#latenciesMs = [this.#latenciesMs[1], fastestMs];
    const factor = fastestMs > targetMs() ? SHRINK : this.#queue.size > 0 ? GROW : 1;
    const floor = (minSeatsPerMs * fastestMs) / Math.max(1, this.#bytesPerRequest / MIN_RATE_BYTES);
    this.#limit = Math.min(MAX_LIMITER_SEATS, Math.max(minSeats, floor, this.#limit * factor));
    this.#round = { beganAtMs: nowMs, fastestMs: Infinity };
  }
}

function add(counts: Map<string, number>, key: string, amount: number): void {
  const count = (counts.get(key) ?? 0) + amount;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
