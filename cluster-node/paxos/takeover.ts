/**
 * What a new leader proposes before any new value: the entries that phase 1 found, and then its barrier. Once the barrier
 * is decided, every proposal of an earlier leader has been decided or never will be.
 */
import { crc32Of } from '../shared/basics/digest.ts';
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import { encodeBarrier } from '../shared/contract/cluster/barrier.ts';
import { generationHasServed } from '../shared/contract/cluster/generation.ts';
import type { PaxosEntry } from '../shared/contract/cluster/peer.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly peers: PeerTracker;
  readonly membership: PaxosCoreMembership;
  readonly rules: PaxosRules;
  readonly options: PaxosCoreOptions;
}

export class LeaderTakeover {
  /** Phase 1 found accepted values up to here; earlier leaders may have answered clients for any of them. */
  readonly recoveredUpTo: Slot;
  /**
   * The recovered entries end with a stop entry. The next configuration may have decided later slots under a lower
   * ballot. This leader does not recover those slots, so it cannot know what a read must see.
   */
  readonly endsWithStop: boolean;
  readonly #ballot: Ballot;
  #unproposed: readonly PaxosEntry[];
  /** 0 until the barrier is queued. */
  #barrierSlot: Slot = 0;
  readonly #deps: Deps;

  constructor(deps: Deps, ballot: Ballot, recovered: readonly PaxosEntry[]) {
    this.#deps = deps;
    this.#ballot = ballot;
    this.#unproposed = recovered;
    this.recoveredUpTo = deps.log.decidedUpTo + recovered.length;
    const last = recovered.at(-1);
    this.endsWithStop = last !== undefined && deps.membership.successorIn(last.value) !== null;
    this.queueIdleBarrier();
  }

  /** The last slot of the takeover. */
  get upTo(): Slot {
    return Math.max(this.recoveredUpTo, this.#barrierSlot);
  }

  get unproposedSlots(): number {
    return this.#unproposed.length;
  }

  get allowsNewValues(): boolean {
    const { log, rules } = this.#deps;
    return rules.mayProposeNew(log.decidedUpTo, this.#barrierSlot);
  }

  /**
   * Queues the barrier when no new value is waiting, but only if using its slot is harmless. It is not if the barrier
   * would be a generation's first entry, which supersedes the previous generation, or if an absent voter may still have
   * decided slots that another disk has forgotten.
   */
  queueIdleBarrier(): void {
    const { out, peers, membership, options } = this.#deps;
    if (this.#barrierSlot > 0 || !generationHasServed(this.recoveredUpTo, { slot: options.seedSlot ?? 0 })) return;
    const isKnownNotAhead = (voter: MemberSlot) =>
      peers.isPresent(voter, out.nowMs) && (peers.get(voter)?.decidedUpTo ?? 0) <= this.recoveredUpTo;
    if (membership.quorums.members.every(isKnownNotAhead)) this.queueBarrier();
  }

  /** Queues the barrier, unless it is queued already. */
  queueBarrier(): void {
    const { rules, options } = this.#deps;
    if (this.#barrierSlot > 0 || !rules.needsBarrier(this.endsWithStop)) return;
    const ballot = this.#ballot;
    const value = encodeBarrier({ generationKey: options.generationKey ?? 0, ballot });
    this.#barrierSlot = this.recoveredUpTo + 1;
    this.#unproposed = [...this.#unproposed, { slot: this.#barrierSlot, ballot, value, digest: crc32Of(value) }];
  }

  /** Removes the next batch from the queue. */
  take(maxSlots: number): readonly PaxosEntry[] {
    let bytes = 0;
    let count = 0;
    for (const { value } of this.#unproposed) {
      bytes += value.length;
      if (count >= maxSlots || (count > 0 && bytes > this.#deps.options.maxBatchBytes)) break;
      count += 1;
    }
    const entries = this.#unproposed.slice(0, count);
    this.#unproposed = this.#unproposed.slice(count);
    return entries;
  }
}
