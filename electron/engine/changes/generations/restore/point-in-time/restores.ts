/** Builds an ordinary backup of a past point in time. Both kinds of restore then use it like any other backup. */
import { createReadStream } from 'node:fs';
import { mkdir, open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  generationIdOf,
  parseGenerationId,
} from '../../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { generationOfHistory } from '../../../../../../cluster-node/shared/contract/services/histories.ts';
import { archivedSegmentName } from '../../../../../../cluster-node/shared/contract/services/segments.ts';
import type { RestoreTarget } from '../../../../../../cluster-node/shared/contract/services/replay.ts';
import type { BackupManifest } from '../../../../../contract/changes/backup.ts';
import type {
  RestoreRehearsalRequest,
  ArchiveReplayEvent,
  ReplayedBackup,
  ArchiveReplayRequest,
} from '../../../../../contract/changes/restore.ts';
import { EtcdClient } from '../../../../hosts/etcd/client.ts';
import { BackupWriter } from '../../../../backups/backup-file.ts';
import { writeErrorHandler } from '../../../../backups/backup-place.ts';
import type { FetchedBackups } from '../../../../backups/fetched.ts';
import type { ScheduledBackupDeps } from '../../../../backups/scheduled.ts';
import type { ClusterContext } from '../../../install/host/context.ts';
import { findUnfinishedRestore, rememberReplay, restoreSourceNameOf } from './unfinished.ts';
import { type ArchiveFetchProgress, type ArchiveFetchContext, fetchSnapshot } from './fetch.ts';
import { findStoredArchive, type StoredArchive } from './find-store.ts';
import { generationPositionsAt } from './pure/replay-plan.ts';
import { missingArchiveFilesProblem } from './pure/verdict.ts';
import { type BackupDescription, replayToTarget } from './replay-to-target.ts';
import { notArchivedYetError } from './refusals.ts';
import { rehearsalClusterFactsOf, rehearseRestore } from './rehearse.ts';

const REPORTED_INTERVAL_MS = 250;
/** An operator may try many restore points, and each result is as large as the database. */
const KEPT_RESULTS = 3;

export type PointInTimeDeps = ScheduledBackupDeps &
  Pick<ClusterContext, 'seeds' | 'routes'> & { readonly fetched: FetchedBackups };

export class PointInTimeRestores {
  readonly #deps: PointInTimeDeps;
  readonly #results: string[] = [];

  constructor(deps: PointInTimeDeps) {
    this.#deps = deps;
  }

  /** Throws like `findStoredArchive` and `replayToTarget`. */
  replay(request: ArchiveReplayRequest, left?: AbortSignal) {
    return this.#follow((work) => this.#make(request, work), request, left);
  }

  rehearse(request: RestoreRehearsalRequest, left?: AbortSignal) {
    return this.#follow((work) => rehearseRestore(this.#deps, request, work), request, left);
  }

  /** The work stops, and its files are deleted, when the caller leaves. */
  async *#follow<Result>(
    make: (work: ArchiveFetchContext) => Promise<Result>,
    { identity = '' }: Pick<ArchiveReplayRequest, 'identity'>,
    left?: AbortSignal,
  ): AsyncGenerator<ArchiveReplayEvent<Result>, void, void> {
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, ...(left ? [left] : [])]);
    let progress = (): ArchiveFetchProgress => ({ text: 'listing the backup destination', fraction: null });
    const show: ArchiveFetchContext['show'] = (next) => (progress = next);
    const made = this.#deps.fetched.inFolder((folder) => make({ folder, identity, signal, show }));
    const settled = made.then(Boolean, () => true);
    try {
      do yield { kind: 'progress', ...progress() };
      while (!(await Promise.race([settled, sleep(REPORTED_INTERVAL_MS, false)])));
      yield { kind: 'done', ...(await made) };
    } finally {
      ended.abort();
    }
  }

  async #make(request: ArchiveReplayRequest, work: ArchiveFetchContext): Promise<ReplayedBackup> {
    const deps = this.#deps;
    const path = join(work.folder, 'moment.backup');
    const begun = findUnfinishedRestore(deps, request);
    if (begun?.cached)
      return this.#keep(path, await writeBackup({ ...begun.cached, path }, begun.cached.manifest, work));
    // A restore whose seed is already on the hosts is identified by its name, and reads no file.
    if (begun?.isOnHosts) return { path, name: begun.file, manifest: null };
    const { target } = begun ?? request;
    const [folder, snapshot] = [join(work.folder, 'work'), join(work.folder, 'snapshot')];
    const claims =
      target.kind === 'latest' ? deps.store.listClusters().map((one) => rehearsalClusterFactsOf(deps, one)) : [];
    const stored = await withIdleTime(deps, await findStoredArchive(deps, { ...request, target }), target);
    await mkdir(folder, { mode: 0o700 });
    const { description, route, generationId, isDiscarded } = await replayToTarget(
      stored,
      { resources: deps.resources, target, to: snapshot },
      { ...work, folder },
    );
    // A console that knows the cluster has the revocations itself.
    if (deps.store.getCluster(description.clusterId) === null)
      await addLaterRevocations(description, stored, { ...work, folder });
    await rm(folder, { recursive: true });
    if (isDiscarded && target.kind === 'revision') {
      const end = await confirmedLogEnd(deps, generationId);
      if (end !== null && end.revision >= target.revision) throw notArchivedYetError({ ...stored, target });
    }
    const claim = claims.find((one) => one.generationId === generationId);
    const missing = claim && missingArchiveFilesProblem(claim, { destination: stored.location, point: route.end });
    if (missing) description.replayed?.doubts.push(missing.message);
    const { from = [], cluster = [], typed } = request;
    const sources = [
      ...new Set([from, stored.location, cluster, description.clusterName, description.clusterId].flat()),
    ];
    if (description.replayed) description.replayed.request = begun?.request ?? { target, typed, sources };
    const manifest = await writeBackup({ snapshot, path }, description, work);
    await rm(snapshot);
    rememberReplay(deps, request, manifest);
    return this.#keep(path, manifest);
  }

  async #keep(path: string, manifest: BackupManifest): Promise<ReplayedBackup> {
    this.#results.unshift(dirname(path));
    // On Windows, deletion fails while a restore reads the file. The file then expires after an hour.
    for (const old of this.#results.splice(KEPT_RESULTS))
      await rm(old, { recursive: true, force: true }).catch(() => undefined);
    return { path, name: restoreSourceNameOf(manifest), manifest };
  }
}

/** A restore to an earlier time must not undo a revocation. Fetches another backup only if that has more of them. */
async function addLaterRevocations(
  description: BackupDescription,
  { backups }: StoredArchive,
  work: ArchiveFetchContext,
) {
  const { definition, replayed } = description;
  const [latest] = backups.toSorted((a, b) => (b.revocations ?? 0) - (a.revocations ?? 0));
  if (!definition || !latest || (latest.revocations ?? 0) <= definition.revoked.length) return;
  const content = await fetchSnapshot(latest, join(work.folder, 'latest'), work);
  if ('definition' in content && content.definition) definition.revoked = content.definition.revoked;
  else
    replayed?.doubts.push(`${latest.name} has later revocations, but cannot be read. Revoke those certificates again.`);
}

async function writeBackup(
  { snapshot, path }: { snapshot: string; path: string },
  description: BackupDescription,
  { signal, show }: ArchiveFetchContext,
): Promise<BackupManifest> {
  show(() => ({ text: 'writing the result', fraction: null }));
  const file = await open(path, 'w', 0o600).catch(writeErrorHandler(path));
  try {
    const writer = new BackupWriter(file);
    for await (const bytes of createReadStream(snapshot, { highWaterMark: 1 << 20, signal }))
      await writer.add(bytes as Buffer).catch(writeErrorHandler(path));
    return await writer.finish(description).catch(writeErrorHandler(path));
  } finally {
    await file.close();
  }
}

type Deps = Pick<ClusterContext, 'store' | 'routes' | 'clock'>;

/**
 * Extends the archive of an idle cluster, which archives a segment only every ten minutes. If the nodes confirm that
 * their log still ends where the archive ends, adds the empty segment that a node would archive next. That segment is
 * never fetched. Compares slots, because changes to users and leases create no revision.
 */
async function withIdleTime(deps: Deps, stored: StoredArchive, target: RestoreTarget): Promise<StoredArchive> {
  if (target.kind !== 'time' || target.atUnixMs > deps.clock()) return stored;
  const [backup] = stored.backups;
  const last = generationPositionsAt({ kind: 'latest' }, stored).at(-1);
  if (backup === undefined || last === undefined || last.atUnixMs >= target.atUnixMs) return stored;
  const { generationId, slot, revision } = last;
  const end = await confirmedLogEnd(deps, generationOfHistory(generationId, stored.backups));
  if (end?.slot !== slot || end.revision !== revision) return stored;
  const idle = { generationId, firstSlot: slot + 1, lastSlot: slot, revision, untilUnixMs: target.atUnixMs };
  const segment = {
    ...idle,
    name: archivedSegmentName(idle, backup),
    isEncrypted: backup.isEncrypted,
    place: backup.place,
  };
  return { ...stored, pieces: [...stored.pieces, segment] };
}

/** The end of the log, with every write that was acknowledged before this call. null: no quorum of that generation confirms it. */
async function confirmedLogEnd({ store, routes }: Deps, generationId: string) {
  const cluster = store.getCluster(parseGenerationId(generationId).clusterId);
  if (cluster === null || generationIdOf(cluster) !== generationId) return null;
  for (const route of await routes.asConsole(cluster, store.listMembers(cluster.clusterId))) {
    const client = new EtcdClient(route);
    try {
      // After a linearizable read, the node has applied all that a quorum had decided.
      await client.get(Uint8Array.of(0));
      const { raftAppliedIndex, header } = await client.status();
      return { slot: Number(raftAppliedIndex), revision: Number(header?.revision) };
    } catch {
      // Another node may still reach a quorum.
    } finally {
      client.close();
    }
  }
  return null;
}
