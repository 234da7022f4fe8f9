import { pathIn } from '../../../../electron/contract/local-paths.ts';
import { FolderView, useFolder } from '../../../actions/backup/folder-view.tsx';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { calls } from '../../../state/calls.ts';

/** Copies a scheduled backup to this computer, under its name. */
export function SaveDialog({ name, onClose }: { name: string; onClose: () => void }) {
  const folder = useFolder();
  return (
    <ChangeDialog
      onClose={onClose}
      title="Save a backup"
      description={name}
      verb="Save in this folder"
      order={folder.shown?.folder ?? null}
      run={(at) => calls.backups.save.call({ from: name, to: pathIn(at, name) })}
      renderResult={({ path }) => <p className="[overflow-wrap:anywhere]">Saved to {path}.</p>}
    >
      <FolderView folder={folder} />
    </ChangeDialog>
  );
}
