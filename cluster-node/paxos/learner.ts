/**
 * The learner: turns "chosen" into "decided", delivers in slot order, and fetches what it missed from any peer.
 *
 * A leader's notice "decided up to d under ballot b" proves a slot only if the value here was accepted under that very
 * ballot (one value per ballot and slot); anything else is fetched, one page at a time, so that a node far behind neither
 * floods its peers nor is flooded.
 */
import { reportInvariantViolation } from '../shared/basics/invariant.ts';
import { ballotMemberSlot, type Ballot, type MemberSlot, type Slot } from '../shared/contract/cluster/ballot.ts';
import type { Barrier } from '../shared/contract/cluster/barrier.ts';
import type { CatchUpEntries, PaxosEntry } from '../shared/contract/cluster/peer.ts';
import type { Acceptor } from './acceptor.ts';
import { PeerResponseSizeLimiter } from './answer-sizes.ts';
import type { PaxosCoreInput } from './interface.ts';
import type { EffectOutbox } from './outbox.ts';
import type { PeerState, PeerTracker } from './peers.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';

/**
 * A snapshot fetch is abandoned after this many times `retryMs`. The runtime normally reports a failure much earlier.
 */
const SNAPSHOT_PATIENCE_RETRIES = 600;
const MAX_PATIENCE_DOUBLINGS = 2;

type LogRead = Extract<PaxosCoreInput, { kind: 'logRead' }>;

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly rules: PaxosRules;
  readonly acceptor: Acceptor;
  readonly peers: PeerTracker;
  readonly maxBatchBytes: number;
  readonly heartbeatMs: number;
  /**
   * An unanswered catch-up request is resent, possibly to another peer, after this many milliseconds. The wait then
   * doubles.
   */
  readonly retryMs: number;
  readonly onDecided: (entry: PaxosEntry) => void;
}

interface Question {
  readonly member: MemberSlot;
  readonly fromSlot: Slot;
  readonly atMs: number;
}

export class Learner {
  #noticeBallot: Ballot = 0;
  #noticeUpTo: Slot = 0;
  #asked: Question | null = null;
  /** Consecutive catch-up requests that timed out. */
  #unanswered = 0;
  /** The last request that returned nothing. Repeating it at once would be a busy loop over the network. */
  #barren: Question | null = null;
  /**
   * The last decided slot recorded since the process started. It starts at 0 because a snapshot may reach further than
   * the log's own record, and the log does not serve later entries until that slot is recorded.
   */
  #recordedUpTo: Slot = 0;
  #decidedAtLastRound: Slot;
  /** The snapshot that is being fetched. The slots that it covers will arrive from no other source. */
  #fetch: { readonly from: MemberSlot; readonly slot: Slot; readonly atMs: number } | null = null;
  /** The last peer that failed to supply what was requested; another one is preferred. */
  #failedFrom: MemberSlot = 0;
  /** Peers for which the runtime reads its log, and since when. */
  #reading = new Map<MemberSlot, number>();
  readonly #answerSizes: PeerResponseSizeLimiter;
  #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#answerSizes = new PeerResponseSizeLimiter(deps, 1);
    this.#decidedAtLastRound = deps.log.decidedUpTo;
  }

  /** The leader of `ballot` says that everything up to `upTo` is decided, or the votes under that ballot show it. */
  onNotice(ballot: Ballot, upTo: Slot): void {
    if (ballot < this.#noticeBallot) return;
    // Answers may have been refused because their sender did not follow the previous leader.
    if (ballot > this.#noticeBallot) this.#unanswered = 0;
    this.#noticeUpTo = ballot > this.#noticeBallot ? upTo : Math.max(this.#noticeUpTo, upTo);
    this.#noticeBallot = ballot;
    this.advance();
  }

  /** The last notice under this ballot; 0: none. */
  noticeUnder(ballot: Ballot): Slot {
    return ballot === this.#noticeBallot ? this.#noticeUpTo : 0;
  }

  /** Decides the local entries that the last notice proves to be chosen. */
  advance(): void {
    const { log, rules } = this.#deps;
    while (log.decidedUpTo < this.#noticeUpTo) {
      const next = log.get(log.decidedUpTo + 1);
      if (next === undefined || !rules.noticeProves(this.#noticeBallot, next)) return;
      this.#decide(next);
    }
  }

  /** Call this when the leader has counted a quorum for all slots up to `upTo`. Their entries are stored here. */
  decideUpTo(upTo: Slot): void {
    const { log } = this.#deps;
    while (log.decidedUpTo < upTo) {
      const next = log.get(log.decidedUpTo + 1);
      if (next === undefined)
        return reportInvariantViolation('a leader holds every entry that it decides', { slot: log.decidedUpTo + 1 });
      this.#decide(next);
    }
  }

  /**
   * Learns consecutive decided entries; skips known ones, stops at a hole or at a value that fails its digest check.
   */
  learn(from: MemberSlot, entries: readonly PaxosEntry[]): void {
    const { log, out, acceptor, rules } = this.#deps;
    for (const entry of entries) {
      if (entry.slot <= log.decidedUpTo) continue;
      if (entry.slot !== log.decidedUpTo + 1) break;
      if (!rules.isIntact(entry)) {
        out.event({ kind: 'digestMismatch', from, slot: entry.slot });
        break;
      }
      if (acceptor.contradicts(entry)) {
        out.event({ kind: 'contradicted', from, slot: entry.slot });
        break;
      }
      acceptor.keepChosen(entry);
      this.#decide(log.get(entry.slot) ?? entry);
    }
    this.advance();
  }

  onCatchUpEntries(from: MemberSlot, message: CatchUpEntries): void {
    if (this.#asked?.fromSlot === message.fromSlot) this.#asked = null;
    this.#unanswered = 0;
    const { log } = this.#deps;
    const before = log.decidedUpTo;
    const needsSnapshot = message.entries.length === 0 && message.snapshotSlot > before;
    if (needsSnapshot && message.fromSlot === before + 1) return this.#fetchSnapshot(from, message.snapshotSlot);
    this.learn(from, message.entries);
    const { fromSlot } = message;
    if (log.decidedUpTo === before) this.#barren = { member: from, fromSlot, atMs: this.#deps.out.nowMs };
    if (log.decidedUpTo >= message.decidedUpTo) return;
    if (log.decidedUpTo > before) this.ask(from);
    // The peer has decided the next slot but did not send it: its copy is damaged or its disk is failing. Try another
    // peer; one intact copy is enough.
    else if (message.fromSlot === before + 1) this.#failedFrom = from;
  }

  /** Asks for the next decided entries, unless an earlier request, or a snapshot, may still bring them. */
  ask(member: MemberSlot): void {
    const { out, log, retryMs } = this.#deps;
    const fromSlot = log.decidedUpTo + 1;
    const isRecent = (question: Question | null, patienceMs = retryMs) =>
      question !== null && out.nowMs - question.atMs < patienceMs;
    const patienceMs = retryMs * 2 ** Math.min(this.#unanswered, MAX_PATIENCE_DOUBLINGS);
    if (this.#isFetching() || isRecent(this.#asked, patienceMs)) return;
    const { member: barren = 0, fromSlot: barrenFrom = 0 } = this.#barren ?? {};
    if (member === barren && fromSlot === barrenFrom && isRecent(this.#barren)) return;
    if (this.#asked !== null) {
      this.#failedFrom = this.#asked.member;
      this.#unanswered += 1;
    }
    this.#asked = { member, fromSlot, atMs: out.nowMs };
    out.send(member, { kind: 'catchUpRequest', fromSlot });
  }

  onSnapshotFailed(): void {
    this.#failedFrom = this.#fetch?.from ?? 0;
    this.#fetch = null;
  }

  /** A snapshot brought the state machine to this slot. Returns whether that is beyond the decided slots here. */
  onSnapshotInstalled(slot: Slot, barrier: Barrier | null): boolean {
    const { log, rules } = this.#deps;
    this.#fetch = null;
    this.#failedFrom = 0;
    if (!rules.mayInstall(slot, log.decidedUpTo)) return false;
    log.skipTo(slot, barrier);
    this.#asked = null;
    return true;
  }

  /** A description of what blocks catch-up, if that is more than waiting for a peer's answer; otherwise null. */
  get obstacle(): string | null {
    if (this.#fetch === null) return null;
    const { slot, from, atMs } = this.#fetch;
    const seconds = Math.round((this.#deps.out.nowMs - atMs) / 1000);
    return `the gap is large, so the snapshot at slot ${slot} is fetched from member ${from}, for ${seconds} s now`;
  }

  /** After an accept: if the next decided slot is still missing, requesting it is faster than waiting for a resend. */
  askIfStuck(leader: MemberSlot): void {
    if (this.#deps.log.decidedUpTo < this.#noticeUpTo) this.ask(leader);
  }

  /** Once a heartbeat interval: asks the most advanced peer when nothing was decided here meanwhile. */
  onRound(): void {
    const { log } = this.#deps;
    const isStill = log.decidedUpTo === this.#decidedAtLastRound;
    this.#decidedAtLastRound = log.decidedUpTo;
    const source = isStill ? this.#source() : undefined;
    if (source !== undefined) this.ask(source.member);
  }

  /** Answers a peer's catch-up request from memory, or has the runtime read its log: one page at a time for each peer. */
  onCatchUpRequest(from: MemberSlot, fromSlot: Slot): void {
    const { log, out, retryMs } = this.#deps;
    if (fromSlot >= log.startSlot || fromSlot > log.decidedUpTo) {
      const maxBytes = this.#answerSizes.next(from, fromSlot, out.nowMs);
      const entries = log.page({ fromSlot, upToSlot: log.decidedUpTo, maxBytes });
      return this.#sendEntries(from, fromSlot, { entries, snapshotSlot: 0 });
    }
    if (out.nowMs - (this.#reading.get(from) ?? Number.NEGATIVE_INFINITY) < retryMs) return;
    this.#reading.set(from, out.nowMs);
    out.emit({ kind: 'readLog', to: from, fromSlot, maxBytes: this.#answerSizes.next(from, fromSlot, out.nowMs) });
  }

  /** Sends the entries that the runtime read from its log or, if there are none, the slot of its snapshot. */
  onLogRead({ to, fromSlot, entries, snapshotSlot }: LogRead): void {
    this.#reading.delete(to);
    const decided = entries.filter((entry) => entry.slot <= this.#deps.log.decidedUpTo);
    this.#sendEntries(to, fromSlot, { entries: decided, snapshotSlot: decided.length > 0 ? 0 : snapshotSlot });
  }

  /** Records the decided slot. No vote depends on it, but it shortens recovery, and the node's snapshots wait for it. */
  record(): void {
    const { log, out } = this.#deps;
    if (log.decidedUpTo === this.#recordedUpTo) return;
    this.#recordedUpTo = log.decidedUpTo;
    out.persist({ kind: 'decided', upTo: log.decidedUpTo });
  }

  #sendEntries(to: MemberSlot, fromSlot: Slot, found: Pick<CatchUpEntries, 'entries' | 'snapshotSlot'>): void {
    const { decidedUpTo } = this.#deps.log;
    this.#deps.out.send(to, { kind: 'catchUpEntries', fromSlot, ...found, decidedUpTo });
  }

  #fetchSnapshot(from: MemberSlot, slot: Slot): void {
    const { out } = this.#deps;
    if (this.#isFetching()) return;
    this.#fetch = { from, slot, atMs: out.nowMs };
    out.emit({ kind: 'fetchSnapshot', from, slot });
  }

  #isFetching(): boolean {
    const { out, retryMs } = this.#deps;
    return this.#fetch !== null && out.nowMs - this.#fetch.atMs < SNAPSHOT_PATIENCE_RETRIES * retryMs;
  }

  /** The most advanced peer that is ahead of this node. Avoids the peer that just failed, if possible. */
  #source(): PeerState | undefined {
    const { log, peers, out } = this.#deps;
    const best = peers.mostDecided(out.nowMs);
    if (best === undefined || best.decidedUpTo <= log.decidedUpTo) return undefined;
    if (best.member !== this.#failedFrom) return best;
    const isOther = (peer: PeerState) => peer !== best && peer.decidedUpTo > log.decidedUpTo;
    const others = peers.all.filter((peer) => isOther(peer) && peers.isConnected(peer, out.nowMs));
    // Fall back to the leader, or this node could alternate for ever between two peers whose answers it refuses.
    const leader = others.find(({ member }) => member === ballotMemberSlot(this.#noticeBallot));
    return (this.#unanswered > 1 ? leader : undefined) ?? others[0] ?? best;
  }

  #decide(entry: PaxosEntry): void {
    this.#deps.log.decide(entry.slot);
    this.#deps.out.emit({ kind: 'deliver', entry });
    this.#deps.onDecided(entry);
  }
}
