import type { ReactNode } from 'react';
import { formatList, pluralizeWithCommas } from '../../../cluster-node/shared/contract/common/wording.ts';
import { maintenanceTtlBounds } from '../../../cluster-node/shared/contract/services/maintenance.ts';
import { rebootWaitBounds } from '../../../electron/contract/changes/maintenance.ts';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { parseDurationInput } from '../../../electron/contract/basics/quantities.ts';
import { CheckboxField } from '../../ui/check-field.tsx';
import { TextField } from '../../ui/field.tsx';
import { useForm } from '../../ui/use-form.ts';
import { formPreview, RequestDialog } from '../request-dialog.tsx';

/** `children`: a choice of the hosts. */
export function HostRebootDialog(props: { hosts: readonly HostView[]; onClose: () => void; children?: ReactNode }) {
  const { hosts, children } = props;
  const form = useForm({ command: '', allowsDegraded: false, duration: '1h', wait: '15m' }, (values, reject) => {
    const forMs = parseDurationInput(values.duration, { ...maintenanceTtlBounds, step: 1 });
    if (typeof forMs !== 'number') return reject('duration', forMs.message);
    const waitMs = parseDurationInput(values.wait, { ...rebootWaitBounds, step: 1 });
    if (typeof waitMs !== 'number') return reject('wait', waitMs.message);
    return { forMs, waitMs, command: values.command || null, allowsDegraded: values.allowsDegraded };
  });
  const names = formatList(hosts.map(({ name }) => name));
  const localNames = hosts.filter(({ origin }) => origin === 'lab').map(({ name }) => name);
  const hostIds = hosts.map(({ hostId }) => hostId);
  const mayReboot = hosts.length > 0 && localNames.length === 0;
  return (
    <RequestDialog
      onClose={props.onClose}
      title={children ? 'Reboot hosts one at a time' : `Reboot ${names}`}
      verb={`Reboot ${hosts.length === 1 ? names : pluralizeWithCommas(hosts.length, 'host')}`}
      variant="danger"
      size={children ? 'lg' : 'md'}
      terms={{ obstacle: !mayReboot && (hosts.length === 0 ? 'Select a host.' : 'A trial host cannot be rebooted.') }}
      request={mayReboot ? form.order && { kind: 'hostReboot', hostIds, ...form.order } : null}
      preview={formPreview}
    >
      <p>
        Before each reboot, Synod waits until every cluster can keep its quorum without that host. Synod then runs any
        command that you enter below, reboots the host, and waits for the host's nodes to catch up. The operation stops
        at the first failure. To resume after a failure, start the reboot again with the same hosts and command.
      </p>
      {children}
      {localNames.length > 0 && (
        <p className="text-bad">
          You cannot reboot {formatList(localNames)}. The hosts that Synod creates for a trial are processes on this
          computer, not separate machines.
        </p>
      )}
      <TextField
        label="Command before the reboot (optional, runs as root)"
        placeholder="apt-get update && apt-get -y upgrade"
        {...form.field('command')}
      />
      <div className="grid grid-cols-2 gap-3">
        <TextField
          label="Maintenance time per host"
          hint="If your command takes longer, the host is not rebooted."
          {...form.field('duration')}
        />
        <TextField
          label="Maximum wait"
          hint="The operation fails if any one wait, such as for a host to boot, takes longer."
          {...form.field('wait')}
        />
      </div>
      <CheckboxField
        label="Allow a degraded cluster"
        hint="Reboots a host even if another node is down, as long as a quorum remains."
        {...form.check('allowsDegraded')}
      />
    </RequestDialog>
  );
}
