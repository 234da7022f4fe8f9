/** The dialogs that change a cluster. They open over any of its tabs, so that a remedy need not leave the screen. */
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { ClusterFileDialog } from '../../dialogs/cluster-file/cluster-file-dialog.tsx';
import { MembersChangeDialog } from '../../dialogs/members/members-dialog.tsx';
import { type ClusterDialogProps, useCurrentDialog } from '../../dialogs/requests.ts';
import { ExportCaKeyDialog } from './access/export-keys-dialog.tsx';
import { RotateCertificatesDialog } from './access/rotate-dialog.tsx';
import { BackupDialog } from './backups/backup-dialog.tsx';
import { VerifyBackupDialog } from './backups/check-dialog.tsx';
import { RestoreBackupDialog } from './backups/restore-dialog.tsx';
import { BackupDestinationDialog, BackupScheduleDialog, ScheduledBackupDialog } from './backups/schedule-card.tsx';
import { ProxySettingsDialog } from './settings/alert-dialogs.tsx';
import { RollingRestartDialog } from './settings/restart-dialog.tsx';
import {
  ApplySettingsDialog,
  ChangeRecordingDialog,
  ClientCertificatesDialog,
  ClusterSettingsDialog,
  ElectionTimingDialog,
} from './settings/settings-dialog.tsx';

const dialogs = {
  restart: RollingRestartDialog,
  timeouts: ElectionTimingDialog,
  settings: ClusterSettingsDialog,
  backupSchedule: (props: ClusterDialogProps) => <BackupScheduleDialog {...props} turnsOn />,
  backupRetention: BackupScheduleDialog,
  backupDestination: BackupDestinationDialog,
  recordChanges: ChangeRecordingDialog,
  clientCertificates: ClientCertificatesDialog,
  proxy: ProxySettingsDialog,
  apply: ApplySettingsDialog,
  file: ClusterFileDialog,
  rotate: RotateCertificatesDialog,
  exportKeys: ExportCaKeyDialog,
  backup: BackupDialog,
  backupNow: ScheduledBackupDialog,
  verifyBackup: VerifyBackupDialog,
  restoreInPlace: RestoreBackupDialog,
  restoreToTime: (props: ClusterDialogProps) => <RestoreBackupDialog {...props} first="pointInTime" />,
};

export function ClusterDialogs({ cluster }: { cluster: ClusterView }) {
  const [request, onClose] = useCurrentDialog();
  if (request === null || !('clusterId' in request) || request.clusterId !== cluster.clusterId) return null;
  if (request.kind === 'members')
    return <MembersChangeDialog cluster={cluster} kind={request.change} nodeId={request.nodeId} onClose={onClose} />;
  const Shown = request.kind !== 'recover' && request.kind !== 'clientLimit' && dialogs[request.kind];
  return Shown && <Shown cluster={cluster} onClose={onClose} />;
}
