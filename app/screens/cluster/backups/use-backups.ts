import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { DAY_MS } from '../../../../electron/contract/basics/period.ts';
import { describeBackupSettings, describeBackupCopies } from '../../../../electron/contract/model/scheduled-backups.ts';
import { isOperationRunning, useOperations } from '../../../live/operations.ts';
import { engineCalls, refetchOnChange } from '../../../state/calls.ts';
import { isAllowed } from '../../../state/person.ts';

/** The polling interval. Backup files may be moved or deleted at any time. */
const RECHECK_MS = 60_000;
/** The base polling interval. A backup's additional copies and the archived segments appear after a short delay. */
const SCHEDULED_AGAIN_MS = 30_000;
/** Added to the polling interval for each day of archived log, because each day has thousands of segments to list. */
const MORE_FOR_EACH_DAY_MS = 20_000;

/** The backups that the nodes have taken, and the periods that their destination can restore. */
export function useScheduledBackups({ clusterId, backups }: ClusterView) {
  const options = engineCalls.backups.scheduled.queryOptions({
    input: { clusterId },
    enabled: isAllowed('backups.scheduled'),
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => {
      const loggedMs = (state.data?.periods ?? []).reduce((sum, { from, to }) => sum + to.atUnixMs - from.atUnixMs, 0);
      return SCHEDULED_AGAIN_MS + MORE_FOR_EACH_DAY_MS * Math.floor(loggedMs / DAY_MS);
    },
  });
  return useQuery(
    refetchOnChange(
      `${backups.lastAtUnixMs} ${backups.loss.kind} ${describeBackupSettings(backups.settings)}`,
      options,
    ),
  );
}

/** The backups that this console has taken of a cluster, newest first. Asks again when another one has ended. */
export function useManualBackups(clusterId: string) {
  const ended = useOperations().find((one) => one.kind === 'clusterBackup' && !isOperationRunning(one));
  const options = engineCalls.backups.list.queryOptions({
    input: { clusterId },
    enabled: isAllowed('backups.list'),
    placeholderData: keepPreviousData,
    refetchInterval: RECHECK_MS,
  });
  return useQuery(refetchOnChange(ended?.operationId ?? '', options));
}

/** Scheduled and manual backups in one list, newest first. `file` is the name or path by which the engine opens one. */
export function useAllBackups(cluster: ClusterView) {
  const scheduled = useScheduledBackups(cluster);
  const manual = useManualBackups(cluster.clusterId);
  const backups = [
    ...(scheduled.data?.backups ?? []).map((one) => ({
      ...one,
      file: one.name,
      location: describeBackupCopies(one),
      note: one.isEncrypted && 'encrypted',
      defect: null,
    })),
    ...(manual.data ?? []).map((one) => ({
      ...one,
      file: one.path,
      location: one.path,
      note: one.isKnownOnly && `local data of ${one.nodeName}`,
      defect: one.isCutOff ? 'truncated' : one.isThere ? null : 'file missing',
    })),
  ].sort((a, b) => b.createdAtUnixMs - a.createdAtUnixMs);
  return {
    backups,
    unknown: scheduled.data?.unknown ?? [],
    isLoading: scheduled.isLoading || manual.isLoading,
    error: scheduled.error ?? manual.error,
  };
}
