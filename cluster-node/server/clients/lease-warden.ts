/** Ends expired leases: the leader proposes their end. */
import { expiryNote } from '../api/conflicts.ts';
import type { NodePort } from '../api/port.ts';
import type { Ballot } from '../../shared/contract/cluster/ballot.ts';
import type { SlotAges } from '../../shared/contract/calls/member-call.ts';
import { LeaseClock } from './lease-clock.ts';

const PROPOSAL_MS = 5000;
const TELL_EVERY_MS = 1000;

interface WardenParts {
  /** The leader's ballot; 0 while the time of leases must not pass. */
  readonly ballot: () => Ballot;
  readonly leads: () => boolean;
  readonly tellPeers: (ages: SlotAges) => void;
}

export class LeaseWarden {
  readonly clock = new LeaseClock();
  readonly #port: Pick<NodePort, 'machine' | 'meter' | 'propose'>;
  readonly #parts: WardenParts;
  #isProposing = false;
  #toldAtMs = Number.NEGATIVE_INFINITY;

  constructor(port: Pick<NodePort, 'machine' | 'meter' | 'propose'>, parts: WardenParts) {
    this.#parts = parts;
    this.#port = port;
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    const { ballot, leads, tellPeers } = this.#parts;
    const { leases } = this.#port.machine;
    const ended = this.clock.look(leases, ballot(), nowMs);
    if (leases.size > 0 && nowMs - this.#toldAtMs >= TELL_EVERY_MS) {
      this.#toldAtMs = nowMs;
      tellPeers(this.clock.ages());
    }
    if (ended.length === 0 || this.#isProposing || !leads()) return;
    this.#isProposing = true;
    const notes = ended.map(({ id }) => expiryNote(this.#port, id));
    // A failed proposal is repeated after the next check.
    void this.#port
      .propose({ kind: 'leaseEnd', request: ended }, PROPOSAL_MS)
      .then(() => notes.forEach((note) => note()))
      .catch(() => {})
      .finally(() => {
        this.#isProposing = false;
      });
  }

  /** null: unknown yet, or there is no such lease. */
  secondsLeft(id: bigint): number | null {
    const lease = this.#port.machine.leases.get(id);
    return lease === undefined ? null : this.clock.secondsLeft(lease);
  }
}
