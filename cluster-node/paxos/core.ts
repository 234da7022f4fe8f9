/**
 * The Multi-Paxos core: a deterministic state machine with no input or output of its own.
 *
 * Every node is acceptor (`acceptor.ts`), learner (`learner.ts`) and potential proposer (`proposer.ts`): first a
 * candidate with one ballot (`candidacy.ts`, phase 1) and then, once a quorum has promised, the leader of that ballot
 * (`leadership.ts`, phase 2). `election.ts` decides when to campaign; the few rules on which safety rests are in
 * `rules.ts` and `quorum.ts`. This file only wires them: it takes an input, lets the part concerned act, and then
 * handles the consequences (a higher ballot deposes a leader, more acceptances decide slots, a change of leader sends
 * waiting requests again).
 */
import { type Ballot, ballotMemberSlot, type MemberSlot, type Slot } from '../shared/contract/cluster/ballot.ts';
import type { Configuration } from '../shared/contract/cluster/configuration.ts';
import type {
  AcceptMessage,
  PaxosEntry,
  Heartbeat,
  HeartbeatReply,
  PeerMessage,
  ReadAnswer,
  RequestId,
} from '../shared/contract/cluster/peer.ts';
import { Acceptor } from './acceptor.ts';
import { AdaptiveElectionTimeout } from './delays.ts';
import { Election } from './election.ts';
import { VoterHealthComparison } from './health-comparison.ts';
import {
  type PaxosCoreOptions,
  type PaxosCoreStatus,
  DEFAULT_MAX_UNDECIDED_BYTES,
  type PaxosCoreEffect,
  type PaxosCoreInput,
  type RecoveredPaxosState,
} from './interface.ts';
import { Jitter } from './jitter.ts';
import { LagReasonTracker } from './lag.ts';
import { Learner } from './learner.ts';
import { PaxosCoreMembership } from './membership.ts';
import { EffectOutbox } from './outbox.ts';
import { type PeerState, PeerTracker } from './peers.ts';
import { Proposer } from './proposer.ts';
import { HeartbeatClock } from './pulse.ts';
import { PendingClientReads, ReadConfirmation } from './reads.ts';
import { ReplicaLog } from './replica-log.ts';
import { PendingClientRequests } from './requests.ts';
import { PAXOS_RULES, type PaxosRules } from './rules.ts';
import { paxosCoreStatusOf } from './status.ts';
import { VoteExchange } from './vote-exchange.ts';

const CATCH_UP_RETRY_HEARTBEATS = 4;

export class PaxosCore {
  readonly #options: PaxosCoreOptions;
  readonly #rules: PaxosRules;
  readonly #membership: PaxosCoreMembership;
  readonly #out: EffectOutbox;
  readonly #log: ReplicaLog;
  readonly #health: VoterHealthComparison;
  readonly #peers: PeerTracker;
  readonly #acceptor: Acceptor;
  readonly #learner: Learner;
  readonly #votes: VoteExchange;
  readonly #election: Election;
  readonly #requests: PendingClientRequests;
  readonly #reads: PendingClientReads;
  readonly #confirmation: ReadConfirmation;
  readonly #proposer: Proposer;
  readonly #lag: LagReasonTracker;
  readonly #pulse: HeartbeatClock;
  /**
   * `recovered` is null for a node that has never run. `rules` are for the simulator's negative controls; leave them out.
   * Throws RangeError when the configuration's quorums need not intersect.
   */
  constructor(options: PaxosCoreOptions, recovered: RecoveredPaxosState | null, rules: PaxosRules = PAXOS_RULES) {
    const promised = recovered?.promised ?? 0;
    const out = new EffectOutbox(rules, promised);
    this.#out = out;
    const { self, heartbeatMs, maxBatchBytes, maxUndecidedSlots } = options;
    const maxUndecidedBytes = options.maxUndecidedBytes ?? DEFAULT_MAX_UNDECIDED_BYTES;
    this.#options = options;
    this.#rules = rules;
    const membership = new PaxosCoreMembership(self, options.configuration, rules);
    this.#membership = membership;
    const log = new ReplicaLog(recovered, options);
    this.#log = log;
    const delays = new AdaptiveElectionTimeout(options.electionTimeoutMs);
    const peers = new PeerTracker({ membership, rules, delays, heartbeatMs });
    this.#peers = peers;
    this.#pulse = new HeartbeatClock({ options, delays, peers, log });
    const bounds = { maxBatchBytes, maxUndecidedSlots, maxUndecidedBytes, heartbeatMs };
    this.#acceptor = new Acceptor({ out, log, rules, membership, peers, ...bounds }, promised);
    this.#health = new VoterHealthComparison({ out, peers, membership, options });
    const jitter = new Jitter(options.seed ^ Math.imul(self, 0x9e3779b1));
    this.#election = new Election({ out, peers, options, jitter, delays }, promised);
    this.#learner = new Learner({
      out,
      log,
      rules,
      acceptor: this.#acceptor,
      peers,
      maxBatchBytes,
      heartbeatMs,
      retryMs: CATCH_UP_RETRY_HEARTBEATS * options.heartbeatMs,
      onDecided: (entry) => this.#onDecided(entry),
    });
    const parts = { out, log, rules, membership, acceptor: this.#acceptor };
    this.#votes = new VoteExchange({ ...parts, learner: this.#learner });
    const obstacle = () => this.#learner.obstacle;
    this.#lag = new LagReasonTracker({ out, log, peers, membership, election: this.#election, obstacle });
    const next = (attempt: number) => this.#election.route(this.#acceptor.promised, attempt);
    const propose = (...what: Parameters<Proposer['propose']>) => this.#proposer.propose(...what);
    this.#requests = new PendingClientRequests({ out, options, route: { propose, next } });
    const register = (...read: Parameters<Proposer['registerRead']>) => this.#proposer.registerRead(...read);
    const isConnected = (member: MemberSlot) => peers.isPresent(member, out.nowMs);
    this.#reads = new PendingClientReads({ ...parts, peers, options, route: { register, next, isConnected } });
    this.#confirmation = new ReadConfirmation({
      rules,
      peers,
      get quorums() {
        return membership.quorums;
      },
      self,
      answer: (replyTo, reply) => (replyTo === self ? this.#reads.onReply(reply) : out.send(replyTo, reply)),
    });
    this.#proposer = new Proposer({
      ...parts,
      options,
      learner: this.#learner,
      votes: this.#votes,
      peers,
      election: this.#election,
      confirmation: this.#confirmation,
      health: this.#health,
      onNewLeader: () => this.#onNewLeader(),
      onLeadershipLost: () => this.#requests.onLeadershipLost(),
    });
  }

  /** Takes one input at `nowMs` (monotonic) and returns the effects to carry out, in order. `isGathering`: see Outbox. */
  step(input: PaxosCoreInput, nowMs: number, isGathering = false): PaxosCoreEffect[] {
    this.#out.begin(nowMs);
    this.#out.isGathering = isGathering;
    const recordBefore = this.#out.lastRecord;
    this.#excuse(this.#pulse.takeStallMs(this.#out.nowMs));
    this.#take(input);
    this.#settle();
    if (this.#out.lastRecord > recordBefore) this.#learner.record();
    return this.#out.take();
  }

  /** The same value as in `status`, but cheap enough for every response to a client. */
  get leaderBallot(): Ballot {
    return this.#election.isContent(this.#acceptor.promised) ? this.#election.leaderBallot : 0;
  }

  /** No tick is needed before this time. Any input may change it. */
  get restsUntilMs(): number {
    const contentUntilMs = this.#election.contentUntilMs(this.#acceptor.promised);
    return Math.min(this.#proposer.restsUntilMs, this.#pulse.roundDueAtMs, contentUntilMs);
  }

  /** Whether a tick should accompany a heartbeat that arrives now from this member. */
  wantsTickWith(from: MemberSlot, nowMs: number): boolean {
    return from === this.#election.leader && this.#pulse.joinsLeaderAt(nowMs);
  }

  get extraPatienceMs(): number {
    return this.#election.extraPatienceMs;
  }

  /** The accepted entries above an applied slot; null while any of them is in a faulty slot. */
  acceptedAbove(slot: Slot): PaxosEntry[] | null {
    const log = this.#log;
    if (log.lostSlots > 0) return null;
    return log.page({ fromSlot: slot + 1, upToSlot: log.acceptedUpTo, maxBytes: Number.POSITIVE_INFINITY });
  }

  status(nowMs: number): PaxosCoreStatus {
    return paxosCoreStatusOf({
      nowMs,
      log: this.#log,
      peers: this.#peers,
      election: this.#election,
      promised: this.#acceptor.promised,
      leaderBallot: this.leaderBallot,
      configuration: this.#membership.configuration,
      role: this.#proposer.role,
      behind: this.#lag.text(),
      undecidedSlots: this.#proposer.leadership?.undecidedSlots ?? 0,
      pendingRequests: this.#requests.count + this.#reads.count,
      transferTarget: this.#proposer.transferTarget,
      hiddenSlot: this.#proposer.hiddenSlot,
    });
  }

  #take(input: PaxosCoreInput): void {
    switch (input.kind) {
      case 'tick':
        return this.#onTick();
      case 'message':
        if (input.from === this.#options.self) return;
        return this.#onMessage(this.#peers.meet(input.from, this.#out.nowMs), input.message);
      case 'durable':
        this.#out.onDurable(input.upTo);
        return this.#acceptor.onDurable(input.upTo);
      case 'applied':
        return this.#log.applied(input.upTo);
      case 'link':
        return this.#onLink(input.member, input.up);
      case 'propose':
        return this.#requests.add(input.request, input.value, input.waitMs);
      case 'reserve':
        return this.#proposer.reserve(input.request);
      case 'fill':
        return this.#proposer.leadership?.fill(input.request, input.value);
      case 'abandon':
        this.#requests.abandon(input.request);
        return this.#reads.abandon(input.request);
      case 'read':
        return this.#reads.add(input.request);
      case 'transfer':
        return this.#proposer.onTransferAsked(input.target);
      case 'logRead':
        return this.#learner.onLogRead(input);
      case 'health':
        this.#health.own = input.health;
        return;
      case 'localReaders':
        return this.#peers.setLocalReaders(input.member, input.hasLocalReaders);
      case 'reconfigure':
        return this.#proposer.onReconfigureAsked(input.change);
      case 'snapshotInstalled':
        return this.#onSnapshotInstalled(input);
      case 'snapshotFailed':
        return this.#learner.onSnapshotFailed();
    }
  }

  #onMessage(peer: PeerState, message: PeerMessage): void {
    const from = peer.member;
    switch (message.kind) {
      case 'prepare':
        if (this.#acceptor.mayPromise(message)) this.#election.onPrepare(message);
        return this.#acceptor.onPrepare(from, message);
      case 'promise':
        return this.#proposer.onPromise(from, message);
      case 'accept':
        return this.#onAccept(from, message);
      case 'accepted':
        if (ballotMemberSlot(message.ballot) !== this.#options.self) return this.#votes.onVote(from, message);
        return this.#proposer.onAccepted(from, message);
      case 'nack':
        return this.#proposer.onNack(from, message);
      case 'heartbeat':
        return this.#onHeartbeat(peer, message);
      case 'heartbeatReply':
        return this.#onHeartbeatReply(peer, message);
      case 'catchUpRequest':
        return this.#learner.onCatchUpRequest(from, message.fromSlot);
      case 'catchUpEntries':
        return this.#learner.onCatchUpEntries(from, message);
      case 'forward':
        return this.#requests.onForward(from, message);
      case 'forwardRefused':
        return this.#requests.onRefused(message);
      case 'readIndexRequest':
        return this.#reads.onRequest(from, message);
      case 'readIndexReply':
        return this.#reads.onReply(message);
      case 'readQuery':
        return this.#onReadQuery(from, message.request);
      case 'readAnswer':
        return this.#onReadAnswer(from, message);
      case 'transferLeadership':
        return this.#proposer.onTransferredTo(message.ballot);
    }
  }

  #onLink(member: MemberSlot, up: boolean): void {
    const peer = this.#peers.get(member);
    if (peer !== undefined && !up) this.#election.onLinkDown(peer);
    this.#peers.setLocalReaders(member, true);
    this.#pulse.wake();
  }

  #onSnapshotInstalled({
    slot,
    configuration,
    barrier,
    restFrom,
  }: PaxosCoreInput & { kind: 'snapshotInstalled' }): void {
    if (!this.#learner.onSnapshotInstalled(slot, barrier)) return;
    if (configuration.configId > this.#membership.configId) this.#enter(configuration, slot);
    this.#proposer.endBySnapshot();
    this.#requests.onSkipped();
    // Advance only now: a stop entry is recognized by comparing it with the configuration in force.
    this.#learner.advance();
    if (restFrom !== undefined) this.#learner.askIfStuck(restFrom);
  }

  #onTick(): void {
    const isRound = this.#pulse.onTick(this.#out.nowMs, this.leaderBallot === 0 ? 0 : this.#election.leader);
    this.#proposer.onTick();
    if (!isRound) return;
    this.#sendHeartbeats();
    this.#proposer.onRound();
    this.#learner.onRound();
    this.#lag.onRound();
    this.#learner.record();
    this.#requests.onRound(this.#health.quorumSyncMs());
    if (this.#reads.count > 0) this.#reads.onRound();
  }

  /** This node itself was stalled, so the peers' silence during that time says nothing about them. */
  #excuse(lateMs: number): void {
    if (lateMs === 0) return;
    this.#election.excuse(lateMs);
    this.#peers.excuse(lateMs, this.#out.nowMs);
    this.#proposer.excuse(lateMs);
  }

  #onDecided(entry: PaxosEntry): void {
    this.#proposer.leadership?.onDecided(entry);
    this.#requests.onDecided(entry);
    const next = this.#membership.successorIn(entry.value);
    if (next !== null) this.#enter(next, entry.slot);
  }

  /** `configuration` is in force after `slot`; `settle` ends a leadership or candidacy of the previous one. */
  #enter(configuration: Configuration, slot: Slot): void {
    this.#membership.enter(configuration);
    this.#peers.onConfiguration();
    this.#out.event({ kind: 'configurationChanged', configuration, slot });
  }

  /** Handles the consequences of any input, in an order that keeps a deposed leader from doing anything more. */
  #settle(): void {
    this.#proposer.endDeposed();
    this.#election.sawBallot(this.#acceptor.promised);
    this.#acceptor.settle();
    this.#proposer.settle();
    this.#acknowledge();
    this.#votes.settle();
    this.#reads.settle();
    this.#confirmReads();
    if (this.#election.hasNewView || this.#confirmation.needsRound()) this.#sendHeartbeats();
  }

  #onAccept(from: MemberSlot, message: AcceptMessage): void {
    // Apply the decision notice first: that makes room for the new entries.
    if (!this.#acceptor.hasRoomFor(message)) this.#learner.onNotice(message.ballot, message.decidedUpTo);
    if (!this.#acceptor.onAccept(from, message)) return;
    this.#proposer.endDeposed();
    this.#follow(from, message.ballot);
    if (message.invitation !== undefined) this.#votes.onInvitation(message.ballot, message.invitation);
    this.#learner.onNotice(message.ballot, message.decidedUpTo);
    this.#learner.askIfStuck(from);
  }

  #onHeartbeat(peer: PeerState, message: Heartbeat): void {
    const { promised } = this.#acceptor;
    this.#peers.onHeartbeat(peer, message, this.#out.nowMs);
    // Ignore the promises of a member of an earlier configuration: it no longer counts in any quorum.
    const isStranger = this.#peers.isStranger(peer);
    if (!isStranger) this.#proposer.onForeignPromise(message.promised);
    const mayLead = !isStranger || message.configId > this.#membership.configId;
    const { sequence, leaderBallot } = message;
    const leads = message.believedLeader === peer.member;
    if (leads) {
      if (mayLead && leaderBallot >= promised) this.#follow(peer.member, leaderBallot);
      this.#learner.onNotice(leaderBallot, message.decidedUpTo);
    } else if (this.#election.leader === peer.member && this.#election.forget()) this.#election.hasNewView = true;
    const { decidedUpTo } = this.#log;
    const confirms = leads && leaderBallot === promised;
    const knownUpTo = this.#rules.knownUpTo(this.#log);
    this.#out.send(peer.member, { kind: 'heartbeatReply', sequence, promised, decidedUpTo, confirms, knownUpTo });
  }

  #onReadQuery(from: MemberSlot, request: RequestId): void {
    const { promised } = this.#acceptor;
    const { leadership } = this.#proposer;
    this.#out.send(from, {
      kind: 'readAnswer',
      request,
      promised,
      chosenUpTo: leadership === null ? this.#learner.noticeUnder(promised) : this.#log.decidedUpTo,
      knownUpTo: this.#rules.knownUpTo(this.#log),
      bounds: leadership?.boundsOfRead(from) ?? null,
    });
  }

  /** The answer brings the decisions that the read must see, so that the read need not wait for the leader's notice. */
  #onReadAnswer(from: MemberSlot, answer: ReadAnswer): void {
    const isNews = answer.chosenUpTo > this.#log.decidedUpTo && this.#proposer.leadership === null;
    if (isNews) this.#learner.onNotice(answer.promised, answer.chosenUpTo);
    this.#reads.onAnswer(from, answer);
  }

  #onHeartbeatReply(peer: PeerState, message: HeartbeatReply): void {
    this.#peers.onReply(peer, message, this.#out.nowMs);
    if (this.#peers.isStranger(peer)) return;
    this.#proposer.onForeignPromise(message.promised);
    // The peer missed phase 1; until it promises this ballot it counts neither for slots nor for reads.
    const { leadership } = this.#proposer;
    if (leadership !== null && message.promised < leadership.ballot) leadership.sendNotice(peer.member);
  }

  #follow(leader: MemberSlot, ballot: number): void {
    // A late message from a leader that the current one has deposed.
    if (ballot < this.#election.leaderBallot) return;
    this.#proposer.endBelow(ballot);
    if (this.#election.follow(leader, ballot)) this.#onNewLeader();
    this.#election.succeeded();
  }

  #onNewLeader(): void {
    this.#election.hasNewView = true;
    this.#requests.onLeaderChange();
    this.#reads.onLeaderChange();
  }

  #acknowledge(): void {
    const { leader, leaderBallot } = this.#election;
    if (leader !== 0 && leader !== this.#options.self) this.#acceptor.acknowledge(leader, leaderBallot);
  }

  #sendHeartbeats(): void {
    const { nowMs } = this.#out;
    const election = this.#election;
    election.hasNewView = false;
    const heartbeat: Heartbeat = {
      kind: 'heartbeat',
      sequence: this.#peers.nextRound(nowMs),
      promised: this.#acceptor.promised,
      believedLeader: election.isContent(this.#acceptor.promised) ? election.leader : 0,
      leaderBallot: this.leaderBallot,
      quorumConnected: this.#peers.isQuorumConnected(nowMs),
      configId: this.#membership.configId,
      decidedUpTo: this.#log.decidedUpTo,
      appliedUpTo: this.#log.appliedUpTo,
      health: this.#health.own,
    };
    for (const peer of this.#peers.addressees(nowMs)) this.#out.send(peer.member, heartbeat);
    this.#confirmReads();
  }

  #confirmReads(): void {
    const { leadership } = this.#proposer;
    if (leadership !== null) this.#confirmation.confirm(leadership.ballot, this.#log.decidedUpTo);
  }
}
