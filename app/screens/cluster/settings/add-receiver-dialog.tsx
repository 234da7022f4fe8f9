import { type ChangeEvent, useState } from 'react';
import { webhookFormats } from '../../../../cluster-node/contract/alert-settings.ts';
import { formatLabels, receiverKinds } from '../../../../electron/contract/alert-view.ts';
import { type NewReceiver, newReceiverSchema, SMTP_FORMS } from '../../../../electron/contract/alerts.ts';
import type { ClusterDialogProps } from '../../../actions/requests.ts';
import { AreaField, SelectField, TextField } from '../../../ui/field.tsx';
import { Segmented } from '../../../ui/segmented.tsx';
import { AlertChangeDialog } from './alert-dialogs.tsx';

type Kind = NewReceiver['kind'];

export const kindLabels: Readonly<Record<Kind, string>> = {
  alertmanager: 'Alertmanager',
  webhook: 'Webhook',
  mail: 'Mail',
  heartbeat: 'Heartbeat',
};

const meanings: Readonly<Record<Kind, string>> = {
  alertmanager: 'The nodes send to its API v2, and repeat an alert while it fires.',
  webhook: 'The nodes post to a chat tool, or to anything that reads what Alertmanager posts.',
  mail: 'The nodes send one mail when a problem has begun, and one when it is over.',
  heartbeat: 'A node calls it once a minute while clients are served, so that a dead site is noticed by its silence.',
};

const formats = [
  { value: '', label: 'By its address' },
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
          <TextField label="From" hint="empty: the first recipient" {...field('from')} />
          <TextField label="Mail server" hint={SMTP_FORMS} className="col-span-2" {...field('smtp')} />
          <TextField label="User" hint="empty: no login" {...field('user')} />
          <TextField label="Password" type="password" {...field('password')} />
        </div>
      ) : (
        <div className="grid grid-cols-2 gap-3">
          <TextField
            label="URL"
            hint="It may hold a token, so only its host is shown afterwards."
            className="col-span-2"
            {...field('url')}
          />
          <TextField label="Token" type="password" hint="empty: none" {...field('token')} />
          <TextField label="Header for the token" hint="empty: it is a bearer token" {...field('header')} />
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
      <AreaField label="Own CA" hint="PEM. Empty: the public ones." style={{ height: 56 }} {...field('ca')} />
    </AlertChangeDialog>
  );
}
