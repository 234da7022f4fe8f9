/** Remembers what a restore must know about a cluster, for the day when no node can say it. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { formatBackupDestination } from '../../../../cluster-node/shared/contract/services/backups.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { backupsViewOf } from '../status/backups-view.ts';
import { type ClusterStatus, leaderMember } from '../status/cluster-status.ts';

const KIND = 'lastSeen';
const lastSeenSchema = z.object({
  /** Up to when this backup destination had all writes. */
  recoveryPoint: z.object({ destination: z.string(), atUnixMs: z.number() }).optional(),
  isAuthEnabled: z.boolean().optional(),
});
type LastSeen = z.infer<typeof lastSeenSchema>;

export function lastSeenOf(store: FleetStore, clusterId: string): LastSeen {
  return store.getDocument(KIND, clusterId, lastSeenSchema) ?? {};
}

export function updateLastSeen(store: FleetStore, clusterId: string, news: LastSeen): void {
  const before = lastSeenOf(store, clusterId);
  if (!isDeepStrictEqual({ ...before, ...news }, before)) store.putDocument(KIND, clusterId, { ...before, ...news });
}

export function lastRecoveryPoint(store: FleetStore, { clusterId, duties }: StoredCluster): number | undefined {
  const destination = duties?.backups?.store && formatBackupDestination(duties.backups.store);
  const point = destination ? lastSeenOf(store, clusterId).recoveryPoint : undefined;
  return point?.destination === destination ? point?.atUnixMs : undefined;
}

export function saveLastSeen(store: FleetStore, status: ClusterStatus): void {
  const { loss, settings } = backupsViewOf(status);
  const isAuthEnabled = leaderMember(status)?.sample?.isAuthEnabled;
  const destination = settings.store && formatBackupDestination(settings.store);
  updateLastSeen(store, status.cluster.clusterId, {
    ...(isAuthEnabled !== undefined && { isAuthEnabled }),
    ...(destination && loss.kind === 'since' && { recoveryPoint: { destination, atUnixMs: loss.sinceUnixMs } }),
  });
}
