/**
 * Renewals go through the log, so they survive leader changes and need no other messages between nodes. To keep that
 * cheap, all renewals that arrive while one proposal is under way share the next.
 *
 * A lease from before a restore is not renewed, so its holder learns of the loss. It is not revoked either: its keys
 * stay until it expires, so that nobody gets a lock while the holder may still count on it.
 */
import type { LeaseRenewalsResult as Renewed } from '../../../kv/execute.ts';
import { type ClientApiBackend, type Requester, MAX_CALL_TIMEOUT_MS } from './backend.ts';

/** How long renewals wait for the previous proposal to be answered. */
const PATIENCE_MS = 100;
const LEASES_AT_ONCE = 10_000;

/** No lease has this ID. */
export const NO_LEASE_ID = 0n;

export interface LeaseRenewal {
  /** The lease's remaining time; null: it does not exist, or is left to expire. */
  readonly seconds: number | null;
  readonly revision: bigint;
}

interface Batch {
  readonly ids: Map<bigint, number>;
  readonly outcome: Promise<Renewed>;
  readonly begin: () => void;
}

export class LeaseRenewalBatcher {
  readonly #backend: ClientApiBackend;
  readonly #by: Requester;
  /** The renewals that have not been proposed yet. */
  #next: Batch | null = null;
  /** The proposal that `#next` waits for. */
  #awaited: Batch | null = null;

  constructor(backend: ClientApiBackend, by: Requester = { isPatient: true }) {
    this.#by = by;
    this.#backend = backend;
  }

  /** Rejects with NodeUnavailableError. */
  async renew(id: bigint): Promise<LeaseRenewal> {
    const backend = this.#backend;
    if (backend.takenBackTo > 0 && this.#originOf(id) !== 'since') {
      // This node may lag: it may lack the restored state, or a new lease with the same id.
      await backend.readBarrier(MAX_CALL_TIMEOUT_MS, this.#by);
      if (this.#originOf(id) === 'restored') return { seconds: null, revision: BigInt(backend.machine.revision) };
    }
    if ((this.#next?.ids.size ?? 0) >= LEASES_AT_ONCE) this.#propose();
    const batch = (this.#next ??= this.#newBatch());
    const at = batch.ids.get(id) ?? batch.ids.size;
    batch.ids.set(id, at);
    if (this.#awaited === null) this.#propose();
    const { seconds, header } = await batch.outcome;
    return { seconds: seconds[at] ?? null, revision: header.revision };
  }

  #originOf(id: bigint): 'restored' | 'since' | 'unknown' {
    const lease = this.#backend.machine.leases.get(id);
    if (lease === undefined) return 'unknown';
    return lease.renewedAt <= this.#backend.takenBackTo ? 'restored' : 'since';
  }

  #newBatch(): Batch {
    const ids = new Map<bigint, number>();
    const { promise: isDue, resolve: begin } = Promise.withResolvers<void>();
    const outcome = isDue.then(async () => {
      const result = await this.#backend.propose(
        { kind: 'leaseRenew', request: [...ids.keys()] },
        MAX_CALL_TIMEOUT_MS,
        this.#by,
      );
      if (result.kind !== 'leaseRenew') throw new Error(`renewals were answered with the result of a ${result.kind}`);
      return result.response;
    });
    return { ids, outcome, begin };
  }

  #propose(): void {
    const batch = this.#next;
    this.#next = null;
    this.#awaited = batch;
    if (batch === null) return;
    batch.begin();
    const proposeNext = () => {
      clearTimeout(timer);
      if (this.#awaited === batch) this.#propose();
    };
    const timer = setTimeout(proposeNext, PATIENCE_MS);
    batch.outcome.then(proposeNext, proposeNext);
  }
}
