/**
 * Archives the committed log to the backup destination. There is no coordinator and no local state file: each node
 * reports the archive's progress to its peers, and the preferred node sends the next segment from its own log. If no
 * node knows the progress, that node lists the destination. Two partitioned nodes may both send, which is harmless.
 */

import { formatDuration } from '../../shared/contract/common/wording.ts';
import type { BackupProblem, ArchivingReport } from '../../shared/contract/services/backups.ts';
import type {
  LogPoint,
  ArchivingProgress,
  ArchiverState,
  ArchiveHeads,
} from '../../shared/contract/services/archiving.ts';
import { NETWORK_BYTES_PER_MS } from './job-limits.ts';
import { type PeerGossipLinks, PeerStateGossip } from './peer-states.ts';
import {
  backupNeededAfterUnixMs,
  IDLE_ARCHIVE_INTERVAL_MS,
  lastArchiverFailure,
  ARCHIVE_INTERVAL_MS,
  latestRestorablePoint,
  nextSegmentStart,
  type ArchivingState,
  type ArchiverStep,
  lastArchivedUnixMs,
  nextArchiverStep,
} from './archiving-plan.ts';

/** A point where a segment can end. Only the machine knows revision and checksum, and only for its current slot. */
export interface SegmentBoundary extends Omit<LogPoint, 'historyId'> {
  readonly checksum: number;
}

/** The archiver's dependencies. Calls reject with a reason for the operator. */
export interface LogArchiverDeps extends PeerGossipLinks<ArchiverState> {
  readonly self: { readonly memberSlot: number; readonly name: string };
  nowUnixMs(): number;
  /** `location` null: there is no backup destination. null: the duties are not known. */
  duties(): { readonly revision: number; readonly location: string | null } | null;
  standing(): Pick<ArchiverState, 'leads' | 'isAble' | 'firstSlot' | 'sentUnixMs'> & { readonly appliedUpTo: number };
  /** The approximate size of the log after this slot. */
  bytesAfter(slot: number): number;
  /** Covers every write that was acknowledged before the call. Rejects while this node's log is in doubt. */
  cut(): Promise<SegmentBoundary>;
  /** Finds only the archive ends that this log may continue. Ignores segments before `sinceUnixMs`. */
  list(sinceUnixMs: number, options?: { readonly isStopping: boolean }): Promise<ArchiveHeads>;
  /** `isFirst`: the segment follows a backup, not another segment. */
  send(after: LogPoint, cut: SegmentBoundary, isFirst: boolean): Promise<void>;
  /** The log should be kept from this slot on. null: none of it is needed. */
  keepFrom(slot: number | null): void;
  onFailure(text: string): void;
}

/** A segment ends after this many bytes of log. The segment is smaller, because its records are more compact. */
const SEGMENT_BYTES = 64 * 2 ** 20;
/** This many segments cover far more log than a node keeps. */
const MAX_CUTS = 64;
/** A node whose attempt has failed is least preferred for this long. */
const FAILURE_KEPT_MS = 3_600_000;
const TROUBLE_AFTER_MS = 120_000;
/** A call to the destination hangs if it takes this much longer than its bytes need. */
const HANGS_AFTER_MS = 30_000;

export class LogArchiver {
  readonly #port: LogArchiverDeps;
  readonly #peers: PeerStateGossip<ArchiverState>;
  #revision = 0;
  #progress: ArchivingProgress | null = null;
  /** The boundaries that divide the unarchived log into segments, ascending. */
  #cuts: SegmentBoundary[] = [];
  #isCutting = false;
  #isBusy = false;
  /** The call to the destination that is running. */
  #call: { readonly what: string; readonly sinceMs: number; readonly allowedMs: number } | null = null;
  #failure: ArchiverState['failure'] = null;
  #lateSinceMs: number;
  #trouble: BackupProblem | null = null;

  constructor(port: LogArchiverDeps) {
    this.#port = port;
    this.#peers = new PeerStateGossip(port);
    this.#lateSinceMs = port.nowMs();
  }

  hear(from: number, state: ArchiverState): void {
    this.#peers.hear(from, state);
    const { progress } = state;
    if (progress === null || progress.location !== this.#port.duties()?.location) return;
    if (progress.location !== this.#progress?.location || progress.version > this.#progress.version)
      this.#progress = progress;
  }

  /** Call this every second, also while the last call is running. Never rejects. */
  async tick(): Promise<void> {
    const port = this.#port;
    const duties = port.duties();
    if (duties === null) return port.keepFrom(1);
    const { revision, location } = duties;
    const isForgiven = port.nowUnixMs() - (this.#failure?.atUnixMs ?? 0) > FAILURE_KEPT_MS;
    if (revision !== this.#revision || isForgiven) this.#failure = null;
    if (this.#progress?.location !== location) this.#progress = null;
    this.#revision = revision;
    this.#peers.tell(this.#state());
    if (location === null) {
      [this.#trouble, this.#lateSinceMs] = [null, port.nowMs()];
      return port.keepFrom(null);
    }
    const situation = this.#situation();
    const { appliedUpTo } = port.standing();
    // The point from which this node could continue the archive. After a gap there is no such point, and the node keeps as
    // much log as it can for the upcoming backup.
    const after = situation.progress && nextSegmentStart(situation.progress, situation.archivers.slice(0, 1));
    port.keepFrom((after?.slot ?? 0) + 1);
    this.#judge(situation);
    this.#cuts = this.#cuts.filter(({ slot }) => slot > (after?.slot ?? 0)).slice(-MAX_CUTS);
    const own = { memberSlot: port.self.memberSlot, appliedUpTo, fullAtSlot: this.#cuts[0]?.slot ?? 0 };
    const step = this.#knowsLatestDuties() ? nextArchiverStep(situation, own) : null;
    await (step === null ? this.#cutIfFull(after?.slot ?? 0) : this.#take(step, location));
  }

  /**
   * Sends the log up to `cut` at once, whichever node is preferred, because this node is about to stop and the others
   * may be stopping too. `untilUnixMs` 0: no quorum has confirmed a time for the cut. Rejects with the reason.
   */
  async sendTail(cut: SegmentBoundary): Promise<void> {
    const location = this.#port.duties()?.location;
    if (!location) return;
    if (!this.#knowsLatestDuties()) throw new Error('another node may have newer backup settings');
    // Just after a start, or after the first backup, this node does not know yet where the archive ends.
    const known = this.#progress?.location === location ? this.#progress : null;
    const progress = known?.log ? known : await this.#port.list(0, { isStopping: true });
    const after = nextSegmentStart(progress, this.#situation().archivers.slice(0, 1));
    if (after === null) throw new Error('the destination has no backup that this log continues');
    if (cut.slot <= after.slot) return;
    const untilUnixMs = Math.max(cut.untilUnixMs, after.untilUnixMs);
    await this.#port.send(after, { ...cut, untilUnixMs }, after !== progress.log);
  }

  /** A node has just connected. Until it reports, this node cannot tell whether its own duties are the latest. */
  get awaitsNewcomer(): boolean {
    return this.#peers.awaitsNewcomer;
  }

  /** See `backupWantedAfter`. */
  get backupWantedAfter(): number | null {
    return backupNeededAfterUnixMs(this.#situation());
  }

  /** Where the archived log ends. The point has a checksum only if a node has found that checksum in its own log. */
  get archivedUpTo(): LogPoint | null {
    return this.#progress?.log ?? null;
  }

  report(): ArchivingReport {
    const progress = this.#progress;
    return {
      version: progress?.version ?? 0,
      ...(progress && { restorable: latestRestorablePoint(progress) }),
      trouble: this.#trouble,
    };
  }

  #state(): ArchiverState {
    const { leads, isAble, firstSlot, sentUnixMs } = this.#port.standing();
    const work = { progress: this.#progress, isBusy: this.#isBusy, failure: this.#failure };
    return { revision: this.#revision, leads, isAble, firstSlot, sentUnixMs, ...work };
  }

  #situation(): ArchivingState {
    const own = { ...this.#state(), memberSlot: this.#port.self.memberSlot };
    const archivers = [own, ...this.#peers.others.filter(({ revision }) => revision === own.revision)];
    return { archivers, progress: this.#progress, nowUnixMs: this.#port.nowUnixMs() };
  }

  /** With outdated duties, this node might not encrypt, or might send to a former destination. */
  #knowsLatestDuties(): boolean {
    return !this.#peers.awaitsNewcomer && this.#peers.others.every(({ revision }) => revision <= this.#revision);
  }

  /** Every node does this, because any of them may be the one that sends after an outage. */
  async #cutIfFull(sentSlot: number): Promise<void> {
    const port = this.#port;
    if (this.#isCutting || port.bytesAfter(this.#cuts.at(-1)?.slot ?? sentSlot) < SEGMENT_BYTES) return;
    this.#isCutting = true;
    const cut = await port.cut().catch(() => null);
    if (cut !== null) this.#cuts.push(cut);
    this.#isCutting = false;
  }

  async #take(step: ArchiverStep, location: string): Promise<void> {
    const port = this.#port;
    const revision = this.#revision;
    this.#isBusy = true;
    this.#peers.tell(this.#state());
    try {
      const progress = await (step.kind === 'list' ? this.#list(location) : this.#send(step.after, location));
      const version = Math.max((this.#progress?.version ?? 0) + 1, port.nowUnixMs());
      if (location === port.duties()?.location) this.#progress = { ...progress, location, version };
    } catch (error) {
      const text = `${port.self.name} could not send the log to the backup destination: ${(error as Error).message.replace(/\.$/, '')}.`;
      if (revision !== port.duties()?.revision) return;
      if (text !== this.#failure?.text) port.onFailure(text);
      this.#failure = { text, atUnixMs: port.nowUnixMs(), version: this.#progress?.version ?? 0 };
    } finally {
      this.#isBusy = false;
      this.#call = null;
      this.#peers.tell(this.#state());
    }
  }

  async #list(location: string): Promise<Omit<ArchivingProgress, 'version'>> {
    const { archivers, progress: before, nowUnixMs } = this.#situation();
    const listed = { atUnixMs: nowUnixMs, sentUnixMs: lastArchivedUnixMs(archivers) };
    this.#beginCall(`list the files in ${location}`, 0);
    const ends = await this.#port.list((before?.log ?? before?.backup)?.untilUnixMs ?? 0);
    const { misses = 0 } = before ?? {};
    const isNewMiss =
      misses === 0
        ? nextSegmentStart(ends, this.#situation().archivers) === null
        : listed.sentUnixMs > (before?.listed.sentUnixMs ?? 0);
    return { ...ends, location, listed, misses: misses + Number(isNewMiss) };
  }

  async #send(after: LogPoint, location: string): Promise<ArchivingProgress> {
    const before = this.#progress as ArchivingProgress;
    // Call `cut` even if an earlier boundary is used: it proves that the node's log still matches the cluster's.
    const now = await this.#port.cut();
    const cut = this.#cuts.find(({ slot }) => slot > after.slot) ?? now;
    this.#beginCall(`write the log to ${location}`, this.#port.bytesAfter(after.slot));
    await this.#port.send(after, cut, after !== before.log);
    this.#failure = null;
    const misses = after === before.log && cut === now ? 0 : before.misses;
    return { ...before, log: { ...cut, historyId: after.historyId }, earlier: undefined, misses };
  }

  #beginCall(what: string, bytes: number): void {
    this.#call = { what, sinceMs: this.#port.nowMs(), allowedMs: HANGS_AFTER_MS + bytes / NETWORK_BYTES_PER_MS };
  }

  /** A call that hangs has no error yet. undefined: none hangs. */
  #describeHang(): string | undefined {
    if (this.#call === null) return undefined;
    const { what, sinceMs, allowedMs } = this.#call;
    const waitedMs = this.#port.nowMs() - sinceMs;
    if (waitedMs < allowedMs) return undefined;
    // Incidents store each new text.
    const shownMs = waitedMs - (waitedMs % HANGS_AFTER_MS);
    return `${this.#port.self.name} has been waiting for over ${formatDuration(shownMs)} to ${what}.`;
  }

  /** Updates the archiving problem. Its condition stays the same until it ends, so that one outage raises one alert. */
  #judge({ archivers, progress, nowUnixMs }: ArchivingState): void {
    const { appliedUpTo, isAble } = this.#port.standing();
    const log = progress?.log ?? null;
    const allowedMs =
      ARCHIVE_INTERVAL_MS + (log !== null && appliedUpTo <= log.slot ? IDLE_ARCHIVE_INTERVAL_MS : ARCHIVE_INTERVAL_MS);
    const isInTime = log !== null && nowUnixMs - log.untilUnixMs < allowedMs;
    const failure = lastArchiverFailure(archivers);
    const hasFailed = failure !== null && failure.version >= (progress?.version ?? 0);
    const isStuck = progress !== null && nextSegmentStart(progress, archivers) === null;
    // The first backup may take long, and its problems are reported separately.
    const awaitsFirst = isStuck && log === null && !hasFailed;
    if (isInTime) this.#trouble = null;
    // Time without a quorum does not count as lateness, because nothing is written then.
    if (isInTime || awaitsFirst || !isAble) this.#lateSinceMs = this.#port.nowMs();
    const hang = isInTime || !isAble ? undefined : this.#describeHang();
    const isLate = this.#port.nowMs() - this.#lateSinceMs >= TROUBLE_AFTER_MS;
    if (!isLate && hang === undefined && !(hasFailed && this.#trouble !== null)) return;
    const isRecent = failure !== null && failure.atUnixMs > (log?.untilUnixMs ?? 0);
    const cause = hasFailed ? failure.text : (hang ?? (isRecent && !isStuck ? failure.text : undefined));
    const condition = this.#trouble?.condition ?? (cause === undefined ? 'backupOverdue' : 'backupFailed');
    this.#trouble = { condition, ...describeTrouble(cause, isStuck) };
  }
}

function describeTrouble(cause: string | undefined, isStuck: boolean): Omit<BackupProblem, 'condition'> {
  const gap = 'The archived log has a gap, because the nodes no longer have all the missing entries.';
  if (cause !== undefined)
    return {
      text: isStuck ? `${cause} ${gap}` : cause,
      nextStep: `Fix the cause. The nodes then ${isStuck ? 'take a backup and resume archiving' : 'archive the rest of the log'} automatically.`,
    };
  if (isStuck)
    return {
      text: gap,
      nextStep:
        'Archiving resumes with the next backup, which the nodes take automatically. To take it immediately, test the backups.',
    };
  return {
    text: `The archived log is more than ${formatDuration(TROUBLE_AFTER_MS)} behind.`,
    nextStep: 'Check that the connection to the backup destination is fast enough to keep up with client writes.',
  };
}
