/**
 * Applies the operator's limits to calls. A request above the rate waits, and is refused only when its deadline is near
 * or the queue is full. A request that releases a lock passes at once, even from a blocked client: other clients wait
 * for that lock.
 */
import type { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import { isEssentialMethod } from '../accounting/call-counting.ts';
import { type ClientApiBackend, MAX_CALL_TIMEOUT_MS } from '../backend/backend.ts';
import type { ApiCaller } from '../identity/caller.ts';
import type { BidiMethod, BidiStream, GrpcCall, UnaryMethod, StreamingMethod } from '../identity/identified-call.ts';
import { bufferUntilReady } from '../identity/permission-checks.ts';
import { rethrowAsGrpcError, tryAnotherNodeError, tooManyRequestsError } from '../transport/grpc/errors.ts';
import type { BidiHandler, GrpcResponse } from '../transport/grpc/methods.ts';
import type { ClientLimits } from './client-limits.ts';
import { RateLimitQueue, type RateLimitWaitResult } from './rate-limit-queue.ts';
import { lookUpOwnership, type RemovedLeaseOrKey, classifyForRateLimit } from './rate-limited-request.ts';

/** Refusals are delayed this long. Otherwise a client that retries at once would load the node as much as if it were served. */
const REFUSAL_DELAY_MS = 1000;
/**
 * Time reserved for running a delayed request, capped at a quarter of its timeout, because a timeout leaves the outcome
 * unknown.
 */
const RUN_MS = 500;
/** The minimum charge for a waiting request, which limits the number of waiting requests. */
const MIN_WAITER_BYTES = 16 * 1024;
/**
 * Caps the attempts to release one key. Otherwise a release that keeps failing, say on its comparison, would evade the
 * rate limit.
 */
const ATTEMPTS_PER_KEY = { max: 3, perMs: 60_000 };
/** A client's extra allowance for keys that have used up their attempts, so that those keys can still be released. */
const RETRIES_PER_CLIENT = { max: 1, perMs: 1000 };
/** Requests that may be releases share one read barrier per interval, because the rate limit does not cover those barriers. */
const BARRIER_INTERVAL_MS = 50;

interface GateDeps {
  readonly backend: ClientApiBackend;
  readonly limits: ClientLimits;
  /** The memory for the delayed requests of all clients. */
  readonly maxDelayedBytes: number;
  readonly idleLatencyMs: () => number;
}

interface LimitedCall {
  readonly caller: ApiCaller;
  readonly counted: MeteredCall;
  readonly deadlineMs: number;
  /** The memory that the request holds while it waits. Infinity: it cannot wait. */
  readonly bytes: number;
}

export class RateLimitGate {
  readonly #deps: GateDeps;
  readonly #queue: RateLimitQueue;
  readonly #attempts = new Allowance(ATTEMPTS_PER_KEY);
  readonly #retries = new Allowance(RETRIES_PER_CLIENT);
  /** Invariant: these read barriers have not started yet, so each covers all writes that precede any request that joins it. */
  readonly #nextBarriers = new Map<ApiCaller['isPatient'], Promise<void>>();

  constructor(deps: GateDeps) {
    this.#deps = deps;
    this.#queue = new RateLimitQueue(deps.limits, deps.maxDelayedBytes);
  }

  /** Sends the delayed requests to another node. */
  close(): void {
    this.#queue.close();
  }

  /** For a client that has a limit. The node's own timeout begins when the request is admitted. */
  async unary(method: UnaryMethod, request: Uint8Array, call: GrpcCall): Promise<GrpcResponse> {
    const { caller, counted, clientTimeoutMs = call.timeoutMs } = call;
    const deadlineMs = counted.startedAtMs + clientTimeoutMs;
    const bytes = call.mayWait === false ? Infinity : (call.room?.takenBytes ?? request.length);
    if (!(await this.#admit(request, { caller, counted, deadlineMs, bytes }))) {
      call.discard?.();
      return refuseLater(deadlineMs);
    }
    const timeoutMs = Math.min(call.timeoutMs, deadlineMs - counted.startedAtMs);
    counted.deadlineMs = counted.startedAtMs + timeoutMs;
    return method(request, { ...call, timeoutMs });
  }

  stream(method: StreamingMethod): StreamingMethod {
    return (request, caller, counted) =>
      this.#deps.limits.appliesTo(counted.who.client)
        ? this.#admitOrRefuse(request, { caller, counted }, 0).then(() => method(request, caller, counted))
        : method(request, caller, counted);
  }

  /** Streams of watches and renewals are charged for each message by their services. */
  openBidiCall(method: BidiMethod, bidiCall: BidiStream): BidiHandler {
    const { limits } = this.#deps;
    const { counted } = bidiCall;
    if (!limits.appliesTo(counted.who.client)) return method(bidiCall);
    if (limits.blocks(counted.who.client) && !isEssentialMethod(counted.method)) {
      counted.isLimited = true;
      limits.noteFailure(counted.who.client);
      refuseLater(counted.deadlineMs).catch((error: unknown) => bidiCall.fail(error));
      return { onMessage: () => {}, onEnd: () => {}, onClose: () => {} };
    }
    const handler = method(bidiCall);
    if (counted.method.type === 'bidi_stream') return handler;
    let delayed: BidiHandler | undefined;
    return {
      onMessage: (request) => {
        delayed ??= bufferUntilReady(
          this.#admitOrRefuse(request, bidiCall, bidiCall.room.takenBytes),
          bidiCall,
          handler,
        );
        delayed.onMessage(request);
      },
      onDrained: () => handler.onDrained?.(),
      onEnd: () => (delayed ?? handler).onEnd(),
      onClose: () => handler.onClose(),
    };
  }

  /**
   * Returns false if a watch may be created now. Otherwise `create` is called later, unless the stream ends first.
   * A watch is never refused, because client libraries do not retry it.
   */
  delaysWatch(counted: MeteredCall, create: () => void): boolean {
    if (this.#deps.limits.admits(counted.who.client)) return false;
    const settle = (result: RateLimitWaitResult) => result === 'admitted' && create();
    this.#queue.add({ counted, flow: counted.method.name, bytes: 0, startByMs: Infinity, settle });
    return true;
  }

  async #admitOrRefuse(
    request: Uint8Array,
    { caller, counted }: Pick<GrpcCall, 'caller' | 'counted'>,
    heldBytes: number,
  ) {
    const { deadlineMs } = counted;
    const bytes = heldBytes + request.length;
    return (await this.#admit(request, { caller, counted, deadlineMs, bytes })) ? undefined : refuseLater(deadlineMs);
  }

  async #admit(request: Uint8Array, call: LimitedCall): Promise<boolean> {
    const { limits, idleLatencyMs } = this.#deps;
    const { counted, deadlineMs } = call;
    const { client } = counted.who;
    if (limits.admits(client)) return true;
    const { flow, removes } = classifyForRateLimit(counted.method.name, request);
    if (removes.length > 0 && (await this.#isRelease(removes, call))) return true;
    counted.isLimited = true;
    const startByMs = deadlineMs - Math.min(RUN_MS + 2 * idleLatencyMs(), (deadlineMs - counted.startedAtMs) / 4);
    const bytes = Math.max(MIN_WAITER_BYTES, call.bytes);
    const result = await new Promise<RateLimitWaitResult>((settle) => {
      this.#queue.add({ counted, flow, bytes, startByMs, settle });
    });
    if (result === 'closed') throw tryAnotherNodeError();
    if (result === 'admitted') counted.admitted();
    else limits.noteFailure(client);
    return result === 'admitted';
  }

  async #isRelease(
    removes: readonly RemovedLeaseOrKey[],
    { caller, counted, deadlineMs }: LimitedCall,
  ): Promise<boolean> {
    const { backend } = this.#deps;
    const find = () => removes.flatMap((removed) => lookUpOwnership(backend, counted.who.client, removed) ?? []);
    const areHeld = (all: ReturnType<typeof find>) => all.length > 0 && all.every(({ isHeld }) => isHeld);
    let found = find();
    if (found.length < removes.length || !areHeld(found)) {
      // The client may have taken the lock through another node, and this node may not have applied that yet.
      await this.#catchUp(caller).catch(rethrowAsGrpcError);
      if (performance.now() >= deadlineMs) return false;
      found = find();
    }
    const { key } = counted.who;
    return areHeld(found) && (found.every(({ id }) => this.#attempts.take(`${key} ${id}`)) || this.#retries.take(key));
  }

  #catchUp({ isPatient }: ApiCaller): Promise<void> {
    const barrier =
      this.#nextBarriers.get(isPatient) ??
      new Promise<void>((resolve) => {
        setTimeout(resolve, BARRIER_INTERVAL_MS).unref();
      }).then(() => {
        this.#nextBarriers.delete(isPatient);
        return this.#deps.backend.readBarrier(MAX_CALL_TIMEOUT_MS, { isPatient });
      });
    this.#nextBarriers.set(isPatient, barrier);
    return barrier;
  }
}

/** Allows each ID `max` uses in each interval. */
class Allowance {
  readonly #rate: typeof ATTEMPTS_PER_KEY;
  readonly #used = new Map<string, number>();
  #sinceMs = -Infinity;

  constructor(rate: typeof ATTEMPTS_PER_KEY) {
    this.#rate = rate;
  }

  take(id: string): boolean {
    if (performance.now() - this.#sinceMs >= this.#rate.perMs) {
      this.#sinceMs = performance.now();
      this.#used.clear();
    }
    const used = (this.#used.get(id) ?? 0) + 1;
    this.#used.set(id, used);
    return used <= this.#rate.max;
  }
}

function refuseLater(deadlineMs: number): Promise<never> {
  const delayMs = Math.max(0, Math.min(REFUSAL_DELAY_MS, Math.floor((deadlineMs - performance.now()) / 2)));
  return new Promise((_, reject) => {
    setTimeout(() => reject(tooManyRequestsError()), delayMs).unref();
  });
}
