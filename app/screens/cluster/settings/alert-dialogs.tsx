import { type ReactNode } from 'react';
import type { ZodSafeParseResult } from 'zod';
import { webhookFormats } from '../../../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertDelayBounds } from '../../../../cluster-node/shared/contract/services/alerts.ts';
import {
  type AlertsView,
  webhookFormatLabels,
  alertReceiverKinds,
} from '../../../../electron/contract/model/alert-view.ts';
import {
  type AlertChange,
  consoleUrlSchema,
  type NewAlertReceiver,
  newAlertReceiverSchema,
  silenceDurationBounds,
  SMTP_URL_FORMATS,
} from '../../../../electron/contract/changes/alerts.ts';
import {
  PROXY_EXCEPTION_FORMS,
  parseProxyExceptions,
  newProxySchema,
} from '../../../../electron/contract/basics/proxy.ts';
import { parseDurationInput } from '../../../../electron/contract/basics/quantities.ts';
import { formPreview, RequestDialog } from '../../../dialogs/request-dialog.tsx';
import type { ClusterDialogProps } from '../../../dialogs/requests.ts';
import { TextAreaField, SelectField, TextField } from '../../../ui/field.tsx';
import { SegmentedControl } from '../../../ui/segmented.tsx';
import { type RejectField, useForm } from '../../../ui/use-form.ts';

/** `change` null: an input is missing or wrong. */
export function AlertChangeDialog(
  props: ClusterDialogProps & { title: string; verb: string; change: AlertChange | null; children: ReactNode },
) {
  const { cluster, change, ...dialog } = props;
  return (
    <RequestDialog
      {...dialog}
      description="The nodes apply this change without restarting."
      request={change && { kind: 'alertSettings', clusterId: cluster.clusterId, changes: [change] }}
      preview={formPreview}
    />
  );
}

export function SilenceAlertsDialog(props: ClusterDialogProps) {
  const form = useForm({ duration: '1h', hostId: '' }, ({ duration, hostId }, reject): AlertChange | null => {
    const forMs = parseDurationInput(duration, { ...silenceDurationBounds, step: 1 });
    return typeof forMs === 'number'
      ? { kind: 'silence', forMs, hostId: hostId || null }
      : reject('duration', forMs.message);
  });
  const nodes = props.cluster.nodes.map((node) => ({ value: node.hostId, label: `${node.name} and its host` }));
  return (
    <AlertChangeDialog {...props} title={`Silence alerts of ${props.cluster.name}`} verb="Silence" change={form.order}>
      <p>
        When the silence ends, alerts are sent for any remaining problems. If you silence only one host, alerts about a
        cluster outage are still sent.
      </p>
      <SelectField
        label="Alerts about"
        options={[{ value: '', label: 'Everything' }, ...nodes]}
        {...form.field('hostId')}
      />
      <TextField label="Duration" hint="such as 30m or 2h" {...form.field('duration')} />
    </AlertChangeDialog>
  );
}

export function AlertSettingsDialog({ alerts, ...props }: ClusterDialogProps & { alerts: AlertsView }) {
  const initial = { after: `${alerts.afterMs / 1000}s`, url: alerts.consoleUrl ?? '' };
  const form = useForm(initial, ({ after, url }, reject): AlertChange | null => {
    const consoleUrl = url || null;
    reject('url', consoleUrl && consoleUrlSchema.safeParse(consoleUrl).error?.issues[0]?.message);
    const afterMs = parseDurationInput(after, { ...alertDelayBounds, step: 1 });
    return typeof afterMs === 'number' ? { kind: 'configure', afterMs, consoleUrl } : reject('after', afterMs.message);
  });
  return (
    <AlertChangeDialog {...props} title={`Alert settings for ${props.cluster.name}`} verb="Change" change={form.order}>
      <TextField
        label="Report a problem after"
        hint="To allow for restarts, a node must be down six times as long: if you enter 10s, it is reported after 60s."
        {...form.field('after')}
      />
      <TextField
        label="URL of the web console"
        hint="Alerts link to this address. If you leave the address empty, alerts link to the desktop application."
        {...form.field('url')}
      />
    </AlertChangeDialog>
  );
}

type Kind = NewAlertReceiver['kind'];

export const alertReceiverKindLabels: Readonly<Record<Kind, string>> = {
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
  ...webhookFormats.map((value) => ({ value, label: webhookFormatLabels[value] })),
];

const empty = { name: '', url: '', token: '', header: '', to: '', smtp: '', from: '', user: '', password: '', ca: '' };

export function AddAlertReceiverDialog(props: ClusterDialogProps) {
  const form = useForm({ ...empty, kind: 'alertmanager' as Kind, format: '' }, (values, reject) => {
    const { format, password, to, ...texts } = values;
    const parsed = newAlertReceiverSchema.safeParse({
      ...Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, text || undefined])),
      password: password || undefined,
      to: [to],
      ...(values.kind === 'webhook' && format && { format }),
    });
    return dataOf(parsed, values, reject);
  });
  const { field, order: receiver } = form;
  const { kind } = form.values;
  return (
    <AlertChangeDialog
      {...props}
      title={`Add a receiver to ${props.cluster.name}`}
      verb="Add"
      change={receiver && { kind: 'add', receiver }}
    >
      <SegmentedControl
        label="Kind"
        options={alertReceiverKinds.map((value) => ({ value, label: alertReceiverKindLabels[value] }))}
        {...form.choice('kind')}
      />
      <p>{meanings[kind]}</p>
      {kind === 'mail' ? (
        <div className="grid grid-cols-2 gap-3">
          <TextField label="To" hint="separated by commas or semicolons" {...field('to')} />
          <TextField label="From" hint="default: the first recipient" {...field('from')} />
          <TextField label="Mail server" hint={SMTP_URL_FORMATS} className="col-span-2" {...field('smtp')} />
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
      {kind === 'webhook' && <SelectField label="Format" options={formats} {...form.field('format')} />}
      <TextField label="Name" placeholder={kind} {...field('name')} />
      <TextAreaField
        label="Custom CA"
        hint="PEM format. Leave empty to use the public CAs."
        style={{ height: 56 }}
        {...field('ca')}
      />
    </AlertChangeDialog>
  );
}

export function ProxySettingsDialog(props: ClusterDialogProps) {
  const { proxy: present, name } = props.cluster;
  const { url = '', user = '', except = [] } = present ?? {};
  const {
    values: typed,
    field,
    order,
  } = useForm({ url, user, except: except.join(', '), password: '' }, (values, reject) => {
    const login = { user: values.user || undefined, password: values.password || undefined };
    return dataOf(
      newProxySchema.safeParse({ url: values.url, except: parseProxyExceptions(values.except), ...login }),
      values,
      reject,
    );
  });
  const proxy = present && typed.url.trim() === '' ? null : (order ?? undefined);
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
      <TextField label="Except for" hint={PROXY_EXCEPTION_FORMS} {...field('except')} />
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

/** Shows each issue at the field of the same name, unless that field is still empty. */
function dataOf<Values, Data>(
  parsed: ZodSafeParseResult<Data>,
  values: Values,
  reject: RejectField<Values>,
): Data | null {
  for (const { path, message } of parsed.error?.issues ?? []) {
    const name = path[0] as keyof Values;
    if (values[name] !== '') reject(name, message);
  }
  return parsed.data ?? null;
}
