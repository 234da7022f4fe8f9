/** A frozen cluster keeps the backup settings that it had, so a backup on request must not undercut its successor's. */
import { isDeepStrictEqual } from 'node:util';
import { formatBackupDestination } from '../../../cluster-node/shared/contract/services/backups.ts';
import type { LiveFleetContext } from '../monitoring/live/context.ts';
import { FailureError } from '../state/failures/failure.ts';
import { pairRoleOf, servingSideOf } from '../state/store/pure/pairs.ts';
import type { StoredCluster } from '../state/store/records.ts';

function handlingOf({ duties }: StoredCluster) {
  const { store, recipients = [] } = duties?.backups ?? {};
  return { location: store && formatBackupDestination(store), recipients: new Set(recipients) };
}

/** null: the cluster may write a backup to its destination. */
export function frozenBackupRefusal(
  store: Pick<LiveFleetContext['store'], 'getCluster'>,
  cluster: StoredCluster,
): FailureError | null {
  const own = handlingOf(cluster);
  const side = pairRoleOf(cluster) === 'frozen' && own.location !== undefined ? servingSideOf(cluster) : undefined;
  if (side === undefined) return null;
  const successor = store.getCluster(side.clusterId ?? '');
  if (successor && isDeepStrictEqual(own, handlingOf(successor))) return null;
  const { name } = cluster;
  return new FailureError({
    kind: 'backupFailed',
    message: successor
      ? `${name} is frozen, and lacks the backup destination or the encryption keys of its successor ${side.name}.`
      : `${name} is frozen, and this console does not know the backup settings of its successor ${side.name}.`,
    nextStep: successor
      ? `Configure the backups of ${name} like those of ${side.name}.`
      : `Adopt ${side.name} on this console.`,
  });
}
