/** The tab for a cluster's backups, and for the ways back from lost data. */
import type { ClusterView } from '../../../../electron/contract/model.ts';
import { askRecovery } from '../../../actions/recovery/recovery-dialog.tsx';
import { openClusterDialog } from '../../../actions/requests.ts';
import { Card } from '../../../ui/card.tsx';
import { RunbookLink } from '../../../ui/runbook-link.tsx';
import { WorkRow } from '../../../ui/work-row.tsx';
import { LazyCharts } from '../lazy-charts.tsx';
import { BackupList } from './backup-list.tsx';
import { ScheduledCard } from './scheduled-card.tsx';
import { SetAsideCard } from './set-aside-card.tsx';

export function BackupsTab({ cluster }: { cluster: ClusterView }) {
  const { clusterId } = cluster;
  return (
    <div className="grid gap-3.5 min-[1700px]:grid-cols-[minmax(0,1fr)_560px]">
      <div className="grid content-start gap-3.5">
        <ScheduledCard cluster={cluster} />
        <BackupList cluster={cluster} />
      </div>
      <div className="grid grid-cols-[repeat(auto-fit,minmax(420px,1fr))] gap-3.5">
        <Card title="Getting data back" aside={<RunbookLink runbook="keys-deleted" />}>
          <ul>
            <WorkRow
              title="Verify any backup file"
              verb="Verify"
              said="Reads a whole file, checks its SHA-256, and shows where it is from."
              testId="backup-verify"
              onClick={() => openClusterDialog('verifyBackup', clusterId)}
            />
            <WorkRow
              title="Restore in place"
              verb="Restore"
              danger
              said="Replaces the data with a backup's. Clients keep their endpoints and files, and you can go back."
              testId="backup-restore"
              onClick={() => openClusterDialog('restoreInPlace', clusterId)}
            />
            <WorkRow
              title="Recover from a lost majority"
              verb="Recover"
              said="Shows what the disks that are left still hold. Then their nodes serve again, without the others."
              danger
              testId="members-recover"
              onClick={() => askRecovery(cluster.clusterId)}
            />
          </ul>
        </Card>
        <SetAsideCard cluster={cluster} />
      </div>
      <div className="col-span-full min-w-0">
        <LazyCharts cluster={cluster} only="data" />
      </div>
    </div>
  );
}
