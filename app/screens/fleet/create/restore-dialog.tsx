/**
 * Creates a new cluster with the content of a backup: select and verify the file, then continue as for any new cluster.
 */
import { useState } from 'react';
import { USUAL_REVISION_BUMP } from '../../../../electron/contract/backup.ts';
import { SourcePicker, SourceProgress, useBackupSource } from '../../../actions/backup/backup-source.tsx';
import { useVerified, VerifiedView } from '../../../actions/backup/verified-view.tsx';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { planPreview } from '../../../actions/rollout/apply.tsx';
import { PlanView } from '../../../actions/rollout/plan-view.tsx';
import { useHosts } from '../../../live/fleet.ts';
import { calls } from '../../../state/calls.ts';
import { CheckField } from '../../../ui/check-field.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { ClusterFormView, useClusterForm } from './cluster-form-view.tsx';

export function RestoreDialog({ onClose }: { onClose: () => void }) {
  const [hasFile, setHasFile] = useState(false);
  const [raises, setRaises] = useState(true);
  const source = useBackupSource();
  const { path } = source;
  const verified = useVerified(path);
  const hosts = useHosts();
  const form = useClusterForm();
  const description =
    'The new cluster gets the keys, leases and users of a backup, or of a snapshot of etcd. The old cluster is not changed.';
  const frame = { onClose, size: 'lg', description } as const;
  if (!hasFile || path === null)
    return (
      <Dialog
        {...frame}
        open
        title="Restore a backup"
        buttons={[
          { label: 'Cancel', onClick: onClose },
          {
            label: 'Select hosts',
            look: 'primary',
            disabled: !verified.isSuccess,
            testId: 'restore-next',
            onClick: () => setHasFile(true),
          },
        ]}
      >
        <div className="grid gap-3">
          <SourcePicker source={source} />
          <SourceProgress source={source} failure={verified.error} />
          <VerifiedView verified={verified} />
          <CheckField
            label="Raise the revision and compact the history"
            hint="Clients that have seen later revisions then read again. Without this, their watches miss changes."
            checked={raises}
            onChange={setRaises}
          />
        </div>
      </Dialog>
    );
  return (
    <ChangeDialog
      {...frame}
      title="Restore into a new cluster"
      verb="Restore"
      testId="restore-run"
      formButton={{ label: 'Back', onClick: () => setHasFile(false) }}
      order={form.request}
      preview={{
        ...planPreview,
        button: { label: 'Show the plan', testId: 'restore-next' },
        render: (plan) => (
          <>
            <PlanView plan={plan} />
            <p className="text-dim">
              The content of {source.picked?.from} is also sent to each host. The plan is computed again when the
              restore starts.
            </p>
          </>
        ),
      }}
      run={(order) => calls.backups.restore.call({ ...order, path, revisionBump: raises ? USUAL_REVISION_BUMP : 0 })}
    >
      <ClusterFormView form={form} hosts={hosts} />
    </ChangeDialog>
  );
}
