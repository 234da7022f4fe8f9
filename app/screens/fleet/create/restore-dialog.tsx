/** Creates a cluster from a backup or a restore point: select and verify it, then continue as for any new cluster. */
import { useState } from 'react';
import { DEFAULT_REVISION_BUMP } from '../../../../electron/contract/changes/backup.ts';
import { BackupSourcePicker, BackupSourceProgress, useBackupSource } from '../../../dialogs/backup/backup-source.tsx';
import {
  RestoreKindSwitch,
  RestorePointPicker,
  type RestoreKind,
} from '../../../dialogs/backup/restore-point-picker.tsx';
import { useRestorePoint } from '../../../dialogs/backup/use-restore-point.ts';
import { useVerifiedBackup, VerifiedBackupView } from '../../../dialogs/backup/verified-view.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { planPreview } from '../../../dialogs/rollout/apply.tsx';
import { PlanView } from '../../../dialogs/rollout/plan-view.tsx';
import { useHosts } from '../../../live/fleet.ts';
import { CheckboxField } from '../../../ui/check-field.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { ClusterFormView, useClusterForm } from './cluster-form-view.tsx';

export function RestoreNewClusterDialog({ onClose }: { onClose: () => void }) {
  const [hasFile, setHasFile] = useState(false);
  const [raises, setRaises] = useState(true);
  const source = useBackupSource();
  const [kind, setKind] = useState<RestoreKind>('backup');
  const restorePoint = useRestorePoint({ isShown: kind === 'pointInTime' });
  const path = kind === 'pointInTime' ? (restorePoint.replayed?.path ?? null) : source.path;
  const verified = useVerifiedBackup(path);
  const hosts = useHosts();
  const form = useClusterForm();
  const description =
    'Under its own name, a lost cluster comes back with its settings, certificates, backups and alerts. Another name makes a copy, and leaves the original as it is.';
  const manifest = verified.data && 'clusterName' in verified.data ? verified.data : undefined;
  const login = kind === 'pointInTime' ? restorePoint.login : source.picked?.login;
  const frame = { onClose, size: 'lg', description } as const;
  if (!hasFile || path === null)
    return (
      <Dialog
        {...frame}
        open
        title={`Restore a ${kind === 'pointInTime' ? 'point in time' : kind}`}
        buttons={[
          { label: 'Cancel', onClick: onClose },
          {
            label: 'Select hosts',
            variant: 'primary',
            obstacle: !verified.isSuccess && 'A verified backup or point in time is needed first.',
            testId: 'restore-next',
            onClick: () => {
              if (manifest?.definition?.place === 'system') form.set({ place: 'system' });
              setHasFile(true);
            },
          },
        ]}
      >
        <div className="grid gap-3">
          <RestoreKindSwitch value={kind} onChange={setKind} />
          {kind === 'backup' && <BackupSourcePicker source={source} />}
          {kind === 'backup' && <BackupSourceProgress source={source} failure={verified.error} />}
          {kind === 'pointInTime' && <RestorePointPicker source={restorePoint} />}
          <VerifiedBackupView verified={verified} />
          <CheckboxField
            label="Raise the revision and compact the history"
            hint="Clients may have seen revisions newer than the backup. This option makes those clients reload their data. Without it, they miss changes to the keys that they watch."
            checked={raises}
            onChange={setRaises}
          />
        </div>
      </Dialog>
    );
  const revisionBump = raises ? DEFAULT_REVISION_BUMP : 0;
  return (
    <RequestDialog
      {...frame}
      title="Restore into a new cluster"
      verb="Restore"
      testId="restore-run"
      formButton={{ label: 'Back', onClick: () => setHasFile(false) }}
      request={form.order && { kind: 'clusterRestoreAsNew', ...form.order, path, revisionBump, login }}
      preview={{
        ...planPreview,
        button: { label: 'Show the plan', testId: 'restore-next' },
        render: (plan) => (
          <>
            <p className="text-dim">
              Synod copies the data from {kind === 'pointInTime' ? restorePoint.replayed?.name : source.picked?.from} to
              each host. If a host changes before you click Restore, Synod adjusts the plan automatically.
            </p>
            <PlanView plan={plan} />
          </>
        ),
      }}
    >
      <ClusterFormView form={form} hosts={hosts} settings={manifest?.definition?.settings} />
    </RequestDialog>
  );
}
