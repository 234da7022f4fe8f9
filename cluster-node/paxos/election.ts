/**
 * Tracks the believed leader and decides when this node campaigns.
 *
 * A node is content while it hears a leader whose ballot is not below its own promise. It takes over only when it is
 * not content, is connected both ways with a quorum, and nobody it hears is content either. The last condition keeps a
 * node that lost only its own link to the leader from deposing it over and over (Ng et al., "OmniPaxos", the chained
 * scenario): any working leader shares a quorum member with this node, and that member says so. Waiting is jittered,
 * and longer after each failure, so that two proposers cannot duel forever.
 */
import type { Ballot, MemberSlot, Slot } from '../contract/ballot.ts';
import type { Prepare } from '../contract/peer.ts';
import type { CoreOptions } from './interface.ts';
import type { Jitter } from './jitter.ts';
import type { Outbox } from './outbox.ts';
import type { Peer, Peers } from './peers.ts';

const MAX_BACK_OFF_DOUBLINGS = 4;
/** The longest extra wait, in election timeouts, for a candidate that is reading this node's long report. */
const MAX_REPORTING_TIMEOUTS = 1.5;
/** A node that knows it lacks decided slots waits this much longer, so that a more up-to-date one goes first. */
const BEHIND_PENALTY_HEARTBEATS = 2;
/**
 * A node with a slow or full disk or a slow event loop waits longer still, so that it leads only when nobody else can.
 */
const IMPAIRED_PENALTY_HEARTBEATS = 6;

interface Parts {
  readonly out: Outbox;
  readonly peers: Peers;
  readonly options: CoreOptions;
  readonly jitter: Jitter;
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
  /** Campaigns since the last leader that ran out of time, and how many of them proved to be merely slow. */
  #timedOut: Ballot[] = [];
  #slowCampaigns = 0;
  /** The first prepare of the latest campaign that this node has heard. */
  #firstPrepare: { readonly ballot: Ballot; readonly fromSlot: Slot; readonly atMs: number } | null = null;
  #parts: Parts;

  constructor(parts: Parts, highestSeen: Ballot) {
    this.#parts = parts;
    this.highestSeen = highestSeen;
  }

  sawBallot(ballot: Ballot): void {
    if (ballot > this.highestSeen) this.highestSeen = ballot;
  }

  /** Records contact with the leader of `ballot` (possibly this node). Returns whether the leader or ballot changed. */
  follow(leader: MemberSlot, ballot: Ballot): boolean {
    this.#contactAtMs = this.#parts.out.nowMs;
    this.#dueAtMs = null;
    if (leader === this.leader && ballot === this.leaderBallot) return false;
    this.#timedOut = [];
    this.#slowCampaigns = 0;
    this.leader = leader;
    this.leaderBallot = ballot;
    this.#parts.out.event({ kind: 'leaderChanged', leader, ballot });
    return true;
  }

  /** Discounts `ms` of the leader's silence. */
  excuse(ms: number): void {
    this.#contactAtMs = Math.min(this.#parts.out.nowMs, this.#contactAtMs + ms);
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
    const { out, options } = this.#parts;
    if (this.leader === 0 || this.leaderBallot < promised) return false;
    return this.leader === options.self || out.nowMs - this.#contactAtMs < options.electionTimeoutMs;
  }

  /**
   * Another node is campaigning: give it time to succeed. A long report takes many prepares, and on a lossy link some
   * get lost. The longer it has taken, the longer this node waits before it discards that work with a higher ballot.
   */
  onPrepare({ ballot, fromSlot }: Prepare): void {
    const { out, options } = this.#parts;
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
    const { out, options } = this.#parts;
    this.#failures += 1;
    this.#dueAtMs = out.nowMs + options.heartbeatMs + 2 * pagingMs + this.#delayMs();
  }

  /**
   * Backs off after a campaign that failed because this node had too much to catch up on. Its prepares delayed the
   * other members, which are less far behind. Without this wait it would retry before their timers expire, and they
   * would never get a turn.
   */
  failedBehind(): void {
    this.#failures += 1;
    this.#yield(0);
  }

  /** How long a campaign may make no progress. If this did not grow, a needed disk that syncs more slowly would prevent any leader. */
  get campaignTimeoutMs(): number {
    const { out, options, peers } = this.#parts;
    const doublings = peers.isQuorumConnected(out.nowMs) ? Math.min(this.#slowCampaigns, MAX_BACK_OFF_DOUBLINGS) : 0;
    return options.electionTimeoutMs * 2 ** doublings;
  }

  timedOut(ballot: Ballot): void {
    this.#timedOut = [...this.#timedOut.slice(-(2 ** MAX_BACK_OFF_DOUBLINGS)), ballot];
  }

  /** A promise for this ballot, a peer's or this node's own, took longer than its campaign lasted. */
  wasSlow(ballot: Ballot): void {
    if (!this.#timedOut.includes(ballot)) return;
    this.#timedOut = this.#timedOut.filter((other) => other !== ballot);
    this.#slowCampaigns += 1;
  }

  succeeded(): void {
    this.#failures = 0;
  }

  /**
   * The connection to a member broke: wait for one or two more heartbeats, not for the whole timeout. A live member has
   * reconnected and been heard by then, so a false alarm changes nothing.
   */
  onLinkDown(peer: Peer): void {
    const { out, options, jitter } = this.#parts;
    const patienceMs = options.heartbeatMs * (1 + jitter.draw());
    const heardAtMs = out.nowMs - options.electionTimeoutMs + patienceMs;
    if (peer.heartbeatAtMs !== null) peer.heartbeatAtMs = Math.min(peer.heartbeatAtMs, heardAtMs);
    if (peer.member === this.leader) this.#contactAtMs = Math.min(this.#contactAtMs, heardAtMs);
  }

  /** Called on every tick while not content and not a candidate: is it time to start phase 1? */
  isDue({ isBehind, isImpaired }: { isBehind: boolean; isImpaired: boolean }): boolean {
    const { out, options, peers, jitter } = this.#parts;
    if (this.#dueAtMs === null) {
      const penalty = (isBehind ? BEHIND_PENALTY_HEARTBEATS : 0) + (isImpaired ? IMPAIRED_PENALTY_HEARTBEATS : 0);
      this.#dueAtMs = out.nowMs + penalty * options.heartbeatMs + this.#delayMs();
    }
    if (out.nowMs < this.#dueAtMs) return false;
    if (peers.isQuorumConnected(out.nowMs) && peers.contentPeer(out.nowMs) === undefined) return true;
    // Not allowed yet. Draw a new delay, or all nodes that wait for the same condition would start at the same moment.
    this.#dueAtMs = out.nowMs + options.heartbeatMs * jitter.draw();
    return false;
  }

  /**
   * Where a client request goes from here: to the believed leader if it can be reached both ways, else to a peer that
   * is content with a leader and may reach it; 0 when nobody is known. Each `turn` of a request picks a different
   * relay, since a content peer may be unable to forward the request or return the answer.
   */
  route(promised: Ballot, turn: number): MemberSlot {
    const { out, peers } = this.#parts;
    const leader = this.isContent(promised) ? peers.get(this.leader) : undefined;
    if (leader !== undefined && peers.isConnected(leader, out.nowMs)) return leader.member;
    const relays = peers.all.filter((peer) => this.#mayRelay(peer));
    const relay = relays.find((peer) => peer.believedLeader === peer.member) ?? relays[turn % relays.length];
    return relay?.member ?? leader?.member ?? 0;
  }

  #mayRelay(peer: Peer): boolean {
    const { out, peers, options } = this.#parts;
    return peer.believedLeader !== 0 && peer.believedLeader !== options.self && peers.isConnected(peer, out.nowMs);
  }

  #yield(extraMs: number): void {
    const { out, options, jitter } = this.#parts;
    this.#dueAtMs = out.nowMs + options.electionTimeoutMs * (1 + jitter.draw()) + extraMs;
  }

  #delayMs(): number {
    const { options, jitter } = this.#parts;
    return options.heartbeatMs * 2 ** Math.min(this.#failures, MAX_BACK_OFF_DOUBLINGS) * jitter.draw();
  }
}
