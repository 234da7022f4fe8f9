/**
 * Ballots only ever rise, so a single absurdly high ballot, caused by a flipped bit or a broken node, would leave no
 * higher ballot for anyone. A message whose ballot jumps further than years of elections could explain is dropped and
 * reported.
 */
import { type Ballot, ballotRound, formatBallot } from '../../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';

/** A hundred elections a second would take four months to get this far, and this node would have to miss all of them. */
const MAX_ROUNDS_AT_ONCE = 2 ** 30;

export class BallotJumpGuard {
  #highest: Ballot;

  /** `promised` is the highest ballot that the node had promised when it started. */
  constructor(promised: Ballot) {
    this.#highest = promised;
  }

  /** Why the message must be dropped; null when it is fine. */
  flawOf(message: PeerMessage): string | null {
    // Reject an entry whose ballot exceeds the message's: an acceptor would record it, and treat it as promised after a
    // restart.
    if (message.kind === 'accept' || message.kind === 'promise') {
      const above = message.entries.find((entry) => entry.ballot > message.ballot);
      if (above !== undefined)
        return `it has ballot ${formatBallot(above.ballot)} for slot ${above.slot} in a message of ${formatBallot(message.ballot)}`;
    }
    const ballot = highestIn(message);
    if (ballot <= this.#highest) return null;
    if (ballotRound(ballot) - ballotRound(this.#highest) > MAX_ROUNDS_AT_ONCE)
      return `its ballot ${formatBallot(ballot)} is absurdly far above ${formatBallot(this.#highest)}`;
    this.#highest = ballot;
    return null;
  }
}

function highestIn(message: PeerMessage): Ballot {
  switch (message.kind) {
    case 'prepare':
    case 'accept':
    case 'accepted':
    case 'promise':
    case 'transferLeadership':
      return message.ballot;
    case 'nack':
      return Math.max(message.ballot, message.promised);
    case 'heartbeat':
      return Math.max(message.promised, message.leaderBallot);
    case 'heartbeatReply':
    case 'readAnswer':
      return message.promised;
    case 'catchUpEntries':
      return message.entries.reduce((highest, { ballot }) => Math.max(highest, ballot), 0);
    default:
      return 0;
  }
}
