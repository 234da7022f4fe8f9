/**
 * The followers that a leader invites to count the votes themselves (`vote-exchange.ts`), and up to which slot. An invitee
 * may decide a slot before the leader does, so every read must allow for the open invitations (`reads.ts`).
 *
 * A read then waits until the invitee has answered or the slot is decided, whichever comes first. So the leader invites
 * only where that is about as soon as a quorum answers anyway.
 */
import type { MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { Invitee } from '../shared/contract/cluster/peer.ts';
import { farFromMs } from './distance.ts';
import type { VoterHealthComparison } from './health-comparison.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerState, PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly peers: PeerTracker;
  readonly membership: PaxosCoreMembership;
  readonly health: Pick<VoterHealthComparison, 'own'>;
  readonly options: PaxosCoreOptions;
}

export class LeaderInvitations {
  #invitees: readonly Invitee[] = [];
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The invitations for slots that the leader has not decided. The list is never changed in place. */
  get open(): readonly Invitee[] {
    if (this.#invitees.length === 0) return this.#invitees;
    const { decidedUpTo } = this.#deps.log;
    return (this.#invitees = this.#invitees.filter(({ upTo }) => upTo > decidedUpTo));
  }

  /** Invites to a new batch, which ends at `upTo`. `hasRequest`: whether a request of that member is in it. */
  extend(upTo: Slot, hasRequest: (member: MemberSlot) => boolean): void {
    const { out, log, peers, options } = this.#deps;
    const isBusy = upTo > log.decidedUpTo + 1;
    if (options.farMs === undefined || peers.hasQuorumWithin(farFromMs(options, isBusy), out.nowMs)) return;
    const syncMs = this.#slowestSyncMs();
    // Beside a slow disk, an invitee that fails would leave reads waiting for that disk.
    if (syncMs > options.heartbeatMs) return;
    for (const peer of peers.all) {
      const { member } = peer;
      const waits = hasRequest(member) || peer.hasLocalReaders;
      if (!waits || !peers.mayBePolled(peer, out.nowMs) || this.#wouldDelayReads(peer, syncMs)) continue;
      this.#invitees = [...this.#invitees.filter((invitee) => invitee.member !== member), { member, upTo }];
    }
  }

  /** A member that is farther than the quorum answers late. That is harmless only if fast disks decide the slot first. */
  #wouldDelayReads({ latencyMs }: PeerState, syncMs: number): boolean {
    const { out, peers, options } = this.#deps;
    const slackMs = farFromMs(options, true);
    if (!peers.hasQuorumWithin(latencyMs - slackMs, out.nowMs)) return false;
    // With a near quorum, the member would gain too little to risk a disk that hangs from now on.
    return syncMs > slackMs || peers.hasQuorumWithin(slackMs, out.nowMs);
  }

  #slowestSyncMs(): number {
    const { out, peers, membership, health } = this.#deps;
    let slowestMs = 0;
    for (const member of membership.quorums.members) {
      if (!peers.isPresent(member, out.nowMs)) continue;
      const { syncMs, isDiskFull } = peers.get(member)?.health ?? health.own;
      slowestMs = Math.max(slowestMs, isDiskFull ? Number.POSITIVE_INFINITY : syncMs);
    }
    return slowestMs;
  }
}
