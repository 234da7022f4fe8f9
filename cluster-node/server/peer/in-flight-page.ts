/**
 * Keeps a slow link free for the page of entries that a peer has asked for. The peer keeps asking while the page
 * travels, and each copy would delay the next page further. A connection keeps its order, so the reply to a later
 * heartbeat shows that the page has arrived.
 */
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';

/** Smaller messages hold nothing up. */
const LARGE_BYTES = 16 * 1024;
/** While pages take longer than this, large accepts are dropped. The peer cannot use them before it has caught up. */
const SLOW_MS = 1000;
/** A page counts as in flight for at most this long, because heartbeats may stop after a configuration change. */
const FORGOTTEN_MS = 60_000;

export class InFlightLogPage {
  /** `heartbeat`: the first heartbeat that was sent after the page. */
  #page: { readonly fromSlot: Slot; readonly atMs: number; heartbeat: number | null } | null = null;
  #slowAtMs = Number.NEGATIVE_INFINITY;

  /** Call it for each message to the peer. False: drop the message. */
  admits(message: PeerMessage, bytes: number): boolean {
    const page = this.#page;
    if (message.kind === 'heartbeat' && page !== null) page.heartbeat ??= message.sequence;
    if (page === null && bytes < LARGE_BYTES) return true;
    const nowMs = performance.now();
    const isTravelling = page !== null && page.heartbeat !== null && nowMs - page.atMs < FORGOTTEN_MS;
    if (isTravelling && nowMs - page.atMs >= SLOW_MS) this.#slowAtMs = nowMs;
    if (message.kind === 'accept') return bytes < LARGE_BYTES || nowMs - this.#slowAtMs > SLOW_MS;
    if (message.kind !== 'catchUpEntries' || bytes < LARGE_BYTES) return true;
    if (isTravelling && page.fromSlot === message.fromSlot) return false;
    this.#page = { fromSlot: message.fromSlot, atMs: nowMs, heartbeat: null };
    return true;
  }

  onHeartbeatReply(sequence: number): void {
    if (sequence >= (this.#page?.heartbeat ?? Infinity)) this.#page = null;
  }

  /** The connection is lost, and the page with it. */
  forget(): void {
    this.#page = null;
  }
}
