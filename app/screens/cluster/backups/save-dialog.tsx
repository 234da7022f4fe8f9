import { useMutation } from '@tanstack/react-query';
import { pathIn } from '../../../../electron/contract/local-paths.ts';
import { FolderView, useFolder } from '../../../actions/backup/folder-view.tsx';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Copies a scheduled backup to this computer, under its name. */
export function SaveDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const folder = useFolder();
  const saving = useMutation(calls.backups.save.mutationOptions());
  const at = folder.shown?.folder;
  return (
    <Dialog
      open
      onClose={onClose}
      title="Save a backup"
      description={name}
      footer={
        <>
          <Button onClick={onClose}>Close</Button>
          <Button
            needsEngine
            look="primary"
            disabled={at === undefined || saving.isPending || saving.isSuccess}
            onClick={() => saving.mutate({ from: name, to: pathIn(at ?? '', name) })}
          >
            {saving.isPending ? 'Saving…' : 'Save in this folder'}
          </Button>
        </>
      }
    >
      <div className="grid gap-3">
        <FailureNote failure={saving.error} />
        {saving.isSuccess ? (
          <p className="[overflow-wrap:anywhere]">Saved to {saving.data.path}.</p>
        ) : (
          <FolderView folder={folder} />
        )}
      </div>
    </Dialog>
  );
}
