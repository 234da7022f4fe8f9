import { SourcePicker, SourceProgress, useBackupSource } from '../../../actions/backup/backup-source.tsx';
import { useVerified, VerifiedView } from '../../../actions/backup/verified-view.tsx';
import { Dialog } from '../../../ui/dialog.tsx';

/** `file`: the name or path of the backup to verify. Without it, the operator selects one. */
export function VerifyDialog({ onClose, file }: { onClose: () => void; file?: string }) {
  const source = useBackupSource(file);
  const verified = useVerified(source.path);
  return (
    <Dialog
      open
      onClose={onClose}
      title="Verify a backup"
      description={file ?? 'Select a Synod backup or an etcd snapshot.'}
      buttons={[{ label: 'Close', onClick: onClose }]}
    >
      <div className="grid gap-3">
        {file === undefined && <SourcePicker source={source} />}
        <SourceProgress source={source} failure={verified.error} />
        <VerifiedView verified={verified} />
      </div>
    </Dialog>
  );
}
