/**
 * Finds the data of an unfinished point-in-time restore. Repeating the command must resume it, although "10m" then
 * means a later time and the destination may have grown or be down. So each replay is recorded, and its seed reused.
 */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { restoreTargetSchema } from '../../../../../../cluster-node/shared/contract/services/replay.ts';
import { type BackupManifest, backupManifestSchema } from '../../../../../contract/changes/backup.ts';
import type { ArchiveReplayRequest } from '../../../../../contract/changes/restore.ts';
import { unfinishedReseed } from '../../../../state/store/pure/reseed-states.ts';
import type { StoredCluster } from '../../../../state/store/records.ts';
import type { ClusterContext } from '../../../install/host/context.ts';

const noteSchema = z.object({
  key: z.string(),
  target: restoreTargetSchema,
  typed: z.string().optional(),
  from: z.string().optional(),
  cluster: z.string().optional(),
  manifest: backupManifestSchema,
});
type Note = z.infer<typeof noteSchema>;
const NOTES = { kind: 'replay', schema: noteSchema, limit: 200 };
const KEPT_NOTES = 100;

/** A cluster's last restore in place, by the name of its source. */
const RUNS = { kind: 'restoreRun', schema: z.object({ name: z.string(), operationId: z.string() }) };
/**
 * A restore that ended before stopping a node does not count as unfinished. But if it is repeated within this time, its
 * target still means the same restore point.
 */
const REPEATED_WITHIN_MS = 3_600_000;

type Deps = Pick<ClusterContext, 'store' | 'seeds' | 'clock'>;

export interface UnfinishedRestore extends Pick<Note, 'target' | 'manifest'> {
  /** null: the restore has stored no request, and its data must be rebuilt. */
  readonly seed: {
    readonly path: string;
    /** The hosts have their data, so the file may be gone. */
    readonly isOnHosts: boolean;
  } | null;
}

/** The name that a stored restore request uses in place of a backup's location. */
export function restoreSourceNameOf({ revision, clusterId }: BackupManifest): string {
  return `revision ${revision} of ${clusterId}`;
}

export function recordReplay({ store }: Deps, request: ArchiveReplayRequest, manifest: BackupManifest): void {
  const { target, typed, from, cluster } = request;
  const key = `${manifest.snapshotSha256} ${typed ?? target.kind}`;
  store.putDocument(NOTES.kind, key, { key, target, typed, from, cluster, manifest });
  for (const old of store.findDocuments(NOTES, () => true).slice(KEPT_NOTES)) store.removeDocument(NOTES.kind, old.key);
}

export function recordRestoreRun({ store }: Deps, clusterId: string, run: z.infer<typeof RUNS.schema>): void {
  store.putDocument(RUNS.kind, clusterId, run);
}

/** null: the request does not resume any restore. */
export function findUnfinishedRestore(deps: Deps, request: ArchiveReplayRequest): UnfinishedRestore | null {
  const cluster = deps.store.listClusters().find(({ name }) => name === request.into);
  if (cluster === undefined) return null;
  const seed = unfinishedSeed(deps, cluster);
  const name = seed === null ? cutShort(deps, cluster) : null;
  const [found] = deps.store.findDocuments(NOTES, (note) => {
    const { manifest, typed } = note;
    const isSameText = typed !== undefined && typed === request.typed;
    if (seed === null) return restoreSourceNameOf(manifest) === name && isSameText && isSameSource(note, request);
    const targets = [note.target, { kind: 'revision', revision: manifest.revision }];
    const isSameRestorePoint = isSameText || targets.some((one) => isDeepStrictEqual(one, request.target));
    return manifest.snapshotSha256 === seed.sha256 && isSameRestorePoint && isSameSource(note, request);
  });
  return found === undefined ? null : { target: found.target, manifest: found.manifest, seed };
}

function isSameSource({ from, cluster, manifest }: Note, request: ArchiveReplayRequest): boolean {
  const isSamePlace = [undefined, from, manifest.replayed?.from].includes(request.from);
  return isSamePlace && [undefined, cluster, manifest.clusterName, manifest.clusterId].includes(request.cluster);
}

function unfinishedSeed({ seeds }: Deps, cluster: StoredCluster) {
  const { clusterId, order, lifecycle, generation } = cluster;
  const { command, stage } = unfinishedReseed(cluster) ?? {};
  if (order && command?.kind === 'restore' && order.abandon === undefined) {
    const path = seeds.pathOf(clusterId, order.generation.number);
    return { sha256: command.sha256, path, isOnHosts: stage !== 'stopping' };
  }
  const seed = generation === undefined && lifecycle === 'incomplete' ? seeds.of(cluster) : null;
  return seed?.isPlanted === false ? { sha256: seed.sha256, path: seeds.pathOf(clusterId), isOnHosts: false } : null;
}

/** The name of the source of a restore that has just failed or was interrupted. null: there is none. */
function cutShort({ store, clock }: Deps, { clusterId }: StoredCluster): string | null {
  const run = store.getDocument(RUNS.kind, clusterId, RUNS.schema);
  const operation = run && store.getOperation(run.operationId);
  if (!operation || operation.state === 'succeeded') return null;
  return clock() - operation.startedAtUnixMs < REPEATED_WITHIN_MS ? run.name : null;
}
