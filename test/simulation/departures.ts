/**
 * Checks that a node never proposes or forwards a write after its client has gone. A copy that had left the node, or that
 * had its place in the node's own queue as the leader, may still be chosen.
 */
import {
  type Ballot,
  ballotMemberSlot,
  type MemberSlot,
  type Slot,
} from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { PaxosEntry, PeerMessage, RequestId } from '../../cluster-node/shared/contract/cluster/peer.ts';
import type { PaxosCoreStatus } from '../../cluster-node/paxos/interface.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import { numberOf } from './register-machine.ts';
import type { Votes } from './votes.ts';

const INVARIANT = 'a write whose client has gone is not sent';

/** The origin's queue when the client left. It is empty if the origin did not lead. */
interface Queue {
  readonly ballot: Ballot;
  readonly upTo: Slot;
}

export class Departures {
  readonly #gone = new Map<number, Queue>();
  /** Requests that a relay has brought back to their origin, which takes them like those of any other node. */
  readonly #returned = new Set<number>();
  readonly #votes: Votes;
  readonly #requestIn: (value: Uint8Array) => RequestId | null;

  constructor(votes: Votes, requestIn: (value: Uint8Array) => RequestId | null) {
    this.#votes = votes;
    this.#requestIn = requestIn;
  }

  /** `status` is the origin's. */
  onGone(request: RequestId, { role, promised, decidedUpTo, undecidedSlots }: PaxosCoreStatus): void {
    this.#gone.set(numberOf(request), { ballot: promised, upTo: role === 'leader' ? decidedUpTo + undecidedSlots : 0 });
  }

  /** The origin's runtime gives this value to its core. */
  onSubmit(value: Uint8Array): void {
    const request = this.#requestIn(value);
    if (request !== null && this.#gone.has(numberOf(request)))
      throw new Violation(INVARIANT, `member ${request.origin} gave request ${request.sequence} to its core`);
  }

  onSend(member: MemberSlot, to: MemberSlot, message: PeerMessage): void {
    if (message.kind !== 'forward') return;
    const request = this.#requestIn(message.value);
    if (request === null) return;
    if (to === request.origin) this.#returned.add(numberOf(request));
    if (message.hops === 0 && this.#gone.has(numberOf(request)))
      throw new Violation(INVARIANT, `member ${member} forwarded request ${request.sequence}`);
  }

  /** Call this before the votes hear of the entry. */
  onAccept(member: MemberSlot, entry: PaxosEntry): void {
    const { slot, ballot, value } = entry;
    const request = this.#gone.size > 0 && ballotMemberSlot(ballot) === member ? this.#requestIn(value) : null;
    const queue = request?.origin === member ? this.#gone.get(numberOf(request)) : undefined;
    if (request === null || queue === undefined || (queue.ballot === ballot && slot <= queue.upTo)) return;
    // Phase 1 obliges a leader to propose what it finds.
    if (this.#votes.wasProposed(entry) || this.#returned.has(numberOf(request))) return;
    throw new Violation(INVARIANT, `member ${member} proposed request ${request.sequence} in slot ${slot}`);
  }
}
