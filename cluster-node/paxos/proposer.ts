/**
 * This node as a proposer: idle at first, then perhaps a candidate with one ballot (`candidacy.ts`, phase 1), and once
 * a quorum has promised, the leader of that ballot (`leadership.ts`, phase 2), which may hand over (`transfer.ts`).
 * This file holds only the transitions between these roles; `election.ts` decides when to campaign. A leadership lasts
 * one configuration at most: the node that leads when a stop entry is decided continues in the next configuration with
 * a ballot and a phase 1 of its own.
 */
import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import { type Ballot, ballotMemberSlot, type MemberSlot, type Slot } from '../shared/contract/cluster/ballot.ts';
import type { MemberChangeRefusal, ConfigurationChange } from '../shared/contract/cluster/configuration.ts';
import type { AcceptedMessage, Nack, PromiseMessage, RequestId } from '../shared/contract/cluster/peer.ts';
import type { Acceptor } from './acceptor.ts';
import { Candidacy } from './candidacy.ts';
import type { Election } from './election.ts';
import type { VoterHealthComparison } from './health-comparison.ts';
import type { PaxosCoreOptions, PaxosCoreStatus } from './interface.ts';
import { Leadership } from './leadership.ts';
import type { Learner } from './learner.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerTracker } from './peers.ts';
import type { ReadConfirmation } from './reads.ts';
import { planReconfiguration } from './reconfiguration.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';
import { LeadershipTransfer } from './transfer.ts';
import type { VoteExchange } from './vote-exchange.ts';

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly rules: PaxosRules;
  readonly membership: PaxosCoreMembership;
  readonly options: PaxosCoreOptions;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly votes: VoteExchange;
  readonly peers: PeerTracker;
  readonly election: Election;
  readonly confirmation: ReadConfirmation;
  readonly health: VoterHealthComparison;
  readonly onNewLeader: () => void;
  readonly onLeadershipLost: () => void;
}

export class Proposer {
  leadership: Leadership | null = null;
  /** The slot that blocked this node's last campaign: no report showed the value that may have been chosen there. */
  hiddenSlot: Slot | null = null;
  #candidacy: Candidacy | null = null;
  #transfer: LeadershipTransfer | null = null;
  /** The change requested at this node, until its stop entry is decided. */
  #change: ConfigurationChange | null = null;
  #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  get role(): PaxosCoreStatus['role'] {
    return this.leadership !== null ? 'leader' : this.#candidacy !== null ? 'candidate' : 'follower';
  }

  get transferTarget(): MemberSlot {
    return this.#transfer?.target ?? 0;
  }

  /** The proposer needs no tick before this time, except for heartbeat rounds. */
  get restsUntilMs(): number {
    if (this.#candidacy !== null || this.#transfer !== null) return Number.NEGATIVE_INFINITY;
    return this.leadership?.restsUntilMs ?? Number.POSITIVE_INFINITY;
  }

  onTick(): void {
    const { out, peers, election, health } = this.#deps;
    if (this.leadership !== null && !peers.canDecide(out.nowMs)) this.#stepDown('noQuorum');
    this.leadership?.onTick();
    if (election.leader === 0) election.allowForDisks(health.quorumSyncMs());
    if (this.#candidacy?.isStuck(election.campaignTimeoutMs)) this.#giveUp();
    if (this.leadership === null && this.#candidacy === null) this.#considerCampaign();
  }

  /** This node itself was stalled: discounts `ms` of the time without answers. */
  excuse(ms: number): void {
    const { nowMs } = this.#deps.out;
    if (this.#candidacy !== null) this.#candidacy.progressAtMs = Math.min(nowMs, this.#candidacy.progressAtMs + ms);
  }

  /** Call this once per heartbeat interval. */
  onRound(): void {
    this.#candidacy?.sendPrepares();
    this.leadership?.takeover.queueIdleBarrier();
    this.leadership?.resend();
    this.#considerHandOver();
  }

  /** Ends a leadership or candidacy that was deposed, or whose configuration has ended. */
  endDeposed(): void {
    const { promised } = this.#deps.acceptor;
    if (this.leadership !== null && promised > this.leadership.ballot) this.#stepDown('higherBallot');
    this.endBelow(promised);
    this.#endReconfigured();
  }

  /** Ends a candidacy with a lower ballot, because `ballot` has a leader or has been promised. */
  endBelow(ballot: Ballot): void {
    if (this.#candidacy !== null && ballot > this.#candidacy.ballot) this.#candidacy = null;
  }

  /**
   * A snapshot skipped slots. A leader that lacks slots decided by others has been deposed without knowing it, or soon
   * will be. A candidate's prepares cover slots that are now decided. Both start over.
   */
  endBySnapshot(): void {
    this.#stepDown('higherBallot');
    this.#candidacy = null;
  }

  /** Runs after each input: lets a candidate with a quorum lead, decides chosen slots, and advances a transfer. */
  settle(): void {
    this.#tryToLead();
    this.leadership?.count();
    this.#endReconfigured();
    if (this.#transfer !== null && !this.#transfer.advance()) this.#transfer = null;
  }

  onPromise(from: MemberSlot, message: PromiseMessage): void {
    if (message.ballot !== this.#candidacy?.ballot) return;
    this.#candidacy.onPromise(from, message);
    this.#deps.learner.learn(
      from,
      message.entries.filter((entry) => entry.slot <= message.decidedUpTo),
    );
  }

  /**
   * A leader that has been overtaken would propose other values for decided slots, so it steps down and learns those
   * slots as a follower.
   */
  onAccepted(from: MemberSlot, message: AcceptedMessage): void {
    if (this.leadership?.isOvertaken(message)) this.#stepDown('higherBallot');
    this.leadership?.onAccepted(from, message);
  }

  onNack(from: MemberSlot, message: Nack): void {
    const { election, membership, learner } = this.#deps;
    const { ballot, promised, configId } = message;
    // The promise of a learner or a stranger blocks no quorum.
    const isOutbid = membership.isVoter(from) && promised > ballot;
    if (isOutbid) election.sawBallot(promised);
    if (isOutbid && ballot === this.leadership?.ballot) this.#stepDown('higherBallot');
    const isLate = configId > membership.configId;
    if (ballot === this.#candidacy?.ballot && (isLate || isOutbid)) this.#giveUp();
    if (isLate) learner.ask(from);
  }

  /**
   * An acceptor that promised a higher ballot will never accept from this leader, so step down in favor of a leader
   * with a higher ballot. A candidate gives up for the same reason.
   */
  onForeignPromise(promised: Ballot): void {
    this.#deps.election.sawBallot(promised);
    if (this.leadership !== null && promised > this.leadership.ballot) this.#stepDown('higherBallot');
    if (this.#candidacy !== null && promised > this.#candidacy.ballot) this.#giveUp();
  }

  /** Handles a leadership transfer to this node from the leader of the ballot that it has promised. */
  onTransferredTo(ballot: Ballot): void {
    const { acceptor, membership, options } = this.#deps;
    if (ballot !== acceptor.promised || this.leadership !== null || !membership.isVoter(options.self)) return;
    this.#campaign('transfer');
  }

  onTransferAsked(target: MemberSlot): void {
    const { out, peers, options, membership } = this.#deps;
    const { leadership } = this;
    const peer = peers.get(target);
    const refuse = (reason: string) => out.event({ kind: 'transferFailed', target, reason });
    if (leadership === null) return refuse('this node is not the leader');
    if (this.#transfer !== null) return refuse('another transfer is in progress');
    if (leadership.isStopping) return refuse('the members of the cluster are being changed');
    if (target === options.self || peer === undefined || !membership.isVoter(target))
      return refuse('the target is not another voter of the cluster');
    if (!peers.isConnected(peer, out.nowMs)) return refuse('the target is not connected');
    if (peer.health.isDiskFull) return refuse("the target's disk is full");
    this.#transfer = new LeadershipTransfer({ out, options, leadership }, target);
  }

  onReconfigureAsked(change: ConfigurationChange): void {
    const { out, log, peers, membership, options, election } = this.#deps;
    const { leadership } = this;
    const refuse = (refusal: MemberChangeRefusal, reason: string) =>
      out.event({ kind: 'reconfigureRefused', change, refusal, reason });
    if (leadership === null) {
      const { leader } = election;
      return refuse(
        'notLeader',
        leader === 0 ? 'this node knows of no leader' : `${membership.nameOf(leader)} is the leader, not this node`,
      );
    }
    if (this.#transfer !== null) return refuse('busy', 'leadership is being transferred');
    if (leadership.isStopping) return refuse('busy', 'another change is in progress');
    if (log.decidedUpTo < leadership.takeover.recoveredUpTo)
      return refuse('busy', 'this leader has not yet decided the slots left by earlier leaders: try again in a moment');
    const plan = planReconfiguration(membership.configuration, change, {
      leader: options.self,
      isPresent: (member) => peers.isPresent(member, out.nowMs),
      decidedUpTo: log.decidedUpTo,
      durableUpTo: (member) => leadership.durableUpTo(member),
    });
    if (plan.kind === 'refused') return refuse(plan.refusal, plan.reason);
    this.#change = change;
    leadership.stop(plan.configuration);
  }

  propose(value: Uint8Array, digest: number, origin: MemberSlot): 'proposed' | 'busy' | 'notLeader' {
    if (this.leadership === null) return 'notLeader';
    return this.leadership.propose(value, digest, origin) ? 'proposed' : 'busy';
  }

  reserve(request: RequestId): void {
    if (this.leadership?.reserve(request)) return;
    this.#deps.out.emit({ kind: 'refuse', request, reason: this.leadership === null ? 'noLeader' : 'busy' });
  }

  registerRead(request: RequestId, replyTo: MemberSlot): boolean {
    const bounds = this.leadership?.boundsOfRead(replyTo);
    if (!bounds) return false;
    this.#deps.confirmation.add(request, replyTo, bounds);
    return true;
  }

  #considerCampaign(): void {
    const { election, acceptor, peers, log, membership, health } = this.#deps;
    if (election.isContent(acceptor.promised)) return;
    if (election.forget()) election.hasNewView = true;
    if (!membership.isVoter(membership.self)) return;
    const isBehind = log.lostSlots > 0 || peers.all.some((peer) => peer.decidedUpTo > log.decidedUpTo);
    if (election.isDue({ isBehind, isImpaired: health.isImpaired() })) this.#campaign('noLeader');
  }

  #campaign(reason: 'noLeader' | 'transfer' | 'reconfigured'): void {
    const { out, log, rules, membership, election, acceptor, options } = this.#deps;
    const ballot = rules.nextBallot(Math.max(election.highestSeen, acceptor.promised, log.barrier), options.self);
    if (ballotMemberSlot(ballot) !== options.self)
      reportInvariantViolation('a node campaigns only with its own ballots', { ballot });
    acceptor.raise(ballot);
    election.sawBallot(ballot);
    election.forget();
    election.hasNewView = true;
    out.event({ kind: 'electionStarted', ballot, reason });
    const { heartbeatMs, maxBatchBytes } = options;
    const parts = { out, log, rules, membership, heartbeatMs, maxBatchBytes };
    this.#candidacy = new Candidacy(parts, ballot);
    this.#candidacy.sendPrepares();
  }

  /**
   * Runs even while a stop entry is undecided, because the entry may be waiting for this node's disk. The new leader
   * recovers the entry in phase 1.
   */
  #considerHandOver(): void {
    const { out, options } = this.#deps;
    const { leadership } = this;
    if (leadership === null || this.#transfer !== null) return;
    const handOver = this.#deps.health.onLeaderRound();
    if (handOver === null) return;
    out.event({ kind: 'handingOver', ...handOver });
    this.#transfer = new LeadershipTransfer({ out, options, leadership }, handOver.target);
  }

  #giveUp(): void {
    const { election } = this.#deps;
    const ahead = this.#candidacy?.aheadOfUs() ?? null;
    const pagingMs = this.#candidacy?.pagingMs;
    this.#candidacy = null;
    if (ahead === null) election.failed(pagingMs);
    else election.failedBehind();
  }

  #tryToLead(): void {
    const { out, log, rules, learner, election, membership, options, acceptor, peers, votes, health } = this.#deps;
    const candidacy = this.#candidacy;
    if (candidacy === null || !candidacy.hasQuorum()) return;
    const ahead = candidacy.aheadOfUs();
    if (ahead !== null) return learner.ask(ahead);
    this.hiddenSlot = candidacy.hiddenSlot();
    if (this.hiddenSlot !== null) return;
    const { ballot } = candidacy;
    const proposals = candidacy.proposals();
    this.#candidacy = null;
    out.event({ kind: 'becameLeader', ballot, fromSlot: log.decidedUpTo + 1 });
    const parts = { out, log, rules, acceptor, learner, votes, health, peers, membership, options };
    this.leadership = new Leadership(parts, ballot, proposals);
    this.leadership.sendNotice();
    election.follow(options.self, ballot);
    this.#deps.onNewLeader();
  }

  /**
   * Handles a decided stop entry. The node that led up to it knows first that the new configuration has no leader, so
   * it campaigns.
   */
  #endReconfigured(): void {
    const { membership, election, options } = this.#deps;
    const { configId } = membership;
    if (this.#candidacy !== null && this.#candidacy.configId !== configId) this.#candidacy = null;
    if (this.leadership === null || this.leadership.configId === configId) return;
    this.#change = null;
    this.#stepDown('reconfigured');
    if (!membership.isVoter(options.self)) return;
    this.#campaign('reconfigured');
    // The other members keep following this node until the prepare reaches them. If they were notified earlier, they
    // would campaign themselves.
    election.hasNewView = false;
  }

  #stepDown(reason: 'noQuorum' | 'higherBallot' | 'reconfigured'): void {
    const { out, log, election, confirmation, options } = this.#deps;
    const { leadership } = this;
    if (leadership === null) return;
    // Count the election as a success only if the takeover was decided. Otherwise two rivals could alternate as leader
    // without deciding anything, and neither would back off.
    if (log.decidedUpTo >= leadership.takeover.upTo) election.succeeded();
    this.leadership = null;
    const isHandedOver = this.#transfer !== null && reason === 'higherBallot';
    this.#transfer = null;
    out.event({ kind: 'steppedDown', ballot: leadership.ballot, reason: isHandedOver ? 'transfer' : reason });
    if (this.#change !== null) {
      const why = 'leadership was lost before the change was decided; it may still take effect';
      out.event({ kind: 'reconfigureRefused', change: this.#change, refusal: 'leadershipLost', reason: why });
    }
    this.#change = null;
    confirmation.fail();
    leadership.reservations.cancel(log.decidedUpTo);
    this.#deps.onLeadershipLost();
    if (election.leader === options.self) election.forget();
    if (!isHandedOver && reason !== 'reconfigured') election.failed();
    election.hasNewView = true;
  }
}
