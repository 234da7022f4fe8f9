/**
 * Messages that wait for the disk, because they contain a promise or an acceptance that is not on it yet.
 *
 * Prepares are repeated until they are answered, which can take hours when the disk is full. So for each member, kind
 * and page only one prepare or promise is held, the one with the highest ballot. Losing the others is safe, since
 * Paxos tolerates lost messages. All other held messages belong to records, whose number is limited.
 */
import type { MemberSlot } from '../../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';

export interface DeferredMessage {
  readonly to: MemberSlot;
  readonly message: PeerMessage;
  /** Number of the record that must be on disk before the message is sent, with all records before it. */
  readonly afterDurable: number;
}

export class DeferredMessages {
  /** Messages in the order in which they will be sent. */
  #held: DeferredMessage[] = [];

  get count(): number {
    return this.#held.length;
  }

  hold(held: DeferredMessage): void {
    const question = questionOf(held);
    const earlier = question === null ? undefined : this.#held.find((other) => questionOf(other) === question);
    if (earlier !== undefined) {
      if (ballotOf(earlier.message) >= ballotOf(held.message)) return;
      // The message with the higher ballot goes to the end, because its record is a later one.
      this.#held = this.#held.filter((other) => other !== earlier);
    }
    this.#held.push(held);
  }

  /** Returns the messages that may be sent now that every record up to this one is on disk, in their original order. */
  release(durableUpTo: number): DeferredMessage[] {
    const released = this.#held.filter((held) => held.afterDurable <= durableUpTo);
    if (released.length > 0) this.#held = this.#held.filter((held) => held.afterDurable > durableUpTo);
    return released;
  }

  clear(): void {
    this.#held = [];
  }
}

/**
 * Messages with the same key replace each other: they are the same request or answer for the same member. null: must
 * not be replaced.
 */
function questionOf({ to, message }: DeferredMessage): string | null {
  if (message.kind === 'prepare') return `prepare ${to}`;
  return message.kind === 'promise' ? `promise ${to} ${message.page}` : null;
}

function ballotOf(message: PeerMessage): number {
  return message.kind === 'prepare' || message.kind === 'promise' ? message.ballot : 0;
}
