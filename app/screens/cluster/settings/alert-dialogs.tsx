import { type ChangeEvent, type ReactNode, useState } from 'react';
import { webhookFormats } from '../../../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertAfterBounds } from '../../../../cluster-node/shared/contract/services/alerts.ts';
import { type AlertsView, formatLabels, receiverKinds } from '../../../../electron/contract/alert-view.ts';
import {
  type AlertChange,
  consoleUrlSchema,
  type NewReceiver,
  newReceiverSchema,
  silenceBounds,
  SMTP_FORMS,
} from '../../../../electron/contract/alerts.ts';
import { EXCEPTION_FORMS, exceptionsIn, newProxySchema } from '../../../../electron/contract/proxy.ts';
import { readDuration } from '../../../../electron/contract/quantities.ts';
import { ChangeDialog } from '../../../actions/change-dialog.tsx';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { stepsPreview } from '../../../actions/steps-preview.tsx';
import { calls } from '../../../state/calls.ts';
import { AreaField, SelectField, TextField } from '../../../ui/field.tsx';
import { Segmented } from '../../../ui/segmented.tsx';

/** `change` null: an input is missing or wrong. */
export function AlertChangeDialog(
  props: ClusterDialogProps & { title: string; verb: string; change: AlertChange | null; children: ReactNode },
) {
  const { cluster, change, ...dialog } = props;
  return (
    <ChangeDialog
      {...dialog}
      description="The nodes apply this change without restarting."
      asksWhy
      order={change && { kind: 'alertSettings' as const, clusterId: cluster.clusterId, changes: [change] }}
      preview={stepsPreview}
      run={(order, { why }) => calls.alerts.change.call({ ...order, why })}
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
      <p>
        When the silence ends, alerts are sent for any remaining problems. If you silence only one host, alerts about a
        cluster outage are still sent.
      </p>
      <SelectField
        label="Alerts about"
        options={[{ value: '', label: 'Everything' }, ...nodes]}
        value={hostId}
        onChange={(event) => setHostId(event.target.value)}
      />
      <TextField
        label="Duration"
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
      title={`Alert settings for ${props.cluster.name}`}
      verb="Change"
      change={typeof afterMs === 'number' && problem === undefined ? { kind: 'configure', afterMs, consoleUrl } : null}
    >
      <TextField
        label="Report a problem after"
        hint="To allow for restarts, a node must be down six times as long: if you enter 10s, it is reported after 60s."
        problem={typeof afterMs === 'number' ? null : afterMs.message}
        value={after}
        onChange={(event) => setAfter(event.target.value)}
      />
      <TextField
        label="URL of the web console"
        hint="Alerts link to this address. If you leave the address empty, alerts link to the desktop application."
        problem={problem}
        value={url}
        onChange={(event) => setUrl(event.target.value)}
      />
    </AlertChangeDialog>
  );
}

type Kind = NewReceiver['kind'];

export const kindLabels: Readonly<Record<Kind, string>> = {
  alertmanager: 'Alertmanager',
  webhook: 'Webhook',
  mail: 'Mail',
  heartbeat: 'Heartbeat',
};

const meanings: Readonly<Record<Kind, string>> = {
  alertmanager: 'The nodes send alerts to the Alertmanager v2 API, and repeat an alert while it fires.',
  webhook: 'The nodes post to a chat tool, or to any service that accepts the Alertmanager webhook format.',
  mail: 'The nodes send an email when a problem starts and another when it is resolved.',
  heartbeat:
    'A node requests this URL once per minute while the cluster is serving clients. Enter the URL of a monitoring service that notifies you when the requests stop, so that you are alerted even if all hosts fail.',
};

const formats = [
  { value: '', label: 'Detect from the URL' },
  ...webhookFormats.map((value) => ({ value, label: formatLabels[value] })),
];

const empty = { name: '', url: '', token: '', header: '', to: '', smtp: '', from: '', user: '', password: '', ca: '' };

export function AddReceiverDialog(props: ClusterDialogProps) {
  const [kind, setKind] = useState<Kind>('alertmanager');
  const [typed, setTyped] = useState(empty);
  const [format, setFormat] = useState('');
  const given = Object.entries(typed).map(([name, text]) => [
    name,
    (name === 'password' ? text : text.trim()) || undefined,
  ]);
  const parsed = newReceiverSchema.safeParse({
    ...Object.fromEntries(given),
    kind,
    to: [typed.to],
    ...(kind === 'webhook' && format && { format }),
  });
  const field = (name: keyof typeof empty) => ({
    value: typed[name],
    problem: typed[name] === '' ? null : parsed.error?.issues.find(({ path }) => path[0] === name)?.message,
    onChange: ({ target }: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) =>
      setTyped({ ...typed, [name]: target.value }),
  });
  return (
    <AlertChangeDialog
      {...props}
      title={`Add a receiver to ${props.cluster.name}`}
      verb="Add"
      change={parsed.success ? { kind: 'add', receiver: parsed.data } : null}
    >
      <div>
        <Segmented
          label="Kind"
          value={kind}
          options={receiverKinds.map((value) => ({ value, label: kindLabels[value] }))}
          onChange={setKind}
        />
      </div>
      <p>{meanings[kind]}</p>
      {kind === 'mail' ? (
        <div className="grid grid-cols-2 gap-3">
          <TextField label="To" hint="separated by commas or semicolons" {...field('to')} />
          <TextField label="From" hint="default: the first recipient" {...field('from')} />
          <TextField label="Mail server" hint={SMTP_FORMS} className="col-span-2" {...field('smtp')} />
          <TextField label="User" hint="leave empty for no login" {...field('user')} />
          <TextField label="Password" type="password" {...field('password')} />
        </div>
      ) : (
        <div className="grid grid-cols-2 gap-3">
          <TextField
            label="URL"
            hint="The URL may contain a token, so after you save it, Synod shows only its host name."
            className="col-span-2"
            {...field('url')}
          />
          <TextField label="Token" type="password" hint="optional" {...field('token')} />
          <TextField label="Header for the token" hint="leave empty to send a bearer token" {...field('header')} />
        </div>
      )}
      {kind === 'webhook' && (
        <SelectField
          label="Format"
          options={formats}
          value={format}
          onChange={({ target }) => setFormat(target.value)}
        />
      )}
      <TextField label="Name" placeholder={kind} {...field('name')} />
      <AreaField
        label="Custom CA"
        hint="PEM format. Leave empty to use the public CAs."
        style={{ height: 56 }}
        {...field('ca')}
      />
    </AlertChangeDialog>
  );
}

export function ProxyDialog(props: ClusterDialogProps) {
  const { proxy: present, name } = props.cluster;
  const { url = '', user = '', except = [] } = present ?? {};
  const [typed, setTyped] = useState({ url, user, except: except.join(', '), password: '' });
  const parsed = newProxySchema.safeParse({
    url: typed.url,
    except: exceptionsIn(typed.except),
    user: typed.user.trim() || undefined,
    password: typed.password || undefined,
  });
  const field = (key: keyof typeof typed) => ({
    value: typed[key],
    problem: typed[key] === '' ? null : parsed.error?.issues.find(({ path }) => path[0] === key)?.message,
    onChange: ({ target }: ChangeEvent<HTMLInputElement>) => setTyped({ ...typed, [key]: target.value }),
  });
  const proxy = present && typed.url.trim() === '' ? null : parsed.data;
  const keepsPassword = user !== '' && typed.url === url && typed.user === user;
  return (
    <AlertChangeDialog
      {...props}
      title={`Proxy for ${name}`}
      verb={proxy === null ? 'Remove' : 'Change'}
      change={proxy === undefined ? null : { kind: 'proxy', proxy }}
    >
      <p>
        The nodes reach webhooks, Alertmanager, heartbeat URLs and S3 through this proxy. The proxy is never used for
        email or for traffic between nodes.
      </p>
      <TextField label="URL" hint="http://HOST:PORT; leave empty for no proxy" {...field('url')} />
      <TextField label="Except for" hint={EXCEPTION_FORMS} {...field('except')} />
      <div className="grid grid-cols-2 gap-3">
        <TextField label="User" hint="leave empty for no login" {...field('user')} />
        <TextField
          label="Password"
          type="password"
          hint={keepsPassword ? 'leave empty to keep the current password' : 'stored as a secret'}
          {...field('password')}
        />
      </div>
    </AlertChangeDialog>
  );
}
