/**
 * Decides whether a link is cut, slow or loses packets, from what its receiving node measures. That node does not know
 * whether the sender runs, so readers accept a verdict only as far as the sender's own state allows.
 */
import { isCoarseSample, type UntimedSample } from '../../contract/calls/recording.ts';
import type { DetectorVerdicts } from '../../contract/calls/sample.ts';
import { waitsForCpu } from './shortage.ts';

/** TCP retransmits a lost segment after 200 ms at the earliest. */
export const RESEND_MS = 150;
/** A round trip of this length is slow on any link. */
export const SLOW_ROUND_TRIP_MS = 250;
/** A lossy or saturated link can deliver nothing for this long. */
export const MAX_PEER_SILENCE_MS = 10_000;
/** Late heartbeats indicate loss if they go on for this long. A pause of this length ends the interruption. */
export const LASTING_LOSS_MS = 2500;
export const MIN_LOST_HEARTBEATS = 3;
/** With random loss, at least this share of the round trips stays short. A full queue delays all of them. */
const FAST_TRIPS_RATIO = 0.25;
/** A silence that takes this share of an interruption is a cut, whatever came before it. */
const CUT_RATIO = 0.85;
/** A silence of this length begins a new interruption, so that a cut is found after any amount of loss. */
const CERTAIN_CUT_MS = 30_000;
/** The weight of one sample in the host's usual number of retransmissions. */
const USUAL_WEIGHT = 0.1;

/** A round trip that takes this share of the election timeout is slow, whatever is usual on its link. */
const SLOW_TRIP_RATIO = 0.75;
const LASTING_SLOW_MS = 4500;

export interface LinkTiming {
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

type Reading = Pick<UntimedSample['peers'][number], 'silentMs' | 'heartbeats' | 'lostHeartbeats' | 'roundTripMs'>;

/** Shorter pauses between a peer's messages are normal. */
export const peerSilenceLimitMs = (electionTimeoutMs: number) => Math.max(1000, 2 * electionTimeoutMs);

/** The kernel counts for the whole host. A host that is short of CPU acknowledges late, and retransmits without any loss. */
export const retransmitsOfLoss = (sample: UntimedSample) => (waitsForCpu(sample) ? 0 : sample.tcpRetransmits);

export const isSlowRoundTrip = (ms: number, { electionTimeoutMs }: LinkTiming) =>
  ms >= SLOW_TRIP_RATIO * electionTimeoutMs;

/** `pauseMs`: how much of a delay the processes at the link's ends account for. */
export const areHeartbeatsLate = (
  { silentMs, lostHeartbeats }: Reading,
  pauseMs: number,
  { heartbeatMs }: LinkTiming,
) => (silentMs ?? 0) - pauseMs >= heartbeatMs + Math.max(heartbeatMs, RESEND_MS) || (lostHeartbeats ?? 0) > 0;

/** A series of samples in which the heartbeats on one link were late. */
export class LinkInterruption {
  longestSilenceMs = 0;
  lostHeartbeats = 0;
  #fromMs = Infinity;
  #toMs = 0;
  #longestSpanMs = 0;
  /** The samples with a heartbeat, and how many of them had a short round trip, or unusually many retransmissions. */
  readonly #heard = { all: 0, fast: 0, resending: 0 };
  readonly #usualRetransmits: number;

  constructor(usualRetransmits = 0) {
    this.#usualRetransmits = usualRetransmits;
  }

  /** `retransmits`: those of the receiver's host in this sample. */
  add(reading: Reading, [fromMs, toMs]: readonly [number, number], retransmits = 0): void {
    this.#fromMs = Math.min(this.#fromMs, fromMs);
    this.#toMs = toMs;
    this.#longestSpanMs = Math.max(this.#longestSpanMs, toMs - fromMs);
    this.longestSilenceMs = Math.max(this.longestSilenceMs, reading.silentMs ?? 0);
    this.lostHeartbeats += reading.lostHeartbeats ?? 0;
    if (!reading.heartbeats) return;
    this.#heard.all += 1;
    this.#heard.fast += Number((reading.roundTripMs ?? Infinity) < SLOW_ROUND_TRIP_MS);
    this.#heard.resending += Number(retransmits > 2 * this.#usualRetransmits);
  }

  /** A cut is a single silence that spans the interruption, apart from its first and last sample. */
  isCut({ electionTimeoutMs }: LinkTiming): boolean {
    const lastedMs = this.#toMs - this.#fromMs;
    const mostMs = Math.min(lastedMs - 2 * this.#longestSpanMs, lastedMs * CUT_RATIO);
    return this.longestSilenceMs >= Math.max(2 * electionTimeoutMs, mostMs);
  }

  /** For a sender that is known to have run. `retransmits`: those of one end during the interruption. */
  isLossy(retransmits: number): boolean {
    const isLasting = this.#toMs - this.#fromMs >= LASTING_LOSS_MS;
    return this.lostHeartbeats >= MIN_LOST_HEARTBEATS || (isLasting && retransmits >= MIN_LOST_HEARTBEATS);
  }

  /**
   * Whether the receiver alone proves the loss: it keeps retransmitting while heartbeats arrive. A stalled sender does
   * not cause that, because its kernel still acknowledges segments.
   */
  get provesLoss(): boolean {
    const { all, fast, resending } = this.#heard;
    return fast >= Math.max(MIN_LOST_HEARTBEATS, all * FAST_TRIPS_RATIO) && 2 * resending > all;
  }

  pausedForMs(nowMs: number): number {
    return nowMs - this.#toMs;
  }
}

/** Follows the links to one node. It reports only interruptions that were long enough to cut the sender off. */
export class LinkDetector {
  report: Pick<DetectorVerdicts, 'longSilent' | 'lossyLinks'> = {};
  #open = new Map<number, { readonly link: LinkInterruption; retransmits: number }>();
  #nowMs = 0;
  #usualRetransmits = 0;
  #usualSamples = 0;

  /** Call it for each sample, in order. */
  take(sample: UntimedSample, timing: LinkTiming): void {
    const [before, retransmits] = [this.#open, sample.tcpRetransmits ?? 0];
    const span = [this.#nowMs, this.#nowMs + sample.spanMs] as const;
    const longSilent: number[] = [];
    const lossyLinks: { memberSlot: number; isProven: boolean }[] = [];
    this.#nowMs += sample.spanMs;
    this.#open = new Map();
    for (const peer of sample.peers) {
      const { memberSlot, silentMs, heartbeats } = peer;
      let open = before.get(memberSlot);
      if ((silentMs ?? 0) > CERTAIN_CUT_MS && !open?.link.isCut(timing)) open = undefined;
      if (areHeartbeatsLate(peer, sample.longestPauseMs ?? 0, timing)) {
        open ??= { link: new LinkInterruption(this.#usualRetransmits), retransmits: 0 };
        open.link.add(peer, span, isCoarseSample(sample) ? 0 : (retransmitsOfLoss(sample) ?? 0));
        open.retransmits += retransmitsOfLoss(sample) ?? 0;
      } else if (!open || open.link.isCut(timing) || open.link.pausedForMs(this.#nowMs) > LASTING_LOSS_MS) continue;
      this.#open.set(memberSlot, open);
      const { link } = open;
      const isLongSilent = (silentMs ?? 0) > MAX_PEER_SILENCE_MS;
      if (link.isCut(timing)) {
        if (isLongSilent && !heartbeats) longSilent.push(memberSlot);
      } else if (!isLongSilent && link.longestSilenceMs >= peerSilenceLimitMs(timing.electionTimeoutMs)) {
        if (link.isLossy(open.retransmits)) lossyLinks.push({ memberSlot, isProven: link.provesLoss });
      }
    }
    // Retransmissions to a peer that is gone are usual for as long as it is gone.
    if (this.#open.size === longSilent.length)
      this.#usualRetransmits +=
        (retransmits - this.#usualRetransmits) * Math.max(USUAL_WEIGHT, 1 / ++this.#usualSamples);
    this.report = { longSilent, ...(lossyLinks.length > 0 && { lossyLinks }) };
  }
}

/** Follows the round trips from one node. */
export class SlowLinkDetector {
  #links: { memberSlot: number; roundTripMs: number; slowForMs: number }[] = [];

  get report(): Pick<DetectorVerdicts, 'slowLinks'> {
    const slowLinks = this.#links.flatMap(({ slowForMs, ...link }) => (slowForMs >= LASTING_SLOW_MS ? link : []));
    return slowLinks.length > 0 ? { slowLinks } : {};
  }

  /** Call it for each sample, in order. */
  take({ peers, spanMs, longestPauseMs }: UntimedSample, timing: LinkTiming): void {
    this.#links = peers.flatMap(({ memberSlot, roundTripMs, silentMs }) => {
      const before = this.#links.find((one) => one.memberSlot === memberSlot);
      // A slow link has seconds without a measurement, such as while it reconnects.
      if (roundTripMs === null) return before && (silentMs ?? 0) <= MAX_PEER_SILENCE_MS ? before : [];
      const isSlow = isSlowRoundTrip(roundTripMs - (longestPauseMs ?? 0), timing);
      return isSlow
        ? { memberSlot, roundTripMs, slowForMs: (before?.slowForMs ?? 0) + spanMs - (longestPauseMs ?? 0) }
        : [];
    });
  }
}
