import { useState } from 'react';
import { useAsking } from '../../live/use-asking.ts';
import { engine } from '../../state/connection.ts';
import { Button } from '../../ui/button.tsx';
import { Dialog } from '../../ui/dialog.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { TextField } from '../../ui/field.tsx';

/** Deletes the trial hosts on this computer. Asks for confirmation, because their data is deleted too. */
export function StopLabDialog({ onClose }: { onClose: () => void }) {
  const [typed, setTyped] = useState('');
  const { failure, ask } = useAsking();
  const down = () =>
    ask(async () => {
      await engine().lab.down({ confirm: 'lab' });
      onClose();
    });
  return (
    <Dialog
      open
      onClose={onClose}
      size="sm"
      title="Remove the trial cluster"
      description="The hosts on this computer, their nodes and all their data are deleted. Your own hosts are not changed."
      footer={
        <>
          <Button onClick={onClose}>Cancel</Button>
          <Button needsEngine look="dangerSolid" disabled={typed !== 'trial'} onClick={() => void down()}>
            Delete the trial
          </Button>
        </>
      }
    >
      <div className="grid gap-3">
        {failure !== null && <FailureNote failure={failure} />}
        <TextField label="Type trial to confirm" value={typed} onChange={(event) => setTyped(event.target.value)} />
      </div>
    </Dialog>
  );
}
