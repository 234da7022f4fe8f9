import { stat } from 'node:fs/promises';
import { formatDuration, roundDuration } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { BackupContent } from '../../../../contract/changes/backup.ts';
import { describeRestorePoint } from '../../../../contract/changes/restore.ts';
import { unfinishedAttempt } from '../../../state/store/pure/reseed-states.ts';
import type { Advice } from '../../../state/failures/pure/advice.ts';
import { createTransferReporter } from '../../../state/operations/transfer.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { readBackup } from '../../../backups/backup-file.ts';
import { keysOfBackup } from '../../../backups/backup-keys.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { outdatedPreviewError } from '../../runner/data-consent.ts';
import { judgeRerun } from '../steps/attempt.ts';
import type { ResolvedRestoreSource } from './source.ts';
import { formatZonedTime } from '../../../../shared/times.ts';

interface BackupFile {
  readonly path: string;
  readonly name?: string | undefined;
}

/** A restore that has begun its generation has its seed, so it can be continued after its file is gone. */
export async function restoreSourceFromBackup(
  deps: ClusterContext,
  cluster: StoredCluster,
  file: BackupFile,
): Promise<ResolvedRestoreSource> {
  const { command, state } = unfinishedAttempt(cluster) ?? {};
  const isNamed = command?.kind === 'restore' && command.file === (file.name ?? file.path);
  if (!isNamed || judgeRerun(cluster, command) !== 'continues') return fromBackup(deps, cluster, file);
  const ordered: ResolvedRestoreSource = {
    command: (revisionBump) => ({ ...command, revisionBump }),
    ...namesOf(command, cluster),
    about: `The hosts have the ${command.revision === undefined ? 'backup' : 'data'} as it was when the restore started.`,
    ageMs: null,
    backup: null,
    warnings: [],
    keys: async () => keysOfBackup(file.path, await readBackup(file.path)),
    makeSeed: () => Promise.reject(new Error('the seed of a begun generation is not made again')),
  };
  // Once the restored generation has served, another backup with the same name is a new request.
  return state === 'committed' ? fromBackup(deps, cluster, file).catch(() => ordered) : ordered;
}

/** Verifies the whole file. Throws FailureError `badBackup`. */
async function fromBackup(
  deps: ClusterContext,
  cluster: StoredCluster,
  { path, name: file = path }: BackupFile,
): Promise<ResolvedRestoreSource> {
  const backup = await readBackup(path);
  const isDated = 'createdAtUnixMs' in backup;
  const atUnixMs = isDated ? backup.createdAtUnixMs : (await stat(path)).mtimeMs;
  const ageMs = Math.max(0, deps.clock() - atUnixMs);
  const [age, at] = [formatDuration(Math.max(1000, roundDuration(ageMs))), formatZonedTime(atUnixMs)];
  const restorePoint = describeRestorePoint(backup, formatZonedTime);
  const replayed = 'replayed' in backup ? backup.replayed : undefined;
  const ordered = { file, ...(replayed && { revision: backup.revision, request: replayed.request }) };
  const about = isDated
    ? `The backup is ${age} old: it was taken from ${backup.clusterName} at ${at}, at revision ${backup.revision}.`
    : `The backup is at least ${age} old: it has no date, and its file was written at ${at}. It ends at revision ${backup.revision}.`;
  return {
    command: (revisionBump) => ({ kind: 'restore', ...ordered, sha256: backup.snapshotSha256, revisionBump }),
    ...namesOf(ordered, cluster),
    about: restorePoint === null ? about : `This rolls the data back by ${age}. ${restorePoint}`,
    ageMs,
    backup,
    warnings: doubtsAbout(backup, cluster),
    keys: () => keysOfBackup(path, backup),
    async makeSeed({ run }, { generation, report }) {
      const tell = createTransferReporter(report);
      let sentBytes = 0;
      const onChunk = ({ length }: Uint8Array) => {
        run.signal.throwIfAborted();
        tell({ sentBytes: (sentBytes += length), totalBytes: backup.snapshotBytes });
      };
      const order = { path, revisionBump: 0 };
      const { seed, manifest } = await deps.seeds.take(cluster.clusterId, order, { generation, onChunk });
      if (seed.sha256 !== backup.snapshotSha256)
        throw outdatedPreviewError('restore', cluster.name, `${file} was replaced`);
      return { seed, revision: manifest.revision };
    },
  };
}

/** `revision`: set if the backup was built for a point-in-time restore. */
function namesOf({ file, revision }: { file: string; revision?: number | undefined }, { name }: StoredCluster) {
  return revision === undefined
    ? { title: `Restore a backup into ${name}`, name: `the backup ${file}` }
    : { title: `Restore revision ${revision} into ${name}`, name: `the data of revision ${revision}` };
}

function doubtsAbout(backup: BackupContent, { clusterId, name }: StoredCluster): Advice[] {
  const doubts: Advice[] = [...(('replayed' in backup && backup.replayed?.doubts) || [])];
  if ('clusterId' in backup && backup.clusterId !== clusterId)
    doubts.push(
      `The backup is from another cluster: ${backup.clusterName} (${backup.clusterId}), not ${name} (${clusterId}).`,
    );
  return doubts;
}
