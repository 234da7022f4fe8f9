/** Decides which peer messages are admitted. Paxos tolerates dropped messages, and their senders repeat them. */
import { decodeCommand, isLeaseRenewal } from '../../kv/command.ts';
import type { Ballot, MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import { MAX_REQUEST_BYTES } from '../../shared/contract/cluster/cluster-settings.ts';
import type { ForwardMessage, PeerMessage } from '../../shared/contract/cluster/peer.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { NodeEventLog } from '../events/event-log.ts';
import { alarmEvent } from '../events/event-text.ts';
import { BallotJumpGuard } from './ballot-guard.ts';

/** The alarm ends after this long without an invalid message. A node with an absurd ballot sends one with every heartbeat. */
const QUIET_MS = 10_000;
/** Largest value in the peer protocol, whatever this node's own clients may send. */
export const MAX_PEER_VALUE_BYTES = MAX_REQUEST_BYTES + 512 * 1024;

export interface PeerMessageFilterDeps {
  /** The highest ballot that the node had promised when it started. */
  readonly promised: Ballot;
  readonly nameOf: (member: MemberSlot) => string;
  readonly eventLog: NodeEventLog;
  readonly alarms: AlarmRegistry;
  /** The disk or the machine is far behind: messages that would make this node write are dropped, except lease renewals. */
  readonly isBacklogged: () => boolean;
}

export class PeerMessageFilter {
  readonly #deps: PeerMessageFilterDeps;
  readonly #ballots: BallotJumpGuard;

  constructor(deps: PeerMessageFilterDeps) {
    this.#deps = deps;
    this.#ballots = new BallotJumpGuard(deps.promised);
  }

  admits(from: MemberSlot, message: PeerMessage): boolean {
    const { nameOf, eventLog, alarms, isBacklogged } = this.#deps;
    const { kind } = message;
    const flaw = kind === 'forward' ? validateForwardedRequest(message) : null;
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

/**
 * Returns why a request that another node forwarded must not be proposed, or null. The request is decoded first,
 * because a decided value that cannot be decoded would crash every node when it is applied, and again at each start. A
 * node's own requests need no check, since it has just encoded them, and a leader has already checked its proposals.
 */
export function validateForwardedRequest({ request, value }: ForwardMessage): string | null {
  if (value.length > MAX_PEER_VALUE_BYTES)
    return `its value has ${value.length} bytes; at most ${MAX_PEER_VALUE_BYTES} are allowed`;
  try {
    const { request: inside, acknowledgedBelow } = decodeCommand(value);
    if (acknowledgedBelow > inside.sequence) return 'it marks later requests as finished';
    const isSame =
      inside.origin === request.origin && inside.boot === request.boot && inside.sequence === request.sequence;
    return isSame ? null : 'the request that it names is not the one in its value';
  } catch (error) {
    return (error as Error).message;
  }
}
