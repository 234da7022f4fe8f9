import { useState } from 'react';
import { maintenanceTtlBounds } from '../../../cluster-node/shared/contract/services/maintenance.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { parseDurationInput } from '../../../electron/contract/basics/quantities.ts';
import { HostRebootDialog } from '../../dialogs/hosts/reboot-dialog.tsx';
import { formPreview, RequestDialog } from '../../dialogs/request-dialog.tsx';
import { useMaintenanceTimeLeft } from '../../live/maintenance.tsx';
import { Button } from '../../ui/button.tsx';
import { CheckboxField } from '../../ui/check-field.tsx';
import { TextField } from '../../ui/field.tsx';
import { useForm } from '../../ui/use-form.ts';

interface DialogProps {
  readonly host: HostView;
  readonly onClose: () => void;
}

export function MaintenanceButtons({ host }: { host: HostView }) {
  const [dialog, setDialog] = useState<'enter' | 'exit' | 'reboot' | null>(null);
  const isIn = useMaintenanceTimeLeft(host.hostId) !== null;
  const onClose = () => setDialog(null);
  return (
    <>
      {isIn && (
        <Button needs="maintenanceExit" variant="primary" onClick={() => setDialog('exit')}>
          End maintenance…
        </Button>
      )}
      {host.nodeIds.length > 0 && (
        <Button needs="maintenanceEnter" onClick={() => setDialog('enter')}>
          {isIn ? 'Extend…' : 'Maintenance…'}
        </Button>
      )}
      {host.origin !== 'lab' && (
        <Button needs="hostReboot" onClick={() => setDialog('reboot')}>
          Reboot…
        </Button>
      )}
      {dialog === 'enter' && <EnterDialog host={host} onClose={onClose} />}
      {dialog === 'exit' && <ExitDialog host={host} onClose={onClose} />}
      {dialog === 'reboot' && <HostRebootDialog hosts={[host]} onClose={onClose} />}
    </>
  );
}

function EnterDialog({ host: { hostId, name }, onClose }: DialogProps) {
  const form = useForm({ duration: '1h' }, ({ duration }, reject) => {
    const forMs = parseDurationInput(duration, { ...maintenanceTtlBounds, step: 1 });
    return typeof forMs === 'number'
      ? { kind: 'maintenanceEnter' as const, hostId, forMs }
      : reject('duration', forMs.message);
  });
  return (
    <RequestDialog
      onClose={onClose}
      title={`Put ${name} into maintenance`}
      verb="Enter maintenance"
      request={form.order}
      preview={formPreview}
    >
      <p>
        The nodes on this host keep running, but any leader among them transfers its leadership. You can then shut down
        the host without triggering an incident or alert. If a cluster loses its quorum, Synod still reports that.
      </p>
      <p className="text-dim">
        Synod refuses maintenance if a cluster needs this host for its quorum. Only one host per cluster can be in
        maintenance at a time.
      </p>
      <TextField
        label="Duration"
        hint="For example, 30m or 2h. Maintenance ends automatically after this time."
        className="max-w-md"
        {...form.field('duration')}
      />
    </RequestDialog>
  );
}

function ExitDialog({ host: { hostId, name }, onClose }: DialogProps) {
  const [isForced, setIsForced] = useState(false);
  return (
    <RequestDialog
      onClose={onClose}
      title={`End the maintenance of ${name}`}
      verb="End maintenance"
      request={{ kind: 'maintenanceExit', hostId, isForced }}
      preview={formPreview}
    >
      <p>
        Synod waits up to a minute for the host's nodes to catch up, and ends the maintenance only if they do. Until the
        maintenance ends, no other host of the same cluster can enter maintenance.
      </p>
      <CheckboxField
        label="Force maintenance to end"
        hint="Does not wait for the nodes to catch up. A node that has not recovered is then reported as a problem."
        checked={isForced}
        onChange={setIsForced}
      />
    </RequestDialog>
  );
}
