/** Ends expired leases: the leader proposes their end. */
import { prepareLeaseExpiryEvent } from '../api/accounting/lease-conflicts.ts';
import type { ClientApiBackend } from '../api/backend/backend.ts';
import type { Ballot } from '../../shared/contract/cluster/ballot.ts';
import type { LeaseTimingCall } from '../../shared/contract/calls/member-call.ts';
import { REPEAT_MS } from '../process/periodic-work.ts';
import { LeaseClock } from './lease-clock.ts';

const PROPOSAL_MS = 5000;

interface LeaseExpirerDeps {
  /** The leader's ballot; 0 while the time of leases must not pass. */
  readonly ballot: () => Ballot;
  readonly leads: () => boolean;
  /** Whether a lease must stay although its time is up. */
  readonly isHeld?: (id: bigint) => boolean;
  readonly tellPeers: (call: LeaseTimingCall) => void;
}

export class LeaseExpirer {
  readonly clock = new LeaseClock();
  readonly #port: Pick<ClientApiBackend, 'machine' | 'meter' | 'propose'>;
  readonly #deps: LeaseExpirerDeps;
  #isProposing = false;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  #isOverloaded = false;
  #announcedAtMs = Number.NEGATIVE_INFINITY;

  constructor(port: Pick<ClientApiBackend, 'machine' | 'meter' | 'propose'>, deps: LeaseExpirerDeps) {
    this.#deps = deps;
    this.#port = port;
  }

  /** Clients cannot get through to this node. It cannot know which leases they hold, so all get a grace period. */
  onOverload(): void {
    this.#isOverloaded = true;
    this.clock.beginGrace();
  }

  hear(call: LeaseTimingCall): void {
    if ('leaseAges' in call) this.clock.hear(call.leaseAges);
    else this.clock.beginGrace();
  }

  /** Call this often; `nowMs` is monotonic. */
  tick(nowMs: number): void {
    const { ballot, leads, tellPeers } = this.#deps;
    const { leases } = this.#port.machine;
    const due = this.clock.poll(leases, ballot(), nowMs);
    if (leases.size > 0 && nowMs - this.#reportedAtMs >= REPEAT_MS.leaseAges) {
      this.#reportedAtMs = nowMs;
      tellPeers({ leaseAges: this.clock.ages() });
    }
    if (this.#isOverloaded && nowMs - this.#announcedAtMs >= REPEAT_MS.overloadNotice) {
      this.#isOverloaded = false;
      this.#announcedAtMs = nowMs;
      tellPeers({ leaseGrace: true });
    }
    if (due.length === 0 || this.#isProposing || !leads()) return;
    const ended = due.filter(({ id }) => !this.#deps.isHeld?.(id));
    if (ended.length === 0) return;
    this.#isProposing = true;
    const notes = ended.map(({ id }) => prepareLeaseExpiryEvent(this.#port, id));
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
