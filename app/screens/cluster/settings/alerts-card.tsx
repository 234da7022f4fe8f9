/** Where the nodes send alerts, which alerts are firing, and the actions that change this. */
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type AlertsView, describeFiringAlert } from '../../../../electron/contract/model/alert-view.ts';
import type { AlertTestResult } from '../../../../electron/contract/changes/alerts.ts';
import { concernsCluster } from '../../../../electron/contract/incidents/incidents.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import { alertDeliveryAdvice } from '../../../../electron/shared/delivery-advice.ts';
import { incidentsStore, incidentUrl } from '../../../live/incidents/incidents.ts';
import { needOfAlertChange } from '../../../route/needs.ts';
import { engineCalls } from '../../../state/calls.ts';
import { useEngineConnected } from '../../../state/connection.ts';
import { useStore } from '../../../state/store.ts';
import { Button } from '../../../ui/button.tsx';
import { Card } from '../../../ui/card.tsx';
import { HostHealthIcon } from '../../../ui/condition.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { formatDateTime } from '../../../words/format.ts';
import {
  AddAlertReceiverDialog,
  AlertChangeDialog,
  AlertSettingsDialog,
  alertReceiverKindLabels,
  SilenceAlertsDialog,
} from './alert-dialogs.tsx';

type Asked =
  | { readonly dialog: 'add' | 'silence' | 'settings' }
  | { readonly dialog: 'remove'; readonly name: string }
  | { readonly dialog: 'endSilence'; readonly hostId: string | null };

const changeKinds = {
  add: 'add',
  remove: 'remove',
  settings: 'configure',
  silence: 'silence',
  endSilence: 'silence',
} as const;

const row = 'flex items-center gap-3 border-line py-2 not-first:border-t';

export function AlertsCard({ cluster }: { cluster: ClusterView }) {
  const [asked, ask] = useState<Asked | null>(null);
  const { alerts, clusterId } = cluster;
  const opens = (label: string, wanted: Asked) => (
    <Button
      needs={needOfAlertChange(changeKinds[wanted.dialog])}
      size="sm"
      className="shrink-0"
      // Each side of a pair has its own silences.
      writes={changeKinds[wanted.dialog] === 'silence' ? undefined : 'duties'}
      onClick={() => ask(wanted)}
    >
      {label}
    </Button>
  );
  const shared = { cluster, onClose: () => ask(null) };
  const hasReceivers = alerts !== undefined && alerts.receivers.length > 0;
  return (
    <Card
      title="Alerts"
      testId="alerts-card"
      help={<Rules />}
      aside={
        <span className="flex items-center gap-2">
          {hasReceivers && `sent after ${formatDuration(alerts.afterMs)}`}
          {hasReceivers && opens('Change…', { dialog: 'settings' })}
          {hasReceivers && opens('Silence…', { dialog: 'silence' })}
          {opens('Add a receiver…', { dialog: 'add' })}
        </span>
      }
    >
      {!hasReceivers && <p className="text-dim">Without a receiver, only a running console reports problems.</p>}
      <ul>
        <Firing cluster={cluster} isSent={hasReceivers} />
        {alerts?.silences.map(({ host, hostId, untilUnixMs }) => (
          <li key={`${hostId}/${untilUnixMs}`} className={row}>
            <p className="name min-w-0 flex-1 text-warn">
              {host === null ? 'All alerts' : `Alerts about ${host}`} are silenced until {formatDateTime(untilUnixMs)}.
              Resolutions of alerts that were already sent still arrive.
            </p>
            {opens('End…', { dialog: 'endSilence', hostId })}
          </li>
        ))}
        {alerts?.receivers.map((receiver) => (
          <ReceiverRow key={receiver.name} clusterId={clusterId} receiver={receiver}>
            {opens('Remove…', { dialog: 'remove', name: receiver.name })}
          </ReceiverRow>
        ))}
      </ul>
      {asked?.dialog === 'add' && <AddAlertReceiverDialog {...shared} />}
      {asked?.dialog === 'silence' && <SilenceAlertsDialog {...shared} />}
      {asked?.dialog === 'settings' && alerts && <AlertSettingsDialog {...shared} alerts={alerts} />}
      {asked?.dialog === 'remove' && (
        <AlertChangeDialog
          {...shared}
          title={`Remove ${asked.name}`}
          verb="Remove"
          change={{ kind: 'remove', name: asked.name }}
        >
          <p>The nodes stop sending alerts to this receiver, and its credentials are deleted from the hosts.</p>
        </AlertChangeDialog>
      )}
      {asked?.dialog === 'endSilence' && (
        <AlertChangeDialog
          {...shared}
          title="End the silence"
          verb="End"
          change={{ kind: 'silence', forMs: null, hostId: asked.hostId }}
        >
          <p>The nodes immediately send alerts for any problems that still exist.</p>
        </AlertChangeDialog>
      )}
    </Card>
  );
}

/** The nodes track alerts only for a receiver. Otherwise, or if no node reports, this lists the console's open incidents. */
function Firing({ cluster: { alerts, clusterId, nodes, health }, isSent }: { cluster: ClusterView; isSent: boolean }) {
  const open = useStore(incidentsStore).filter(
    (one) => one.endedAtUnixMs === null && concernsCluster(one, clusterId, nodes),
  );
  const firing =
    isSent && alerts?.firing
      ? alerts.firing.map((one) => ({
          ...one,
          title: describeFiringAlert(one),
          note: one.isSilenced ? ', silenced' : '',
          href: undefined,
        }))
      : open.map((one) => ({ ...one, sinceUnixMs: one.beganAtUnixMs, note: '', href: incidentUrl(one) }));
  if (!useEngineConnected() || (firing.length === 0 && health.level === 'unknown'))
    return <li className={row}>It is unknown what is firing.</li>;
  if (firing.length === 0)
    return (
      <li className={row}>
        {health.level === 'ok'
          ? 'Nothing is firing.'
          : `The cluster has a problem, but no alert has fired for it. ${health.headline}`}
      </li>
    );
  return firing.map(({ key, level, title, sinceUnixMs, note, href }) => (
    <li key={key} className={row} data-testid="firing">
      <HostHealthIcon level={level} />
      <p className="name min-w-0">
        <a href={href} className="[&[href]]:text-accent [&[href]]:underline">
          {title}
        </a>{' '}
        <span className="text-dim">
          firing since {formatDateTime(sinceUnixMs)}
          {note}
        </span>
      </p>
    </li>
  ));
}

function Rules() {
  const { data: rules = [], error } = useQuery(engineCalls.alerts.rules.queryOptions());
  return (
    <>
      <p className="font-medium">The nodes alert every receiver by these built-in rules:</p>
      <FailureNote failure={error} />
      <ul className="list-disc pl-4">
        {rules.map(({ text, severity }) => (
          <li key={text}>
            {text}
            {severity === 'critical' && ' (critical)'}
          </li>
        ))}
      </ul>
    </>
  );
}

function ReceiverRow(props: { clusterId: string; receiver: AlertsView['receivers'][number]; children: ReactNode }) {
  const { name, kind, target, failures } = props.receiver;
  const testing = useMutation(engineCalls.alerts.test.mutationOptions());
  const results = testing.data?.results ?? [];
  const nextSteps = new Set(
    [...failures, ...results].flatMap(({ cause }) => (cause ? alertDeliveryAdvice(cause) : [])),
  );
  const isNews = ({ node, failure }: AlertTestResult) => failure === null || !failures.some((one) => one.node === node);
  return (
    <li className={row} data-testid="receiver">
      <div className="name min-w-0 flex-1">
        <h3 className="font-medium">{name}</h3>
        <p className="text-xs text-dim">
          {alertReceiverKindLabels[kind]}: {target}
        </p>
        {failures.map(({ node, reason, sinceUnixMs }) => (
          <p key={node} className="text-xs text-bad">
            Delivery from {node} has been failing since {formatDateTime(sinceUnixMs)}: {reason}.
          </p>
        ))}
        <output className="block text-xs">
          {results.filter(isNews).map(({ node, failure }) => (
            <span key={node} className={failure === null ? 'block text-ok' : 'block text-bad'}>
              The test from {node} {failure === null ? 'was accepted' : `failed: ${failure}`}.
            </span>
          ))}
        </output>
        {nextSteps.size > 0 && <p className="text-xs">{[...nextSteps].join(' ')}</p>}
        <FailureNote failure={testing.error} />
      </div>
      <Button
        needs="alerts.test"
        size="sm"
        disabled={testing.isPending}
        onClick={() => testing.mutate({ clusterId: props.clusterId, receiver: name })}
      >
        {testing.isPending ? 'Sending…' : 'Send a test'}
      </Button>
      {props.children}
    </li>
  );
}
