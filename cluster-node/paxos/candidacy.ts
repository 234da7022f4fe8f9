/**
 * Phase 1 of one ballot, seen from its proposer. It asks every acceptor for what it has accepted from one slot on and
 * merges the pages that come back. "If the proposer receives a response to its prepare requests from a majority of
 * acceptors, then it can send an accept request [...] where v is the value of the highest-numbered proposal among the
 * responses" (Paxos Made Simple, section 2.2), here for the whole suffix of the log at once.
 */
import type { Ballot, MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import {
  type PaxosEntry,
  type FaultySlot,
  MORE_PROMISE_PAGES_MARKER,
  type PromiseMessage,
} from '../shared/contract/cluster/peer.ts';
import type { PaxosCoreMembership } from './membership.ts';
import type { EffectOutbox } from './outbox.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { PaxosRules } from './rules.ts';

/**
 * The largest plausible gap between two entries of one report: more slots than any acceptor leaves empty or any disk
 * loses. A report with a larger gap is dropped, since a leader would have to fill all of it.
 */
const MAX_GAP_SLOTS = 2 ** 18;
/** Heartbeats to wait before a page is requested again; it may be large and still in flight. */
const PAGE_PATIENCE_HEARTBEATS = 4;
/** The longest extra wait, in election timeouts, for the rest of a report. */
const MAX_PAGING_TIMEOUTS = 3;

interface Deps {
  readonly out: EffectOutbox;
  readonly log: ReplicaLog;
  readonly rules: PaxosRules;
  readonly membership: PaxosCoreMembership;
  readonly heartbeatMs: number;
  readonly maxBatchBytes: number;
}

interface Question {
  /** First slot of the page that was requested. */
  readonly fromSlot: Slot;
  readonly atMs: number;
}

interface Report {
  /** Everything that the member accepted in [fromSlot, coveredUpTo] has arrived. */
  coveredUpTo: Slot;
  isComplete: boolean;
  decidedUpTo: Slot;
  /** The slots that any page has listed as lost by the member's disk, possibly more than once. */
  faulty: readonly FaultySlot[];
}

export class Candidacy {
  readonly ballot: Ballot;
  readonly configId: number;
  readonly fromSlot: Slot;
  /** When this candidacy last made progress. */
  progressAtMs: number;
  readonly #beganAtMs: number;
  #ownRecord: number;
  /** When the latest page arrived that was not the last of its report. */
  #pagedAtMs = Number.NEGATIVE_INFINITY;
  #questions = new Map<MemberSlot, Question>();
  #reports = new Map<MemberSlot, Report>();
  #reported = new Map<Slot, PaxosEntry>();
  #deps: Deps;

  /** Call right after this node's promise to itself was queued for the disk. */
  constructor(deps: Deps, ballot: Ballot) {
    this.#deps = deps;
    this.ballot = ballot;
    this.configId = deps.membership.configId;
    this.fromSlot = deps.log.decidedUpTo + 1;
    this.progressAtMs = this.#beganAtMs = deps.out.nowMs;
    this.#ownRecord = deps.out.lastRecord;
  }

  /** How long multi-page reports have been arriving; 0 if there was none. */
  get pagingMs(): number {
    return Math.max(0, this.#pagedAtMs - this.#beganAtMs);
  }

  /**
   * Whether there has been no progress for too long. Giving up discards all pages, so the wait for the rest of a report
   * grows with the time spent on it: a few lost messages in a row must not end a long campaign.
   */
  isStuck(electionTimeoutMs: number): boolean {
    const extraMs = this.#isPaging() ? Math.min(this.pagingMs, MAX_PAGING_TIMEOUTS * electionTimeoutMs) : 0;
    return this.#deps.out.nowMs - this.progressAtMs >= electionTimeoutMs + extraMs;
  }

  #isPaging(): boolean {
    return [...this.#reports.values()].some(({ isComplete }) => !isComplete);
  }

  /** Once a heartbeat interval: sends or resends the prepare to the members that have not promised yet. */
  sendPrepares(): void {
    const { self, quorums } = this.#deps.membership;
    for (const member of quorums.members) if (member !== self && this.#isDue(member)) this.#ask(member);
  }

  #isDue(member: MemberSlot): boolean {
    const { out, log, heartbeatMs, maxBatchBytes } = this.#deps;
    const { atMs } = this.#questions.get(member) ?? NEVER;
    const report = this.#reports.get(member);
    // Keep sending prepares to a member whose report is complete while other reports are still arriving. Otherwise that
    // member would start its own election.
    if (report?.isComplete) return this.#pagedAtMs > atMs || this.#isPaging();
    // Expect a long report if this node has many undecided bytes, because the member probably holds the same values.
    const isLong = report !== undefined || log.undecidedBytes > maxBatchBytes;
    // A short answer is requested at every heartbeat: repeating it costs little, and a lost prepare delays the election.
    return isLong ? out.nowMs - atMs >= PAGE_PATIENCE_HEARTBEATS * heartbeatMs : out.nowMs > atMs;
  }

  /** Requests the member's report from the first slot that it has not covered yet. */
  #ask(member: MemberSlot): void {
    const { out } = this.#deps;
    const { ballot, configId } = this;
    const fromSlot = this.#nextSlot(member);
    this.#questions.set(member, { fromSlot, atMs: out.nowMs });
    // The ballot must not be forgotten and used again, so it is on disk before anyone hears of it.
    out.sendDurable(member, { kind: 'prepare', ballot, configId, fromSlot });
  }

  #nextSlot(member: MemberSlot): Slot {
    return (this.#reports.get(member)?.coveredUpTo ?? this.fromSlot - 1) + 1;
  }

  onPromise(from: MemberSlot, message: PromiseMessage): void {
    const report = this.#reports.get(from) ?? unreported(this.fromSlot);
    if (report.isComplete || !this.#deps.rules.isNextPage(report.coveredUpTo, message.fromSlot)) return;
    const absurd = afterAbsurdGap(message, Math.max(report.coveredUpTo, message.decidedUpTo));
    if (absurd !== undefined) return this.#deps.out.event({ kind: 'absurdPromise', from, slot: absurd.slot });
    if (!this.#merge(from, message.entries)) return;
    report.coveredUpTo = Math.max(report.coveredUpTo, message.entries.at(-1)?.slot ?? 0);
    report.decidedUpTo = Math.max(report.decidedUpTo, message.decidedUpTo);
    report.isComplete = message.last;
    report.faulty = report.faulty.concat(message.faulty);
    this.#reports.set(from, report);
    this.progressAtMs = this.#deps.out.nowMs;
    if (!message.last) this.#onPage(from, message);
  }

  /** Handles a page that is not the last: the next one is either in flight or must be requested. */
  #onPage(from: MemberSlot, { fromSlot, page }: PromiseMessage): void {
    const { nowMs } = this.#deps.out;
    this.#pagedAtMs = nowMs;
    // A late answer to a request that was repeated must not start a second chain of requests.
    if (fromSlot !== this.#questions.get(from)?.fromSlot) return;
    if (page === MORE_PROMISE_PAGES_MARKER) this.#ask(from);
    else this.#questions.set(from, { fromSlot: this.#nextSlot(from), atMs: nowMs });
  }

  hasQuorum(): boolean {
    return this.#deps.membership.quorums.phase1((member) => this.#hasReported(member));
  }

  /**
   * A slot in which a value may have been chosen that no report shows, or null. Reports from damaged disks are checked
   * slot by slot. If the members that may hide a value in the slot, plus those that have not reported, form a phase 2
   * quorum, they may have chosen a value, and the candidate must wait for more reports. Otherwise every phase 2 quorum
   * has a member that either shows all it accepted there or lost only what other reports show, so the highest ballot
   * shown is at least the ballot of any chosen value.
   */
  hiddenSlot(): Slot | null {
    const { quorums } = this.#deps.membership;
    let hidden: Slot | null = null;
    for (const [slot, hiding] of this.#hiding())
      if (quorums.phase2((member) => !this.#hasReported(member) || hiding.has(member)))
        hidden = Math.min(slot, hidden ?? slot);
    // Slots after a stop entry are left to phase 1 of the next configuration.
    const last = hidden === null ? undefined : this.proposals().at(-1);
    return last !== undefined && this.#isStop(last) && last.slot < (hidden ?? 0) ? null : hidden;
  }

  /**
   * The member to ask for decided slots that the promises left out, or null if this node has them all. Without those
   * slots, this node would propose into slots that are already decided.
   */
  aheadOfUs(): MemberSlot | null {
    const { log, rules } = this.#deps;
    let needed = log.decidedUpTo;
    let ahead: MemberSlot | null = null;
    for (const [member, report] of this.#reports) {
      if (!report.isComplete || !rules.mustLearnFirst(report.decidedUpTo, needed)) continue;
      needed = report.decidedUpTo;
      ahead = member;
    }
    return ahead;
  }

  /**
   * The entries to propose again: for each undecided slot, the value with the highest reported ballot. A slot gets a
   * no-op if no member has a value, or if a barrier shows that the value is a leftover. A stop entry ends the list:
   * anything accepted after it belongs to another configuration or was never chosen.
   */
  proposals(): PaxosEntry[] {
    const { log, rules } = this.#deps;
    let { barrier } = log;
    let upTo = log.acceptedUpTo;
    for (const slot of this.#reported.keys()) upTo = Math.max(upTo, slot);
    const entries: PaxosEntry[] = [];
    for (let slot = log.decidedUpTo + 1; slot <= upTo; slot++) {
      const bound = this.#bound(slot);
      const { value, digest } = bound === undefined || rules.isLeftover(bound, barrier) ? NO_OP : bound;
      if (bound !== undefined) barrier = Math.max(barrier, rules.barrierBallot(bound));
      entries.push({ slot, ballot: this.ballot, value, digest });
      if (this.#isStop({ value })) break;
    }
    return entries;
  }

  #isStop({ value }: Pick<PaxosEntry, 'value'>): boolean {
    const { membership, rules } = this.#deps;
    return rules.isLast(membership.successorIn(value) !== null);
  }

  #merge(from: MemberSlot, entries: readonly PaxosEntry[]): boolean {
    const news = entries.filter((entry) => !this.#isOwn(entry));
    const broken = news.find((entry) => !this.#deps.rules.isIntact(entry));
    if (broken !== undefined) {
      this.#deps.out.event({ kind: 'digestMismatch', from, slot: broken.slot });
      return false;
    }
    for (const entry of news) {
      const binding = this.#deps.rules.binding(this.#reported.get(entry.slot), entry);
      if (binding !== undefined) this.#reported.set(entry.slot, binding);
    }
    return true;
  }

  /**
   * A ballot has one value per slot, so a reported entry can be skipped if this node accepted an entry under the same
   * ballot.
   */
  #isOwn({ slot, ballot }: PaxosEntry): boolean {
    const { log, rules } = this.#deps;
    return rules.ownReport(log.get(slot))?.ballot === ballot;
  }

  /** The entry that must be proposed in this slot, given the other members' reports and this node's own acceptance. */
  #bound(slot: Slot): PaxosEntry | undefined {
    const { log, rules } = this.#deps;
    const own = rules.ownReport(log.get(slot));
    const reported = this.#reported.get(slot);
    return own === undefined ? reported : rules.binding(reported, own);
  }

  #hasReported(member: MemberSlot): boolean {
    if (member === this.#deps.membership.self) return this.#deps.out.durableUpTo >= this.#ownRecord;
    return this.#reports.get(member)?.isComplete === true;
  }

  /** For each undecided slot, the members that may have accepted a value there that they have not reported. */
  #hiding(): Map<Slot, Set<MemberSlot>> {
    const { log, membership } = this.#deps;
    const hiding = new Map<Slot, Set<MemberSlot>>();
    this.#addHiding(hiding, membership.self, log.faulty());
    for (const [member, report] of this.#reports) this.#addHiding(hiding, member, report.faulty);
    return hiding;
  }

  #addHiding(hiding: Map<Slot, Set<MemberSlot>>, member: MemberSlot, faulty: readonly FaultySlot[]): void {
    const { log, rules } = this.#deps;
    for (const { slot, ballot } of faulty) {
      const intact = Math.max(log.get(slot)?.ballot ?? 0, this.#reported.get(slot)?.ballot ?? 0);
      if (slot <= log.decidedUpTo || !rules.mayHide(ballot, intact)) continue;
      const members = hiding.get(slot);
      if (members === undefined) hiding.set(slot, new Set([member]));
      else members.add(member);
    }
  }
}

/** The first entry that is more than `MAX_GAP_SLOTS` above the previous one. */
function afterAbsurdGap({ entries }: PromiseMessage, coveredUpTo: Slot): PaxosEntry | undefined {
  let last = coveredUpTo;
  return entries.find(({ slot }) => {
    const isAbsurd = slot - last > MAX_GAP_SLOTS;
    last = Math.max(last, slot);
    return isAbsurd;
  });
}

function unreported(fromSlot: Slot): Report {
  return { coveredUpTo: fromSlot - 1, isComplete: false, decidedUpTo: 0, faulty: [] };
}

const NEVER: Question = { fromSlot: 0, atMs: Number.NEGATIVE_INFINITY };
const NO_OP = { value: new Uint8Array(0), digest: 0 };
