/**
 * Finds out whether this node is a true replica, and acts on the answer. A node whose log differs from the majority's
 * stops participating and keeps its data, which may be the only copy of acknowledged writes. A node with the same log
 * and a different state rebuilds its state.
 */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { LogChecksumReport } from '../../shared/contract/cluster/log-report.ts';
import type { StateDigestFrame } from '../peer/codec.ts';
import type { SnapshotInfo } from '../../storage/snapshot-file.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { NodeMembership } from '../members/membership.ts';
import type { LogChecksums } from './checksums.ts';
import { peerDivergenceAlarm, localDivergenceAlarm } from './log-alarms.ts';
import { type LogComparisonDeps, LogComparison } from './log-comparison.ts';
import type { LogComparisonFiles } from './log-notes.ts';
import { type StateAuditFinding, describeStateAuditFinding, type StateAudit, type StateDigest } from './state-audit.ts';

export interface DivergenceMonitorDeps
  extends Pick<LogComparisonDeps, 'self' | 'heartbeatMs' | 'electionTimeoutMs' | 'oddAt'> {
  readonly membership: NodeMembership;
  readonly checksums: LogChecksums;
  readonly audit: StateAudit;
  readonly logNotes: Pick<LogComparisonFiles, 'saveOddAt' | 'saveDiffering' | 'saveChecksums'>;
  /** What an earlier run gave to `saveDiffering`. */
  readonly differing: ReadonlyMap<MemberSlot, Slot>;
  readonly alarms: AlarmRegistry;
  readonly links: () => {
    sendCall(to: MemberSlot, call: { readonly log: LogChecksumReport }): void;
    sendDigest(to: MemberSlot, frame: StateDigestFrame): void;
  };
  /** `logs.standing` may have changed. */
  readonly onChange: () => void;
  /** This node's state differs from the majority's, although its log does not; the text says how. */
  readonly onDiverged: (text: string) => void;
}

export class DivergenceMonitor {
  readonly logs: LogComparison;
  readonly #deps: DivergenceMonitorDeps;
  #savedOddAt: Slot | null;
  readonly #differing: Map<MemberSlot, Slot>;
  /** Why the state must be built again, once it is certain that the log is not to blame. */
  #diverged: string | null = null;

  constructor(deps: DivergenceMonitorDeps) {
    this.#deps = deps;
    this.#savedOddAt = deps.oddAt;
    this.#differing = new Map(deps.differing);
    this.logs = new LogComparison({
      ...deps,
      configuration: () => deps.membership.configuration,
      send: (to, log) => deps.links().sendCall(to, { log }),
      onChange: () => this.#onChange(),
    });
  }

  /** Call this before the node speaks to anyone; `nowMs` is monotonic. */
  open(nowMs: number): void {
    this.logs.tick(nowMs);
    this.#onChange();
  }

  /** Whether this member, which may be this node, is known to differ. */
  isOdd(member: MemberSlot): boolean {
    const { self, audit, membership } = this.#deps;
    const alarm =
      member === self
        ? localDivergenceAlarm(this.logs, membership)
        : peerDivergenceAlarm(member, this.logs, membership);
    return alarm !== null || audit.isOdd(member);
  }

  onApplied(slot: Slot, checksum: number): void {
    this.#deps.checksums.note(slot, checksum);
    this.logs.onApplied(slot);
  }

  /** A peer's snapshot has replaced the state. */
  onInstalled(slot: Slot, checksum: number): void {
    this.#deps.checksums.note(slot, checksum);
    this.logs.onApplied(slot);
    this.logs.confirmAgain();
  }

  onSnapshotDue(): void {
    this.#deps.logNotes.saveChecksums(this.#deps.checksums.encode());
  }

  /** A snapshot of this node's state: taken here, found at the start, or fetched from a peer. */
  onSnapshot({ slot, sha256: digest }: Pick<SnapshotInfo, 'slot' | 'sha256'>): void {
    const { self, membership } = this.#deps;
    for (const to of membership.slots) this.#tellContent(to, { slot, digest });
    this.#note(self, { slot, digest });
  }

  onConnected(member: MemberSlot): void {
    this.logs.onConnected(member);
  }

  onReport(from: MemberSlot, report: LogChecksumReport): void {
    const wasCompared = this.logs.isCompared(from);
    this.logs.onReport(from, report);
    this.#noteDiffering();
    // Wait until the logs are compared, because snapshots of different logs say nothing about memory faults.
    if (!wasCompared && this.logs.isCompared(from)) this.#tellContent(from, this.#deps.audit.newest());
  }

  onDigest(from: MemberSlot, { slot, digest }: StateDigestFrame): void {
    if (!this.logs.differsFrom(from)) this.#note(from, { slot, digest });
    this.#noteDiffering();
  }

  #tellContent(to: MemberSlot, content: StateDigest | null): void {
    if (content === null || this.logs.differsFrom(to)) return;
    this.#deps.links().sendDigest(to, { kind: 'stateDigest', ...content });
  }

  #onChange(): void {
    const { membership, alarms, logNotes, onDiverged, onChange } = this.#deps;
    const { logs } = this;
    if (logs.oddAt !== this.#savedOddAt) logNotes.saveOddAt((this.#savedOddAt = logs.oddAt));
    this.#noteDiffering();
    const own = localDivergenceAlarm(logs, membership);
    const over =
      own === null ? 'its log no longer conflicts with the logs of its peers' : 'a majority now agrees on one log';
    for (const kind of ['logDiffers', 'logsSplit'] as const) if (kind !== own?.kind) alarms.clear({ kind, text: over });
    if (own !== null) alarms.raise(own);
    for (const memberSlot of membership.slots) {
      const alarm = peerDivergenceAlarm(memberSlot, logs, membership);
      const text = `the log of ${membership.nameOf(memberSlot)} is no longer known to differ`;
      if (alarm === null) alarms.clear({ kind: 'peerLogDiffers', memberSlot, text });
      else alarms.raise(alarm);
    }
    const diverged = this.#diverged;
    if (diverged !== null && logs.standing === 'agreed') {
      this.#diverged = null;
      onDiverged(diverged);
    }
    onChange();
  }

  /**
   * Records the members whose logs differ, until they are seen to agree. A recovery reads stopped nodes, and must not
   * combine such logs.
   */
  #noteDiffering(): void {
    const { logs } = this;
    const { checksums, logNotes } = this.#deps;
    const found = logs.differences.filter(
      ({ member, slot, isOdd }) =>
        !this.#differing.has(member) && (slot !== null || (!isOdd && logs.standing === 'split')),
    );
    const over = [...this.#differing].filter(([member, slot]) => logs.agreesAt(member, slot));
    for (const { member, slot } of found) this.#differing.set(member, slot ?? checksums.lastSlot + 1);
    for (const [member] of over) this.#differing.delete(member);
    if (found.length + over.length > 0) logNotes.saveDiffering(this.#differing);
  }

  #note(from: MemberSlot, digest: StateDigest): void {
    const { audit, membership } = this.#deps;
    for (const finding of audit.note(from, digest, membership.voters)) this.#act(finding);
  }

  #act(finding: StateAuditFinding): void {
    const { alarms, membership } = this.#deps;
    const text = describeStateAuditFinding(finding, (member) => membership.nameOf(member));
    switch (finding.kind) {
      case 'split':
        return alarms.raise({ kind: 'stateSplit', text });
      case 'splitIsOver':
        return alarms.clear({ kind: 'stateSplit', text });
      case 'peerIsOdd':
        return alarms.raise({ kind: 'stateDiffers', memberSlot: finding.member, text });
      case 'agreesAgain':
        return alarms.clear({ kind: 'stateDiffers', memberSlot: finding.member, text });
      case 'selfIsOdd':
        // Confirm the log first, because rebuilding the state may replace the log with a peer's snapshot.
        this.logs.confirmAgain();
        this.#diverged = text;
        return this.#onChange();
    }
  }
}
