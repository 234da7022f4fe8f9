/** What each change does to a cluster's alerts, and how it is described. No text here contains a URL or a password. */
import { X509Certificate } from 'node:crypto';
import {
  detectWebhookFormat,
  MAX_ALERT_RECEIVERS,
  type AlertReceiver,
  type AlertSilence,
  needsSecret,
  receiverSecretNameOf,
  receiverTokenNameOf,
} from '../../../../../cluster-node/shared/contract/services/alert-settings.ts';
import type { DutySecrets } from '../../../../../cluster-node/shared/contract/services/duties.ts';
import { formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { webhookFormatLabels } from '../../../../contract/model/alert-view.ts';
import { type AlertChange, parseMailServer, type NewAlertReceiver } from '../../../../contract/changes/alerts.ts';
import { describeProxy } from '../../../../contract/basics/proxy.ts';
import { tryOrNull } from '../../../state/basics/attempt.ts';
import { splitPemCertificates } from '../../../state/certificates/certificates.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { type DutiesFacts, observeDuties, planDuties, type WantedDuties } from '../../install/cluster/duties.ts';
import type { ProvisioningDeps } from '../../install/cluster/rollout.ts';
import type { Change } from '../../runner/change.ts';
import { proxySettingsOf, withProxy } from './proxy.ts';

interface ChangeContext {
  readonly cluster: string;
  readonly nowUnixMs: number;
  readonly members: readonly { readonly nodeId: string; readonly hostId: string }[];
  /** Before the change. */
  readonly silences: readonly AlertSilence[];
  readonly hostName: (hostId: string) => string;
}

interface Order {
  readonly clusterId: string;
  readonly changes: readonly AlertChange[];
}

interface Facts extends DutiesFacts {
  readonly nowUnixMs: number;
  /** All hosts of the fleet, by id. */
  readonly hostNames: ReadonlyMap<string, string>;
}

/** Planning it throws the errors of `changed` and `observeDuties`. */
export const alertSettingsChange: Change<Order, Facts, ProvisioningDeps> = {
  name: 'alertSettings',
  observe: async (deps, { clusterId }) => ({
    ...(await observeDuties(deps, clusterId)),
    nowUnixMs: deps.clock(),
    hostNames: new Map(deps.store.listHosts().map(({ hostId, name }) => [hostId, name])),
  }),
  plan({ changes }, facts) {
    const context: ChangeContext = {
      cluster: facts.cluster.name,
      nowUnixMs: facts.nowUnixMs,
      members: facts.nodes.map(({ member }) => member),
      silences: facts.present.duties.alerts?.silences ?? [],
      hostName: (hostId) => facts.hostNames.get(hostId) ?? hostId,
    };
    const words = changes.map((change) => describeAlertChange(change, context));
    return planDuties(facts, {
      title: (words.length === 1 && words[0]?.title) || `Change the alerts of ${context.cluster}`,
      edit: (present) => changes.reduce((duties, change) => changed(duties, change, context), present),
      outcome: () => words.map(({ outcome }) => outcome).join(' '),
    });
  },
};

/** Throws FailureError `notFound`, `nameTaken`, `badInput`. */
function changed({ duties, secrets }: WantedDuties, change: AlertChange, context: ChangeContext): WantedDuties {
  const { cluster, nowUnixMs } = context;
  const before = duties.alerts ?? { receivers: [], silences: [] };
  const alerts = { ...before, silences: before.silences.filter(({ untilUnixMs }) => untilUnixMs > nowUnixMs) };
  const withAlerts = (news: Partial<typeof alerts>) => ({ ...duties, alerts: { ...alerts, ...news } });
  switch (change.kind) {
    case 'add': {
      const { receiver, secrets: own } = splitReceiverSecrets(change.receiver);
      // A restore brings a receiver back without its secret. Adding it again supplies that.
      const isSupplied = receiverSecretNameOf(receiver) in own && !(receiverSecretNameOf(receiver) in secrets);
      const others = alerts.receivers.filter((one) => !(one.name === receiver.name && isSupplied && needsSecret(one)));
      refuseAnother(others, receiver, cluster);
      return {
        duties: withAlerts({ receivers: [...others, receiver] }),
        secrets: { ...secrets, ...own },
      };
    }
    case 'remove': {
      const removed = receiverNamed(alerts.receivers, change.name, cluster);
      const { [receiverSecretNameOf(removed)]: _secret, [receiverTokenNameOf(removed)]: _token, ...others } = secrets;
      return { duties: withAlerts({ receivers: alerts.receivers.filter((one) => one !== removed) }), secrets: others };
    }
    case 'silence': {
      const nodeIds = change.hostId === null ? [undefined] : nodesOn(change.hostId, context);
      const { forMs } = change;
      const added = forMs === null ? [] : nodeIds.map((nodeId) => ({ nodeId, untilUnixMs: nowUnixMs + forMs }));
      const others = alerts.silences.filter(({ nodeId }) => !nodeIds.includes(nodeId));
      return { duties: withAlerts({ silences: [...others, ...added] }), secrets };
    }
    case 'proxy':
      return withProxy({ duties, secrets }, change.proxy);
    case 'configure': {
      const { afterMs = alerts.afterMs, consoleUrl = alerts.consoleUrl } = change;
      return { duties: withAlerts({ afterMs, consoleUrl: consoleUrl ?? undefined }), secrets };
    }
  }
}

export function describeAlertChange(change: AlertChange, context: ChangeContext): { title: string; outcome: string } {
  const { cluster, hostName } = context;
  switch (change.kind) {
    case 'add': {
      const { kind, name = kind } = change.receiver;
      const does =
        kind === 'heartbeat'
          ? `send a heartbeat to ${name} once per minute while clients are served`
          : `send alerts to ${name}${describeFormat(change.receiver)}`;
      return { title: `Add the receiver ${name} to ${cluster}`, outcome: `The nodes of ${cluster} ${does}.` };
    }
    case 'remove':
      return { title: `Remove the receiver ${change.name} from ${cluster}`, outcome: `${change.name} was removed.` };
    case 'silence': {
      const which = `alerts of ${cluster}${change.hostId === null ? '' : ` about ${hostName(change.hostId)}`}`;
      if (change.forMs === null)
        return { title: `End the silence for ${which}`, outcome: describeEnd(which, change.hostId, context) };
      const time = formatDuration(change.forMs);
      return { title: `Silence ${which} for ${time}`, outcome: `New ${which} are silenced for ${time}.` };
    }
    case 'proxy': {
      const channel = change.proxy ? `through ${describeProxy(proxySettingsOf(change.proxy))}` : 'directly';
      return {
        title: `${change.proxy ? 'Set' : 'Remove'} the proxy of ${cluster}`,
        outcome: `The nodes of ${cluster} reach HTTP receivers and S3 ${channel}.`,
      };
    }
    case 'configure':
      return { title: `Change the alert settings of ${cluster}`, outcome: 'The alert settings were changed.' };
  }
}

function describeFormat(receiver: NewAlertReceiver): string {
  if (receiver.kind !== 'webhook') return '';
  const { format = detectWebhookFormat(new URL(receiver.url)) } = receiver;
  return format === 'alertmanager' ? '' : `, in ${webhookFormatLabels[format]} format`;
}

/** The cluster's silence and the hosts' silences end separately. `hostId` null: the cluster's silence. */
function describeEnd(
  which: string,
  hostId: string | null,
  { silences, members, nowUnixMs, hostName }: ChangeContext,
): string {
  const silenced = silences
    .filter(({ untilUnixMs }) => untilUnixMs > nowUnixMs)
    .flatMap(({ nodeId }) =>
      nodeId === undefined ? null : (members.find((one) => one.nodeId === nodeId)?.hostId ?? []),
    );
  const left = silenced
    .filter((one) => one !== hostId)
    .map((one) => (one === null ? 'the whole cluster' : hostName(one)));
  const ended = silenced.includes(hostId) ? `The silence for ${which} was removed.` : 'There was no such silence.';
  return left.length === 0 ? ended : `${ended} Still silenced: ${formatList(left)}.`;
}

/** Throws FailureError `notFound`. */
export function receiverNamed(receivers: readonly AlertReceiver[], name: string, cluster: string): AlertReceiver {
  const found = receivers.find((one) => one.name === name);
  if (found !== undefined) return found;
  throw new FailureError({
    kind: 'notFound',
    message: `${cluster} has no receiver with that name.`,
    nextStep:
      receivers.length === 0
        ? 'The cluster has no receivers.'
        : `Specify ${formatList(
            receivers.map((one) => one.name),
            'or',
          )}.`,
  });
}

/** Separates the receiver from its secrets. Throws FailureError `badInput`. */
export function splitReceiverSecrets(given: NewAlertReceiver): { receiver: AlertReceiver; secrets: DutySecrets } {
  const common = { name: given.name ?? given.kind, ...(given.ca !== undefined && { ca: authoritiesIn(given.ca) }) };
  if (given.kind !== 'mail') {
    const { kind, url, format, header } = given;
    const token = header === undefined ? given.token?.replace(/^Bearer +/i, '') : given.token;
    const carrier = header === undefined ? { bearer: true } : { header };
    return {
      receiver: { ...common, kind, origin: new URL(url).origin, ...(format && { format }), ...(token && carrier) },
      secrets: { [receiverSecretNameOf(common)]: url, ...(token && { [receiverTokenNameOf(common)]: token }) },
    };
  }
  const { kind, to, from = to[0] ?? '', user, password } = given;
  const server = parseMailServer(given.smtp);
  if (server === null) throw new TypeError('the mail server was not parsed');
  return {
    receiver: { ...common, kind, to, from, ...server, ...(user !== undefined && { user }) },
    secrets: password === undefined ? {} : { [receiverSecretNameOf(common)]: password },
  };
}

/** Keeps only the certificates, because the file may also hold a key. */
function authoritiesIn(text: string): string {
  // A damaged certificate is refused like a missing one.
  const found = tryOrNull(() => splitPemCertificates(text).map((one) => new X509Certificate(one).toString()));
  if (found?.length) return found.join('');
  throw new FailureError({
    kind: 'badInput',
    message: "The receiver's CA is not a certificate in PEM format.",
    nextStep: 'Specify a file that begins with "-----BEGIN CERTIFICATE-----".',
  });
}

function refuseAnother(receivers: readonly AlertReceiver[], { name }: AlertReceiver, cluster: string): void {
  if (receivers.some((one) => one.name === name))
    throw new FailureError({
      kind: 'nameTaken',
      message: `${cluster} already has a receiver named ${name}.`,
      nextStep: 'Choose another name, or remove the existing receiver first.',
    });
  if (receivers.length >= MAX_ALERT_RECEIVERS)
    throw new FailureError({
      kind: 'badInput',
      message: `${cluster} already has ${MAX_ALERT_RECEIVERS} receivers, which is the maximum.`,
      nextStep: 'Remove a receiver first.',
    });
}

function nodesOn(hostId: string, { cluster, members, hostName }: ChangeContext): (string | undefined)[] {
  const nodeIds = members.filter((member) => member.hostId === hostId).map(({ nodeId }) => nodeId);
  if (nodeIds.length > 0) return nodeIds;
  throw new FailureError({
    kind: 'notFound',
    message: `${hostName(hostId)} has no node of ${cluster}.`,
    nextStep: `Specify ${formatList(
      members.map((member) => hostName(member.hostId)),
      'or',
    )}.`,
  });
}
