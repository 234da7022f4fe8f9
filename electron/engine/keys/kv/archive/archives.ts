/** Loads parts of the clusters' archived history, one at a time, and keeps the latest ones for further requests. */
import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KeySelection } from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { generationIdOf, parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { ArchivedHistoryJob } from '../../../../../cluster-node/shared/contract/services/archived-history.ts';
import { currentHistoryIdOf } from '../../../../../cluster-node/shared/contract/services/histories.ts';
import { bestVerifiedBackupRead } from '../../../../../cluster-node/shared/contract/services/verification.ts';
import { formatZonedTime } from '../../../../shared/times.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { ageIdentityNeededError } from '../../../backups/age.ts';
import {
  fetchSnapshot,
  type ArchiveFetchProgress,
  type ArchiveFetchContext,
} from '../../../changes/generations/restore/point-in-time/fetch.ts';
import {
  findStoredArchive,
  unreadableLocationError,
  type StoredArchive,
} from '../../../changes/generations/restore/point-in-time/find-store.ts';
import type { PointInTimeDeps } from '../../../changes/generations/restore/point-in-time/restores.ts';
import {
  archiveFileDefectOf,
  runReplayPlan,
  type StoredArchiveFile,
} from '../../../changes/generations/restore/point-in-time/replay-to-target.ts';
import type { ArchiveFileDefect } from '../../../changes/generations/restore/point-in-time/refusals.ts';
import type { ReplayProgram } from '../../../changes/generations/restore/point-in-time/replay-process.ts';
import {
  type ArchivedFiles,
  ArchiveGap,
  findArchiveGap,
  isArchiveBehind,
  type RevisionRange,
  replayPlanCovering,
} from './coverage.ts';
import { type ArchiveReaderProcess, type StartedArchiveReader, startArchiveReader } from './history-process.ts';

const POLL_MS = 2000;
/** Nodes archive a segment every 30 seconds, so this allows for one failed attempt. */
const MAX_POLLS = 38;
/** After this many unreadable files, the destination itself is failing. */
const MAX_UNREAD = 3;
const IDLE_MS = 600_000;
const NARROW_AT_BYTES = 512 * 2 ** 20;

export interface ArchivingCluster {
  readonly generationId: string;
  readonly isArchiving: boolean;
  /** The history that the nodes have verified at the destination. */
  readonly historyId?: string | undefined;
  /** The nodes report that the destination holds only a history that they have discarded. */
  readonly fork?: { readonly text: string; readonly nextStep: string } | undefined;
}

export interface LogArchiveDeps {
  /** null: the cluster has no backup destination. */
  readonly describe: (clusterId: string) => ArchivingCluster | null;
  readonly list: (clusterId: string) => Promise<StoredArchive>;
  readonly inFolder: <T>(work: (folder: string) => Promise<T>) => Promise<T>;
  /** Waits before the destination is listed again. */
  readonly pause: (signal: AbortSignal) => Promise<void>;
  readonly program: ReplayProgram;
  readonly memory: ArchivedHistoryJob['memory'];
}

export function createLogArchiveDeps(deps: PointInTimeDeps): LogArchiveDeps {
  const maxBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2;
  return {
    describe(clusterId) {
      const cluster = deps.store.cluster(clusterId);
      const isArchiving = cluster.settings?.recordChanges === true;
      if (!cluster.duties?.backups?.store) return null;
      const reports = deps.nodes.status(clusterId).members.flatMap(({ sample }) => sample?.backups?.verification ?? []);
      const fork = reports.flatMap(({ problem }) => problem ?? []).find(({ kind }) => kind === 'forked');
      const historyId = bestVerifiedBackupRead(reports)?.chain.end.historyId;
      return { generationId: generationIdOf(cluster), isArchiving, historyId, fork };
    },
    list: (cluster) => findStoredArchive(deps, { cluster, target: { kind: 'latest' } }),
    inFolder: (work) => deps.fetched.inFolder(work),
    pause: (signal) => sleep(POLL_MS, undefined, { signal }),
    program: deps.resources,
    memory: { narrowAtBytes: Math.min(NARROW_AT_BYTES, maxBytes / 2), maxBytes },
  };
}

/** Identifies the archived history that one API call reads. */
export interface ArchiveRequest {
  readonly clusterId: string;
  readonly identity: string;
  readonly keys: KeySelection;
  readonly signal: AbortSignal | undefined;
}

interface Cached {
  readonly history: ArchiveReaderProcess;
  /** The history and a digest of the secret key, so that nobody reads decrypted values without that key. */
  readonly owner: string;
  readonly keys: KeySelection;
  users: number;
  idle?: NodeJS.Timeout;
}

export class LogArchives {
  readonly #deps: LogArchiveDeps;
  readonly #cached = new Set<Cached>();
  /** The first readable revision of each backup that was loaded, by name. */
  readonly #backupFrom = new Map<string, number>();
  readonly #progress = new Map<string, () => ArchiveFetchProgress>();
  readonly #closing = new AbortController();
  #loading: Promise<unknown> = Promise.resolve();

  constructor(deps: LogArchiveDeps) {
    this.#deps = deps;
  }

  has(clusterId: string): boolean {
    return this.#deps.describe(clusterId) !== null;
  }

  progress(clusterId: string): ArchiveFetchProgress | null {
    return this.#progress.get(clusterId)?.() ?? null;
  }

  async list(clusterId: string): Promise<ArchivedFiles> {
    const all = await this.#deps.list(clusterId);
    const { generationId: generation = clusterId, fork } = this.#deps.describe(clusterId) ?? {};
    if (fork) throw new ArchiveGap({ message: fork.text, nextStep: fork.nextStep }, null);
    const current = currentHistoryIdOf(generation, all.backups);
    return {
      ...all,
      backups: all.backups.filter(({ generationId }) => generationId === current),
      pieces: all.pieces.filter(({ generationId }) => generationId === current),
      hasEarlierGeneration: parseGenerationId(current).number > 1,
    };
  }

  /** Throws ArchiveGap, and FailureError `identityNeeded`, `folderNotRead`, `notReplayed`. */
  async use<T>(
    wanted: ArchiveRequest & RevisionRange,
    read: (history: ArchiveReaderProcess) => Promise<T>,
  ): Promise<T> {
    const cached = this.#take(wanted) ?? (await this.#serially(wanted));
    try {
      return await read(cached.history);
    } finally {
      if (--cached.users === 0) cached.idle = setTimeout(() => this.#drop(cached), IDLE_MS).unref();
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.all([...this.#cached].map((one) => this.#drop(one)));
  }

  #labelsOf({ clusterId, identity, keys }: ArchiveRequest) {
    const { generationId, historyId = generationId, fork } = this.#deps.describe(clusterId) ?? {};
    const owner = `${fork ? 'forked' : historyId} ${hash('sha256', identity)}`;
    return { owner, keys };
  }

  #take(wanted: ArchiveRequest & RevisionRange): Cached | null {
    const { owner, keys } = this.#labelsOf(wanted);
    for (const one of this.#cached) {
      const { from, upTo, isNarrowed } = one.history.loaded;
      if (one.owner !== owner || from > wanted.from || upTo < wanted.upTo || (isNarrowed && !includes(one.keys, keys)))
        continue;
      clearTimeout(one.idle);
      one.users++;
      return one;
    }
    return null;
  }

  #drop(cached: Cached): Promise<void> {
    clearTimeout(cached.idle);
    this.#cached.delete(cached);
    return cached.history.end();
  }

  #serially(wanted: ArchiveRequest & RevisionRange): Promise<Cached> {
    const loaded = this.#loading.then(() => this.#take(wanted) ?? this.#add(wanted));
    this.#loading = loaded.catch(() => undefined);
    return loaded;
  }

  async #add(wanted: ArchiveRequest & RevisionRange): Promise<Cached> {
    const { clusterId, identity } = wanted;
    const signal = AbortSignal.any([this.#closing.signal, ...(wanted.signal ? [wanted.signal] : [])]);
    signal.throwIfAborted();
    const labels = this.#labelsOf(wanted);
    const show: ArchiveFetchContext['show'] = (progress) => this.#progress.set(clusterId, progress);
    try {
      const all = await this.#listUpTo(wanted, { signal, show });
      const history = await this.#deps.inFolder((folder) =>
        this.#load(wanted, all, { folder, identity, signal, show }).finally(() =>
          rm(folder, { recursive: true, force: true }),
        ),
      );
      const cached = { history, ...labels, users: 1 };
      this.#cached.add(cached);
      const drop = () => this.#drop(cached);
      history.closed.then(drop, drop);
      return cached;
    } catch (error) {
      const failure = failureOf(error);
      if (failure.kind !== 'identityNeeded') throw error;
      const message =
        identity === '' ? 'The compacted history is in the archived log, which is encrypted.' : failure.message;
      throw new FailureError({
        ...failure,
        message,
        nextStep: 'Specify the secret key that the backups are encrypted to, with the earlier keys if it was rotated.',
      });
    } finally {
      this.#progress.delete(clusterId);
    }
  }

  /** A client may compact revisions before the nodes have archived them. They arrive with the next segment. */
  async #listUpTo(
    { clusterId, upTo, identity }: ArchiveRequest & RevisionRange,
    { signal, show }: Pick<ArchiveFetchContext, 'signal' | 'show'>,
  ) {
    show(() => ({ text: 'listing the backup destination', fraction: null }));
    for (let polls = 0; ; polls++) {
      const all = await this.list(clusterId);
      const [backup] = all.backups;
      if (identity === '' && backup && all.backups.every(({ isEncrypted }) => isEncrypted))
        throw ageIdentityNeededError(backup.name);
      if (!isArchiveBehind(all, upTo) || polls === MAX_POLLS || !this.#deps.describe(clusterId)?.isArchiving)
        return all;
      show(() => ({ text: `waiting for the nodes to archive revision ${upTo}`, fraction: null }));
      await this.#deps.pause(signal);
    }
  }

  /** A file that turns out to be bad is left out, and the replay is planned again. */
  async #load(
    wanted: ArchiveRequest & RevisionRange,
    all: ArchivedFiles,
    work: ArchiveFetchContext,
  ): Promise<ArchiveReaderProcess> {
    const { program, memory } = this.#deps;
    const { from } = wanted;
    const keys = { ...wanted.keys, hidesTestKeys: false };
    const flaws = new Map<StoredArchiveFile, ArchiveFileDefect>();
    const unread = new Set<string>();
    for (;;) {
      const intact = <T extends StoredArchiveFile>(files: readonly T[]) => files.filter((file) => !flaws.has(file));
      const usable = { ...all, backups: intact(all.backups), pieces: intact(all.pieces) };
      const gap = () => findArchiveGap(wanted, { all, usable, flaws: [...flaws.values()] });
      const route = replayPlanCovering(wanted, usable);
      if (route === null || (this.#backupFrom.get(route.backup.name) ?? 0) > from) throw gap();
      await Promise.all([...this.#cached].filter(({ users }) => users === 0).map((one) => this.#drop(one)));
      const since = `from ${formatZonedTime(route.backup.createdAtUnixMs)}`;
      const dated = ({ text, fraction }: ArchiveFetchProgress) => ({ text: `${since}, ${text}`, fraction });
      const own: ArchiveFetchContext = { ...work, show: (progress) => work.show(() => dated(progress())) };
      const result = await runReplayPlan<StartedArchiveReader>(
        route,
        {
          snapshotOf: (backup, to) => fetchSnapshot(backup, to, own),
          run: (job, watch) => startArchiveReader(program, { ...job, keys, from, memory }, watch),
        },
        own,
      );
      if (result.kind === 'loaded') {
        this.#backupFrom.set(route.backup.name, result.history.loaded.backupFrom);
        return result.history;
      }
      const { file, trouble } = result;
      if (trouble === null) throw gap();
      if (trouble.isUnread && unread.add(file.name).size >= MAX_UNREAD)
        throw unreadableLocationError(file.place, trouble.reason);
      flaws.set(file, archiveFileDefectOf(file, trouble));
    }
  }
}

function includes({ prefix, match = [] }: KeySelection, { match: wanted = [], ...inner }: KeySelection): boolean {
  const hasPatterns = match.length === 0 || (wanted.length > 0 && wanted.every((one) => match.includes(one)));
  return hasPatterns && inner.prefix.startsWith(prefix);
}
