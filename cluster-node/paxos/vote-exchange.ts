/**
 * Learning from the acceptors (Lamport, "Paxos Made Simple", section 2.3). A voter sends its vote to each member that the
 * leader has invited (`invitations.ts`), and an invitee counts the votes itself, which saves it the leader's notice. No
 * vote is sent again, because that notice still follows.
 */
import { type Ballot, ballotMemberSlot, type MemberSlot, type Slot } from '../shared/contract/cluster/ballot.ts';
import type { AcceptedMessage, Invitation } from '../shared/contract/cluster/peer.ts';
import type { Acceptor } from './acceptor.ts';
import type { Learner } from './learner.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly rules: PaxosRules;
  readonly membership: PaxosCoreMembership;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
}

interface Invited {
  upTo: Slot;
  /** This node's last vote to that member. */
  votedUpTo: Slot;
}

export class VoteExchange {
  /** The ballot and the configuration of the leader whose invitations are in `#invited`. */
  #ballot: Ballot = 0;
  #configId = 0;
  readonly #invited = new Map<MemberSlot, Invited>();
  /** Each member's latest vote. It may arrive before the invitation. */
  readonly #votes = new Map<MemberSlot, AcceptedMessage>();
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call this for an accept that this node has taken, or has sent as the leader. */
  onInvitation(ballot: Ballot, { configId, invitees }: Invitation): void {
    if (ballot !== this.#ballot) this.#invited.clear();
    this.#ballot = ballot;
    this.#configId = configId;
    for (const { member, upTo } of invitees) {
      const invited = this.#invited.get(member);
      if (invited === undefined) this.#invited.set(member, { upTo, votedUpTo: 0 });
      else invited.upTo = Math.max(invited.upTo, upTo);
    }
  }

  onVote(from: MemberSlot, vote: AcceptedMessage): void {
    const { ballot = 0, durableUpTo = 0 } = this.#votes.get(from) ?? {};
    if (vote.ballot > ballot || (vote.ballot === ballot && vote.durableUpTo > durableUpTo)) this.#votes.set(from, vote);
  }

  /** Runs after each input: sends this node's new votes, and decides what the votes prove. */
  settle(): void {
    if (this.#invited.size === 0) return;
    const { log, rules, membership, acceptor } = this.#deps;
    const ballots = { leader: this.#ballot, promised: acceptor.promised, counted: acceptor.countedBallot };
    if (!rules.mayAcknowledge(ballots) || !rules.sharesQuorums(this.#configId, membership.configId)) return;
    for (const [member, invited] of this.#invited) if (member !== membership.self) this.#vote(member, invited);
    const own = this.#invited.get(membership.self);
    if (own !== undefined) this.#count(own.upTo);
    for (const [member, { upTo }] of this.#invited) if (upTo <= log.decidedUpTo) this.#invited.delete(member);
  }

  #vote(to: MemberSlot, invited: Invited): void {
    const { log, membership, acceptor } = this.#deps;
    const doneUpTo = Math.max(invited.votedUpTo, log.decidedUpTo);
    if (doneUpTo >= Math.min(invited.upTo, acceptor.receivedUpTo) || !membership.isVoter(membership.self)) return;
    // The leader's vote arrives first, so no other is needed if the leader and the invitee are a quorum.
    const leader = ballotMemberSlot(this.#ballot);
    if (leader !== membership.self && membership.quorums.phase2((voter) => voter === leader || voter === to)) return;
    invited.votedUpTo = acceptor.receivedUpTo;
    acceptor.sendAccepted(to, acceptor.receivedUpTo);
  }

  #count(invitedUpTo: Slot): void {
    const { out, log, rules, membership, acceptor, learner } = this.#deps;
    const ownUpTo = rules.ownCount(acceptor.durableUpTo, acceptor.receivedUpTo);
    const chosenUpTo = membership.quorums.phase2UpTo((member) => {
      if (member === membership.self) return ownUpTo;
      const vote = this.#votes.get(member);
      return vote !== undefined && rules.isAnswer(vote.ballot, this.#ballot) ? vote.durableUpTo : 0;
    });
    const upTo = rules.learnedUpTo({ chosenUpTo, invitedUpTo, ownUpTo });
    if (upTo <= log.decidedUpTo) return;
    out.audit.onCounted(ownUpTo, out.durableUpTo);
    learner.onNotice(this.#ballot, upTo);
  }
}
