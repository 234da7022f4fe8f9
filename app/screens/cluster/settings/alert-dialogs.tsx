import { type ReactNode, useState } from 'react';
import { alertAfterBounds } from '../../../../cluster-node/contract/alerts.ts';
import type { AlertsView } from '../../../../electron/contract/alert-view.ts';
import { type AlertChange, consoleUrlSchema, silenceBounds } from '../../../../electron/contract/alerts.ts';
import { readDuration } from '../../../../electron/contract/quantities.ts';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { calls } from '../../../state/calls.ts';
import { SelectField, TextField } from '../../../ui/field.tsx';

/** `change` null: an input is missing or wrong. */
export function AlertChangeDialog(
  props: ClusterDialogProps & { title: string; verb: string; change: AlertChange | null; children: ReactNode },
) {
  const { cluster, change, ...dialog } = props;
  return (
    <ChangeDialog
      {...dialog}
      description="The nodes follow without a restart."
      asksWhy
      order={change}
      run={(order, { why }) => calls.alerts.change.call({ clusterId: cluster.clusterId, changes: [order], why })}
    />
  );
}

export function SilenceDialog(props: ClusterDialogProps) {
  const [duration, setDuration] = useState('1h');
  const [hostId, setHostId] = useState('');
  const forMs = readDuration(duration, { ...silenceBounds, step: 1 });
  const nodes = props.cluster.nodes.map((node) => ({ value: node.hostId, label: `${node.name} and its host` }));
  return (
    <AlertChangeDialog
      {...props}
      title={`Silence alerts of ${props.cluster.name}`}
      verb="Silence"
      change={typeof forMs === 'number' ? { kind: 'silence', forMs, hostId: hostId || null } : null}
    >
      <p>What is still wrong when the silence ends is reported then. The silence of one host never covers an outage.</p>
      <SelectField
        label="Alerts about"
        options={[{ value: '', label: 'Everything' }, ...nodes]}
        value={hostId}
        onChange={(event) => setHostId(event.target.value)}
      />
      <TextField
        label="For"
        hint="such as 30m or 2h"
        problem={typeof forMs === 'number' ? null : forMs.message}
        value={duration}
        onChange={(event) => setDuration(event.target.value)}
      />
    </AlertChangeDialog>
  );
}

export function AlertSettingsDialog({ alerts, ...props }: ClusterDialogProps & { alerts: AlertsView }) {
  const [after, setAfter] = useState(`${alerts.afterMs / 1000}s`);
  const [url, setUrl] = useState(alerts.consoleUrl ?? '');
  const afterMs = readDuration(after, { ...alertAfterBounds, step: 1 });
  const consoleUrl = url.trim() || null;
  const problem = consoleUrl === null ? undefined : consoleUrlSchema.safeParse(consoleUrl).error?.issues[0]?.message;
  return (
    <AlertChangeDialog
      {...props}
      title={`Alerts of ${props.cluster.name}`}
      verb="Change"
      change={typeof afterMs === 'number' && problem === undefined ? { kind: 'configure', afterMs, consoleUrl } : null}
    >
      <TextField
        label="Report a problem after"
        hint="A node that is down gets six times as long, so that a restart is not reported."
        problem={typeof afterMs === 'number' ? null : afterMs.message}
        value={after}
        onChange={(event) => setAfter(event.target.value)}
      />
      <TextField
        label="Address of a served console"
        hint="Messages link to it. Empty: they link to the desktop application."
        problem={problem}
        value={url}
        onChange={(event) => setUrl(event.target.value)}
      />
    </AlertChangeDialog>
  );
}
