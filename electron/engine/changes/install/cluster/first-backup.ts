/**
 * A point-in-time restore needs a backup from before that point. The nodes take the first backup of a generation, a
 * destination or a key within seconds. A change waits for it, so that every write after the change can be restored.
 */
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { awaitHostReports, waitForStatus } from '../../runner/follow.ts';
import type { ClusterStep, ClusterStepContext } from './rollout.ts';

/** What the nodes had reported before the change. */
interface EarlierBackups {
  readonly lastAtUnixMs: number;
  readonly hasTrouble: boolean;
}

const NO_BACKUPS: EarlierBackups = { lastAtUnixMs: 0, hasTrouble: false };

function earlierBackupsIn({ members }: ClusterStatus): EarlierBackups {
  const reports = members.flatMap(({ sample }) => sample?.backups ?? []);
  return {
    lastAtUnixMs: Math.max(0, ...reports.map(({ lastAtUnixMs }) => lastAtUnixMs ?? 0)),
    hasTrouble: reports.some(({ trouble }) => trouble !== null),
  };
}

/** `unneeded`: no node archives its log with the current settings. null: the backup may still arrive. */
export function firstBackupStateOf(
  { cluster, members }: ClusterStatus,
  earlier = NO_BACKUPS,
): 'sent' | 'unneeded' | 'stuck' | null {
  const archiving = members
    .flatMap(({ sample }) => sample ?? [])
    .filter(({ backups, dutiesRevision }) => backups?.log && dutiesRevision >= (cluster.duties?.revision ?? 0));
  const reports = archiving.flatMap(({ backups }) => backups ?? []);
  if (reports.length === 0) return 'unneeded';
  if (reports.some(({ sent }) => sent?.revision !== undefined && sent.atUnixMs > earlier.lastAtUnixMs)) return 'sent';
  const hasFailed = !earlier.hasTrouble && reports.some(({ trouble }) => trouble?.condition === 'backupFailed');
  return hasFailed || !archiving.some(({ quorumConnected }) => quorumConnected) ? 'stuck' : null;
}

/** A large backup takes longer than the wait. Its snapshot has been made by then, and the nodes keep the log after it. */
function awaitFirstBackup({ deps, cluster, run }: ClusterStepContext, earlier?: EarlierBackups) {
  const wait = { clusterId: cluster.clusterId, timeoutMs: progressTimeoutsMs.firstBackup, signal: run.signal };
  return waitForStatus(deps.nodes, wait, (status) => firstBackupStateOf(status, earlier));
}

/** For a cluster or a generation that has just begun to serve. */
export const awaitFirstBackupStep: ClusterStep = {
  id: 'awaitFirstBackup',
  title: 'Wait for the first backup',
  effect: 'none',
  applies: ({ deps, cluster }) => deps.store.cluster(cluster.clusterId).duties?.backups?.store !== undefined,
  run: (work) => awaitFirstBackup(work),
};

/** The steps around a change of the destination or the keys. A backup from before the change does not count. */
export function createFirstBackupSteps() {
  let [earlier, isMissing] = [NO_BACKUPS, false];
  const before: ClusterStep = {
    id: 'noteEarlierBackups',
    title: 'Note the earlier backups',
    effect: 'none',
    async run({ deps, cluster: { clusterId }, run: { signal } }) {
      const isHeard = ({ members }: ClusterStatus) => members.some(({ observation }) => observation !== null);
      earlier = earlierBackupsIn(await awaitHostReports(deps.nodes, { clusterId, signal }, isHeard));
    },
  };
  const after: ClusterStep = {
    ...awaitFirstBackupStep,
    async run(work) {
      const state = await awaitFirstBackup(work, earlier);
      isMissing = state === null || state === 'stuck';
    },
  };
  return { before, after, isMissing: () => isMissing };
}
