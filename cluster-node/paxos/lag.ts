/**
 * Explains why this node lags behind the decided slots. The text is for operators only. A node that makes progress is
 * only briefly behind, so a reason is reported only after several rounds without progress.
 */
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import type { Election } from './election.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';

const ROUNDS_TO_BE_BEHIND = 10;

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly peers: PeerTracker;
  readonly membership: PaxosCoreMembership;
  readonly election: Pick<Election, 'leader'>;
  /** A description of what blocks catch-up, if that is more than waiting for a peer's answer. */
  readonly obstacle: () => string | null;
}

export class LagReasonTracker {
  #stillRounds = 0;
  #decidedUpTo: Slot = 0;
  #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call this once per heartbeat interval. */
  onRound(): void {
    const { log, peers } = this.#deps;
    const isStill =
      log.decidedUpTo === this.#decidedUpTo &&
      peers.mayBeAhead(log.decidedUpTo) &&
      log.decidedUpTo < this.#credibleUpTo;
    this.#stillRounds = isStill ? this.#stillRounds + 1 : 0;
    this.#decidedUpTo = log.decidedUpTo;
  }

  get #credibleUpTo(): Slot {
    return this.#deps.peers.credibleUpTo(this.#deps.election.leader);
  }

  /** The reason for the lag; null while this node keeps up. */
  text(): string | null {
    const { out, log, peers, membership, obstacle } = this.#deps;
    const { configId, self } = membership;
    if (membership.isRemoved) return `member ${self} is no longer in the cluster, as of configuration ${configId}`;
    const waitsFor = obstacle();
    if (waitsFor !== null) return waitsFor;
    const missing = this.#credibleUpTo - log.decidedUpTo;
    if (this.#stillRounds >= ROUNDS_TO_BE_BEHIND && missing > 0) {
      const lacking = `${missing} decided slots are missing from slot ${log.decidedUpTo + 1} on`;
      const source = peers.mostDecided(out.nowMs);
      const asked = source === undefined || source.decidedUpTo <= log.decidedUpTo ? null : source.member;
      const why = asked === null ? 'no peer that has them responds' : `${membership.nameOf(asked)} was asked for them`;
      return `${lacking}: ${why}`;
    }
    if (membership.roleOf(self) !== null) return null;
    return `member ${self} is not in the cluster yet, as of configuration ${configId}`;
  }
}
