/**
 * The network between the members. Links are directed, and in some seeds have limited bandwidth and carry one message
 * after the other. A cut link loses everything, including the messages in flight. A cut ends by itself at its time.
 * Loss, duplication, reordering and delay hit single messages at the ratios that are in force.
 */
import type { Random } from '../../cluster-node/shared/basics/random.ts';
import type { MemberSlot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { PaxosEntry, PeerMessage } from '../../cluster-node/shared/contract/cluster/peer.ts';
import { LinkQueue } from './link-queue.ts';
import type { Pace } from './pace.ts';

/** More than any member slot that a simulated cluster assigns. */
const MEMBER_LIMIT = 64;
/** A calm network delivers within about this. */
const CALM_DELAY_MS = 1;
/** How much longer than the others a delayed message takes. */
const DELAY_FACTOR = 50;

export interface Deps {
  readonly random: Random;
  readonly nowMs: () => number;
  readonly isCalm: () => boolean;
  readonly after: (delayMs: number, run: () => void) => void;
  readonly count: (fault: string) => void;
  readonly receive: (to: MemberSlot, from: MemberSlot, message: PeerMessage) => void;
}

interface UnderWay {
  readonly from: MemberSlot;
  readonly to: MemberSlot;
  readonly message: PeerMessage;
  readonly arrivalMs: number;
}

export class Network {
  /** Shares of the messages that meet each fate, in [0, 1]. */
  lossRatio = 0;
  duplicateRatio = 0;
  reorderRatio = 0;
  delayRatio = 0;
  corruptRatio = 0;
  #delayMsMean: number;
  #cutUntilMs = new Float64Array(MEMBER_LIMIT * MEMBER_LIMIT);
  #lastArrivalMs = new Float64Array(MEMBER_LIMIT * MEMBER_LIMIT);
  /** In the order in which they were sent. */
  #underWay = new Set<UnderWay>();
  #queues = new Map<number, LinkQueue>();
  #deps: Deps;
  readonly #pace: Pace | null;

  constructor(deps: Deps, { delayMsMean, pace }: { readonly delayMsMean: number; readonly pace: Pace | null }) {
    this.#deps = deps;
    this.#delayMsMean = delayMsMean;
    this.#pace = pace;
  }

  /** A node died; its unsent messages are lost. */
  forget(from: MemberSlot): void {
    for (const [link, queue] of this.#queues) if (Math.floor(link / MEMBER_LIMIT) === from) queue.clear();
  }

  /** Cuts one direction until virtual time `untilMs` at least. */
  cut(from: MemberSlot, to: MemberSlot, untilMs: number): void {
    const link = linkOf(from, to);
    if (from !== to) this.#cutUntilMs[link] = Math.max(this.#cutUntilMs[link] as number, untilMs);
  }

  /** Messages in this direction arrive no earlier than virtual time `untilMs`: none is lost, all are late. */
  stall(from: MemberSlot, to: MemberSlot, untilMs: number): void {
    const link = linkOf(from, to);
    this.#lastArrivalMs[link] = Math.max(this.#lastArrivalMs[link] as number, untilMs);
  }

  heal(from: MemberSlot, to: MemberSlot): void {
    this.#cutUntilMs[linkOf(from, to)] = 0;
  }

  healAll(): void {
    this.#cutUntilMs.fill(0);
  }

  /**
   * Existing cuts stay until they are healed. From now on messages, including those in flight, are delivered in bounded
   * time: the stable part of the cluster is partially synchronous (Dwork, Lynch & Stockmeyer, 1988).
   */
  freeze(): void {
    for (const [link, untilMs] of this.#cutUntilMs.entries())
      if (untilMs > this.#deps.nowMs()) this.#cutUntilMs[link] = Number.POSITIVE_INFINITY;
    const late = [...this.#underWay].sort((one, other) => one.arrivalMs - other.arrivalMs);
    this.#underWay.clear();
    this.#lastArrivalMs.fill(0);
    for (const { from, to, message } of late) this.#deliver(from, to, message);
  }

  reaches(from: MemberSlot, to: MemberSlot): boolean {
    return !this.#isCut(from, to);
  }

  send(from: MemberSlot, to: MemberSlot, message: PeerMessage): void {
    if (this.#isCut(from, to)) return this.#deps.count('cutMessage');
    if (this.#happens('loss', this.lossRatio)) return;
    this.#carry(from, to, this.#corrupted(message));
    if (this.#happens('duplication', this.duplicateRatio)) this.#deliver(from, to, message);
  }

  #carry(from: MemberSlot, to: MemberSlot, message: PeerMessage): void {
    const { after, count } = this.#deps;
    if (this.#pace === null) return this.#deliver(from, to, message);
    const link = linkOf(from, to);
    let queue = this.#queues.get(link);
    if (queue === undefined) {
      const carry = (carried: PeerMessage) => this.#deliver(from, to, carried);
      queue = new LinkQueue({ pace: this.#pace, after, carry, onDropped: () => count('fullLink') });
      this.#queues.set(link, queue);
    }
    queue.push(message);
  }

  #deliver(from: MemberSlot, to: MemberSlot, message: PeerMessage): void {
    const { random, nowMs, isCalm, after, receive } = this.#deps;
    const link = linkOf(from, to);
    let meanMs = isCalm() ? Math.min(CALM_DELAY_MS, this.#delayMsMean) : this.#delayMsMean;
    if (this.#happens('delay', this.delayRatio)) meanMs *= DELAY_FACTOR;
    const lastMs = this.#lastArrivalMs[link] as number;
    let arrivalMs = nowMs() + random.gap(meanMs);
    if (arrivalMs < lastMs && !this.#happens('reordering', this.reorderRatio)) arrivalMs = lastMs;
    if (arrivalMs > lastMs) this.#lastArrivalMs[link] = arrivalMs;
    const underWay = { from, to, message, arrivalMs };
    this.#underWay.add(underWay);
    after(arrivalMs - nowMs(), () => {
      if (this.#underWay.delete(underWay) && !this.#isCut(from, to)) receive(to, from, message);
    });
  }

  /** The message, perhaps with one bit of one of its values wrong. */
  #corrupted(message: PeerMessage): PeerMessage {
    if (message.kind !== 'accept' && message.kind !== 'promise' && message.kind !== 'catchUpEntries') return message;
    if (message.entries.length === 0 || this.corruptRatio === 0) return message;
    const { random } = this.#deps;
    const at = random.integer(0, message.entries.length - 1);
    const entry = message.entries[at] as PaxosEntry;
    if (entry.value.length === 0 || !this.#happens('corruption', this.corruptRatio)) return message;
    const value = entry.value.slice();
    const byte = random.integer(0, value.length - 1);
    value[byte] = (value[byte] as number) ^ (1 << random.integer(0, 7));
    return { ...message, entries: message.entries.with(at, { ...entry, value }) };
  }

  #isCut(from: MemberSlot, to: MemberSlot): boolean {
    return this.#deps.nowMs() < (this.#cutUntilMs[linkOf(from, to)] as number);
  }

  #happens(fault: string, ratio: number): boolean {
    if (ratio === 0 || this.#deps.isCalm() || !this.#deps.random.chance(ratio)) return false;
    this.#deps.count(fault);
    return true;
  }
}

function linkOf(from: MemberSlot, to: MemberSlot): number {
  return from * MEMBER_LIMIT + to;
}
