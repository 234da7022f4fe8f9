/** Decides which messages of other nodes are admitted. Paxos tolerates the loss of the others, and their senders repeat them. */
import type { Ballot, MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { isLeaseRenewal } from '../../kv/command.ts';
import type { Alarms } from '../events/alarms.ts';
import { alarmEvent } from '../events/event-text.ts';
import { BallotGuard } from './ballot-guard.ts';
import { flawOf } from './forwarded.ts';
import type { EventLog } from '../events/event-log.ts';

/** A node with an absurd ballot sends it with every heartbeat. */
const QUIET_MS = 10_000;

export interface DoorParts {
  /** The highest ballot that the node had promised when it started. */
  readonly promised: Ballot;
  readonly nameOf: (member: MemberSlot) => string;
  readonly eventLog: EventLog;
  readonly alarms: Alarms;
  /** The disk or the machine is far behind: messages that would make this node write are dropped, except lease renewals. */
  readonly isBacklogged: () => boolean;
}

export class Door {
  readonly #parts: DoorParts;
  readonly #ballots: BallotGuard;

  constructor(parts: DoorParts) {
    this.#parts = parts;
    this.#ballots = new BallotGuard(parts.promised);
  }

  admits(from: MemberSlot, message: PeerMessage): boolean {
    const { nameOf, eventLog, alarms, isBacklogged } = this.#parts;
    const { kind } = message;
    const flaw = kind === 'forward' ? flawOf(message) : null;
    if (flaw !== null) {
      const text = `dropped a request forwarded by ${nameOf(from)}: ${flaw}`;
      eventLog.complain(alarmEvent({ kind: 'peerMessage', memberSlot: from, text }));
      return false;
    }
    const leap = this.#ballots.flawOf(message);
    if (leap !== null) {
      const text = `dropped a message from ${nameOf(from)}: ${leap}; check that node`;
      const overText = `the messages of ${nameOf(from)} are valid again`;
      alarms.raiseFor({ kind: 'peerMessage', memberSlot: from, text }, { ms: QUIET_MS, overText });
      return false;
    }
    const makesRecords = kind === 'accept' || kind === 'catchUpEntries' || kind === 'promise' || kind === 'forward';
    return !makesRecords || !isBacklogged() || (kind === 'forward' && isLeaseRenewal(message.value));
  }
}
