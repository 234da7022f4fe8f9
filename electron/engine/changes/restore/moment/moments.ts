/** Makes an ordinary backup of a moment in a cluster's past. Both kinds of restore then take it like any other. */
import { createReadStream, existsSync } from 'node:fs';
import { mkdir, open, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { generationIdOf, parseGenerationId } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { generationOfHistory } from '../../../../../cluster-node/shared/contract/services/histories.ts';
import { pieceName } from '../../../../../cluster-node/shared/contract/services/pieces.ts';
import type { RestoreTarget } from '../../../../../cluster-node/shared/contract/services/replay.ts';
import type { BackupManifest } from '../../../../contract/backup.ts';
import type { RehearsalRequest, ReplayEvent, ReplayedBackup, ReplayRequest } from '../../../../contract/restore.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';
import { BackupWriter } from '../../backup/backup-file.ts';
import { failsToWrite } from '../../backup/backup-place.ts';
import type { Fetched } from '../../backup/fetched.ts';
import type { ScheduledParts } from '../../backup/scheduled.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { begunBy, noteReplay, sourceNameOf } from './begun.ts';
import type { Progress, Work } from './fetch.ts';
import { findStored, type Stored } from './find-store.ts';
import { generationAt } from './pure/route.ts';
import { missingFiles } from './pure/verdict.ts';
import { type Description, reach } from './reach.ts';
import { notArchivedYet } from './refusals.ts';
import { factsOf, rehearse } from './rehearse.ts';

const TOLD_EVERY_MS = 250;
/** Whoever looks for the right moment tries many, and each is as large as the data. */
const KEPT_RESULTS = 3;
const KEEPS_MOMENT =
  'The last restore specified the same time and did not finish, so its point in time is reused. To choose another point, write the time differently.';

export type MomentParts = ScheduledParts & Pick<ClusterContext, 'seeds' | 'ways'> & { readonly fetched: Fetched };

export class Moments {
  readonly #parts: MomentParts;
  readonly #results: string[] = [];

  constructor(parts: MomentParts) {
    this.#parts = parts;
  }

  /** Throws like `findStored` and `reach`. */
  replay(request: ReplayRequest, left?: AbortSignal) {
    return this.#follow((work) => this.#make(request, work), request, left);
  }

  rehearse(request: RehearsalRequest, left?: AbortSignal) {
    return this.#follow((work) => rehearse(this.#parts, request, work), request, left);
  }

  /** The work stops, and its files are deleted, when the caller leaves. */
  async *#follow<Result>(
    make: (work: Work) => Promise<Result>,
    { identity = '' }: Pick<ReplayRequest, 'identity'>,
    left?: AbortSignal,
  ): AsyncGenerator<ReplayEvent<Result>, void, void> {
    const ended = new AbortController();
    const signal = AbortSignal.any([ended.signal, ...(left ? [left] : [])]);
    let progress = (): Progress => ({ text: 'listing the backup destination', fraction: null });
    const show: Work['show'] = (next) => (progress = next);
    const made = this.#parts.fetched.inFolder((folder) => make({ folder, identity, signal, show }));
    const settled = made.then(Boolean, () => true);
    try {
      do yield { kind: 'progress', ...progress() };
      while (!(await Promise.race([settled, sleep(TOLD_EVERY_MS, false)])));
      yield { kind: 'done', ...(await made) };
    } finally {
      ended.abort();
    }
  }

  async #make(request: ReplayRequest, work: Work): Promise<ReplayedBackup> {
    const parts = this.#parts;
    const path = join(work.folder, 'moment.backup');
    const begun = begunBy(parts, request);
    if (begun?.seed && existsSync(begun.seed.path))
      return this.#keep(path, await writeBackup({ snapshot: begun.seed.path, path }, begun.manifest, work));
    // Such a restore is known by its name, and reads no file.
    if (begun?.seed?.isOnHosts) return this.#keep(path, begun.manifest);
    const { target } = begun ?? request;
    const [folder, snapshot] = [join(work.folder, 'work'), join(work.folder, 'snapshot')];
    const claims = target.kind === 'latest' ? parts.store.listClusters().map((one) => factsOf(parts, one)) : [];
    const stored = await withIdleTime(parts, await findStored(parts, { ...request, target }), target);
    await mkdir(folder, { mode: 0o700 });
    const { description, route, generationId, isDiscarded } = await reach(
      stored,
      { resources: parts.resources, target, to: snapshot },
      { ...work, folder },
    );
    await rm(folder, { recursive: true });
    if (isDiscarded && target.kind === 'revision') {
      const end = await confirmedEnd(parts, generationId);
      if (end !== null && end.revision >= target.revision) throw notArchivedYet({ ...stored, target });
    }
    const claim = claims.find((one) => one.generationId === generationId);
    const missing = claim && missingFiles(claim, { destination: stored.location, point: route.end });
    if (missing) description.replayed?.doubts.push(missing.message);
    if (begun !== null && target.kind === 'time') description.replayed?.doubts.push(KEEPS_MOMENT);
    const manifest = await writeBackup({ snapshot, path }, description, work);
    await rm(snapshot);
    noteReplay(parts, { ...request, target }, manifest);
    return this.#keep(path, manifest);
  }

  async #keep(path: string, manifest: BackupManifest): Promise<ReplayedBackup> {
    this.#results.unshift(dirname(path));
    // Windows refuses while a restore reads the file, which then goes after its hour.
    for (const old of this.#results.splice(KEPT_RESULTS))
      await rm(old, { recursive: true, force: true }).catch(() => undefined);
    return { path, name: sourceNameOf(manifest), manifest };
  }
}

async function writeBackup(
  { snapshot, path }: { snapshot: string; path: string },
  description: Description,
  { signal, show }: Work,
): Promise<BackupManifest> {
  show(() => ({ text: 'writing the result', fraction: null }));
  const file = await open(path, 'w', 0o600).catch(failsToWrite(path));
  try {
    const writer = new BackupWriter(file);
    for await (const bytes of createReadStream(snapshot, { highWaterMark: 1 << 20, signal }))
      await writer.add(bytes as Buffer).catch(failsToWrite(path));
    return await writer.finish(description).catch(failsToWrite(path));
  } finally {
    await file.close();
  }
}

type Parts = Pick<ClusterContext, 'store' | 'ways' | 'clock'>;

/**
 * An idle cluster archives a segment only every ten minutes. Its nodes can vouch for the time since the last one.
 * If the cluster's log still ends where the archive does, adds the segment without entries that a node would archive
 * next. Such segments are never fetched. Slots are compared, because changes of users and leases make no revision.
 */
async function withIdleTime(parts: Parts, stored: Stored, target: RestoreTarget): Promise<Stored> {
  if (target.kind !== 'time' || target.atUnixMs > parts.clock()) return stored;
  const [backup] = stored.backups;
  const last = generationAt({ kind: 'latest' }, stored).at(-1);
  if (backup === undefined || last === undefined || last.atUnixMs >= target.atUnixMs) return stored;
  const { generationId, slot, revision } = last;
  const end = await confirmedEnd(parts, generationOfHistory(generationId, stored.backups));
  if (end?.slot !== slot || end.revision !== revision) return stored;
  const idle = { generationId, firstSlot: slot + 1, lastSlot: slot, revision, untilUnixMs: target.atUnixMs };
  const piece = { ...idle, name: pieceName(idle, backup), isEncrypted: backup.isEncrypted, place: backup.place };
  return { ...stored, pieces: [...stored.pieces, piece] };
}

/** The end of the log, with every write that was acknowledged before this call. null: no quorum of that generation confirms it. */
async function confirmedEnd({ store, ways }: Parts, generationId: string) {
  const cluster = store.getCluster(parseGenerationId(generationId).clusterId);
  if (cluster === null || generationIdOf(cluster) !== generationId) return null;
  for (const way of await ways.asConsole(cluster, store.listMembers(cluster.clusterId))) {
    const client = new EtcdClient(way);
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
