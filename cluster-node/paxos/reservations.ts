/**
 * Slots whose value depends on the state that it will be applied to. A reservation waits in the leader's queue like a
 * proposal. When all earlier slots are applied, the runtime is asked for the value.
 *
 * Invariant: that value is proposed in the offered slot only. It is never forwarded or retried, and a later leader can
 * only take it over in the same slot. So it is applied to exactly the state that the runtime saw, or not at all.
 */
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { RequestId } from '../shared/contract/cluster/peer.ts';
import type { EffectOutbox } from './outbox.ts';

export class SlotReservations {
  readonly #out: EffectOutbox;
  readonly #waiting: RequestId[] = [];
  #offered: { readonly request: RequestId; readonly slot: Slot } | null = null;

  constructor(out: EffectOutbox) {
    this.#out = out;
  }

  add(request: RequestId): void {
    this.#waiting.push(request);
  }

  /** Offers the slot to the oldest reservation, once. */
  offer(slot: Slot): void {
    const request = this.#offered?.slot === slot ? undefined : this.#waiting.shift();
    if (request === undefined) return;
    this.#offered = { request, slot };
    this.#out.emit({ kind: 'slotReserved', request, slot });
  }

  isOffered(request: RequestId, slot: Slot): boolean {
    return this.#offered?.slot === slot && this.#offered.request.sequence === request.sequence;
  }

  /** The leadership has ended. */
  cancel(decidedUpTo: Slot): void {
    if (this.#offered !== null && this.#offered.slot > decidedUpTo)
      this.#out.emit({ kind: 'lost', request: this.#offered.request });
    for (const request of this.#waiting) this.#out.emit({ kind: 'refuse', request, reason: 'noLeader' });
  }
}
