/** The tab for a cluster's backups, and for the ways back from lost data. */
import { useState } from 'react';
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { openClusterDialog } from '../../../actions/requests.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { Table } from '../../../ui/table.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { backupColumns } from './backup-columns.tsx';
import { PeriodsCard } from './periods-card.tsx';
import { RehearsalCard } from './rehearsal-card.tsx';
import { RestoreFileDialog } from './restore-dialog.tsx';
import { ScheduledCard } from './scheduled-card.tsx';
import { SetAsideCard } from './set-aside-card.tsx';
import { useBackups } from './use-backups.ts';
import { VerifyDialog } from './verify-dialog.tsx';

export function BackupsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  const [isMomentOpen, setMomentOpen] = useState(false);
  return (
    <div className="grid gap-3.5 min-[1700px]:grid-cols-[minmax(0,1fr)_560px]">
      <div className="grid content-start gap-3.5">
        <PeriodsCard cluster={cluster} />
        <RehearsalCard cluster={cluster} />
        <ScheduledCard cluster={cluster} />
        <BackupList cluster={cluster} />
      </div>
      <div className="grid grid-cols-[repeat(auto-fit,minmax(420px,1fr))] gap-3.5">
        <Card title="Restore and recovery" aside={<RunbookLink runbook="keys-deleted" />}>
          <ul>
            <WorkRow
              title="Verify any backup file"
              verb="Verify"
              said="Reads a whole backup file, verifies its SHA-256 checksum, and shows where the backup came from."
              testId="backup-verify"
              onClick={() => openClusterDialog('verifyBackup', clusterId)}
            />
            <WorkRow
              title="Restore in place"
              verb="Restore"
              danger
              said="Replaces the data with the contents of a backup. Clients keep their endpoints and certificates, and you can roll back the restore."
              testId="backup-restore"
              onClick={() => openClusterDialog('restoreInPlace', clusterId)}
            />
            <WorkRow
              title="Point-in-time restore"
              verb="Restore"
              danger
              said="Restores the data to a time or revision that you choose, by replaying archived writes on top of a backup."
              testId="backup-restore-moment"
              onClick={() => setMomentOpen(true)}
            />
            <WorkRow
              title="Recover from a lost majority"
              verb="Recover"
              said="Restarts the cluster without the lost nodes. Before you confirm, Synod shows which data has survived."
              danger
              testId="members-recover"
              onClick={() => openClusterDialog('recover', cluster.clusterId)}
            />
          </ul>
        </Card>
        <SetAsideCard cluster={cluster} />
        {isMomentOpen && <RestoreFileDialog cluster={cluster} first="moment" onClose={() => setMomentOpen(false)} />}
      </div>
    </div>
  );
}

/** The backups that this console has taken of a cluster. */
function BackupList({ cluster }: { cluster: ClusterView }) {
  const { data: backups, error } = useBackups(cluster.clusterId);
  const [open, setOpen] = useState<{ dialog: 'verify' | 'restore'; file: string } | null>(null);
  const onClose = () => setOpen(null);
  return (
    <Card title="Manual backups" aside="taken by this console, newest first" testId="backup-list">
      <div className="flex items-center gap-3">
        <Button
          needsEngine
          look="primary"
          data-testid="backup-take"
          onClick={() => openClusterDialog('backup', cluster.clusterId)}
        >
          Take a backup…
        </Button>
        <p className="text-dim">
          {backups?.length === 0 && 'This console has no record of a manual backup. '}A backup is one file with all
          acknowledged writes. The cluster keeps running during a backup.
        </p>
      </div>
      <FailureNote failure={error} />
      {backups !== undefined && backups.length > 0 && (
        <div className="mt-2 max-h-96 overflow-y-auto">
          <Table
            className="whitespace-nowrap"
            rows={backups}
            columns={{ ...backupColumns, file: (one) => one.path }}
            classes={{ file: 'w-full font-mono text-xs [overflow-wrap:anywhere] whitespace-normal text-dim' }}
            keyOf={(one) => one.path}
            renderActions={({ path: file, isThere, isCutOff }) =>
              isThere && !isCutOff ? (
                <>
                  <Button needsEngine size="sm" onClick={() => setOpen({ dialog: 'verify', file })}>
                    Verify…
                  </Button>
                  <Button needsEngine size="sm" onClick={() => setOpen({ dialog: 'restore', file })}>
                    Restore…
                  </Button>
                </>
              ) : (
                <span className="text-dim">{isCutOff ? 'truncated' : 'file missing'}</span>
              )
            }
          />
        </div>
      )}
      {open?.dialog === 'verify' && <VerifyDialog file={open.file} onClose={onClose} />}
      {open?.dialog === 'restore' && <RestoreFileDialog cluster={cluster} file={open.file} onClose={onClose} />}
    </Card>
  );
}
