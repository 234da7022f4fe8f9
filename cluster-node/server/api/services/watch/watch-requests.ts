/**
 * Passes on the requests of a watch stream. While a limit delays a new watch, the requests behind it wait too, because
 * clients match responses to requests by their order. Only the cancellation of an existing watch passes at once.
 */
import * as pb from '../../../../shared/contract/etcd/rpc.ts';
import type { BidiStream } from '../../identity/identified-call.ts';
import type { RateLimitGate } from '../../limits/rate-limit-gate.ts';
import { budgetExhaustedError } from '../../transport/grpc/errors.ts';
import { decodeRequest } from '../basics/unary-method.ts';

/** Approximate memory of a delayed request besides its bytes. */
const DELAYED_BYTES = 512;
/** When a limit ends, thousands of watches may be due. Other clients are served between batches of this size. */
const RESUMED_AT_ONCE = 100;

export type WatchRequest = pb.WatchRequest['requestUnion'];

interface WatchRequestsDeps {
  readonly bidiCall: BidiStream;
  readonly delays: RateLimitGate['delaysWatch'];
  readonly watchers: ReadonlyMap<bigint, unknown>;
  readonly handle: (request: WatchRequest) => void;
}

export class WatchRequestQueue {
  readonly #deps: WatchRequestsDeps;
  readonly #delayed: Uint8Array[] = [];

  constructor(deps: WatchRequestsDeps) {
    this.#deps = deps;
  }

  get isEmpty(): boolean {
    return this.#delayed.length === 0;
  }

  receive(bytes: Uint8Array): void {
    const { bidiCall, watchers, handle } = this.#deps;
    const { requestUnion: request } = decodeRequest(pb.WatchRequest, bytes);
    const isRelease = request?.$case === 'cancelRequest' && watchers.has(request.value.watchId);
    if (isRelease || (this.#delayed.length === 0 && !this.#isDelayed(request))) return handle(request);
    if (!bidiCall.lastingRoom.take(DELAYED_BYTES + bytes.length)) throw budgetExhaustedError();
    // The bytes may be part of a larger block.
    this.#delayed.push(new Uint8Array(bytes));
  }

  #isDelayed(request: WatchRequest): boolean {
    const { delays, bidiCall } = this.#deps;
    return request?.$case === 'createRequest' && delays(bidiCall.counted, () => this.#resume(true));
  }

  /** `isAdmitted`: the limit has already counted the first request. */
  #resume(isAdmitted: boolean): void {
    const { bidiCall, handle } = this.#deps;
    let handled = 0;
    try {
      for (const bytes of this.#delayed) {
        if (!bidiCall.isOpen) return;
        if (handled === RESUMED_AT_ONCE) return void setImmediate(() => this.#resume(false));
        const { requestUnion: request } = pb.WatchRequest.decode(bytes);
        if ((handled > 0 || !isAdmitted) && this.#isDelayed(request)) return;
        handled += 1;
        bidiCall.lastingRoom.give(DELAYED_BYTES + bytes.length);
        handle(request);
      }
    } catch (error) {
      bidiCall.fail(error);
    } finally {
      this.#delayed.splice(0, handled);
    }
  }
}
