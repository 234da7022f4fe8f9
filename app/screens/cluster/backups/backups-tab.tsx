import { History } from 'lucide-react';
import { type ReactNode, useState } from 'react';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { TableColumns } from '../../../../electron/contract/basics/table-columns.ts';
import { UncheckedPlaces } from '../../../dialogs/backup/place-fields.tsx';
import { ClusterDialogButton } from '../../../dialogs/cluster-dialog-button.tsx';
import { isAllowed } from '../../../state/person.ts';
import { BusyIndicator } from '../../../ui/busy.tsx';
import { Card } from '../../../ui/card.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { IconActionButton } from '../../../ui/icon-action.tsx';
import { RoleNote } from '../../../ui/role-note.tsx';
import { Table } from '../../../ui/table.tsx';
import { formatCount, formatDateTime } from '../../../words/format.ts';
import { roleObstacle } from '../../../words/obstacles.ts';
import { BackupDetailsDialog } from './check-dialog.tsx';
import { RestoreCard } from './restore-card.tsx';
import { RestoreBackupDialog } from './restore-dialog.tsx';
import { BackupScheduleCard } from './schedule-card.tsx';
import { useAllBackups } from './use-backups.ts';

export function BackupsTab({ cluster }: { cluster: ClusterView }) {
  return (
    <>
      <BackupScheduleCard cluster={cluster} />
      <RestoreCard cluster={cluster} />
      {isAllowed('backups.scheduled') && <BackupList cluster={cluster} />}
      <RoleNote what="The list of backups" needs="backups.scheduled" />
    </>
  );
}

function BackupList({ cluster }: { cluster: ClusterView }) {
  const { backups, unknown, isLoading, error } = useAllBackups(cluster);
  const [open, setOpen] = useState<{ dialog: 'details' | 'restore'; file: string } | null>(null);
  const onClose = () => setOpen(null);
  const take = (
    <ClusterDialogButton dialog="backup" clusterId={cluster.clusterId} data-testid="backup-take">
      Take a backup…
    </ClusterDialogButton>
  );
  return (
    <Card title="Backups" aside={take} testId="backup-list">
      <FailureNote failure={error} />
      {isLoading && <BusyIndicator>Querying the hosts…</BusyIndicator>}
      {!isLoading && error === null && backups.length + unknown.length === 0 && <p className="text-dim">None found.</p>}
      {backups.length > 0 && (
        <div className="max-h-96 overflow-y-auto">
          <Table
            className="whitespace-nowrap"
            rows={backups}
            columns={columnsOf((file) => setOpen({ dialog: 'details', file }))}
            classes={{ location: 'name w-full whitespace-normal text-dim [overflow-wrap:anywhere]' }}
            keyOf={({ file }) => file}
            renderActions={({ file, defect }) =>
              defect ?? (
                <IconActionButton
                  icon={History}
                  needs="clusterRestore"
                  writes="data"
                  label="Restore this backup…"
                  onClick={() => setOpen({ dialog: 'restore', file })}
                />
              )
            }
          />
        </div>
      )}
      <UncheckedPlaces unknown={unknown} />
      {open?.dialog === 'details' && <BackupDetailsDialog cluster={cluster} file={open.file} onClose={onClose} />}
      {open?.dialog === 'restore' && <RestoreBackupDialog cluster={cluster} file={open.file} onClose={onClose} />}
    </Card>
  );
}

type Backup = ReturnType<typeof useAllBackups>['backups'][number];

function columnsOf(onOpen: (file: string) => void): TableColumns<Backup, ReactNode> {
  return {
    taken: ({ file, createdAtUnixMs, defect }) => (
      <button
        type="button"
        title={roleObstacle('Testing a backup', 'backups.open') || 'Test or save this backup'}
        className="enabled:text-accent enabled:underline"
        disabled={defect !== null || !isAllowed('backups.open')}
        onClick={() => onOpen(file)}
      >
        {formatDateTime(createdAtUnixMs)}
      </button>
    ),
    revision: ({ revision }) => formatCount(revision),
    size: ({ snapshotBytes }) => formatBytes(snapshotBytes),
    location: ({ location, note }) => (note ? `${location} (${note})` : location),
  };
}
