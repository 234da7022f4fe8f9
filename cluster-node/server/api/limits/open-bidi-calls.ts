/** Tracks open streaming calls, which never end by themselves, and ends them when clients should use another node. */
import { etcdErrors } from '../../../kv/errors.ts';
import type { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import type { Client } from '../../../shared/contract/clients/client-calls.ts';
import { isEssentialMethod } from '../accounting/call-counting.ts';
import { hasRequireLeaderHeader } from '../identity/caller.ts';
import type { BidiStream, IdentifiedCall } from '../identity/identified-call.ts';
import type { BidiCallRegistry } from '../transport/grpc/call-stages.ts';
import { tooManyRequestsError, grpcErrorOf } from '../transport/grpc/errors.ts';
import type { CallMemory } from '../transport/grpc/methods.ts';
import type { RequestHeaders } from '../transport/http2/header-decoder.ts';

/** Streaming calls end only after this many polls without a leader, so that they survive a brief election. */
const POLLS_WITHOUT_LEADER = 2;

export class OpenBidiCalls implements BidiCallRegistry<IdentifiedCall> {
  /** For each streaming call, whether its client requires a leader. */
  readonly #needsLeader = new Map<BidiStream, boolean>();
  #pollsWithoutLeader = 0;

  /** While memory is scarce, only probes, renewals and releases begin. */
  admits({ method, counts }: MeteredCall, room: CallMemory): boolean {
    return !room.isScarce || isEssentialMethod(method) || !counts;
  }

  isHeldBack({ isLimited }: MeteredCall): boolean {
    return isLimited;
  }

  add(bidiCall: BidiStream, headers: RequestHeaders): void {
    this.#needsLeader.set(bidiCall, hasRequireLeaderHeader(headers));
  }

  delete(bidiCall: BidiStream): void {
    this.#needsLeader.delete(bidiCall);
  }

  /** Call this every few seconds. */
  poll(hasLeader: boolean): void {
    this.#pollsWithoutLeader = hasLeader ? 0 : this.#pollsWithoutLeader + 1;
    if (this.#pollsWithoutLeader < POLLS_WITHOUT_LEADER) return;
    for (const [bidiCall, needsLeader] of this.#needsLeader)
      if (needsLeader) bidiCall.fail(grpcErrorOf(etcdErrors.noLeader));
  }

  /** Ends watches and waits for locks. Probes, renewals and releases go on. */
  endBlocked(isBlocked: (client: Client) => boolean): void {
    for (const bidiCall of this.#needsLeader.keys()) {
      const { counted } = bidiCall;
      if (!counted.counts || isEssentialMethod(counted.method) || !isBlocked(counted.who.client)) continue;
      counted.isLimited = true;
      bidiCall.abort(tooManyRequestsError());
    }
  }

  /** A standby has frozen the cluster. Probes go on, and report that it does not serve. */
  endTurnedAway(): void {
    for (const bidiCall of this.#needsLeader.keys())
      if (bidiCall.caller.isTurnedAway && bidiCall.counted.counts) bidiCall.fail(grpcErrorOf(etcdErrors.stopped));
  }

  /** The node is stopping or is no longer a member. */
  endAll(): void {
    for (const bidiCall of this.#needsLeader.keys()) bidiCall.fail(grpcErrorOf(etcdErrors.stopped));
  }
}
