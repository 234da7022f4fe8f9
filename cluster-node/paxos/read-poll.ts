/**
 * A linearizable read at a follower in one round trip. The follower asks the leader and other voters at the same time,
 * and does the leader's counting itself (`reads.ts`). Every answer names the read, so it was sent after the read began.
 */
import type { MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { ReadAnswer, ReadBounds, ReadQuery, RequestId } from '../shared/contract/cluster/peer.ts';
import type { Acceptor } from './acceptor.ts';
import { farFromMs } from './distance.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerState, PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';

/** Measured round trips on equal links differ by up to this much. */
const LATENCY_NOISE_MS = 2;

export interface ReadPollDeps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly rules: PaxosRules;
  readonly membership: PaxosCoreMembership;
  readonly peers: PeerTracker;
  readonly acceptor: Pick<Acceptor, 'promised'>;
  readonly options: PaxosCoreOptions;
}

/** The members to ask; none if the read is better left to the leader's heartbeat round, which many reads share. */
export function membersToPoll(deps: ReadPollDeps, leader: PeerState, isBusy: boolean): readonly PeerState[] {
  const { out, peers, membership, options } = deps;
  if (leader.believedLeader !== leader.member || !peers.mayBePolled(leader, out.nowMs)) return [];
  const isFar = leader.latencyMs >= farFromMs(options, isBusy);
  const polled = isFar ? peers.all.filter((peer) => peers.mayBePolled(peer, out.nowMs)) : [leader];
  const takesPart = (voter: MemberSlot) => voter === membership.self || polled.some(({ member }) => member === voter);
  return membership.quorums.phase2(takesPart) ? polled : [];
}

/** Whether the leader's round may be faster than a poll, because the other voters may be much nearer to the leader. */
export function mayLeaderBeFaster({ out, peers }: ReadPollDeps, leader: PeerState): boolean {
  return !peers.hasQuorumWithin(2 * leader.latencyMs + LATENCY_NOISE_MS, out.nowMs);
}

/** The slot that a read must see. `knownUpTo`: what a member has reported since the read began, if anything. */
export function readSlotOf(
  rules: PaxosRules,
  { readSlot, invitees }: ReadBounds,
  knownUpTo: (member: MemberSlot) => Slot | undefined,
): Slot {
  let slot = readSlot;
  for (const { member, upTo } of invitees) slot = Math.max(slot, rules.mayHaveLearned(upTo, knownUpTo(member)));
  return slot;
}

/** The queries and answers for one read. */
export class ReadPoll {
  readonly #query: ReadQuery;
  readonly #asked = new Set<MemberSlot>();
  readonly #answers = new Map<MemberSlot, ReadAnswer>();
  #fromLeader: ReadAnswer | null = null;
  readonly #deps: ReadPollDeps;

  constructor(deps: ReadPollDeps, request: RequestId) {
    this.#deps = deps;
    this.#query = { kind: 'readQuery', request };
  }

  /** Asks each member at most once. */
  ask(member: MemberSlot): void {
    const { out, membership } = this.#deps;
    if (member === membership.self || this.#asked.has(member)) return;
    this.#asked.add(member);
    out.send(member, this.#query);
  }

  onAnswer(from: MemberSlot, answer: ReadAnswer): void {
    this.#answers.set(from, answer);
    if (answer.bounds === null) return;
    this.#fromLeader = answer;
    // The poll may have gone to the leader alone. Without an invitee's answer, the read would wait for the disks.
    for (const { member, upTo } of answer.bounds.invitees) if (upTo > this.#deps.log.decidedUpTo) this.ask(member);
  }

  /** null until a quorum has confirmed the leader, and the slot is decided. The next leader may drop an undecided slot. */
  readSlot(): Slot | null {
    const { log, rules, membership, acceptor } = this.#deps;
    const { self, quorums, configId } = membership;
    if (!this.#fromLeader?.bounds) return null;
    const { promised: ballot, chosenUpTo, bounds } = this.#fromLeader;
    const confirms = (member: MemberSlot) => {
      const promised = member === self ? acceptor.promised : this.#answers.get(member)?.promised;
      return promised !== undefined && rules.confirmsLeader(promised, ballot);
    };
    if (!rules.sharesQuorums(bounds.configId, configId) || !quorums.phase2(confirms)) return null;
    const slot = readSlotOf(rules, bounds, (member) =>
      member === self ? rules.knownUpTo(log) : this.#answers.get(member)?.knownUpTo,
    );
    return slot <= Math.max(chosenUpTo, log.decidedUpTo) ? slot : null;
  }
}
