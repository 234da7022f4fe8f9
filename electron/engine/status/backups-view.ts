/** What the nodes report of a cluster's scheduled backups, and what becomes of those. Pure. */
import { backupTroubleIn } from '../../../cluster-node/contract/backups.ts';
import type { ClusterView } from '../../contract/model.ts';
import { sayWhatOutlivesHosts } from '../../contract/scheduled-backups.ts';
import type { ClusterStatus } from './cluster-status.ts';
import type { ClusterDesired } from './observed-cluster.ts';

export function backupsViewOf({ cluster, members }: ClusterStatus): NonNullable<ClusterView['backups']> {
  const settings = cluster.duties?.backups ?? {};
  const reports = members.flatMap(({ sample }) => sample?.backups ?? []);
  if (reports.length === 0) return { settings };
  const lastAtUnixMs = Math.max(...reports.map((report) => report.lastAtUnixMs ?? 0)) || null;
  const trouble = backupTroubleIn(reports);
  // The nodes that are away may hold all copies.
  if (lastAtUnixMs === null && members.some(({ sample }) => !sample)) return { settings, trouble };
  const [pruned] = reports.flatMap(({ pruning }) => pruning ?? []).sort((a, b) => b.atUnixMs - a.atUnixMs);
  return { settings, lastAtUnixMs, trouble, ...(pruned?.warning && { warning: pruned.warning }) };
}

/** For a cluster that is about to be destroyed. */
export function sayFateOfBackups({ settings, duties }: Pick<ClusterDesired, 'settings' | 'duties'>): string[] {
  const store = duties?.backups?.store;
  if (settings?.backupEveryMs === undefined && store === undefined)
    return [
      'Scheduled backups are off; any earlier ones on its hosts are deleted too. Files that you saved yourself stay.',
    ];
  return [
    `The scheduled backups on its hosts are deleted too. ${sayWhatOutlivesHosts(store)} Files that you saved yourself stay.`,
  ];
}

export const MOUNT_IT = 'Mount the share there or choose another store, then test the backups.';

export function sayOwnDisk(path: string, host: string): string {
  return `${path} is on ${host}'s own disk, so the last backup is not off the hosts.`;
}
