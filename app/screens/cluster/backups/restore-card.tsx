/** What the store alone can restore, and what a loss of all hosts would cost. */
import { useQuery } from '@tanstack/react-query';
import { firstSecondOf, type Restorable } from '../../../../cluster-node/shared/contract/services/periods.ts';
import { MOUNT_SHARE } from '../../../../cluster-node/shared/contract/services/verification.ts';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import {
  couldSendLog,
  describeGap,
  describeLoss,
  describeOrigin,
  type Loss,
  WITHOUT_LOG,
} from '../../../../electron/contract/scheduled-backups.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { calls, perOccasion } from '../../../state/calls.ts';
import { useAtNow } from '../../../state/clock.ts';
import { useEngineReached } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { Unknown } from '../../../ui/figures.tsx';
import { Prose } from '../../../ui/prose.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount, formatMoment } from '../../../words/format.ts';
import { SetAside } from './set-aside.tsx';
import { useScheduled } from './use-backups.ts';

/** A command may rehearse a restore while the page is open. */
const REFRESH_MS = 30_000;

export function RestoreCard({ cluster }: { cluster: ClusterView }) {
  const { clusterId, backups } = cluster;
  const { loss = { kind: 'unknown' }, problem, trouble } = backups ?? {};
  const { data: { periods = [], gaps = [] } = {} } = useScheduled(cluster);
  const isCurrent = useEngineReached();
  const buttons = (
    <span className="flex gap-1.5">
      <RunbookLink runbook="keys-deleted" isShort className="mr-2" />
      <Button
        needsEngine
        size="sm"
        data-testid="backup-check"
        onClick={() => openClusterDialog('verifyBackup', clusterId)}
      >
        Test…
      </Button>
      <Button
        needsEngine
        size="sm"
        look="danger"
        data-testid="backup-restore"
        onClick={() => openClusterDialog('restoreInPlace', clusterId)}
      >
        Restore…
      </Button>
      <Button needsEngine size="sm" look="danger" onClick={() => openClusterDialog('restoreToTime', clusterId)}>
        Point in time…
      </Button>
      <Button
        needsEngine
        size="sm"
        look="danger"
        title="Restarts the cluster after a majority of its nodes is lost"
        data-testid="members-recover"
        onClick={() => openClusterDialog('recover', clusterId)}
      >
        Recover…
      </Button>
    </span>
  );
  return (
    <Card title="Restore" aside={buttons} testId="restorable">
      <div className="grid gap-1.5 [overflow-wrap:anywhere]">
        <p className="text-dim">
          Data at risk if all hosts are lost: {isCurrent ? <Cost loss={loss} /> : <Unknown />}
          {backups?.ownDiskOfHost !== undefined && !trouble && ` ${MOUNT_SHARE}`}
        </p>
        {/* The cluster's header reports a problem that lasts. */}
        {problem && !trouble && (
          <p>
            <span className="font-medium text-warn">{problem.text}</span> <Prose text={problem.nextStep} />
          </p>
        )}
        {backups?.settings.store && <LastCheck cluster={cluster} />}
        {couldSendLog(cluster) && (
          <p className="flex items-center gap-3 text-dim">
            Point-in-time restore is off.
            <Button
              needsEngine
              size="sm"
              title={WITHOUT_LOG}
              onClick={() => openClusterDialog('recordChanges', clusterId)}
            >
              Record changes…
            </Button>
          </p>
        )}
      </div>
      {periods.length > 0 && <Periods periods={periods} gaps={gaps} />}
      <SetAside cluster={cluster} />
    </Card>
  );
}

function Cost({ loss }: { loss: Loss }) {
  const text = useAtNow((now) => describeLoss(loss, now));
  return (
    <b className={loss.kind === 'since' && loss.verified ? 'font-medium text-text' : 'font-medium text-warn'}>
      {text}.
    </b>
  );
}

function LastCheck({ cluster: { clusterId, backups, generationNumber } }: { cluster: ClusterView }) {
  const options = calls.restores.lastRehearsals.queryOptions({ input: { clusterId }, refetchInterval: REFRESH_MS });
  const { data, error } = useQuery(perOccasion(JSON.stringify([backups?.settings, generationNumber]), options));
  if (data === undefined) return <FailureNote failure={error} />;
  const { succeeded, failed, isOutdated } = data;
  if (failed)
    return (
      <p className="text-warn">
        The rehearsal on {formatMoment(failed.atUnixMs)} failed: {failed.message}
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
        ? `restored revision ${formatCount(succeeded.revision)} on ${formatMoment(succeeded.startedAtUnixMs)}`
        : 'none by this console'}
      .
    </p>
  );
}

function Periods({ periods, gaps }: Restorable) {
  const rows = [
    ...periods.map((period) => ({
      ...period,
      isGap: false,
      text: `${formatCount(period.from.revision)} to ${formatCount(period.to.revision)}${describeOrigin(period)}`,
    })),
    ...gaps.map((gap) => ({ ...gap, isGap: true, text: `gap: ${describeGap(gap)}` })),
  ];
  return (
    <div className="mt-2 max-h-60 overflow-y-auto">
      <Table
        className="whitespace-nowrap"
        rows={rows.sort((a, b) => a.from.atUnixMs - b.from.atUnixMs).reverse()}
        columns={{
          'restorable from': ({ from, isGap }) => formatMoment(isGap ? from.atUnixMs : firstSecondOf(from)),
          to: ({ to, isGap }) => (to === null ? 'now' : formatMoment(isGap ? firstSecondOf(to) : to.atUnixMs)),
          revisions: ({ text }) => text,
        }}
        classes={{ revisions: 'w-full whitespace-normal' }}
        rowClass={({ isGap }) => isGap && 'text-warn'}
      />
    </div>
  );
}
