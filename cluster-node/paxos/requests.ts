/**
 * Client requests that this node received and that are not decided yet. Each is proposed here or forwarded to the
 * believed leader, and sent again when the leader changes or nothing is heard for long: the state machine applies a
 * request once, so proposing it twice is safe and losing it is not.
 */

import { crc32Of } from '../shared/basics/digest.ts';
import { NumberMap } from '../shared/basics/number-map.ts';
import type { MemberSlot } from '../shared/contract/cluster/ballot.ts';
import { isConfigurationValue } from '../shared/contract/cluster/configuration.ts';
import type { PaxosEntry, ForwardMessage, ForwardRefused, RequestId } from '../shared/contract/cluster/peer.ts';
import type { PaxosCoreOptions } from './interface.ts';
import type { EffectOutbox } from './outbox.ts';
import { noLeaderTimeoutMs } from './patience.ts';
import { MESSAGE_OVERHEAD_BYTES, type InFlightMessage, SendWindow } from './send-window.ts';
import { exceedsUndecidedLimit } from './undecided-limits.ts';

const MAX_HOPS = 2;
/** A value this many times smaller than the average pending value skips the send window, since it adds little load. */
const SMALL_RATIO = 64;
/** The disk syncs that a write waits for under load: first the batches being written, and then its own batch. */
const SYNCS_PER_WRITE = 4;

/** The current route of a value to a leader. */
export interface ProposalRoute {
  /** Proposes a value that came through `origin`; 'notLeader' when this node does not lead. */
  propose(value: Uint8Array, digest: number, origin: MemberSlot): 'proposed' | 'busy' | 'notLeader';
  /** The member to forward to, another one for each `attempt` where there is a choice; 0 when nobody is known. */
  next(attempt: number): MemberSlot;
}

interface Pending {
  readonly request: RequestId;
  readonly value: Uint8Array;
  readonly digest: number;
  /** Since when the request has had no route to a leader. */
  stuckSinceMs: number;
  /** Until this time, the request is not refused for lack of a leader. */
  readonly waitsUntilMs: number;
  /** How many times the request may have reached a leader. */
  attempts: number;
  retryAtMs: number;
  /** Why the last attempt failed; reported to the client if the request can never be sent. */
  obstacle: 'busy' | 'noLeader';
  /** The request's share of the send window, held from when it is forwarded until it is decided. */
  parcel: InFlightMessage | null;
}

interface Deps {
  readonly out: EffectOutbox;
  readonly options: PaxosCoreOptions;
  readonly route: ProposalRoute;
}

export class PendingClientRequests {
  #bySequence = new NumberMap<Pending>();
  /** Total size of the requests' values. */
  #bytes = 0;
  /** Finds the request that a decided value answers; values are unique, digests nearly so. */
  #byDigest = new NumberMap<Pending[]>();
  #forwards: SendWindow;
  /** The part of a forwarded value's latency that slow disks cause. It is no reason to shrink the send window. */
  #diskDelayMs = 0;
  /** Requests that wait for room in the send window, in arrival order. */
  #waiting: Pending[] = [];
  #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#forwards = new SendWindow(deps.options);
  }

  get count(): number {
    return this.#bySequence.size;
  }

  /** Throws RangeError if the value looks like a configuration. Only `reconfigure` may propose configurations. */
  add(request: RequestId, value: Uint8Array, waitMs = 0): void {
    if (isConfigurationValue(value)) throw new RangeError('a client request must not be a configuration');
    const { out, options } = this.#deps;
    if (exceedsUndecidedLimit(options, this.#bySequence.size, this.#bytes, value)) {
      out.emit({ kind: 'refuse', request, reason: 'busy' });
      return;
    }
    const digest = crc32Of(value);
    const pending: Pending = {
      request,
      value,
      digest,
      stuckSinceMs: out.nowMs,
      waitsUntilMs: out.nowMs + waitMs,
      attempts: 0,
      retryAtMs: 0,
      obstacle: 'noLeader',
      parcel: null,
    };
    this.#bySequence.set(request.sequence, pending);
    this.#bytes += value.length;
    const sameDigest = this.#byDigest.get(digest);
    if (sameDigest === undefined) this.#byDigest.set(digest, [pending]);
    else sameDigest.push(pending);
    this.#dispatch(pending);
  }

  /** Stops resending the request. A request that was never sent is refused, because it cannot be chosen. */
  abandon(request: RequestId): void {
    const { out, route } = this.#deps;
    const pending = this.#bySequence.get(request.sequence);
    if (pending === undefined) return;
    this.#remove(pending);
    if (pending.attempts > 0) return;
    out.emit({ kind: 'refuse', request, reason: route.next(0) === 0 ? pending.obstacle : 'busy' });
  }

  onDecided(entry: PaxosEntry): void {
    const pending = this.#byDigest.get(entry.digest)?.find((candidate) => haveSameBytes(candidate.value, entry.value));
    if (pending === undefined) return;
    this.#remove(pending);
    this.#sendWaiting();
  }

  /**
   * A snapshot skipped slots. A request that had left this node may have been applied in them, and there is no way to
   * tell. Proposing it again would give no result, because the state machine applies a request once. So the client is
   * informed that the outcome is unknown.
   */
  onSkipped(): void {
    for (const pending of this.#bySequence.values()) {
      if (pending.attempts === 0) continue;
      this.#remove(pending);
      this.#deps.out.emit({ kind: 'lost', request: pending.request });
    }
  }

  /** Call this when the leader changes: requests that the old leader held may be lost. */
  onLeaderChange(): void {
    this.#forwards = new SendWindow(this.#deps.options);
    this.#waiting = [];
    for (const pending of this.#bySequence.values()) pending.parcel = null;
    for (const pending of this.#bySequence.values()) this.#dispatch(pending);
  }

  /** Retries pending requests soon: this node's proposals may be lost, and it may never hear the next leader directly. */
  onLeadershipLost(): void {
    const { out, options } = this.#deps;
    for (const pending of this.#bySequence.values())
      pending.retryAtMs = Math.min(pending.retryAtMs, out.nowMs + options.heartbeatMs);
  }

  /** Call this once per heartbeat interval. */
  onRound(quorumSyncMs: number): void {
    this.#diskDelayMs = quorumSyncMs > this.#deps.options.heartbeatMs ? SYNCS_PER_WRITE * quorumSyncMs : 0;
    const { out, options, route } = this.#deps;
    const giveBackBeforeMs = out.nowMs - noLeaderTimeoutMs(options);
    // A request that only waits for room in the send window will get it eventually, so it is not stuck.
    const hasRoute = route.next(0) !== 0;
    for (const pending of this.#bySequence.values()) {
      if (out.nowMs >= pending.retryAtMs) this.#dispatch(pending);
      if (hasRoute && pending.retryAtMs === Number.POSITIVE_INFINITY) pending.stuckSinceMs = out.nowMs;
      if (pending.attempts > 0 || pending.stuckSinceMs > giveBackBeforeMs) continue;
      if (pending.obstacle === 'noLeader' && out.nowMs < pending.waitsUntilMs) continue;
      this.#remove(pending);
      out.emit({ kind: 'refuse', request: pending.request, reason: pending.obstacle });
    }
    this.#sendWaiting();
  }

  /** A peer's client request: proposed if this node leads, else passed on. */
  onForward(from: MemberSlot, message: ForwardMessage): void {
    const { out, route } = this.#deps;
    const { request, value, hops } = message;
    // A correct node never forwards a configuration value: `add` rejects it.
    if (isConfigurationValue(value)) return;
    const outcome = route.propose(value, crc32Of(value), request.origin);
    if (outcome === 'proposed') return;
    if (outcome === 'busy') return out.send(from, { kind: 'forwardRefused', request, reason: 'busy' });
    const next = hops < MAX_HOPS ? route.next(request.sequence + hops) : 0;
    if (next === 0 || next === from) out.send(from, { kind: 'forwardRefused', request, reason: 'notLeader' });
    else out.send(next, { kind: 'forward', request, value, hops: hops + 1 });
  }

  /**
   * A refusal says that one copy of the request was not proposed; another copy may still be in flight, so the client
   * gets no error and the request is tried again a little later.
   */
  onRefused(message: ForwardRefused): void {
    const { out, options } = this.#deps;
    if (message.request.origin !== options.self) return out.send(message.request.origin, message);
    const pending = this.#bySequence.get(message.request.sequence);
    if (pending?.request.boot === message.request.boot)
      pending.retryAtMs = Math.min(pending.retryAtMs, out.nowMs + options.heartbeatMs);
  }

  #dispatch(pending: Pending): void {
    const { out, options, route } = this.#deps;
    const { request, value, digest } = pending;
    pending.retryAtMs = out.nowMs + options.heartbeatMs;
    const outcome = route.propose(value, digest, request.origin);
    pending.obstacle = outcome === 'busy' ? 'busy' : 'noLeader';
    if (outcome === 'busy') return;
    if (outcome === 'notLeader') {
      const next = route.next(request.sequence + pending.attempts);
      if (next === 0) return;
      if (pending.parcel === null && this.#forwards.roomBytes === 0 && !this.#skipsWindow(value))
        return this.#waitForRoom(pending);
      pending.parcel ??= this.#forwards.send(value.length + MESSAGE_OVERHEAD_BYTES, out.nowMs);
      out.send(next, { kind: 'forward', request, value, hops: 0 });
    }
    // Retry on a timer only if the request was forwarded. A request proposed here is lost only if the leader changes.
    const waitMs = options.electionTimeoutMs * (pending.attempts === 0 ? 1 : 2);
    pending.retryAtMs = outcome === 'proposed' ? Number.POSITIVE_INFINITY : out.nowMs + waitMs;
    pending.attempts += 1;
  }

  /**
   * Small and urgent values skip the send window. Otherwise each large value queued ahead would delay them by the
   * leader's whole backlog.
   */
  #skipsWindow(value: Uint8Array): boolean {
    const isSmall = (value.length + MESSAGE_OVERHEAD_BYTES) * SMALL_RATIO * this.count < this.#bytes;
    return isSmall || this.#deps.options.isUrgent?.(value) === true;
  }

  #waitForRoom(pending: Pending): void {
    pending.retryAtMs = Number.POSITIVE_INFINITY;
    this.#waiting.push(pending);
  }

  #sendWaiting(): void {
    while (this.#waiting.length > 0 && this.#forwards.roomBytes > 0) {
      const next = this.#waiting.shift() as Pending;
      if (this.#bySequence.get(next.request.sequence) === next) this.#dispatch(next);
    }
  }

  #remove(pending: Pending): void {
    if (!this.#bySequence.delete(pending.request.sequence)) return;
    if (pending.parcel !== null) this.#forwards.onAnswered(pending.parcel, this.#deps.out.nowMs, this.#diskDelayMs);
    this.#bytes -= pending.value.length;
    const sameDigest = this.#byDigest.get(pending.digest) ?? [];
    if (sameDigest.length <= 1) this.#byDigest.delete(pending.digest);
    else
      this.#byDigest.set(
        pending.digest,
        sameDigest.filter((other) => other !== pending),
      );
  }
}

function haveSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  // Four bytes at a time, because a follower compares every value that it has forwarded.
  const { length } = a;
  const left = new DataView(a.buffer, a.byteOffset, length);
  const right = new DataView(b.buffer, b.byteOffset, length);
  let at = 0;
  for (; at + 4 <= length; at += 4) if (left.getInt32(at, true) !== right.getInt32(at, true)) return false;
  for (; at < length; at++) if (a[at] !== b[at]) return false;
  return true;
}
