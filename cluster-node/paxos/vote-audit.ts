/**
 * Checks every record and message that leaves the core against the votes that this node has written. It keeps its own
 * account and uses neither `rules.ts` nor the acceptor's counters, so a mistake there stops the node before a peer can
 * rely on it. Each check takes constant time.
 */
import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import type { Ballot, Slot } from '../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord } from './interface.ts';

export class VoteInvariantChecker {
  #promised: Ballot;
  /** Sequence numbers of the newest promise and the newest acceptance; 0: none since the start. */
  #promiseRecord = 0;
  #acceptRecord = 0;
  /** The slot of the newest acceptance. */
  #acceptedSlot: Slot = 0;

  constructor(promised: Ballot) {
    this.#promised = promised;
  }

  onPersist(sequence: number, record: DurablePaxosRecord): void {
    const promised = this.#promised;
    if (record.kind === 'promised') {
      const { ballot } = record;
      if (ballot <= promised) reportInvariantViolation('the promised ballot only increases', { ballot, promised });
      this.#promised = ballot;
      this.#promiseRecord = sequence;
    } else if (record.kind === 'accepted') {
      const { slot, ballot } = record.entry;
      if (ballot > promised)
        reportInvariantViolation('no accepted ballot exceeds the promised ballot', { slot, ballot, promised });
      this.#acceptRecord = sequence;
      this.#acceptedSlot = slot;
    }
  }

  /** `durableRecord`: the records up to this one are on disk when the message leaves. */
  onSend(message: PeerMessage, durableRecord: number): void {
    switch (message.kind) {
      case 'prepare':
      case 'promise':
      case 'accept': {
        const { ballot } = message;
        const record = this.#promiseRecord;
        if (record > durableRecord)
          reportInvariantViolation('a ballot is durable before it is used', { ballot, record, durableRecord });
        return this.#checkBallot(ballot);
      }
      case 'accepted':
        this.onCounted(message.durableUpTo, durableRecord);
        return this.#checkBallot(message.ballot);
    }
  }

  /** The acceptances up to this slot count toward a quorum, here or at the leader. */
  onCounted(upTo: Slot, durableRecord: number): void {
    const record = this.#acceptRecord;
    if (record > durableRecord && this.#acceptedSlot <= upTo)
      reportInvariantViolation('only durable entries are acknowledged', {
        slot: this.#acceptedSlot,
        record,
        durableRecord,
      });
  }

  #checkBallot(ballot: Ballot): void {
    const promised = this.#promised;
    if (ballot !== promised)
      reportInvariantViolation('a node proposes and votes only under its promised ballot', { ballot, promised });
  }
}
