/**
 * Recognizes the command of an unfinished point-in-time restore. Repeating it must resume that restore, although "10m"
 * then means a later time and the destination may have grown or be down.
 */
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { type BackupManifest, backupManifestSchema } from '../../../../../contract/changes/backup.ts';
import type { ArchiveReplayRequest } from '../../../../../contract/changes/restore.ts';
import { unfinishedAttempt } from '../../../../state/store/pure/reseed-states.ts';
import type { StoredCluster } from '../../../../state/store/records.ts';
import type { ClusterContext } from '../../../install/host/context.ts';
import { judgeRerun } from '../../steps/attempt.ts';

/** The manifest of the last replay for each cluster name. With the seed's file, it saves a second replay. */
const LAST_REPLAY = 'lastReplay';

type Deps = Pick<ClusterContext, 'store' | 'seeds'>;

/** The name that an attempt uses in place of a backup's location. */
export function restoreSourceNameOf({ revision, clusterId }: BackupManifest): string {
  return `revision ${revision} of ${clusterId}`;
}

export function rememberReplay(deps: Deps, { into }: ArchiveReplayRequest, manifest: BackupManifest): void {
  if (into !== undefined && !unfinishedRestoreInto(deps, into)?.cached)
    deps.store.putDocument(LAST_REPLAY, into, manifest);
}

/** null: the request does not resume any restore. */
export function findUnfinishedRestore(deps: Deps, { into, typed, target, from, cluster }: ArchiveReplayRequest) {
  const found = into === undefined ? null : unfinishedRestoreInto(deps, into);
  if (found === null) return null;
  const { request, revision } = found;
  const reached = { kind: 'revision', revision } as const;
  const isSameText = typed !== undefined && typed === request?.typed;
  const isSamePoint = isSameText || [request?.target, reached].some((one) => isDeepStrictEqual(one, target));
  const isSameSource = [from, cluster].every((name) => name === undefined || (request?.sources.includes(name) ?? true));
  if (!isSamePoint || !isSameSource) return null;
  return { ...found, target: target.kind === 'time' && request?.target.kind === 'time' ? request.target : reached };
}

function unfinishedRestoreInto({ store, seeds }: Deps, name: string) {
  const cluster = store.listClusters().find((one) => one.name === name);
  if (cluster === undefined) return null;
  const manifest = store.getDocument(LAST_REPLAY, name, backupManifestSchema);
  const begun = attemptOf(cluster) ?? (manifest && creationFrom(manifest, cluster, seeds));
  if (!begun) return null;
  const snapshot = seeds.pathOf(cluster.clusterId, cluster.order?.generation.number);
  const cached = manifest?.snapshotSha256 === begun.sha256 && existsSync(snapshot) ? { snapshot, manifest } : null;
  return { ...begun, cached };
}

function attemptOf(cluster: StoredCluster) {
  const command = unfinishedAttempt(cluster)?.command;
  if (command?.kind !== 'restore' || command.revision === undefined) return null;
  const rerun = judgeRerun(cluster, command);
  return rerun === 'refused' ? null : { ...command, revision: command.revision, isOnHosts: rerun === 'continues' };
}

/** A restore as a new cluster is no attempt, so only its own console knows it. */
function creationFrom(manifest: BackupManifest, cluster: StoredCluster, seeds: Deps['seeds']) {
  const seed = cluster.generation === undefined && cluster.lifecycle === 'incomplete' ? seeds.of(cluster) : null;
  const { snapshotSha256: sha256, revision, replayed } = manifest;
  if (seed?.isPlanted !== false || seed.sha256 !== sha256) return null;
  return { file: restoreSourceNameOf(manifest), sha256, revision, request: replayed?.request, isOnHosts: false };
}
