import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import type { HostView } from '../../../../electron/contract/model.ts';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Dialog } from '../../../ui/dialog.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';

/** Accepts the drives' current SMART values as the new baseline for changes. */
export function AcceptDrives({
  host,
  isOffered,
  onAccepted,
}: {
  host: HostView;
  isOffered: boolean;
  onAccepted: () => void;
}) {
  const [open, setOpen] = useState(false);
  const onSuccess = ({ warnings = [] }: { warnings?: string[] | undefined }) => {
    setOpen(warnings.length > 0);
    onAccepted();
  };
  const accept = useMutation(calls.health.acceptDrives.mutationOptions({ onSuccess }));
  return (
    <>
      {isOffered && (
        <Button size="sm" onClick={() => setOpen(true)}>
          Accept these changes…
        </Button>
      )}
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
              disabled={accept.isPending}
              data-testid="accept-drives"
              onClick={() => accept.mutate({ hostId: host.hostId })}
            >
              Accept
            </Button>
          </>
        }
      >
        <div className="grid gap-3">
          <FailureNote failure={accept.error} />
          <p>
            From now on, changes are shown relative to today's values. The earlier baseline is deleted. Existing defects
            remain listed as findings. The nodes on this host do the same and forget drives that are gone, so their
            alerts about these changes end.
          </p>
          {accept.data?.warnings?.map((warning) => (
            <p key={warning} role="alert" className="text-warn">
              {warning}
            </p>
          ))}
        </div>
      </Dialog>
    </>
  );
}
