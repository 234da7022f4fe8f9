/** Connects the backup scheduler, the archiver and the verifier to a running node's disk, state, peers and duties. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import type { Logger } from 'pino';
import type { TlsPems } from '../../server/net/current-tls.ts';
import { peerNodeIds } from '../../server/peer/identity.ts';
import type { DutiesFileMonitor } from '../../server/startup/duties-monitor.ts';
import { VERSION } from '../../shared/basics/version.ts';
import type { AdminParams, AdminResult } from '../../shared/contract/calls/admin.ts';
import { generationIdOf } from '../../shared/contract/cluster/generation.ts';
import type { MemberAddress, NodeConfig } from '../../shared/contract/cluster/node-config.ts';
import type { ArchiverState } from '../../shared/contract/services/archiving.ts';
import {
  archiveExtentSchema,
  type DestinationWithLogin,
  destinationWithLogin,
  missingBackupSettingOf,
} from '../../shared/contract/services/backup-jobs.ts';
import {
  type BackupDestination,
  type BackupMetadata,
  type BackupProblem,
  type BackupReport,
  backupMetadataSchema,
  backupName,
  backupProblemIn,
  DEFAULT_BACKUP_RETENTION,
  formatBackupDestination,
  summarizeBackupSettings,
} from '../../shared/contract/services/backups.ts';
import type { ClusterDefinition } from '../../shared/contract/services/definition.ts';
import type { DutiesFile } from '../../shared/contract/services/duties.ts';
import { beginsHistory } from '../../shared/contract/services/histories.ts';
import type { BackupVerifierState } from '../../shared/contract/services/verification.ts';
import type { ServiceMonitor } from '../standby/service-monitor.ts';
import {
  type ArchiveHistoryDeps,
  type ArchiveSearch,
  assignBackupHistories,
  logPointOfBackup,
  strictArchiveSearch,
  withLogPointChecksums,
} from './archive-history.ts';
import type { LogArchiver } from './archiver.ts';
import { fetchBackupInventory, serveBackupRequest } from './exchange.ts';
import type { BackupSource, HeldSeed } from './held-seed.ts';
import { backupJobTimeoutMs, DISK_BYTES_PER_MS, MAX_BACKUP_JOB_MS, NETWORK_BYTES_PER_MS } from './job-limits.ts';
import { LocalBackups } from './local-backups.ts';
import type { BackupPolicy } from './needs.ts';
import { type ArchiverLogSource, createArchiver, prepareFinalSegment } from './node-archiving.ts';
import { NodeBackupVerification } from './node-verification.ts';
import { spawnBackupJob } from './run-job.ts';
import { BackupScheduler, type BackupSchedulerDeps } from './scheduler.ts';
import { MAX_SEGMENT_PRUNING_MS } from './segment-jobs.ts';
import { sendToBackupDestination } from './sender.ts';
import { removeBackup, writeBackupMetadata } from './store.ts';
import { describeHistoryFork } from './verification-problems.ts';

export interface DefinitionSource {
  readonly read: () => ClusterDefinition | undefined;
  /** Reports when the definition last changed: at once, and after each change. */
  readonly follow: (listener: (changedAtUnixMs: number) => void) => void;
}

export interface NodeBackupsDeps {
  readonly loaded: {
    readonly config: Pick<NodeConfig, 'clusterId' | 'clusterName' | 'generation'>;
    readonly self: MemberAddress;
    readonly dataDir: string;
    readonly dutiesPath: string;
    readonly peerTls: TlsPems;
  };
  readonly everyMs: number;
  readonly definition: DefinitionSource;
  readonly duties: Pick<DutiesFileMonitor, 'follow' | 'loaded' | 'areUnknown'>;
  /** A standby writes to the destination only with the settings that its source has. null: the cluster is no standby. */
  readonly sourceService: () => Pick<ServiceMonitor, 'isConfirmed' | 'confirm'> | null;
  /**
   * A frozen cluster does not learn its successor's settings, so it writes to the destination only when a console asks.
   * `promoting`: a standby has frozen it for a promotion, and has the same settings at that moment. null: not frozen.
   */
  readonly freeze: () => 'promoting' | 'replaced' | null;
  /** The node has just started, and may be about to be frozen. */
  readonly awaitsStandby: () => boolean;
  /** The restore or recovery that began this generation can still be abandoned, so its data must not become a backup. */
  readonly awaitsCommit: () => boolean;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly standing: BackupSchedulerDeps['standing'];
  /** The other members that this node is connected to. */
  readonly peers: () => readonly MemberAddress[];
  readonly tell: (to: number, state: BackupVerifierState) => void;
  readonly stateBytes: () => number;
  /** Covers every write that was acknowledged before the call. A chunk is valid until the next is requested. */
  readonly snapshot: () => Promise<BackupSource>;
  /** null: the node has not started from a seed. */
  readonly seed: Pick<HeldSeed, 'take' | 'release'> | null;
  readonly history: Omit<ArchiveHistoryDeps, 'find'>;
  /** null: the log is not archived. */
  readonly log: ArchiverLogSource | null;
}

export class NodeBackups {
  readonly #deps: NodeBackupsDeps;
  readonly #own: LocalBackups;
  readonly #history: ArchiveHistoryDeps;
  readonly #keeper: BackupScheduler;
  readonly #archiver: LogArchiver | null;
  readonly #verification: NodeBackupVerification;
  #isOpen = false;
  #wasPaused = false;
  /** At the last tick, the cluster had a quorum and was not frozen. */
  #wasOpen = false;
  #requestedBackups = 0;
  readonly #closed = new AbortController();
  #dutiesChanged = new AbortController();
  #wantedAfterUnixMs: number | null = null;
  #redefinedAtUnixMs = 0;
  /** The time of the newest backup when the destination or the keys last changed. */
  #replacedUnixMs = 0;
  #duties: DutiesFile | null = null;
  #pruning: BackupReport['pruning'];
  #test: { readonly testId: string; readonly ended: Promise<AdminResult<'testBackup'>> } | null = null;
  #copying: { readonly name: string; readonly ended: Promise<AdminResult<'copyBackup'>> } | null = null;

  constructor(deps: NodeBackupsDeps) {
    const { loaded, logger } = deps;
    const standing = () => this.#standing();
    this.#deps = deps;
    this.#own = new LocalBackups(loaded.dataDir, loaded.config.clusterId, deps.stateBytes);
    this.#history = {
      ...deps.history,
      log: () =>
        withLogPointChecksums(deps.history.log(), [this.#verification.verifier?.written, this.#archiver?.archivedUpTo]),
      find: strictArchiveSearch((search) => this.#find(search)),
    };
    const warn = (text: string) => this.#closed.signal.aborted || logger.warn(text);
    const port: BackupSchedulerDeps = {
      self: loaded.self,
      nowUnixMs: () => Date.now(),
      nowMs: () => performance.now(),
      policy: () => ({ ...this.#policy(), ...(this.#sendsNoBackups && { store: undefined }) }),
      standing,
      askOthers: async (lastAtUnixMs) => {
        const voters = deps.peers().filter(({ memberSlot }) => standing().voters.includes(memberSlot));
        const answers = await Promise.all(
          voters.map((peer) => fetchBackupInventory(peer, loaded.peerTls, lastAtUnixMs)),
        );
        return answers.filter((one) => one !== null);
      },
      held: () => this.#own.held(),
      room: async () => ({ spareBytes: (await this.#own.disk()).spareBytes, stateBytes: deps.stateBytes() }),
      take: (policy, isFirst) => this.#take(policy, isFirst),
      copy: (note, from) => this.#copy(note, from),
      send: (notes, policy) => this.#send(notes, policy),
      remove: async ({ name }, why) => {
        await removeBackup(this.#own.store, name);
        if (why === 'room') logger.warn({ backup: name }, 'deleted a backup early, because the disk is short of space');
      },
      onFailure: (text) => {
        warn(text);
        this.#verification.verifier?.onWriteFailed();
      },
    };
    this.#keeper = new BackupScheduler(port, deps.everyMs);
    this.#archiver = deps.log && this.#archiverOn(deps.log, (text) => port.onFailure(text));
    this.#verification = this.#verificationOn(warn);
    deps.duties.follow((file) => {
      const hasChanged = this.#verification.follow(file?.duties.backups);
      // The first duties that a node reads after its start do not count as a change.
      const isStarting = this.#duties === null && this.#keeper.report().lookedAtUnixMs === 0;
      if (hasChanged && !isStarting && file?.duties.backups?.store)
        this.#replacedUnixMs = this.#keeper.report().lastAtUnixMs ?? 0;
      this.#dutiesChanged.abort();
      this.#dutiesChanged = new AbortController();
      this.#duties = file;
      this.#pruning = undefined;
      this.#keeper.hurry();
    });
    deps.definition.follow((changedAtUnixMs) => {
      this.#redefinedAtUnixMs = changedAtUnixMs;
      this.#keeper.wake();
    });
    void this.#open();
  }

  report(): BackupReport {
    const handling = summarizeBackupSettings(this.#duties?.duties.backups);
    const revision = this.#duties?.duties.revision ?? 0;
    const [atUnixMs, note] = [this.#keeper.sentUnixMs(revision), this.#keeper.sentNote(revision)];
    const isOwn = note?.generationId === generationIdOf(this.#deps.loaded.config);
    return {
      ...this.#keeper.report(),
      everyMs: this.#deps.everyMs,
      handling,
      ...(this.#pruning && { pruning: this.#pruning }),
      ...(atUnixMs > 0 && { sent: { atUnixMs, ...(isOwn && { revision: note.revision }) } }),
      ...(this.#archiver && handling.location !== null && { log: this.#archiver.report() }),
      verification: this.#verification.verifier?.report(),
    };
  }

  /** What is wrong with backups or log archiving, as far as this node knows. */
  get problem(): BackupProblem | null {
    return backupProblemIn([{ ...this.#keeper.report(), log: this.#archiver?.report() }]);
  }

  get deletableBytes(): number {
    return this.#keeper.deletableBytes;
  }

  hear(from: number, call: { shipping: ArchiverState } | { verification: BackupVerifierState }): void {
    if ('shipping' in call) this.#archiver?.hear(from, call.shipping);
    else this.#verification.verifier?.hear(from, call.verification);
  }

  /** See `prepareFinalSegment`. The returned function never rejects. null: the log is not archived. */
  prepareStop(): (() => Promise<void>) | null {
    const { log, logger } = this.#deps;
    if (log === null || this.#archiver === null || this.#duties?.duties.backups?.store === undefined) return null;
    if (this.#isPaused && !this.#isJustFrozen) return null;
    const sendTail = prepareFinalSegment(log, this.#archiver);
    return () =>
      sendTail().catch(({ message }: Error) => logger.warn(`could not archive the end of the log: ${message}`));
  }

  /** On a full disk, old backups are deleted to make room for the log. */
  onDiskFull(): void {
    this.#keeper.hurry();
  }

  /** A node of this cluster has connected for backups. */
  serve(socket: TLSSocket): void {
    const claimed = peerNodeIds(socket);
    if (!this.#deps.peers().some(({ nodeId }) => claimed.includes(nodeId))) socket.destroy();
    else
      void serveBackupRequest(socket, {
        folder: this.#own.store.location,
        holding: (last) => this.#keeper.answer(last),
      });
  }

  test({ testId, timeoutMs }: AdminParams<'testBackup'>): Promise<AdminResult<'testBackup'>> {
    if (this.#test?.testId !== testId) {
      const ended = this.#takeAndVerify().catch(
        (error: Error) => ({ state: 'failed', reason: error.message, lack: missingBackupSettingOf(error) }) as const,
      );
      this.#test = { testId, ended };
    }
    return Promise.race([this.#test.ended, sleep(timeoutMs, { state: 'running' } as const, { ref: false })]);
  }

  async copy({ name, timeoutMs }: AdminParams<'copyBackup'>): Promise<AdminResult<'copyBackup'>> {
    if (this.#copying?.name !== name) {
      const ended = this.#keeper.copyNow(name).then(
        () => ({ state: 'copied' }) as const,
        ({ message }: Error) => ({ state: 'failed', reason: message }) as const,
      );
      this.#copying = { name, ended };
    }
    const running = sleep(timeoutMs, { state: 'running' } as const, { ref: false });
    const answer = await Promise.race([this.#copying.ended, running]);
    if (answer.state !== 'running') this.#copying = null;
    return answer;
  }

  close(): void {
    this.#closed.abort();
  }

  async #takeAndVerify(): Promise<AdminResult<'testBackup'>> {
    const { store, revision } = this.#policy();
    if (store !== undefined) await this.#deps.sourceService()?.confirm(revision);
    this.#requestedBackups++;
    const note = await this.#keeper.takeNow().finally(() => this.#requestedBackups--);
    const { problems, verifiedBy, notice } = await this.#verification.test();
    const failed = problems.find(({ kind }) => kind !== 'ownDisk');
    if (failed) return { state: 'failed', reason: failed.text, nextStep: failed.nextStep };
    const isOnOwnDisk = this.report().ownDiskOf !== undefined;
    const [local] = isOnOwnDisk ? [] : problems;
    const warning =
      [notice, local ? `${local.text} ${local.nextStep}` : this.#pruning?.warning].filter(Boolean).join(' ') ||
      undefined;
    return { state: 'taken', note, isOnOwnDisk, warning, ...(problems.length === 0 && { verifiedBy }) };
  }

  async #open(): Promise<void> {
    // The first poll meets the same error, and reports it.
    await this.#keeper.open().catch(() => undefined);
    await this.#deps.duties.loaded;
    this.#isOpen = true;
  }

  /** Starts the jobs that are due. */
  schedule(): void {
    if (!this.#isOpen || this.#closed.signal.aborted) return;
    if (this.#duties?.duties.backups?.store === undefined) this.#deps.seed?.release();
    if (this.#isJustFrozen && this.#deps.standing().leads) void this.prepareStop()?.();
    this.#wasOpen = this.#deps.freeze() === null && this.#deps.log?.standing().isAble === true;
    void this.#archiver?.tick();
    const { verifier } = this.#verification;
    if (!this.#isUnconfirmed) this.#verification.tick();
    if (this.#wasPaused && !this.#isPaused) this.#keeper.hurry();
    this.#wasPaused = this.#isPaused;
    // With a destination, even a new cluster takes its first backup at once.
    const wanted =
      verifier && this.#standing().hasQuorum
        ? Math.max(this.#replacedUnixMs, verifier.backupWantedAfterUnixMs, this.#archiver?.backupWantedAfter ?? 0)
        : null;
    if (wanted !== null && wanted !== this.#wantedAfterUnixMs) this.#keeper.wake();
    this.#wantedAfterUnixMs = wanted;
    void this.#keeper.tick();
  }

  /** Like a cluster without a quorum, an uncommitted generation takes no backup. */
  #standing(): ReturnType<NodeBackupsDeps['standing']> {
    const standing = this.#deps.standing();
    return { ...standing, hasQuorum: standing.hasQuorum && !this.#deps.awaitsCommit() };
  }

  /** The conditions of a standby or a frozen cluster say why, so a pause is no backup problem. */
  get #isPaused(): boolean {
    return this.#isUnconfirmed || this.#deps.freeze() !== null || this.#deps.awaitsStandby();
  }

  get #isUnconfirmed(): boolean {
    return this.#deps.sourceService()?.isConfirmed === false;
  }

  get #sendsNoBackups(): boolean {
    return this.#requestedBackups > 0 ? this.#isUnconfirmed : this.#isPaused;
  }

  /** The last moment at which the end of the log may be archived. */
  get #isJustFrozen(): boolean {
    return this.#wasOpen && this.#deps.freeze() === 'promoting';
  }

  #archiverOn(log: ArchiverLogSource, onFailure: (text: string) => void): LogArchiver {
    const { loaded, peers, stateBytes } = this.#deps;
    return createArchiver({
      ...log,
      standing: () => ({ ...log.standing(), ...(this.#isPaused && { isAble: false }) }),
      history: this.#history,
      self: loaded.self,
      onFailure,
      peers: () => peers().map(({ memberSlot }) => memberSlot),
      duties: () => {
        const { revision = 0, backups: { store } = {} } = this.#duties?.duties ?? {};
        return this.#deps.duties.areUnknown
          ? null
          : { revision, location: store ? formatBackupDestination(store) : null };
      },
      sentUnixMs: () => this.#keeper.sentUnixMs(this.#duties?.duties.revision ?? 0),
      spareBytes: async () => (await this.#own.disk()).spareBytes - stateBytes(),
      prepare: async (bytes) => {
        const [store, { recipients = [], revision }] = [this.#destination(), this.#policy()];
        const { verifier } = this.#verification;
        const { timeoutMs, signal: closed } = this.#limits(bytes / NETWORK_BYTES_PER_MS);
        const signal = AbortSignal.any([closed, this.#dutiesChanged.signal]);
        await this.#deps.sourceService()?.confirm(revision);
        return {
          job: { store, recipients, ...(await this.#own.prepared()) },
          limits: { timeoutMs, signal },
          onWritten: (point) => verifier?.onWritten(point),
        };
      },
    });
  }

  #verificationOn(onFailure: (text: string) => void): NodeBackupVerification {
    const { loaded, peers, standing, tell } = this.#deps;
    return new NodeBackupVerification({
      self: loaded.self,
      history: this.#history,
      tell,
      onFailure,
      leads: () => standing().leads,
      isOnlyMember: () => standing().voters.length === 1 && peers().length === 0,
      peers: () => peers().map(({ memberSlot }) => memberSlot),
      prepare: () => {
        const job = { folder: loaded.dataDir, store: this.#destination(), generationId: this.#history.generationId };
        // The size of the archived log is unknown, and the job ends itself if nothing moves.
        return { job, limits: this.#limits(MAX_BACKUP_JOB_MS) };
      },
    });
  }

  #policy(): BackupPolicy {
    const { loaded, everyMs, duties } = this.#deps;
    // Without its duties, a node would leave backups unencrypted, or delete backups that must be kept.
    if (duties.areUnknown)
      throw new Error(`${loaded.dutiesPath} cannot be used; applying the cluster's plan writes it again`);
    const { revision = 0, backups } = this.#duties?.duties ?? {};
    // The destination needs the new definition, or a restore would undo a revocation.
    const redefinedAtUnixMs = backups?.store && this.#redefinedAtUnixMs <= Date.now() ? this.#redefinedAtUnixMs : 0;
    return {
      everyMs,
      revision,
      generationId: generationIdOf(loaded.config),
      ...backups,
      wantedAfterUnixMs: Math.max(this.#wantedAfterUnixMs ?? 0, redefinedAtUnixMs) || null,
    };
  }

  async #take({ recipients = [], revision }: BackupPolicy, isFirst: boolean): Promise<BackupMetadata> {
    const { loaded, logger, seed } = this.#deps;
    const { clusterId, clusterName } = loaded.config;
    const own = await this.#own.prepared();
    const definition = this.#deps.definition.read();
    const brokenUnixMs = this.#verification.verifier?.backupWantedAfterUnixMs ?? 0;
    const isRepair = brokenUnixMs > 0 && brokenUnixMs >= this.#keeper.sentUnixMs(revision);
    const held = isFirst ? seed?.take() : null;
    seed?.release();
    const createdAtUnixMs = Math.min(Date.now(), held?.untilUnixMs ?? Infinity);
    const named = { clusterId, clusterName, createdAtUnixMs, isEncrypted: recipients.length > 0 };
    const source = held?.source ?? (await this.#deps.snapshot());
    try {
      const place = { revision: source.revision, slot: source.slot, generationId: generationIdOf(loaded.config) };
      const about = { ...named, ...place, name: backupName(named), nodeName: loaded.self.name };
      const printed = await spawnBackupJob(
        { kind: 'take', ...own, about, nodeVersion: VERSION, slot: source.slot, recipients, definition },
        { input: source.bytes, ...this.#limits(this.#deps.stateBytes() / DISK_BYTES_PER_MS) },
      );
      const note = {
        ...backupMetadataSchema.parse(JSON.parse(printed)),
        checksum: source.checksum,
        revocations: definition?.revoked.length || undefined,
        ...(isRepair && { isRepair }),
      };
      await writeBackupMetadata(this.#own.store, note);
      logger.info({ backup: note.name, revision: note.revision, bytes: note.fileBytes }, 'took a backup');
      return note;
    } finally {
      source.close();
    }
  }

  async #copy(note: BackupMetadata, from: number): Promise<void> {
    const peer = this.#deps.peers().find(({ memberSlot }) => memberSlot === from);
    if (peer === undefined) throw new Error('the member that has it is no longer connected');
    const { ca, cert, key } = this.#deps.loaded.peerTls;
    const job = { kind: 'copy', ...(await this.#own.prepared()), note, peer, tls: { ca, cert, key } } as const;
    await spawnBackupJob(job, this.#limits(note.fileBytes / NETWORK_BYTES_PER_MS));
  }

  async #send(
    notes: readonly BackupMetadata[],
    { store, revision, keep = DEFAULT_BACKUP_RETENTION }: BackupPolicy,
  ): ReturnType<BackupSchedulerDeps['send']> {
    if (store === undefined) return { isOnOwnDisk: false };
    const reached = this.#reached(store);
    const { clusterId } = this.#deps.loaded.config;
    const placed = await assignBackupHistories(this.#history, notes);
    const signed = placed.map((note) => ({ ...note, sentBy: this.#deps.loaded.self.memberSlot }));
    await this.#deps.sourceService()?.confirm(revision);
    const sent = await sendToBackupDestination(
      { kind: 'send', ...(await this.#own.prepared()), clusterId, notes: signed, store: reached, keep },
      this.#limits(
        notes.reduce((sum, { fileBytes }) => sum + fileBytes, 0) / NETWORK_BYTES_PER_MS + 2 * MAX_SEGMENT_PRUNING_MS,
      ),
    );
    this.#notePruning(sent.printed);
    const [newest] = [...placed, ...notes];
    if (newest?.fork && beginsHistory(newest)) this.#deps.logger.warn(describeHistoryFork(newest.fork));
    if (newest !== undefined && revision === this.#duties?.duties.revision)
      this.#verification.verifier?.onWritten(logPointOfBackup(newest));
    return sent;
  }

  async #find(search: ArchiveSearch): ReturnType<ArchiveHistoryDeps['find']> {
    const job = { kind: 'findEnds', store: this.#destination(), generationId: this.#history.generationId } as const;
    const signal = AbortSignal.any([this.#closed.signal, this.#dutiesChanged.signal]);
    const { printed } = await sendToBackupDestination({ ...job, ...search }, { ...this.#limits(0), signal });
    return archiveExtentSchema.parse(JSON.parse(printed));
  }

  #destination(): DestinationWithLogin {
    const { store } = this.#policy();
    if (store === undefined) throw new Error('the backup destination is no longer configured');
    return this.#reached(store);
  }

  #reached(store: BackupDestination): DestinationWithLogin {
    const reached = destinationWithLogin(store, this.#duties);
    if (reached.kind === 's3' && reached.secretKey === '')
      throw new Error(`the secret key for ${reached.url} is not set`);
    return reached;
  }

  /** `reason` is empty if all went well. */
  #notePruning(reason: string): void {
    const warning = `The backup destination could not be pruned: ${reason}. Allow the nodes to delete files there, or configure the destination to expire old backups.`;
    if (reason !== '' && this.#pruning?.warning === undefined) this.#deps.logger.warn(warning);
    this.#pruning = { atUnixMs: Date.now(), ...(reason !== '' && { warning }) };
  }

  #limits(transferMs: number) {
    return { timeoutMs: backupJobTimeoutMs(transferMs), signal: this.#closed.signal };
  }
}
