/**
 * Tracks open conversations, which would otherwise last for ever, and ends them when their clients should move to
 * another node.
 */
import { etcdErrors } from '../../kv/errors.ts';
import { needsLeader } from './caller.ts';
import type { Speaker } from './grpc-conversation.ts';
import { GrpcError, tooManyRequests } from './grpc-frame.ts';
import type { RequestHeaders } from './http2/header-decoder.ts';
import type { Client } from '../../shared/contract/clients/client-calls.ts';
import { isEssential } from './call-counting.ts';

/** A leader that is missing only briefly does not end conversations. */
const LOOKS_WITHOUT_LEADER = 2;

export class OpenConversations {
  /** For each conversation, whether its client requires a leader. */
  readonly #needsLeader = new Map<Speaker, boolean>();
  #looksWithoutLeader = 0;

  add(speaker: Speaker, headers: RequestHeaders): void {
    this.#needsLeader.set(speaker, needsLeader(headers));
  }

  delete(speaker: Speaker): void {
    this.#needsLeader.delete(speaker);
  }

  /** Call this every few seconds. */
  look(hasLeader: boolean): void {
    this.#looksWithoutLeader = hasLeader ? 0 : this.#looksWithoutLeader + 1;
    if (this.#looksWithoutLeader < LOOKS_WITHOUT_LEADER) return;
    const { code, message } = etcdErrors.noLeader;
    for (const [speaker, isUseless] of this.#needsLeader) if (isUseless) speaker.fail(new GrpcError(code, message));
  }

  /** Ends watches and waits for locks. Probes, renewals and releases go on. */
  endBlocked(isBlocked: (client: Client) => boolean): void {
    for (const speaker of this.#needsLeader.keys()) {
      const { counted } = speaker;
      if (!counted.counts || isEssential(counted.method) || !isBlocked(counted.who.client)) continue;
      counted.isLimited = true;
      speaker.abort(tooManyRequests());
    }
  }

  /** The node is stopping or is no longer a member. */
  endAll(): void {
    const { code, message } = etcdErrors.stopped;
    for (const speaker of this.#needsLeader.keys()) speaker.fail(new GrpcError(code, message));
  }
}
