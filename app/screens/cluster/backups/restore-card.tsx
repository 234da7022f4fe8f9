/** What the backup destination alone can restore, and what a loss of all hosts would cost. */
import { useQuery } from '@tanstack/react-query';
import {
  firstRestorableUnixMs,
  type RestorableRanges,
} from '../../../../cluster-node/shared/contract/services/periods.ts';
import { MOUNT_SHARE_ADVICE } from '../../../../cluster-node/shared/contract/services/verification.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import {
  couldArchiveLog,
  describeRestoreGap,
  describeDataAtRisk,
  restorablePeriodSuffix,
  type DataAtRisk,
  ENABLE_ARCHIVING_ADVICE,
} from '../../../../electron/contract/model/scheduled-backups.ts';
import { ClusterDialogButton } from '../../../dialogs/cluster-dialog-button.tsx';
import { engineCalls, refetchOnChange } from '../../../state/calls.ts';
import { useDerivedFromNow } from '../../../state/clock.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { isAllowed } from '../../../state/person.ts';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { UnknownValue } from '../../../ui/figures.tsx';
import { TextWithInlineCode } from '../../../ui/prose.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount, formatTimestamp } from '../../../words/format.ts';
import { SetAsideDataList } from './set-aside.tsx';
import { useScheduledBackups } from './use-backups.ts';

/** The polling interval. The command line may rehearse a restore while the page is open. */
const REFRESH_MS = 30_000;

export function RestoreCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, backups } = cluster;
  const { loss, problem, trouble } = backups;
  const { data: { periods = [], gaps = [] } = {} } = useScheduledBackups(cluster);
  const isCurrent = useEngineConnected();
  const buttons = (
    <span className="flex gap-1.5">
      <RunbookLink runbook="keys-deleted" isShort className="mr-2" />
      <ClusterDialogButton dialog="verifyBackup" clusterId={clusterId} data-testid="backup-check">
        Test…
      </ClusterDialogButton>
      <ClusterDialogButton dialog="restoreInPlace" clusterId={clusterId} variant="danger" data-testid="backup-restore">
        Restore…
      </ClusterDialogButton>
      <ClusterDialogButton dialog="restoreToTime" clusterId={clusterId} variant="danger">
        Point in time…
      </ClusterDialogButton>
      <ClusterDialogButton
        dialog="recover"
        clusterId={clusterId}
        variant="danger"
        title="Restarts the cluster after a majority of its nodes is lost"
        data-testid="members-recover"
      >
        Recover…
      </ClusterDialogButton>
    </span>
  );
  return (
    <Card title="Restore" aside={buttons} testId="restorable">
      <div className="grid gap-1.5 [overflow-wrap:anywhere]">
        <p className="text-dim">
          Data at risk if all hosts are lost: {isCurrent ? <Cost loss={loss} /> : <UnknownValue />}
          {backups.ownDiskOfHost !== undefined && !trouble && ` ${MOUNT_SHARE_ADVICE}`}
        </p>
        {/* The cluster's header reports a problem that lasts. */}
        {problem && !trouble && (
          <p>
            <span className="font-medium text-warn">{problem.text}</span> <TextWithInlineCode text={problem.nextStep} />
          </p>
        )}
        {backups.settings.store && <LastCheck cluster={cluster} />}
        {couldArchiveLog(cluster) && (
          <p className="flex items-center gap-3 text-dim">
            Point-in-time restore is off.
            <ClusterDialogButton dialog="recordChanges" clusterId={clusterId} title={ENABLE_ARCHIVING_ADVICE}>
              Record changes…
            </ClusterDialogButton>
          </p>
        )}
      </div>
      {periods.length > 0 && <Periods periods={periods} gaps={gaps} />}
      {isAllowed('restores.setAside') && <SetAsideDataList cluster={cluster} />}
    </Card>
  );
}

function Cost({ loss }: { loss: DataAtRisk }) {
  const text = useDerivedFromNow((now) => describeDataAtRisk(loss, now));
  return (
    <b className={loss.kind === 'since' && loss.verified ? 'font-medium text-text' : 'font-medium text-warn'}>
      {text}.
    </b>
  );
}

function LastCheck({ cluster: { clusterId, backups, generationNumber } }: { cluster: ClusterView }) {
  const options = engineCalls.restores.lastRehearsals.queryOptions({
    input: { clusterId },
    refetchInterval: REFRESH_MS,
  });
  const { data, error } = useQuery(refetchOnChange(JSON.stringify([backups.settings, generationNumber]), options));
  if (data === undefined) return <FailureNote failure={error} />;
  const { succeeded, failed, isOutdated } = data;
  if (failed)
    return (
      <p className="text-warn">
        The rehearsal on {formatTimestamp(failed.atUnixMs)} failed: {failed.message}
      </p>
    );
  if (isOutdated)
    return (
      <p className="text-warn">Rehearse again: the destination, the encryption keys or the generation have changed.</p>
    );
  return (
    <p className="text-dim">
      Last rehearsal:{' '}
      {succeeded
        ? `restored revision ${formatCount(succeeded.revision)} on ${formatTimestamp(succeeded.startedAtUnixMs)}`
        : 'none by this console'}
      .
    </p>
  );
}

function Periods({ periods, gaps }: RestorableRanges) {
  const rows = [
    ...periods.map((period) => ({
      ...period,
      isGap: false,
      text: `${formatCount(period.from.revision)} to ${formatCount(period.to.revision)}${restorablePeriodSuffix(period)}`,
    })),
    ...gaps.map((gap) => ({ ...gap, isGap: true, text: `gap: ${describeRestoreGap(gap)}` })),
  ];
  return (
    <div className="mt-2 max-h-60 overflow-y-auto">
      <Table
        className="whitespace-nowrap"
        rows={rows.sort((a, b) => a.from.atUnixMs - b.from.atUnixMs).reverse()}
        columns={{
          'restorable from': ({ from, isGap }) => formatTimestamp(isGap ? from.atUnixMs : firstRestorableUnixMs(from)),
          to: ({ to, isGap }) =>
            to === null ? 'now' : formatTimestamp(isGap ? firstRestorableUnixMs(to) : to.atUnixMs),
          revisions: ({ text }) => text,
        }}
        classes={{ revisions: 'w-full whitespace-normal' }}
        rowClass={({ isGap }) => isGap && 'text-warn'}
      />
    </div>
  );
}
