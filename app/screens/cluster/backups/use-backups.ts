import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { describeBackupSettings } from '../../../../electron/contract/scheduled-backups.ts';
import { isRunning, useOperations } from '../../../live/operations.ts';
import { calls, perOccasion } from '../../../state/calls.ts';

/** Files may be moved or deleted at any time. */
const LOOK_AGAIN_MS = 60_000;
/** A backup's further copies appear a little after it, and so does each piece of log. */
const SCHEDULED_AGAIN_MS = 30_000;
/** Each day of log has thousands of pieces to list. */
const MORE_FOR_EACH_DAY_MS = 20_000;
const DAY_MS = 86_400_000;

/** The backups that the nodes have taken, and the periods that their store can restore. */
export function useScheduled({ clusterId, backups }: ClusterView) {
  const options = calls.backups.scheduled.queryOptions({
    input: { clusterId },
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => {
      const loggedMs = (state.data?.periods ?? []).reduce((sum, { from, to }) => sum + to.atUnixMs - from.atUnixMs, 0);
      return SCHEDULED_AGAIN_MS + MORE_FOR_EACH_DAY_MS * Math.floor(loggedMs / DAY_MS);
    },
  });
  return useQuery(
    perOccasion(
      `${backups?.lastAtUnixMs} ${backups?.loss?.kind} ${describeBackupSettings(backups?.settings ?? {})}`,
      options,
    ),
  );
}

/** The backups that this console has taken of a cluster, newest first. Asks again when another one has ended. */
export function useBackups(clusterId: string) {
  const ended = useOperations().find((one) => one.kind === 'clusterBackup' && !isRunning(one));
  const options = calls.backups.list.queryOptions({
    input: { clusterId },
    placeholderData: keepPreviousData,
    refetchInterval: LOOK_AGAIN_MS,
  });
  return useQuery(perOccasion(ended?.operationId ?? '', options));
}
