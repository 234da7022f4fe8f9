/** Remembers how far each cluster's backup destination reached, for the day when no node can say it. */
import * as z from 'zod';
import { formatBackupDestination } from '../../../../cluster-node/shared/contract/services/backups.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { backupsViewOf } from '../status/backups-view.ts';
import type { ClusterStatus } from '../status/cluster-status.ts';

const KIND = 'recoveryPoint';
const pointSchema = z.object({ destination: z.string(), atUnixMs: z.number() });

function destinationOf({ duties }: Pick<StoredCluster, 'duties'>): string | undefined {
  return duties?.backups?.store && formatBackupDestination(duties.backups.store);
}

export function lastRecoveryPoint(store: FleetStore, cluster: Pick<StoredCluster, 'clusterId' | 'duties'>) {
  const destination = destinationOf(cluster);
  const point = destination === undefined ? null : store.getDocument(KIND, cluster.clusterId, pointSchema);
  return point?.destination === destination ? point?.atUnixMs : undefined;
}

export function saveRecoveryPoint(store: FleetStore, status: ClusterStatus): void {
  const { loss } = backupsViewOf(status);
  if (loss.kind !== 'since' || loss.sinceUnixMs === status.recoveryPointUnixMs) return;
  store.putDocument(KIND, status.cluster.clusterId, {
    destination: destinationOf(status.cluster),
    atUnixMs: loss.sinceUnixMs,
  });
}
