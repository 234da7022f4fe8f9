/**
 * Renewals go through the log, so they survive leader changes and need no other messages between nodes. To keep that
 * cheap, the renewals of all this node's clients share a few slots per second.
 */
import type { LeaseRenewals as Renewed } from '../machine/machine.ts';
import type { NodePort } from './port.ts';

/** Interval between the starts of two proposals. */
const GAP_MS = 100;
const LEASES_AT_ONCE = 10_000;
const PROPOSAL_MS = 5000;

export interface Renewal {
  /** The lease's remaining time; null: it does not exist. */
  readonly seconds: number | null;
  readonly revision: bigint;
}

interface Batch {
  readonly ids: Map<bigint, number>;
  readonly outcome: Promise<Renewed>;
  readonly begin: () => void;
}

export class LeaseRenewals {
  readonly #port: NodePort;
  /** Not proposed yet. */
  #next: Batch | null = null;
  #isWaiting = false;

  constructor(port: NodePort) {
    this.#port = port;
  }

  /** Rejects with NodeUnavailableError. */
  async renew(id: bigint): Promise<Renewal> {
    if ((this.#next?.ids.size ?? 0) >= LEASES_AT_ONCE) this.#propose();
    const batch = (this.#next ??= this.#newBatch());
    const at = batch.ids.get(id) ?? batch.ids.size;
    batch.ids.set(id, at);
    if (!this.#isWaiting) this.#propose();
    const { seconds, header } = await batch.outcome;
    return { seconds: seconds[at] ?? null, revision: header.revision };
  }

  #newBatch(): Batch {
    const ids = new Map<bigint, number>();
    const { promise: isDue, resolve: begin } = Promise.withResolvers<void>();
    const outcome = isDue.then(async () => {
      const result = await this.#port.propose({ kind: 'leaseRenew', request: [...ids.keys()] }, PROPOSAL_MS);
      if (result.kind !== 'leaseRenew') throw new Error(`renewals were answered with the result of a ${result.kind}`);
      return result.response;
    });
    return { ids, outcome, begin };
  }

  #propose(): void {
    if (this.#next === null) return;
    this.#next.begin();
    this.#next = null;
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    setTimeout(() => {
      this.#isWaiting = false;
      this.#propose();
    }, GAP_MS);
  }
}
