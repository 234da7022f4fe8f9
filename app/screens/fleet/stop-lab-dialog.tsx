import { ChangeDialog } from '../../actions/change-dialog.tsx';
import { calls } from '../../state/calls.ts';

/** Deletes the trial hosts on this computer. Asks for confirmation, because their data is deleted too. */
export function StopLabDialog({ onClose }: { onClose: () => void }) {
  return (
    <ChangeDialog
      onClose={onClose}
      size="sm"
      title="Remove the trial cluster"
      description="The hosts on this computer, their nodes and all their data are deleted. Your own hosts are not changed."
      verb="Delete the trial"
      look="dangerSolid"
      confirm={{ name: 'trial' }}
      order={{ confirm: 'lab' } as const}
      run={(order) => calls.lab.down.call(order)}
      onDone={onClose}
    />
  );
}
