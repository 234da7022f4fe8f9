/** The dialogs that change a cluster. They open over any of its tabs, so that a remedy need not leave the screen. */
import type { ClusterView } from '../../../electron/contract/model.ts';
import { ClusterFileDialog } from '../../actions/cluster-file/cluster-file-dialog.tsx';
import { MembersDialog } from '../../actions/members/members-dialog.tsx';
import { clusterDialogs, requestedMembers, useScreenDialog } from '../../actions/requests.ts';
import { useStore } from '../../state/store.ts';
import { ExportKeysDialog } from './access/export-keys-dialog.tsx';
import { RotateDialog } from './access/rotate-dialog.tsx';
import { BackupDialog } from './backups/backup-dialog.tsx';
import { RestoreFileDialog } from './backups/restore-dialog.tsx';
import { VerifyDialog } from './backups/verify-dialog.tsx';
import { RestartDialog } from './settings/restart-dialog.tsx';
import {
  ApplyDialog,
  BackupScheduleDialog,
  RecordChangesDialog,
  SettingsDialog,
  TimeoutsDialog,
} from './settings/settings-dialog.tsx';

const dialogs = {
  restart: RestartDialog,
  timeouts: TimeoutsDialog,
  settings: SettingsDialog,
  backupSchedule: BackupScheduleDialog,
  recordChanges: RecordChangesDialog,
  apply: ApplyDialog,
  file: ClusterFileDialog,
  rotate: RotateDialog,
  exportKeys: ExportKeysDialog,
  backup: BackupDialog,
  verifyBackup: VerifyDialog,
  restoreInPlace: RestoreFileDialog,
};

export function ClusterDialogs({ cluster }: { cluster: ClusterView }) {
  const [open, setOpen] = useScreenDialog(clusterDialogs, cluster.clusterId);
  const members = useStore(requestedMembers);
  if (members?.clusterId === cluster.clusterId)
    return (
      <MembersDialog
        cluster={cluster}
        kind={members.kind}
        nodeId={members.nodeId}
        onClose={() => requestedMembers.set(null)}
      />
    );
  if (open === null) return null;
  const Shown = dialogs[open];
  return <Shown cluster={cluster} onClose={() => setOpen(null)} />;
}
