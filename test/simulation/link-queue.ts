/** The messages that wait to cross one link, one after the other. */
import type { PeerMessage } from '../../cluster-node/shared/contract/cluster/peer.ts';
import { bytesOf, type Pace } from './pace.ts';

interface Deps {
  readonly pace: Pace;
  readonly after: (delayMs: number, run: () => void) => void;
  readonly onDropped: () => void;
  /** Called when the message has left the link's near end. */
  readonly carry: (message: PeerMessage) => void;
}

export class LinkQueue {
  #waiting: PeerMessage[] = [];
  #bytes = 0;
  #isCarrying = false;
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  push(message: PeerMessage): void {
    this.#waiting.push(message);
    this.#bytes += bytesOf(message);
    if (this.#bytes > this.#deps.pace.queueBytes) this.#shrink();
    if (!this.#isCarrying) this.#carryNext();
  }

  /** The sender died. */
  clear(): void {
    this.#waiting = [];
    this.#bytes = 0;
  }

  #carryNext(): void {
    const message = this.#waiting.shift();
    this.#isCarrying = message !== undefined;
    if (message === undefined) return;
    const { pace, after, carry } = this.#deps;
    const bytes = bytesOf(message);
    this.#bytes -= bytes;
    after(bytes / pace.linkBytesPerMs, () => {
      carry(message);
      this.#carryNext();
    });
  }

  /** Drops messages down to half the limit: heartbeats first, then the oldest. */
  #shrink(): void {
    this.#waiting = this.#waiting.filter(({ kind }) => kind !== 'heartbeat' && kind !== 'heartbeatReply');
    this.#bytes = this.#waiting.reduce((total, message) => total + bytesOf(message), 0);
    while (this.#bytes > this.#deps.pace.queueBytes / 2 && this.#waiting.length > 1)
      this.#bytes -= bytesOf(this.#waiting.shift() as PeerMessage);
    this.#deps.onDropped();
  }
}
