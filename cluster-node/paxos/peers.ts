/**
 * What this node knows about its peers from their messages. "Heard" is one way; "connected" is both ways (a recent
 * heartbeat from there and a recent answer to one of ours), because a leader needs its messages to come back as well.
 *
 * Besides the members of the configuration in force here it knows *strangers*: members of another configuration, later
 * or earlier. This node sends them heartbeats as long as it hears theirs, so that the node that lags can catch up from
 * the other. No quorum counts them.
 */
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { Heartbeat, HeartbeatReply, NodeHealth } from '../shared/contract/cluster/peer.ts';
import type { AdaptiveElectionTimeout } from './delays.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { PaxosRules } from './rules.ts';

export interface PeerState {
  readonly member: MemberSlot;
  /**
   * When the peer's last message arrived; null before the first. The next two fields record the same for its heartbeats
   * and replies.
   */
  heardAtMs: number | null;
  heartbeatAtMs: number | null;
  repliedAtMs: number | null;
  /** The sequence of the peer's next heartbeat, and when that heartbeat is expected. */
  nextSequence: number;
  nextDueAtMs: number;
  /** Messages that arrive before this time were sent before the connection broke, so the peer may be dead. */
  staleUntilMs: number;
  roundTripMs: number | null;
  /** The shortest recent round trip: the link's own latency, without the time spent in queues. */
  latencyMs: number;
  /** The highest heartbeat sequence that the peer answered while it had promised our leader ballot `repliedUnder`. */
  repliedSequence: number;
  repliedUnder: Ballot;
  /** From the reply with that sequence. Undefined if the peer's release reports none. */
  knownUpTo: Slot | undefined;
  health: NodeHealth;
  /** Whether the peer's release, as of its last reply, takes invitations and answers read queries. */
  isPollable: boolean;
  /** True unless the peer has reported that it has no watchers and no serializable reads. */
  hasLocalReaders: boolean;
  /** As the peer claims; not verified. */
  decidedUpTo: Slot;
  believedLeader: MemberSlot;
  leaderBallot: Ballot;
  /** The configuration in force at the peer, as it last reported. */
  configId: number;
}

const SENT_TIMES_KEPT = 64;
/** `latencyMs` rises by at most this share of the elapsed time, so that a queue does not count as latency. */
const LATENCY_RISE = 1 / 50;
/** Beyond this number, the stranger that has been silent longest is forgotten. */
const MAX_STRANGERS = 16;

interface Deps {
  readonly membership: PaxosCoreMembership;
  readonly rules: PaxosRules;
  /** Supplies the timeout after which a silent member counts as disconnected. */
  readonly delays: AdaptiveElectionTimeout;
  readonly heartbeatMs: number;
}

export class PeerTracker {
  /** The members of the configuration in force here, without this node. */
  all: readonly PeerState[] = [];
  /** Counts this node's heartbeat rounds. */
  sequence = 0;
  /**
   * The time between rounds (`pulse.ts`). Members become idle together, so this node expects its peers to use the same
   * interval.
   */
  roundMs: number;
  #strangers: PeerState[] = [];
  #byMember = new Map<MemberSlot, PeerState>();
  #sentAtMs = new Float64Array(SENT_TIMES_KEPT);
  #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.roundMs = deps.heartbeatMs;
    this.onConfiguration();
  }

  /** Reclassifies peers as members or strangers after a configuration change, and keeps their state. */
  onConfiguration(): void {
    const { membership } = this.#deps;
    const known = this.#byMember;
    const members = membership.configuration.members.filter(({ memberSlot }) => memberSlot !== membership.self);
    this.all = members.map(({ memberSlot }) => known.get(memberSlot) ?? unheard(memberSlot));
    this.#strangers = [...known.values()].filter(({ member }) => membership.roleOf(member) === null);
    this.#forgetOldStrangers();
  }

  get(member: MemberSlot): PeerState | undefined {
    return this.#byMember.get(member);
  }

  setLocalReaders(member: MemberSlot, hasLocalReaders: boolean): void {
    const peer = this.get(member);
    if (peer !== undefined) peer.hasLocalReaders = hasLocalReaders;
  }

  isStranger(peer: PeerState): boolean {
    return this.#deps.membership.roleOf(peer.member) === null;
  }

  /** Records a message from `member`, and adds it as a stranger if it is unknown. */
  meet(member: MemberSlot, nowMs: number): PeerState {
    let peer = this.#byMember.get(member);
    if (peer === undefined) {
      peer = unheard(member);
      this.#strangers.push(peer);
      peer.heardAtMs = nowMs;
      this.#forgetOldStrangers();
    }
    peer.heardAtMs = nowMs;
    return peer;
  }

  /**
   * The recipients of heartbeats: the members, and strangers that are still heard and are in another configuration. If
   * this node is not a member (any more, or yet), it sends only to nodes that it hears.
   */
  addressees(nowMs: number): readonly PeerState[] {
    const { self, configId } = this.#deps.membership;
    const isMember = this.#deps.membership.roleOf(self) !== null;
    if (isMember && this.#strangers.length === 0) return this.all;
    const strangers = this.#strangers.filter((peer) => peer.configId !== configId && this.isHeard(peer, nowMs));
    return [...(isMember ? this.all : this.all.filter((peer) => this.isHeard(peer, nowMs))), ...strangers];
  }

  /** Begins a heartbeat round and returns its sequence. */
  nextRound(nowMs: number): number {
    this.sequence += 1;
    this.#sentAtMs[this.sequence % SENT_TIMES_KEPT] = nowMs;
    return this.sequence;
  }

  onHeartbeat(peer: PeerState, message: Heartbeat, nowMs: number): void {
    const { delays, membership } = this.#deps;
    // A gap in the sequence means that the peer was cut off or has restarted, which does not count as a delay.
    if (message.sequence === peer.nextSequence && membership.isVoter(peer.member))
      delays.note(nowMs - peer.nextDueAtMs, nowMs, Math.min(this.sequence, message.sequence));
    peer.nextSequence = message.sequence + 1;
    peer.nextDueAtMs = nowMs + this.roundMs;
    if (nowMs >= peer.staleUntilMs) peer.heartbeatAtMs = nowMs;
    peer.believedLeader = message.believedLeader;
    peer.leaderBallot = message.leaderBallot;
    peer.health = message.health;
    peer.configId = message.configId;
    // Keep the latest claim, not the highest, so that the next heartbeat corrects a wrong one.
    peer.decidedUpTo = message.decidedUpTo;
  }

  onReply(peer: PeerState, message: HeartbeatReply, nowMs: number): void {
    // Ignore a reply whose sequence was never sent (it dates from before this node's restart), or is too old to show the
    // peer's current state.
    if (message.sequence > this.sequence || this.sequence - message.sequence >= SENT_TIMES_KEPT) return;
    peer.roundTripMs = nowMs - (this.#sentAtMs[message.sequence % SENT_TIMES_KEPT] as number);
    const sinceMs = nowMs - (peer.repliedAtMs ?? Number.NEGATIVE_INFINITY);
    peer.latencyMs = Math.min(peer.roundTripMs, peer.latencyMs + sinceMs * LATENCY_RISE);
    peer.repliedAtMs = nowMs;
    peer.isPollable = message.knownUpTo !== undefined;
    peer.decidedUpTo = Math.max(peer.decidedUpTo, message.decidedUpTo);
    if (!this.#deps.rules.replyConfirms(message)) return;
    if (message.promised !== peer.repliedUnder) {
      peer.repliedUnder = message.promised;
      peer.repliedSequence = 0;
    }
    if (message.sequence < peer.repliedSequence) return;
    peer.repliedSequence = message.sequence;
    peer.knownUpTo = message.knownUpTo;
  }

  /** Subtracts `ms` from the time for which each peer has been silent. */
  excuse(ms: number, nowMs: number): void {
    for (const peer of this.#byMember.values()) {
      if (peer.heartbeatAtMs !== null) peer.heartbeatAtMs = Math.min(nowMs, peer.heartbeatAtMs + ms);
      if (peer.repliedAtMs !== null) peer.repliedAtMs = Math.min(nowMs, peer.repliedAtMs + ms);
    }
  }

  isHeard(peer: PeerState, nowMs: number): boolean {
    return peer.heartbeatAtMs !== null && nowMs - peer.heartbeatAtMs < this.#deps.delays.timeoutMs;
  }

  isConnected(peer: PeerState, nowMs: number): boolean {
    return this.isHeard(peer, nowMs) && this.#isAnswering(peer, nowMs);
  }

  /** Whether this node and the voters it is connected with, both ways, make a quorum of both phases. */
  isQuorumConnected(nowMs: number): boolean {
    const { quorums } = this.#deps.membership;
    return quorums.phase1((member) => this.isPresent(member, nowMs)) && this.canDecide(nowMs);
  }

  /** Like `isQuorumConnected`, but only for phase 2, which is all that a leader needs. */
  canDecide(nowMs: number): boolean {
    return this.#deps.membership.quorums.phase2UpTo((member) => Number(this.isPresent(member, nowMs))) === 1;
  }

  /** Whether the connected voters whose round trip takes less than `ms` are a phase 2 quorum. */
  hasQuorumWithin(ms: number, nowMs: number): boolean {
    const isNear = (member: MemberSlot) => this.isPresent(member, nowMs) && (this.get(member)?.latencyMs ?? 0) < ms;
    return this.#deps.membership.quorums.phase2(isNear);
  }

  /** Whether the peer is a voter that would answer a read query. No other is invited, because reads could not ask it. */
  mayBePolled(peer: PeerState, nowMs: number): boolean {
    return peer.isPollable && this.#deps.membership.isVoter(peer.member) && this.isConnected(peer, nowMs);
  }

  /** Whether `member` is this node or is connected to it. */
  isPresent(member: MemberSlot, nowMs: number): boolean {
    const peer = this.#byMember.get(member);
    return member === this.#deps.membership.self || (peer !== undefined && this.isConnected(peer, nowMs));
  }

  /** A recently heard voter that reports a working leader other than this node. */
  contentPeer(nowMs: number): PeerState | undefined {
    const { self } = this.#deps.membership;
    return this.all.find(
      (peer) =>
        peer.believedLeader !== 0 &&
        peer.believedLeader !== self &&
        this.#deps.membership.isVoter(peer.member) &&
        this.isHeard(peer, nowMs),
    );
  }

  /** The reachable peer that knows the most decided slots. A peer is reachable if it answers or sends anything by itself. */
  mostDecided(nowMs: number): PeerState | undefined {
    let best: PeerState | undefined;
    for (const peer of this.#byMember.values()) {
      if (best !== undefined && peer.decidedUpTo <= best.decidedUpTo) continue;
      if (this.#isAnswering(peer, nowMs) || (this.isStranger(peer) && this.isHeard(peer, nowMs))) best = peer;
    }
    return best;
  }

  /** Whether any peer may know a decision above this slot. If not, the peers need no ranking. */
  mayBeAhead(slot: Slot): boolean {
    return this.#strangers.length > 0 || this.all.some((peer) => peer.decidedUpTo > slot);
  }

  /**
   * The highest slot that `leader` (the one this node follows; 0: none) or two other peers claim to be decided. A
   * single peer may be mistaken or lie. All strangers together count as one peer, since no configuration known here
   * identifies them.
   */
  credibleUpTo(leader: MemberSlot): Slot {
    const strangers = this.#strangers.reduce((highest, peer) => Math.max(highest, peer.decidedUpTo), 0);
    const claims = [strangers, ...this.all.map((peer) => peer.decidedUpTo)].sort((left, right) => right - left);
    return Math.max(claims[1] ?? 0, this.all.find(({ member }) => member === leader)?.decidedUpTo ?? 0);
  }

  #isAnswering(peer: PeerState, nowMs: number): boolean {
    return peer.repliedAtMs !== null && nowMs - peer.repliedAtMs < this.#deps.delays.timeoutMs;
  }

  #forgetOldStrangers(): void {
    this.#strangers.sort((left, right) => (right.heardAtMs ?? 0) - (left.heardAtMs ?? 0));
    this.#strangers.length = Math.min(this.#strangers.length, MAX_STRANGERS);
    this.#byMember = new Map([...this.all, ...this.#strangers].map((peer) => [peer.member, peer]));
  }
}

function unheard(member: MemberSlot): PeerState {
  return {
    member,
    heardAtMs: null,
    heartbeatAtMs: null,
    repliedAtMs: null,
    nextSequence: 0,
    nextDueAtMs: 0,
    staleUntilMs: 0,
    roundTripMs: null,
    latencyMs: 0,
    repliedSequence: 0,
    repliedUnder: 0,
    knownUpTo: undefined,
    isPollable: false,
    health: { syncMs: 0, loopLagMs: 0, isDiskFull: false },
    hasLocalReaders: true,
    decidedUpTo: 0,
    believedLeader: 0,
    leaderBallot: 0,
    configId: 0,
  };
}
