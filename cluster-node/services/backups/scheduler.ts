/**
 * Schedules a cluster's backups. There is no coordinator: each node fetches its peers' inventories and computes the
 * tasks. The preferred node acts at once, and each other node after a longer wait, if no node has taken up the task. So
 * a node that is down or fails only delays a backup, and a partition may cause an extra backup.
 */
import {
  type BackupMetadata,
  type BackupFindings,
  type BackupProblem,
  DEFAULT_BACKUP_RETENTION,
} from '../../shared/contract/services/backups.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';
import { formatBytes, formatDuration, roundDuration } from '../../shared/contract/common/wording.ts';
import {
  type BackupInventory,
  hasBackup,
  matchesBackupPolicy,
  type DueBackupTask,
  dueBackupTasks,
  nextDueUnixMs,
  type BackupPolicy,
  type BackupSurvey,
  type BackupTask,
  backupTasks,
} from './needs.ts';
import { expiredBackups, backupsNewestFirst } from './retention.ts';

/** The scheduler's dependencies. Calls reject with a reason for the operator. */
export interface BackupSchedulerDeps {
  readonly self: { readonly memberSlot: number; readonly name: string };
  nowUnixMs(): number;
  /** Monotonic. */
  nowMs(): number;
  /** Throws while the settings cannot be read. */
  policy(): BackupPolicy;
  standing(): { readonly leads: boolean; readonly hasQuorum: boolean; readonly voters: readonly number[] };
  /** Fetches the inventories of the other voters, and sends them the time of the newest known backup. */
  askOthers(lastAtUnixMs: number | null): Promise<BackupInventory[]>;
  held(): Promise<BackupMetadata[]>;
  /** `spareBytes`: free beyond what the log needs; may be negative. `stateBytes`: about the size of a new backup. */
  room(): Promise<{ readonly spareBytes: number; readonly stateBytes: number }>;
  /** `isFirst`: no node has a backup of this generation, and nobody waits for one with the latest writes. */
  take(policy: BackupPolicy, isFirst: boolean): Promise<BackupMetadata>;
  copy(backup: BackupMetadata, fromMember: number): Promise<void>;
  send(backups: readonly BackupMetadata[], policy: BackupPolicy): Promise<{ readonly isOnOwnDisk: boolean }>;
  remove(backup: BackupMetadata, why: 'expired' | 'room'): Promise<void>;
  onFailure(text: string): void;
}

/** A new cluster has nothing to lose yet, and many live for minutes only. */
const FIRST_AFTER_MS = 900_000;
const POLLS_AT_REST = 10;
const NEXT_STEP = 'Fix the cause. The nodes retry automatically. To retry immediately, test the backups.';

const failedTo: Readonly<Record<BackupTask, string>> = {
  take: 'could not take a backup',
  send: 'could not send the last backup to the destination',
  copy: 'could not keep a second copy of the last backup',
  spread: 'could not keep a second copy of an older backup',
};

const clamp = (value: number, least: number, most: number) => Math.min(most, Math.max(least, value));

export class BackupScheduler {
  readonly #port: BackupSchedulerDeps;
  readonly #everyMs: number;
  readonly #pollMs: number;
  readonly #startedAtMs: number;
  /** When this node first saw that each task was needed. */
  readonly #neededSinceMs = new Map<BackupTask, number>();
  readonly #failures = new Map<BackupTask, { readonly text: string; readonly retryAtMs: number }>();
  /** Tasks at which every eligible node has failed. */
  readonly #troubles = new Map<BackupTask, string>();
  #backups: BackupMetadata[] = [];
  /** The backups of all nodes, at the last survey. */
  #ofAll: BackupMetadata[] = [];
  #sent = { revision: 0, unixMs: 0 };
  #ownDiskOf: number | undefined;
  #doing: BackupTask | null = null;
  #lastAtUnixMs: number | null = null;
  #checked = { lookedAtUnixMs: 0, isSettled: false };
  #pollAtMs: number;
  #attempts = 0;
  #work: Promise<unknown> | null = null;

  constructor(port: BackupSchedulerDeps, everyMs: number) {
    this.#port = port;
    this.#everyMs = everyMs;
    this.#pollMs = clamp(everyMs / 30, 2000, 20_000);
    this.#startedAtMs = port.nowMs();
    this.#pollAtMs = this.#startedAtMs + Math.min(everyMs, FIRST_AFTER_MS);
  }

  async open(): Promise<void> {
    this.#backups = await this.#port.held();
    this.#lastAtUnixMs = backupsNewestFirst(this.#backups, this.#port.nowUnixMs())[0]?.createdAtUnixMs ?? null;
    if (this.#backups.length > 0) this.#pollAtMs = this.#startedAtMs + this.#pollMs;
  }

  /** Call this every second. Never rejects. */
  async tick(): Promise<void> {
    if (this.#work !== null || this.#port.nowMs() < this.#pollAtMs) return;
    this.#pollAtMs = Number.POSITIVE_INFINITY;
    const restMs = await this.#alone(() => this.#poll()).catch((error: Error) => {
      const text = `${this.#port.self.name} cannot manage backups: ${error.message}.`;
      if (this.#troubles.get('take') !== text) this.#port.onFailure(text);
      this.#troubles.set('take', text);
      this.#checked = { lookedAtUnixMs: this.#port.nowUnixMs(), isSettled: false };
      return this.#pollMs;
    });
    this.#pollAtMs = Math.min(this.#pollAtMs, this.#port.nowMs() + restMs);
  }

  /** Polls at the next tick, for example because the settings have changed or the disk is full. */
  hurry(): void {
    if (this.#lastAtUnixMs !== null) this.#pollAtMs = 0;
  }

  /** Like `hurry`, but also polls while a new cluster is still waiting for its first backup. */
  wake(): void {
    this.#pollAtMs = 0;
  }

  /** The time of the newest backup known to be at the destination of this duties revision. 0: there is none. */
  sentUnixMs(revision: number): number {
    return this.#sent.revision === revision ? this.#sent.unixMs : 0;
  }

  /** The metadata of the backup that `sentUnixMs` refers to, if a reachable node has it. */
  sentNote(revision: number): BackupMetadata | undefined {
    const sentUnixMs = this.sentUnixMs(revision);
    return [...this.#backups, ...this.#ofAll].find(({ createdAtUnixMs }) => createdAtUnixMs === sentUnixMs);
  }

  /** Answers a member whose newest known backup dates from `lastAtUnixMs`. */
  answer(lastAtUnixMs: number | null): BackupInventory {
    const isResting = this.#pollAtMs > this.#port.nowMs() + this.#pollMs;
    const isNews = lastAtUnixMs === null ? this.#lastAtUnixMs === null : lastAtUnixMs > (this.#lastAtUnixMs ?? 0);
    if (isNews && isResting && (lastAtUnixMs !== null || this.#work === null)) this.#pollAtMs = 0;
    return this.#holding();
  }

  report(): BackupFindings {
    const [text] = this.#troubles.values();
    const failed = text === undefined ? null : ({ condition: 'backupFailed', text, nextStep: NEXT_STEP } as const);
    return {
      ...this.#checked,
      ownDiskOf: this.#ownDiskOf,
      lastAtUnixMs: this.#lastAtUnixMs,
      trouble: failed ?? this.#overdue(),
    };
  }

  /** Size of the backups that this node deletes when its disk is short of space. */
  get deletableBytes(): number {
    return this.#older().reduce((sum, { fileBytes }) => sum + fileBytes, 0);
  }

  /** Takes a backup now, due or not, and sends it to the destination. Rejects with the reason. */
  async takeNow(): Promise<BackupMetadata> {
    while (this.#work !== null) await this.#work.catch(() => undefined);
    return this.#alone(async () => {
      const policy = this.#port.policy();
      this.#backups = await this.#port.held();
      this.#pollAtMs = 0;
      const note = await this.#attempt('take', () => this.#take(policy, false));
      if (policy.store !== undefined) await this.#attempt('send', () => this.#send(policy));
      return note;
    });
  }

  /** Copies a backup from a voter that has it. Rejects with the reason. */
  async copyNow(name: string): Promise<void> {
    while (this.#work !== null) await this.#work.catch(() => undefined);
    return this.#alone(async () => {
      this.#backups = await this.#port.held();
      if (this.#backups.some((one) => one.name === name)) return;
      const holdings = await this.#port.askOthers(this.#lastAtUnixMs);
      const backup = holdings.flatMap(({ backups }) => backups).find((one) => one.name === name);
      const from = backup && holdings.find((one) => hasBackup(one, backup));
      if (backup === undefined || from === undefined) throw new Error('no connected voter has the backup');
      await this.#needRoom(backup.fileBytes, { mayDelete: false });
      await this.#port.copy(backup, from.memberSlot);
      this.#backups.push(backup);
      this.wake();
    });
  }

  #alone<T>(work: () => Promise<T>): Promise<T> {
    const running = work().finally(() => (this.#work = null));
    this.#work = running;
    return running;
  }

  /** Returns the time until the next poll. */
  async #poll(): Promise<number> {
    const port = this.#port;
    this.#backups = await port.held();
    await this.#makeRoom(0);
    const policy = port.policy();
    // New settings may have fixed the cause, and the archived log cannot begin without a backup.
    if (policy.revision !== this.#sent.revision)
      for (const [task, { text }] of this.#failures) this.#failures.set(task, { text, retryAtMs: 0 });
    let survey = await this.#survey(policy);
    if (survey.holdings.some(({ revision }) => revision > policy.revision)) return this.#pollMs;
    for (const task of backupTasks) {
      const need = dueBackupTasks(survey, policy)[task];
      if (need === undefined || !this.#isDueHere(task, need, survey)) continue;
      await this.#attempt(task, () => this.#do(task, { need, survey, policy })).catch(() => undefined);
      survey = await this.#survey(policy);
    }
    // Delete backups only if a majority has answered: a minority may have missed a change to a longer retention.
    const hasMajority = isMajority(survey.holdings.length, survey.voters);
    const all = hasMajority ? survey.holdings.flatMap(({ backups }) => backups) : [];
    const expired = expiredBackups(all, policy.keep ?? DEFAULT_BACKUP_RETENTION, survey.nowUnixMs);
    for (const backup of this.#backups.filter(({ name }) => expired.has(name))) await this.#remove(backup, 'expired');
    if (this.#neededSinceMs.size > 0) return this.#pollMs;
    const nowUnixMs = port.nowUnixMs();
    return Math.min(POLLS_AT_REST * this.#pollMs, nextDueUnixMs(survey.nowUnixMs, this.#everyMs) - nowUnixMs);
  }

  async #survey(policy: BackupPolicy): Promise<BackupSurvey> {
    const port = this.#port;
    const holdings = [...(await port.askOthers(this.#lastAtUnixMs)), this.#holding()];
    const { voters, hasQuorum } = port.standing();
    const survey = { holdings, voters: voters.length, nowUnixMs: port.nowUnixMs() };
    this.#ofAll = holdings.flatMap(({ backups }) => backups);
    const known = [...this.#ofAll, { name: '', createdAtUnixMs: this.#lastAtUnixMs ?? 0 }];
    // While a voter is unreachable, keep counting the last known backup, which may be on that voter.
    const counted = holdings.length < voters.length ? known : known.slice(0, -1);
    this.#lastAtUnixMs = backupsNewestFirst(counted, survey.nowUnixMs)[0]?.createdAtUnixMs || null;
    // Remembered, so that no node resends the backup while its sender is unreachable.
    const sent = holdings.filter(({ revision }) => revision === policy.revision).map(({ sentUnixMs }) => sentUnixMs);
    this.#sent = { revision: policy.revision, unixMs: Math.max(0, ...sent) };
    this.#ownDiskOf = holdings.find(
      (one) => one.revision === policy.revision && one.sentUnixMs === this.#sent.unixMs && one.ownDiskOf !== undefined,
    )?.ownDiskOf;
    const needs = dueBackupTasks(survey, policy);
    const isSettled = !(needs.take ?? needs.send ?? needs.copy);
    if (hasQuorum) this.#checked = { lookedAtUnixMs: survey.nowUnixMs, isSettled };
    for (const task of backupTasks) {
      const by = needs[task]?.by;
      if (by === undefined) {
        this.#neededSinceMs.delete(task);
        // Clear failures only if the task is really done. It also appears done while the newest backup's hosts are
        // unreachable.
        if (hasQuorum && !needs.take) for (const kept of [this.#failures, this.#troubles]) kept.delete(task);
        continue;
      }
      if (!this.#neededSinceMs.has(task)) this.#neededSinceMs.set(task, port.nowMs());
      const text = by[0]?.failures[task];
      if (task !== 'spread' && text !== undefined && by.every(({ failures }) => task in failures))
        this.#troubles.set(task, text);
    }
    return survey;
  }

  #isDueHere(task: BackupTask, { by }: DueBackupTask, { holdings }: BackupSurvey): boolean {
    const { self } = this.#port;
    const { hasQuorum, voters } = this.#port.standing();
    const nowMs = this.#port.nowMs();
    const place = by.findIndex(({ memberSlot }) => memberSlot === self.memberSlot);
    if (place === -1 || !voters.includes(self.memberSlot)) return false;
    // After an outage the wait begins anew, or all nodes would act at once.
    if (task === 'take' && !hasQuorum) this.#neededSinceMs.set(task, nowMs);
    if ((task === 'take' && !hasQuorum) || holdings.some(({ doing }) => doing === task)) return false;
    const ahead = by.slice(0, place).filter(({ failures }) => !(task in failures)).length;
    const waitMs = (2 * ahead + (place > ahead ? 1 : 0)) * this.#pollMs;
    const dueAtMs = (this.#neededSinceMs.get(task) ?? nowMs) + waitMs;
    return nowMs >= Math.max(dueAtMs, this.#failures.get(task)?.retryAtMs ?? 0);
  }

  async #attempt<T>(task: BackupTask, work: () => Promise<T>): Promise<T> {
    const port = this.#port;
    this.#doing = task;
    try {
      const result = await work();
      this.#failures.delete(task);
      return result;
    } catch (cause) {
      const text = `${port.self.name} ${failedTo[task]}: ${(cause as Error).message.replace(/\.$/, '')}.`;
      if (this.#failures.get(task)?.text !== text) port.onFailure(text);
      // Retry `send` sooner, because a gap in the archived log lasts until the destination has a new backup.
      const retryMs = clamp(this.#everyMs / 6, 10_000, task === 'send' ? 60_000 : 600_000);
      this.#failures.set(task, { text, retryAtMs: port.nowMs() + retryMs });
      throw new Error(text, { cause });
    } finally {
      this.#doing = null;
    }
  }

  async #do(
    task: BackupTask,
    { need, survey, policy }: { need: DueBackupTask; survey: BackupSurvey; policy: BackupPolicy },
  ): Promise<unknown> {
    const hasGeneration = this.#ofAll.some(({ generationId }) => generationId === policy.generationId);
    if (task === 'take') return this.#take(policy, !hasGeneration);
    if (task === 'send') return this.#send(policy);
    const lacking = need.backups.filter((one) => !hasBackup(this.#holding(), one));
    // Rotate through the backups, so that a damaged backup does not block the others.
    const backup = lacking[this.#attempts++ % lacking.length];
    const from = backup && survey.holdings.find((one) => hasBackup(one, backup));
    if (backup === undefined || from === undefined) return null;
    await this.#needRoom(backup.fileBytes, { mayDelete: task === 'copy' });
    await this.#port.copy(backup, from.memberSlot);
    return this.#backups.push(backup);
  }

  async #take(policy: BackupPolicy, isFirst: boolean): Promise<BackupMetadata> {
    await this.#needRoom((await this.#port.room()).stateBytes, { mayDelete: true });
    const note = await this.#port.take(policy, isFirst);
    this.#backups.push(note);
    this.#lastAtUnixMs = note.createdAtUnixMs;
    return note;
  }

  async #send(policy: BackupPolicy): Promise<void> {
    const backups = backupsNewestFirst(this.#backups, this.#port.nowUnixMs()).filter((one) =>
      matchesBackupPolicy(one, policy),
    );
    const { isOnOwnDisk } = await this.#port.send(backups, policy);
    this.#ownDiskOf = isOnOwnDisk ? this.#port.self.memberSlot : undefined;
    this.#sent = { revision: policy.revision, unixMs: backups[0]?.createdAtUnixMs ?? 0 };
  }

  /** Deletes nothing unless that gives enough room. */
  async #needRoom(bytes: number, { mayDelete }: { mayDelete: boolean }): Promise<void> {
    const { spareBytes } = await this.#port.room();
    const deletable = mayDelete ? this.deletableBytes : 0;
    const missing = bytes - spareBytes - deletable;
    if (missing > 0)
      throw new Error(
        `its disk needs ${formatBytes(missing)} more free space, in addition to the space reserved for the log`,
      );
    await this.#makeRoom(bytes);
  }

  async #makeRoom(bytes: number): Promise<void> {
    for (const backup of this.#older().toReversed()) {
      if ((await this.#port.room()).spareBytes >= bytes) return;
      await this.#remove(backup, 'room');
    }
  }

  /** All local backups except the latest good backup, newest first. */
  #older(): BackupMetadata[] {
    return backupsNewestFirst(this.#backups, this.#port.nowUnixMs()).slice(1);
  }

  async #remove(backup: BackupMetadata, why: 'expired' | 'room'): Promise<void> {
    this.#backups = this.#backups.filter((one) => one !== backup);
    await this.#port.remove(backup, why);
  }

  #holding(): BackupInventory {
    const { revision } = this.#port.policy();
    return {
      memberSlot: this.#port.self.memberSlot,
      leads: this.#port.standing().leads,
      revision,
      backups: [...this.#backups],
      sentUnixMs: this.sentUnixMs(revision),
      ownDiskOf: this.#sent.revision === revision ? this.#ownDiskOf : undefined,
      doing: this.#doing,
      failures: Object.fromEntries([...this.#failures].map(([task, { text }]) => [task, text])),
    };
  }

  #overdue(): BackupProblem | null {
    const [everyMs, last] = [this.#everyMs, this.#lastAtUnixMs];
    const graceMs = clamp(everyMs / 4, 120_000, 3_600_000);
    const upMs = this.#port.nowMs() - this.#startedAtMs;
    const ageMs = last === null ? upMs : this.#port.nowUnixMs() - last;
    // A node that was down gets time to catch up.
    if (ageMs <= everyMs + graceMs || upMs <= Math.min(graceMs, FIRST_AFTER_MS)) return null;
    const since =
      last === null ? 'There is no backup' : `The last backup is ${formatDuration(roundDuration(ageMs))} old`;
    return {
      condition: 'backupOverdue',
      text: `${since}, and a backup is due every ${formatDuration(everyMs)}.`,
      nextStep: 'A backup needs a quorum. If the cluster has a quorum, test the backups to find the cause.',
    };
  }
}
