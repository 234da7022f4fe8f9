/** Remembers each cluster's last successful rehearsal, the settings that it proved, and a failure after it. */
import * as z from 'zod';
import { formatBackupDestination } from '../../../../../../cluster-node/shared/contract/services/backups.ts';
import { generationIdOf } from '../../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { Failure } from '../../../../../contract/model/model.ts';
import {
  type LastRehearsals,
  lastRehearsalsSchema,
  type RestoreRehearsal,
} from '../../../../../contract/changes/rehearsal.ts';
import type { StoredCluster } from '../../../../state/store/records.ts';
import type { ClusterContext } from '../../../install/host/context.ts';

const KIND = 'rehearsal';
const recordSchema = lastRehearsalsSchema
  .omit({ isOutdated: true })
  .extend({ settings: z.string(), damageFoundAtUnixMs: z.number().optional() });
const DAMAGE = new Set<Reason['kind']>(['unusableFiles', 'missingFiles', 'badPiece', 'badBackup']);

type Reason = Failure | RestoreRehearsal['problems'][number];

type Deps = Pick<ClusterContext, 'store' | 'clock'>;

function settingsOf(cluster: StoredCluster): string {
  const { store, recipients = [] } = cluster.duties?.backups ?? {};
  return JSON.stringify([generationIdOf(cluster), store && formatBackupDestination(store), recipients.toSorted()]);
}

function recordOf({ store }: Deps, clusterId: string): z.infer<typeof recordSchema> {
  return store.getDocument(KIND, clusterId, recordSchema) ?? { succeeded: null, failed: null, settings: '' };
}

/** `cluster`: as it was when the rehearsal began. */
export function recordRehearsal(deps: Deps, cluster: StoredCluster, rehearsal: RestoreRehearsal): void {
  const [problem] = rehearsal.problems;
  if (problem) recordRehearsalFailure(deps, cluster, problem);
  else
    deps.store.putDocument(KIND, cluster.clusterId, {
      succeeded: rehearsal,
      failed: null,
      settings: settingsOf(cluster),
    });
}

export function recordRehearsalFailure(deps: Deps, { clusterId }: StoredCluster, { kind, message }: Reason): void {
  const failed = { atUnixMs: deps.clock(), message };
  deps.store.putDocument(KIND, clusterId, {
    ...recordOf(deps, clusterId),
    failed,
    ...(DAMAGE.has(kind) && { damageFoundAtUnixMs: failed.atUnixMs }),
  });
}

export function lastRehearsals(deps: Deps, clusterId: string): LastRehearsals {
  const current = settingsOf(deps.store.cluster(clusterId));
  const { succeeded, failed, settings } = recordOf(deps, clusterId);
  return { succeeded, failed, isOutdated: succeeded !== null && settings !== current };
}

/** When a rehearsal last found damaged or missing files, unless one has succeeded since. */
export function backupDamageFoundAt(deps: Deps, clusterId: string): number | undefined {
  return recordOf(deps, clusterId).damageFoundAtUnixMs;
}
