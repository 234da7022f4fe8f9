/** The dialogs that change a cluster. They open over any of its tabs, so that a remedy need not leave the screen. */
import type { ClusterView } from '../../../electron/contract/model.ts';
import { ClusterFileDialog } from '../../dialogs/cluster-file/cluster-file-dialog.tsx';
import { MembersDialog } from '../../dialogs/members/members-dialog.tsx';
import { type ClusterDialogProps, useDialog } from '../../dialogs/requests.ts';
import { ExportKeysDialog } from './access/export-keys-dialog.tsx';
import { RotateDialog } from './access/rotate-dialog.tsx';
import { BackupDialog } from './backups/backup-dialog.tsx';
import { CheckDialog } from './backups/check-dialog.tsx';
import { RestoreFileDialog } from './backups/restore-dialog.tsx';
import { BackupDestinationDialog, BackupScheduleDialog } from './backups/schedule-card.tsx';
import { ProxyDialog } from './settings/alert-dialogs.tsx';
import { RestartDialog } from './settings/restart-dialog.tsx';
import { ApplyDialog, RecordChangesDialog, SettingsDialog, TimeoutsDialog } from './settings/settings-dialog.tsx';

const dialogs = {
  restart: RestartDialog,
  timeouts: TimeoutsDialog,
  settings: SettingsDialog,
  backupSchedule: (props: ClusterDialogProps) => <BackupScheduleDialog {...props} turnsOn />,
  backupRetention: BackupScheduleDialog,
  backupDestination: BackupDestinationDialog,
  recordChanges: RecordChangesDialog,
  proxy: ProxyDialog,
  apply: ApplyDialog,
  file: ClusterFileDialog,
  rotate: RotateDialog,
  exportKeys: ExportKeysDialog,
  backup: BackupDialog,
  verifyBackup: CheckDialog,
  restoreInPlace: RestoreFileDialog,
  restoreToTime: (props: ClusterDialogProps) => <RestoreFileDialog {...props} first="moment" />,
};

export function ClusterDialogs({ cluster }: { cluster: ClusterView }) {
  const [request, onClose] = useDialog();
  if (request === null || !('clusterId' in request) || request.clusterId !== cluster.clusterId) return null;
  if (request.kind === 'members')
    return <MembersDialog cluster={cluster} kind={request.change} nodeId={request.nodeId} onClose={onClose} />;
  const Shown = request.kind !== 'recover' && request.kind !== 'clientLimit' && dialogs[request.kind];
  return Shown && <Shown cluster={cluster} onClose={onClose} />;
}
