/**
 * Verifies the recovery point. A node that reads back its own file has not shown that the file has left its host. So after
 * each backup and each archived segment, another node checks the whole chain at the destination. Every node also checks when
 * it starts, when the destination or the keys change, and on an operator's request. A new backup repairs a broken chain.
 */
import { parseBackupName } from '../../shared/contract/services/backups.ts';
import { compareLogPoints } from '../../shared/contract/services/histories.ts';
import type { LogPoint } from '../../shared/contract/services/archiving.ts';
import {
  bestVerifiedBackupRead,
  type BackupChain,
  type BackupVerificationFacts,
  type BackupVerificationProblem,
  type BackupVerificationReport,
  type BackupVerifierState,
} from '../../shared/contract/services/verification.ts';
import { compareFollowersFirst, type PeerGossipLinks, PeerStateGossip } from './peer-states.ts';
import { type BackupCheckResult, forkNoticeOf, backupVerificationProblemOf } from './verification-problems.ts';

/** The verifier's dependencies. */
export interface RecoveryVerifierDeps extends PeerGossipLinks<BackupVerifierState> {
  readonly self: { readonly memberSlot: number; readonly name: string };
  nowUnixMs(): number;
  leads(): boolean;
  isOnlyMember(): boolean;
  /** Never rejects. */
  check(order: { known: BackupChain | null; checksMount: boolean }): Promise<BackupCheckResult>;
  onFailure(text: string): void;
}

/** Without new files, the chain is checked this often. */
const CHECK_INTERVAL_MS = 600_000;
const RETRY = { firstMs: 5000, maxMs: 60_000 };
/** A problem counts as lasting after this time. A new backup usually repairs a chain sooner. */
const LASTING_AFTER_MS = 120_000;
/** If a new backup has not helped, the wait for the next backup starts at this value and doubles. */
const BACKUP_BACKOFF_MS = 120_000;

/** The time of the backup that must be replaced. undefined: the check has not identified the faulty file. */
function newestBackupUnixMs(result: BackupCheckResult, { kind }: BackupVerificationProblem): number | undefined {
  if ('backupAtUnixMs' in result) return result.backupAtUnixMs;
  return result.kind === 'intact' && kind !== 'broken'
    ? parseBackupName(result.chain.backup)?.createdAtUnixMs
    : undefined;
}

/** Each instance serves one destination and one set of keys. */
export class RecoveryVerifier {
  readonly target: string;
  readonly #port: RecoveryVerifierDeps;
  readonly #location: string;
  readonly #peers: PeerStateGossip<BackupVerifierState>;
  #facts: BackupVerificationFacts = {
    written: null,
    reading: null,
    ownDisk: { version: 0 },
    doubtedVersion: 0,
    requestedVersion: 0,
    backupWantedAfterUnixMs: 0,
  };
  #version = 0;
  #checkedVersion = 0;
  #isBusy = false;
  #failure: { problem: BackupVerificationProblem; sinceMs: number; retryAtMs: number } | null = null;
  /** The last intact chain that this node has read, so that a retry does not download it again. */
  #lastChain: BackupChain | null = null;
  /** The last check was inconclusive, and is repeated at this time. */
  #undecidedUntilMs: number | null = null;
  #repair = { attempts: 0, notBeforeMs: 0, afterUnixMs: 0 };

  constructor(port: RecoveryVerifierDeps, { location, keyId }: { location: string; keyId: string }) {
    this.target = `${keyId} ${location}`;
    this.#port = port;
    this.#location = location;
    this.#peers = new PeerStateGossip(port);
  }

  hear(from: number, state: BackupVerifierState): void {
    this.#peers.hear(from, state);
    if (state.target !== this.target) return;
    this.#version = Math.max(this.#version, state.checkedVersion);
    this.#learn(state.facts);
  }

  /** This node has sent a backup or a segment. */
  onWritten(point: LogPoint): void {
    this.#learn({ written: { point, by: this.#port.self.name, version: this.#nextVersion() } });
    this.#peers.tell(this.#state());
  }

  /** The destination may be gone, so the last verification stops counting until a node has repeated it. */
  onWriteFailed(): void {
    if (this.#facts.reading !== null) this.#learn({ doubtedVersion: this.#nextVersion() });
  }

  /** Call this every second, also while the last call is running. Never rejects. */
  async tick(): Promise<void> {
    this.#peers.tell(this.#state());
    const { written, reading, requestedVersion } = this.#facts;
    if (written === null || this.#isBusy || this.#peers.awaitsNewcomer) return;
    const retryAtMs = this.#undecidedUntilMs ?? this.#failure?.retryAtMs ?? Infinity;
    const isOwnDue = this.#checkedVersion <= requestedVersion || this.#port.nowMs() >= retryAtMs;
    const next = this.#nextInLine(written);
    // The other nodes wait for a first verification, so that only one node downloads the backup.
    const mayGoAhead = next === undefined || reading !== null;
    if (next !== this.#port.self.memberSlot && !(isOwnDue && mayGoAhead)) return;
    this.#isBusy = true;
    await this.#check(written, isOwnDue || this.#failure !== null);
    this.#isBusy = false;
    this.#peers.tell(this.#state());
  }

  /** Asks every node to check. The returned function gives their problems, or null until all have answered. */
  request(): () => BackupVerificationProblem[] | null {
    const version = this.#nextVersion();
    this.#learn({ requestedVersion: version, doubtedVersion: version });
    return () => {
      if (this.#peers.awaitsNewcomer) return null;
      const all = this.#verifiers();
      return all.every(({ checkedVersion }) => checkedVersion > version)
        ? all.flatMap(({ problem }) => problem ?? [])
        : null;
    };
  }

  /** A backup newer than this time is needed, because no backup up to it begins an intact chain. 0: none is needed. */
  get backupWantedAfterUnixMs(): number {
    return this.#facts.backupWantedAfterUnixMs;
  }

  /** Call this before `request`, which dismisses a fork's notice. The returned function gives the dismissed notice. */
  noticeToDismiss(): () => string | undefined {
    const testedAtUnixMs = this.#facts.requestedVersion;
    return () => {
      const chain = this.#facts.reading?.chain;
      return chain && forkNoticeOf(chain, { nowUnixMs: this.#port.nowUnixMs(), testedAtUnixMs })?.text;
    };
  }

  /** The furthest point that a node has sent. */
  get written(): LogPoint | undefined {
    return this.#facts.written?.point;
  }

  report(): BackupVerificationReport {
    const { reading, doubtedVersion, ownDisk, requestedVersion } = this.#facts;
    const times = { nowUnixMs: this.#port.nowUnixMs(), testedAtUnixMs: requestedVersion };
    const forkNotice = reading === null ? undefined : forkNoticeOf(reading.chain, times);
    const shared = { reading, doubtedVersion, ownDiskOf: ownDisk.of, forkNotice };
    if (this.#failure === null) return { ...shared, problem: null };
    const { problem, sinceMs } = this.#failure;
    // The first backup that replaces outdated files may take long, and the scheduler reports if it fails.
    const isExpected = problem.kind === 'outdated' && this.#repair.attempts <= 1;
    const isLasting = !isExpected && this.#port.nowMs() - sinceMs >= LASTING_AFTER_MS;
    return { ...shared, problem: { ...problem, isLasting } };
  }

  #state(): BackupVerifierState {
    const own = { checkedVersion: this.#checkedVersion, problem: this.#failure?.problem ?? null };
    const self = { name: this.#port.self.name, leads: this.#port.leads(), recordsChecksums: true } as const;
    return { target: this.target, facts: this.#facts, ...self, ...own };
  }

  #verifiers() {
    return [
      { ...this.#state(), ...this.#port.self },
      ...this.#peers.others.filter(({ target }) => target === this.target),
    ];
  }

  /** The member slot of the node that should check next. undefined: the last verification is current, or all nodes have tried. */
  #nextInLine(written: NonNullable<BackupVerificationFacts['written']>): number | undefined {
    const { reading, doubtedVersion } = this.#facts;
    const needed = Math.max(written.version, doubtedVersion, this.#port.nowUnixMs() - CHECK_INTERVAL_MS);
    if (reading?.isSecondHost && reading.version > needed) return undefined;
    const placeOf = ({ problem, name }: BackupVerifierState) => (name === written.by ? 2 : Number(problem !== null));
    const untried = this.#verifiers().filter(({ checkedVersion }) => checkedVersion < needed);
    return untried.sort((a, b) => placeOf(a) - placeOf(b) || compareFollowersFirst(a, b))[0]?.memberSlot;
  }

  async #check(written: NonNullable<BackupVerificationFacts['written']>, checksMount: boolean): Promise<void> {
    const port = this.#port;
    const { memberSlot, name } = port.self;
    // Invalidate a removed member's last verification, which would otherwise outrank this node's for ever.
    if (port.isOnlyMember() && this.#facts.reading?.isSecondHost) this.#learn({ doubtedVersion: this.#nextVersion() });
    const [version, atUnixMs] = [this.#nextVersion(), port.nowUnixMs()];
    const known =
      this.#failure === null && this.#undecidedUntilMs === null ? this.#facts.reading?.chain : this.#lastChain;
    const verifiedBackup = this.#facts.reading?.chain.backup;
    const result = await port.check({ known: known ?? null, checksMount });
    if (result.kind !== 'unreadable') {
      this.#lastChain = result.kind === 'intact' ? result.chain : null;
      if (result.isOnOwnDisk) this.#learn({ ownDisk: { of: memberSlot, version } });
      else if (checksMount && this.#facts.ownDisk.of === memberSlot) this.#learn({ ownDisk: { version } });
    }
    this.#checkedVersion = version;
    const isUndecided = result.kind === 'intact' && result.comparison === null;
    this.#undecidedUntilMs = isUndecided ? port.nowMs() + RETRY.firstMs : null;
    if (isUndecided) return;
    // Such a chain counts even if this node has forgotten the checksum at its end.
    const isTrusted = result.kind === 'intact' && result.isJoined && result.chain.backup === verifiedBackup;
    const problem = backupVerificationProblemOf(result, { name, written, isTrusted, location: this.#location });
    if (result.kind === 'intact' && (problem === null || problem.kind === 'ownDisk')) {
      const { chain } = result;
      this.#learn({ reading: { chain, by: name, isSecondHost: chain.lastWriter !== memberSlot, atUnixMs, version } });
    }
    if (problem === null) this.#failure = null;
    else this.#onProblem(problem);
    if (problem?.kind === 'broken' || problem?.kind === 'outdated' || problem?.kind === 'forked')
      this.#askForBackup(newestBackupUnixMs(result, problem) ?? written.point.untilUnixMs);
  }

  #onProblem(problem: BackupVerificationProblem): void {
    const nowMs = this.#port.nowMs();
    if (problem.kind !== this.#failure?.problem.kind) {
      this.#checkedVersion = this.#nextVersion();
      this.#learn({ doubtedVersion: this.#checkedVersion });
      this.#port.onFailure(problem.text);
    }
    const sinceMs = this.#failure?.sinceMs ?? nowMs;
    const maxMs = problem.kind === 'ownDisk' ? CHECK_INTERVAL_MS : RETRY.maxMs;
    this.#failure = { problem, sinceMs, retryAtMs: nowMs + Math.min(maxMs, Math.max(RETRY.firstMs, nowMs - sinceMs)) };
  }

  #askForBackup(afterUnixMs: number): void {
    const nowMs = this.#port.nowMs();
    if (nowMs < this.#repair.notBeforeMs || afterUnixMs <= this.#repair.afterUnixMs) return;
    const attempts = nowMs - this.#repair.notBeforeMs > CHECK_INTERVAL_MS ? 0 : this.#repair.attempts;
    this.#repair = { attempts: attempts + 1, notBeforeMs: nowMs + BACKUP_BACKOFF_MS * 2 ** attempts, afterUnixMs };
    this.#learn({ backupWantedAfterUnixMs: afterUnixMs });
  }

  #learn(news: Partial<BackupVerificationFacts>): void {
    const [own, other] = [this.#facts, { ...this.#facts, ...news }];
    const [written = null] = [own.written, other.written]
      .filter((one) => one !== null)
      .sort((a, b) => compareLogPoints(b.point, a.point) || b.version - a.version);
    this.#facts = {
      written,
      reading: bestVerifiedBackupRead([own, other]),
      ownDisk: other.ownDisk.version > own.ownDisk.version ? other.ownDisk : own.ownDisk,
      doubtedVersion: Math.max(own.doubtedVersion, other.doubtedVersion),
      requestedVersion: Math.max(own.requestedVersion, other.requestedVersion),
      backupWantedAfterUnixMs: Math.max(own.backupWantedAfterUnixMs, other.backupWantedAfterUnixMs),
    };
    this.#version = Math.max(this.#version, other.doubtedVersion, written?.version ?? 0, other.reading?.version ?? 0);
  }

  #nextVersion(): number {
    this.#version = Math.max(this.#version + 1, this.#port.nowUnixMs());
    return this.#version;
  }
}
