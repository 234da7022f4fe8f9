import { useState } from 'react';
import type { HostView } from '../../../../electron/contract/model.ts';
import { useAsking } from '../../../live/use-asking.ts';
import { engine } from '../../../state/connection.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Accepts the drives' current SMART values as the new baseline for changes. */
export function AcceptDrives({ host, onAccepted }: { host: HostView; onAccepted: () => void }) {
  const [open, setOpen] = useState(false);
  const { isAsked, failure, ask } = useAsking();
  const accept = () =>
    ask(async () => {
      await engine().health.acceptDrives({ hostId: host.hostId });
      setOpen(false);
      onAccepted();
    });
  return (
    <>
      <Button size="sm" onClick={() => setOpen(true)}>
        Accept these changes…
      </Button>
      <Dialog
        open={open}
        onClose={() => setOpen(false)}
        size="sm"
        title={`Accept the current values of the drives of ${host.name}?`}
        footer={
          <>
            <Button onClick={() => setOpen(false)}>Cancel</Button>
            <Button
              needsEngine
              look="primary"
              disabled={isAsked}
              data-testid="accept-drives"
              onClick={() => void accept()}
            >
              Accept
            </Button>
          </>
        }
      >
        <div className="grid gap-3">
          {failure !== null && <FailureNote failure={failure} />}
          <p>
            From now on, changes are shown relative to today's values. The earlier baseline is deleted. Existing defects
            remain listed as findings. Nothing is changed on the host.
          </p>
        </div>
      </Dialog>
    </>
  );
}
