import { useState } from 'react';
import type { HostView } from '../../../../electron/contract/model.ts';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import { calls } from '../../../state/calls.ts';
import { Button } from '../../../ui/button.tsx';
import { Sentences } from '../../../ui/sentences.tsx';

/** Accepts the drives' current SMART values as the new baseline for changes. */
export function AcceptDrives(props: { host: HostView; isOffered: boolean; onAccepted: () => void }) {
  const { host, isOffered, onAccepted } = props;
  const [open, setOpen] = useState(false);
  return (
    <>
      {isOffered && (
        <Button size="sm" onClick={() => setOpen(true)}>
          Accept these changes…
        </Button>
      )}
      {open && (
        <ChangeDialog
          onClose={() => setOpen(false)}
          size="sm"
          title={`Accept the current values of the drives of ${host.name}?`}
          verb="Accept"
          testId="accept-drives"
          order={{ hostId: host.hostId }}
          run={(order) => calls.health.acceptDrives.call(order).finally(onAccepted)}
          onDone={({ warnings = [] }) => setOpen(warnings.length > 0)}
          renderResult={({ warnings = [] }) => <Sentences tone="warning" items={warnings} />}
        >
          <p>
            From now on, changes are shown relative to today's values. The earlier baseline is deleted. Existing defects
            remain listed as findings. The nodes on this host do the same and forget drives that are gone, so their
            alerts about these changes end.
          </p>
        </ChangeDialog>
      )}
    </>
  );
}
