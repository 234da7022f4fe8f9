/** How one other node's log compares with this node's, as far as is known. */
import type { Ballot, MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { LogChecksumReport } from '../../shared/contract/cluster/log-report.ts';
import type { LogChecksums } from './checksums.ts';

type Own = Pick<LogChecksums, 'at' | 'lastSlot'>;

/** A peer's checksum at a slot. null: the peer has forgotten it. */
interface Claim {
  readonly slot: Slot;
  readonly checksum: number | null;
}

export class PeerLogComparison {
  readonly member: MemberSlot;
  /** The lowest slot at which the checksums were seen to differ. This outlasts the connection. */
  differsAt: Slot | null = null;
  /** A majority agreed with this node at `differsAt`. */
  isOutvoted = false;
  saysItIsOdd = false;
  /** A slot in which the peer decided a value other than this node accepted. Once applied, checksums settle it. */
  contradictsAt: Slot | null = null;
  /** The peer's latest report since it last connected or was silent. */
  report: LogChecksumReport | null = null;
  /** Set on every message. `tick` converts it into a time, so that handling a message needs no clock read. */
  wasHeard = false;
  heardAtMs: number;
  reportedAtMs = Number.NEGATIVE_INFINITY;
  isPresent = false;
  #isCompared = false;
  #agreedUpTo: Slot = -1;
  /** A claim about a slot that is not applied here yet. The oldest is kept, so that a lagging node can reach it. */
  #ahead: Claim | null = null;

  constructor(member: MemberSlot, nowMs: number) {
    this.member = member;
    this.heardAtMs = nowMs;
  }

  get differs(): boolean {
    return this.differsAt !== null || this.contradictsAt !== null || this.saysItIsOdd;
  }

  /** Also true if the two nodes have no slot in common: they are then compared once the lagging node catches up. */
  get isCompared(): boolean {
    return this.#isCompared;
  }

  get awaitedSlot(): Slot {
    return Math.min(this.#ahead?.slot ?? Infinity, this.contradictsAt ?? Infinity);
  }

  agreesAt(slot: Slot): boolean {
    return this.#agreedUpTo >= slot && !this.differs;
  }

  /** Whether the peer's log is confirmed under this leader or a later one. */
  servesUnder(ballot: Ballot): boolean {
    return (this.report?.servesUnder ?? -1) >= ballot;
  }

  onConnected(nowMs: number): void {
    this.#forgetAgreement();
    this.isPresent = true;
    this.heardAtMs = nowMs;
  }

  /** Forgets the agreement with a peer that was silent for an election timeout, because it may have followed another leader. */
  tick(nowMs: number, electionTimeoutMs: number): void {
    if (this.wasHeard) this.heardAtMs = nowMs;
    this.wasHeard = false;
    this.isPresent = nowMs - this.heardAtMs <= electionTimeoutMs;
    if (!this.isPresent) this.#forgetAgreement();
  }

  onReport(report: LogChecksumReport, own: Own): void {
    this.report = report;
    this.saysItIsOdd = report.isOdd;
    this.wasHeard = true;
    if (report.echo !== null) this.#compare(report.echo, own);
    this.#compare(report, own);
  }

  /** Returns whether this node has reached a slot that was awaited. */
  catchUp(own: Own): boolean {
    if (this.awaitedSlot > own.lastSlot) return false;
    if (this.contradictsAt !== null && this.contradictsAt <= own.lastSlot) {
      this.contradictsAt = null;
      this.#forgetAgreement();
    }
    const claim = this.#ahead;
    if (claim === null || claim.slot > own.lastSlot) return true;
    this.#ahead = null;
    this.#compare(claim, own);
    return true;
  }

  forgetDifference(): void {
    this.differsAt = this.contradictsAt = null;
    this.isOutvoted = this.saysItIsOdd = false;
  }

  #forgetAgreement(): void {
    this.#isCompared = false;
    this.#agreedUpTo = -1;
    this.#ahead = this.report = null;
  }

  #compare({ slot, checksum }: Claim, own: Own): void {
    if (slot > own.lastSlot) {
      if (slot < (this.#ahead?.slot ?? Infinity)) this.#ahead = { slot, checksum };
      return;
    }
    this.#isCompared = true;
    const here = own.at(slot);
    if (here === null || checksum === null) return;
    if (here !== checksum) {
      this.differsAt = Math.min(slot, this.differsAt ?? slot);
      this.#agreedUpTo = -1;
      return;
    }
    // Agreement before the point of divergence proves nothing, unless the peer's log no longer reaches that point.
    if (this.differsAt !== null && slot < Math.min(this.differsAt, this.report?.slot ?? this.differsAt)) return;
    this.differsAt = null;
    this.isOutvoted = false;
    this.#agreedUpTo = Math.max(this.#agreedUpTo, slot);
  }
}
