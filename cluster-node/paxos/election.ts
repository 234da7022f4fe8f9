/**
 * Tracks the believed leader and decides when this node campaigns.
 *
 * A node is content while it hears a leader whose ballot is not below its own promise. It takes over only when it is
 * not content, is connected both ways with a quorum, and nobody it hears is content either. The last condition keeps a
 * node that lost only its own link to the leader from deposing it over and over (Ng et al., "OmniPaxos", the chained
 * scenario): any working leader shares a quorum member with this node, and that member says so. Waiting is jittered,
 * and longer after each failure, so that two proposers cannot duel forever.
 */
import { type Ballot, ballotMemberSlot, type MemberSlot, type Slot } from '../shared/contract/cluster/ballot.ts';
import type { PrepareMessage } from '../shared/contract/cluster/peer.ts';
import type { AdaptiveElectionTimeout } from './delays.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { Jitter } from './jitter.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerState, PeerTracker } from './peers.ts';

const MAX_BACK_OFF_DOUBLINGS = 4;
/**
 * A dead member's last messages may arrive this many heartbeat intervals after the link broke, because each direction
 * has its own connection.
 */
const STALE_HEARTBEATS = 0.1;
/** The maximum time that slow disks add to a campaign, in election timeouts. */
const MAX_SLOW_TIMEOUTS = 15;
/** The candidate syncs its promise, then the voters do, and each may have to wait for an earlier sync. */
const SYNCS_PER_CAMPAIGN = 4;
/** The longest extra wait, in election timeouts, for a candidate that is reading this node's long report. */
const MAX_REPORTING_TIMEOUTS = 1.5;
/** A node that knows it lacks decided slots waits this much longer, so that a more up-to-date one goes first. */
const BEHIND_PENALTY_HEARTBEATS = 2;
/**
 * A node with a slow or full disk or a slow event loop waits longer still, so that it leads only when nobody else can.
 */
const IMPAIRED_PENALTY_HEARTBEATS = 6;

interface Deps {
  readonly out: EffectOutbox;
  readonly peers: PeerTracker;
  readonly options: PaxosCoreOptions;
  readonly jitter: Jitter;
  readonly delays: AdaptiveElectionTimeout;
}

export class Election {
  /** The believed leader and its ballot; 0 when there is none. */
  leader: MemberSlot = 0;
  leaderBallot: Ballot = 0;
  /** The highest ballot seen anywhere; this node's next ballot must be higher. */
  highestSeen: Ballot;
  /** The believed leader changed: tell all peers now rather than with the next heartbeat. */
  hasNewView = false;
  #contactAtMs = 0;
  #dueAtMs: number | null = null;
  #failures = 0;
  /** The extra time that a campaign allows for slow disks. It is the maximum seen since this node last had a leader. */
  #slowMs = 0;
  #highestSeenAtMs = 0;
  /** The first prepare of the latest campaign that this node has heard. */
  #firstPrepare: { readonly ballot: Ballot; readonly fromSlot: Slot; readonly atMs: number } | null = null;
  #deps: Deps;

  constructor(deps: Deps, highestSeen: Ballot) {
    this.#deps = deps;
    this.highestSeen = highestSeen;
  }

  sawBallot(ballot: Ballot): void {
    if (ballot <= this.highestSeen) return;
    this.highestSeen = ballot;
    this.#highestSeenAtMs = this.#deps.out.nowMs;
  }

  /** Records contact with the leader of `ballot` (possibly this node). Returns whether the leader or ballot changed. */
  follow(leader: MemberSlot, ballot: Ballot): boolean {
    const { out, peers } = this.#deps;
    if (ballot === this.leaderBallot && out.nowMs < (peers.get(leader)?.staleUntilMs ?? 0)) return false;
    this.#contactAtMs = out.nowMs;
    this.#dueAtMs = null;
    this.#slowMs = 0;
    if (leader === this.leader && ballot === this.leaderBallot) return false;
    this.leader = leader;
    this.leaderBallot = ballot;
    out.event({ kind: 'leaderChanged', leader, ballot });
    return true;
  }

  /** Subtracts `ms` from the time for which the leader and rival candidates have been silent. */
  excuse(ms: number): void {
    this.#contactAtMs = Math.min(this.#deps.out.nowMs, this.#contactAtMs + ms);
    if (this.#dueAtMs !== null) this.#dueAtMs += ms;
  }

  /** Forgets the believed leader. Returns whether there was one. */
  forget(): boolean {
    const had = this.leader !== 0;
    this.leader = 0;
    this.leaderBallot = 0;
    return had;
  }

  /** Whether the believed leader was heard lately and this acceptor is not bound to a higher ballot. */
  isContent(promised: Ballot): boolean {
    return this.#deps.out.nowMs < this.contentUntilMs(promised);
  }

  /** When this node stops being content unless it hears the leader again. */
  contentUntilMs(promised: Ballot): number {
    const { options, delays } = this.#deps;
    if (this.leader === 0 || this.leaderBallot < promised) return Number.NEGATIVE_INFINITY;
    return this.leader === options.self ? Number.POSITIVE_INFINITY : this.#contactAtMs + delays.timeoutMs;
  }

  /**
   * Another node is campaigning: give it time to succeed. A long report takes many prepares, and on a lossy link some
   * get lost. The longer it has taken, the longer this node waits before it discards that work with a higher ballot.
   */
  onPrepare({ ballot, fromSlot }: PrepareMessage): void {
    const { out, options } = this.#deps;
    if (this.#firstPrepare?.ballot !== ballot) this.#firstPrepare = { ballot, fromSlot, atMs: out.nowMs };
    const reportingMs = fromSlot > this.#firstPrepare.fromSlot ? out.nowMs - this.#firstPrepare.atMs : 0;
    this.#yield(Math.min(reportingMs, MAX_REPORTING_TIMEOUTS * options.electionTimeoutMs));
  }

  /**
   * Backs off after this node's campaign failed or a higher ballot deposed it. `pagingMs`: how long the campaign spent
   * receiving long reports. A rival that this node cannot hear needs at least as long for them, so the pauses double
   * until one of the two succeeds.
   */
  failed(pagingMs = 0): void {
    const { out, options } = this.#deps;
    this.#failures += 1;
    this.#dueAtMs = out.nowMs + options.heartbeatMs + 2 * pagingMs + this.#delayMs();
  }

  /**
   * Backs off after a campaign that failed because this node had too much to catch up on. Its prepares delayed the
   * other members, which are less far behind. Without this wait it would retry before their timers expire, and they
   * would never get to campaign.
   */
  failedBehind(): void {
    this.#failures += 1;
    this.#yield(0);
  }

  /**
   * How long a campaign may make no progress. It grows with sync latency; otherwise one slow disk in the quorum could
   * block every election.
   */
  get campaignTimeoutMs(): number {
    const { out, peers, delays } = this.#deps;
    return delays.timeoutMs + (peers.isQuorumConnected(out.nowMs) ? this.#slowMs : 0);
  }

  /** How much longer than configured this node may wait now, because of delays and slow disks. */
  get extraPatienceMs(): number {
    return this.#deps.delays.timeoutMs - this.#deps.options.electionTimeoutMs + this.#slowMs;
  }

  /** Call this on every tick without a leader. Heartbeats report disk latency, even during a sync. */
  allowForDisks(quorumSyncMs: number): void {
    const longestMs = MAX_SLOW_TIMEOUTS * this.#deps.options.electionTimeoutMs;
    this.#slowMs = Math.min(longestMs, Math.max(this.#slowMs, SYNCS_PER_CAMPAIGN * quorumSyncMs));
  }

  /** A rival candidate needs as much time as this node. A rival whose disk is stuck is not waited for. */
  #shouldYieldToRival(): boolean {
    const { out, peers } = this.#deps;
    const rival = peers.get(ballotMemberSlot(this.highestSeen));
    if (rival === undefined || rival.health.isDiskFull || rival.health.syncMs > this.#slowMs) return false;
    return out.nowMs - this.#highestSeenAtMs < this.#slowMs && peers.isConnected(rival, out.nowMs);
  }

  succeeded(): void {
    this.#failures = 0;
  }

  /**
   * The connection to a member broke: wait for one or two more heartbeats, not for the whole timeout. A live member has
   * reconnected and been heard by then, so a false alarm changes nothing.
   */
  onLinkDown(peer: PeerState): void {
    const { out, options, jitter, delays, peers } = this.#deps;
    const patienceMs = (this.leader === options.self ? peers.roundMs : options.heartbeatMs) * (1 + jitter.draw());
    const heardAtMs = out.nowMs - delays.timeoutMs + patienceMs;
    peer.staleUntilMs = out.nowMs + STALE_HEARTBEATS * options.heartbeatMs;
    if (peer.heartbeatAtMs !== null) peer.heartbeatAtMs = Math.min(peer.heartbeatAtMs, heardAtMs);
    if (peer.member === this.leader) this.#contactAtMs = Math.min(this.#contactAtMs, heardAtMs);
  }

  /** Called on every tick while not content and not a candidate: is it time to start phase 1? */
  isDue({ isBehind, isImpaired }: { isBehind: boolean; isImpaired: boolean }): boolean {
    const { out, options, peers, jitter } = this.#deps;
    if (this.#dueAtMs === null) {
      const penalty = (isBehind ? BEHIND_PENALTY_HEARTBEATS : 0) + (isImpaired ? IMPAIRED_PENALTY_HEARTBEATS : 0);
      this.#dueAtMs = out.nowMs + penalty * options.heartbeatMs + this.#delayMs();
    }
    if (out.nowMs < this.#dueAtMs) return false;
    const isNeeded = peers.isQuorumConnected(out.nowMs) && peers.contentPeer(out.nowMs) === undefined;
    if (isNeeded && !this.#shouldYieldToRival()) return true;
    // Not allowed yet. Draw a new delay, or all nodes that wait for the same condition would start at the same time.
    this.#dueAtMs = out.nowMs + options.heartbeatMs * jitter.draw();
    return false;
  }

  /**
   * Where a client request goes from here: to the believed leader if it can be reached both ways, else to a peer that
   * is content with a leader and may reach it; 0 when nobody is known. Each `attempt` of a request picks a different
   * relay, since a content peer may be unable to forward the request or return the answer.
   */
  route(promised: Ballot, attempt: number): MemberSlot {
    const { out, peers } = this.#deps;
    const leader = this.isContent(promised) ? peers.get(this.leader) : undefined;
    if (leader !== undefined && peers.isConnected(leader, out.nowMs)) return leader.member;
    const relays = peers.all.filter((peer) => this.#mayRelay(peer));
    const relay = relays.find((peer) => peer.believedLeader === peer.member) ?? relays[attempt % relays.length];
    return relay?.member ?? leader?.member ?? 0;
  }

  #mayRelay(peer: PeerState): boolean {
    const { out, peers, options } = this.#deps;
    return peer.believedLeader !== 0 && peer.believedLeader !== options.self && peers.isConnected(peer, out.nowMs);
  }

  #yield(extraMs: number): void {
    const { out, options, jitter, delays } = this.#deps;
    this.#dueAtMs = out.nowMs + delays.timeoutMs + options.electionTimeoutMs * jitter.draw() + extraMs;
  }

  #delayMs(): number {
    const { options, jitter } = this.#deps;
    return options.heartbeatMs * 2 ** Math.min(this.#failures, MAX_BACK_OFF_DOUBLINGS) * jitter.draw();
  }
}
