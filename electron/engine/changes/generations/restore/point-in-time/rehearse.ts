/** Restores the latest recovery point on this computer, judges the result, and deletes it. It reads only the destination. */
import { leaderMember } from '../../../../monitoring/status/cluster-status.ts';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { generationIdOf } from '../../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { backupProblemIn } from '../../../../../../cluster-node/shared/contract/services/backups.ts';
import {
  MOUNT_SHARE_ADVICE,
  describeLocalDiskRisk,
} from '../../../../../../cluster-node/shared/contract/services/verification.ts';
import type { RestoreRehearsal } from '../../../../../contract/changes/rehearsal.ts';
import type { RestoreRehearsalRequest } from '../../../../../contract/changes/restore.ts';
import { backupsViewOf } from '../../../../monitoring/status/backups-view.ts';
import { failureOf } from '../../../../state/failures/failure.ts';
import type { StoredCluster } from '../../../../state/store/records.ts';
import { matchingSecretKeys, secretKeysIn } from '../../../../backups/age.ts';
import type { ScheduledBackupDeps } from '../../../../backups/scheduled.ts';
import type { ArchiveFetchContext } from './fetch.ts';
import { findStoredArchive, destinationOwnerOf } from './find-store.ts';
import { recordRehearsalFailure, recordRehearsal } from './last-rehearsals.ts';
import { type RehearsalClusterFacts, rehearsalVerdictOf } from './pure/verdict.ts';
import { type ReplayResult, replayToTarget } from './replay-to-target.ts';
import { withRehearsalAdvice } from './refusals.ts';

const target = { kind: 'latest' } as const;

/** Throws like `findStoredArchive` and `replayToTarget` if the latest recovery point cannot be restored at all. */
export async function rehearseRestore(
  deps: ScheduledBackupDeps,
  request: RestoreRehearsalRequest,
  work: ArchiveFetchContext,
): Promise<RestoreRehearsal> {
  const owner = await destinationOwnerOf(deps, { ...request, target });
  try {
    const rehearsal = await restoreAndJudge(deps, { request, owner }, work);
    if (owner) recordRehearsal(deps, owner, rehearsal);
    return rehearsal;
  } catch (error) {
    const failure = failureOf(error);
    const wasNotTried = work.signal.aborted || (failure.kind === 'identityNeeded' && work.identity === '');
    if (owner && !wasNotTried) recordRehearsalFailure(deps, owner, failure);
    throw withRehearsalAdvice(error);
  } finally {
    await rm(work.folder, { recursive: true, force: true });
  }
}

async function restoreAndJudge(
  deps: ScheduledBackupDeps,
  { request, owner }: { request: RestoreRehearsalRequest; owner: StoredCluster | undefined },
  work: ArchiveFetchContext,
): Promise<RestoreRehearsal> {
  const startedAtUnixMs = deps.clock();
  // Read the nodes' reports before listing the destination, so that the listing must contain all they report as archived.
  const facts = new Map(deps.store.listClusters().map((one) => [one.clusterId, rehearsalClusterFactsOf(deps, one)]));
  const stored = await findStoredArchive(deps, { ...request, cluster: owner?.clusterId ?? request.cluster, target });
  const order = { resources: deps.resources, target, to: join(work.folder, 'result') };
  const restore = (identity: string) => replayToTarget(stored, order, { ...work, identity });
  const { description, keys, route, generationId, hasOtherKey } = owner
    ? await withCurrentKeys(owner, work.identity, restore)
    : { ...(await restore(work.identity)), hasOtherKey: false };
  const { clusterId, clusterName, revision, replayed } = description;
  const { location: destination, seen } = stored;
  const verdict = rehearsalVerdictOf({
    destination,
    seen,
    hasOtherKey,
    point: { ...route.end, generationId },
    nowUnixMs: startedAtUnixMs,
    doubts: replayed?.doubts ?? [],
    isDirectory: route.backup.place.kind === 'folder',
    cluster: facts.get(clusterId) ?? null,
  });
  const restored = { revision, keys, backup: route.backup.name, segments: route.pieces.length };
  const times = {
    recoveryPointUnixMs: route.end.atUnixMs,
    startedAtUnixMs,
    durationMs: deps.clock() - startedAtUnixMs,
  };
  const isOnOwnDisk = owner && backupsViewOf(deps.nodes.status(owner.clusterId)).ownDiskOfHost !== undefined;
  const warning = isOnOwnDisk && { warning: `${describeLocalDiskRisk(destination)} ${MOUNT_SHARE_ADVICE}` };
  return { clusterId, clusterName, destination, ...restored, ...times, ...verdict, ...warning };
}

/** Tries the cluster's current keys alone first, because a success with a retired key proves nothing about them. */
async function withCurrentKeys(
  { duties }: StoredCluster,
  identity: string,
  restore: (identity: string) => Promise<ReplayResult>,
): Promise<ReplayResult & { hasOtherKey: boolean }> {
  const recipients = duties?.backups?.recipients ?? [];
  const current = await matchingSecretKeys(recipients, identity);
  try {
    const reached = await restore(current.join('\n'));
    return { ...reached, hasOtherKey: recipients.length > 0 && !reached.route.backup.isEncrypted };
  } catch (error) {
    const mayNeedOtherKey = ['identityNeeded', 'badPiece'].includes(failureOf(error).kind);
    if (!mayNeedOtherKey || secretKeysIn(identity).length === current.length) throw error;
    return { ...(await restore(identity)), hasOtherKey: true };
  }
}

export function rehearsalClusterFactsOf({ nodes }: ScheduledBackupDeps, cluster: StoredCluster): RehearsalClusterFacts {
  const status = nodes.status(cluster.clusterId);
  const reports = status.members.flatMap(({ sample }) => sample?.backups ?? []);
  const { backupEveryMs = 0, recordChanges } = (cluster.lastApplied ?? cluster).settings ?? {};
  return {
    generationId: generationIdOf(cluster),
    revision: leaderMember(status)?.sample?.revision ?? null,
    archived: reports.map(({ handling, log, sent, verification }) => ({
      isForked: verification?.problem?.kind === 'forked',
      destination: handling?.location ?? null,
      revision: Math.max(log?.restorable?.revision ?? 0, sent?.revision ?? 0),
    })),
    intervalMs: recordChanges ? 0 : backupEveryMs,
    // A directory on a host's own disk does not delay the archive.
    hasTrouble:
      backupProblemIn(
        reports.map((one) =>
          one.verification?.problem?.kind === 'ownDisk' ? { ...one, verification: undefined } : one,
        ),
      ) !== null,
  };
}
