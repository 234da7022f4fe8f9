/** The alerts that a cluster's nodes send by themselves. */
import { InvalidArgumentError } from 'commander';
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { webhookFormats } from '../../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertDelayBounds, type DeliveryFailureCause } from '../../../cluster-node/shared/contract/services/alerts.ts';
import { alertReceiverKinds } from '../../contract/model/alert-view.ts';
import {
  type AlertChange,
  consoleUrlSchema,
  type NewAlertReceiver,
  newAlertReceiverSchema,
  SMTP_URL_FORMATS,
  silenceDurationBounds,
} from '../../contract/changes/alerts.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { describeProxy } from '../../contract/basics/proxy.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { alertDeliveryAdvice } from '../../shared/delivery-advice.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { defineCommand, type CommandArgs, defineCommandGroup, type OptionValues } from '../parsing/command.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import { findHost, fetchStoredCluster } from '../parsing/find.ts';
import { withWaitIndicator } from '../running/progress.ts';
import type { OutputLines } from '../printing/lines.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { commaListOption, durationParser, auditReasonOption } from '../parsing/options.ts';
import { print } from '../printing/output.ts';
import { formatGrid, formatTable } from '../printing/table.ts';
import { readCaCertificateFile, readSecretFile, secretFromStdin } from '../parsing/text-input.ts';

const receiverOptions = {
  '--alertmanager <url>': 'send alerts to this Alertmanager (API v2), and resend them while they are firing',
  '--webhook <url>': "post alerts to a chat tool, or to any service that accepts Alertmanager's webhook format",
  '--format <format>': { about: 'payload format of the webhook', choices: webhookFormats, conflicts: ['mail'] },
  '--heartbeat <url>':
    'request this URL every minute while the cluster is serving clients, so that an external monitor can alert you when the requests stop',
  '--token-stdin': {
    about: 'read a bearer token from stdin, and use it to authenticate to the receiver',
    conflicts: ['mail', 'tokenFile'],
  },
  '--token-file <file>': { about: 'file with the bearer token that the receiver requires', conflicts: ['mail'] },
  '--header <name>': { about: 'send the token in this HTTP header instead of Authorization', conflicts: ['mail'] },
  '--mail <addresses>': commaListOption('send alerts to these email addresses'),
  '--smtp <server>': `SMTP server for --mail: ${SMTP_URL_FORMATS}`,
  '--from <address>': 'sender address for --mail (default: the first recipient)',
  '--user <name>': 'SMTP user name for --mail',
  '--password-stdin': 'read the SMTP password from stdin',
  '--ca-file <file>': "verify the receiver's TLS certificate with the CAs in this file instead of the public CAs",
  '--name <name>': 'name of the receiver (default: its type, such as webhook)',
};
type ReceiverOptions = OptionValues<typeof receiverOptions>;

export const alertCommands = [
  defineCommandGroup('alert', 'manage alerts, which the nodes send even when no console is running'),
  defineCommand('alert add <cluster>', {
    about: 'add an alert receiver: Alertmanager, a webhook, email or a heartbeat URL',
    options: { ...receiverOptions, ...auditReasonOption },
    notes: `
To keep a secret URL out of your shell history, specify "-" and pass the URL on stdin. Teams,
Discord and Google Chat are recognised by their URLs. Other webhooks receive Alertmanager's
payload, with an additional "text" field that Slack and Mattermost display.`,
    prepare: (given) => receiverIn(given),
    async run(given, client, receiver) {
      await changeAlerts(given, client, { kind: 'add', receiver });
      if (!given.json) print(`To test it: ${formatSynodCommand(['alert', 'test', given.cluster])}`);
    },
  }),
  defineCommand('alert list [cluster]', {
    about: 'list alert receivers (destinations), silences, firing alerts and alert rules',
    async run(given, client) {
      const cluster = await awaitObservedCluster(client, given.cluster);
      const { alerts = { receivers: [], silences: [], firing: null } } = cluster;
      const rules = await client.alerts.rules();
      printResult(given, { ...alerts, proxy: cluster.proxy, rules }, () => [
        describeAlerts(cluster),
        '',
        formatTable(rules, { severity: (one) => one.severity, 'sent when': (one) => one.text }) ?? [],
      ]);
    },
  }),
  defineCommand('alert test <cluster> [receiver]', {
    about: 'send a test alert from each node; exit with code 1 if any delivery fails',
    async run({ receiver = null, ...given }, client) {
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      const tested = await withWaitIndicator('waiting for the receivers', client.alerts.test({ clusterId, receiver }));
      const results = tested.results.map((one) => ({ ...one, nextStep: one.cause && nextStepFor(one.cause) }));
      const nextSteps = new Set(results.flatMap((one) => (one.nextStep ? `${one.receiver}: ${one.nextStep}` : [])));
      const ok = results.every(({ failure }) => failure === null);
      const rows = results
        .toSorted((a, b) => a.receiver.localeCompare(b.receiver))
        .map((one) => [one.receiver, one.node, one.failure === null ? 'taken' : `failed: ${one.failure}`]);
      printResult(given, { ok, results }, () => [formatGrid(['receiver', 'from', 'result'], rows), ...nextSteps]);
    },
  }),
  defineCommand('alert remove <cluster> <receiver>', {
    about: 'remove an alert receiver and delete its credentials from the hosts',
    options: auditReasonOption,
    run: (given, client) => changeAlerts(given, client, { kind: 'remove', name: given.receiver }),
  }),
  defineCommand('alert silence <cluster>', {
    about: 'temporarily silence new alerts',
    options: {
      '--for <duration>': {
        about: 'duration of the silence, such as 2h (maximum: 30d)',
        parse: durationParser(silenceDurationBounds),
      },
      '--end': { about: 'end the silence now', conflicts: ['for'] },
      '--host <host>': 'silence only the alerts caused by this host or its node; cluster outages are still reported',
      ...auditReasonOption,
    },
    notes: `
When the silence expires, any remaining problems are reported. If an alert was sent before the
silence began, you are still notified when it is resolved. Heartbeats ("alert add --heartbeat")
continue during a silence.`,
    prepare(given) {
      if (given.for === undefined && !given.end) throw new UsageError('specify --for DURATION, or --end');
    },
    async run(given, client) {
      const hostId = given.host === undefined ? null : findHost(await client.fleet.get(), given.host).hostId;
      await changeAlerts(given, client, { kind: 'silence', forMs: given.for ?? null, hostId });
    },
  }),
  defineCommand('alert configure <cluster>', {
    about: 'set how soon alerts are sent, and where the link in each alert leads',
    options: {
      '--after <duration>': {
        about: 'how long a problem must last before an alert is sent (default for new clusters: 10s)',
        parse: durationParser(alertDelayBounds),
      },
      '--console-url <url>': {
        about:
          'make the links in alerts open the web console at this URL; with "off", they open the desktop application',
        parse: consoleUrl,
      },
      ...auditReasonOption,
    },
    prepare(given) {
      if ((given.after ?? given.consoleUrl) === undefined) throw new UsageError('specify --after or --console-url');
    },
    run: ({ after, consoleUrl: url, ...given }, client) =>
      changeAlerts(given, client, { kind: 'configure', afterMs: after, consoleUrl: url === 'off' ? null : url }),
  }),
];

async function changeAlerts(
  given: CommandArgs<typeof auditReasonOption> & { cluster: string },
  client: EngineClient,
  change: AlertChange,
) {
  const { clusterId } = await fetchStoredCluster(client, given.cluster);
  await makeAndPrintChange(given, client, {
    request: { kind: 'alertSettings', clusterId, changes: [change] },
    hasNoRisks: true,
  });
}

/** Throws UsageError, which never quotes a value. */
async function receiverIn(given: ReceiverOptions): Promise<NewAlertReceiver> {
  const { name, caFile, smtp, from, user, passwordStdin, format, header } = given;
  const [kind, other] = alertReceiverKinds.filter((one) => given[one] !== undefined);
  if (kind === undefined || other !== undefined)
    throw new UsageError('specify one of --alertmanager, --webhook, --mail and --heartbeat');
  if (kind !== 'mail' && [smtp, from, user, passwordStdin].some((one) => one !== undefined))
    throw new UsageError('--smtp, --from, --user and --password-stdin can only be used with --mail');
  if (kind === 'mail' && smtp === undefined) throw new UsageError(`--mail needs --smtp: ${SMTP_URL_FORMATS}`);
  if ((user === undefined) !== (passwordStdin === undefined))
    throw new UsageError('specify --user and --password-stdin together');
  const value = given[kind] ?? '';
  const ca = caFile === undefined ? undefined : await readCaCertificateFile(caFile);
  const password = passwordStdin ? await secretFromStdin('--password-stdin', `Password of ${user}: `) : undefined;
  const token = await tokenIn(given, value);
  const own =
    kind === 'mail'
      ? { to: [value], from, smtp, user, password }
      : { url: value === '-' ? (await secretFromStdin(`--${kind} -`, 'URL: ')).trim() : value, format, header, token };
  const parsed = newAlertReceiverSchema.safeParse({ kind, name, ca, ...own });
  if (parsed.success) return parsed.data;
  const { path: [field] = [], message = '' } = parsed.error.issues[0] ?? {};
  const options: Record<string, string> = {
    url: kind,
    to: kind,
    ca: 'ca-file',
    password: 'password-stdin',
    token: given.tokenStdin ? 'token-stdin' : 'token-file',
  };
  throw new UsageError(`--${options[String(field)] ?? String(field)}: ${message}`);
}

async function tokenIn({ tokenStdin, tokenFile }: ReceiverOptions, url: string): Promise<string | undefined> {
  if (tokenStdin || tokenFile === '-') {
    if (url === '-') throw new UsageError('the URL is read from stdin, so specify the token with --token-file FILE');
    return secretFromStdin('--token-stdin', 'Token: ');
  }
  if (tokenFile === undefined) return undefined;
  return readSecretFile(tokenFile, '--token-file');
}

const PROXY = 'cluster configure --proxy URL';

/** The option that fixes each cause of a failed delivery. */
const mendedBy: Readonly<Partial<Record<DeliveryFailureCause, string>>> = {
  untrusted: 'alert add --ca-file FILE',
  token: 'alert add --token-stdin',
  wrongFormat: 'alert add --format FORMAT',
  mailLogin: 'alert add --user NAME --password-stdin',
  mailAddresses: 'alert add --from ADDRESS',
  unknownName: PROXY,
  unreachable: PROXY,
  proxyUnreachable: PROXY,
  proxyLogin: 'cluster configure --proxy-user NAME --proxy-password-stdin',
  proxyRefused: 'cluster configure --proxy-except HOSTS',
};

function nextStepFor(cause: DeliveryFailureCause): string {
  return `${alertDeliveryAdvice(cause)}${mendedBy[cause] ? ` See \`${mendedBy[cause]}\`.` : ''}`;
}

function consoleUrl(text: string): string {
  const problem = text === 'off' ? undefined : consoleUrlSchema.safeParse(text).error?.issues[0]?.message;
  if (problem !== undefined) throw new InvalidArgumentError(`${problem}.`);
  return text;
}

function describeAlerts({ name, alerts, proxy }: ClusterView): OutputLines {
  if (!alerts?.receivers.length)
    return `${name} sends no alerts. To add a receiver: ${formatSynodCommand(['alert', 'add', name, '--webhook', 'URL'])}`;
  const { receivers, silences, firing, afterMs, consoleUrl: url } = alerts;
  return [
    formatTable(receivers, { receiver: (one) => one.name, kind: (one) => one.kind, where: (one) => one.target }) ?? [],
    `Problems are reported after ${formatDuration(afterMs)}. Messages link to ${url ?? 'the desktop application'}.`,
    proxy ? `proxy: ${describeProxy(proxy)}` : [],
    receivers.flatMap(({ name: receiver, failures }) =>
      failures.map(
        (one) => `failing: ${one.node} to ${receiver} since ${formatZonedTime(one.sinceUnixMs)}: ${one.reason}`,
      ),
    ),
    silences.map(({ host, untilUnixMs }) => `silenced: ${host ?? 'all'}, until ${formatZonedTime(untilUnixMs)}`),
    firing === null ? 'firing: unknown, because no node is reporting' : firing.length === 0 ? 'firing: nothing' : [],
    (firing ?? []).map(
      (one) => `firing: ${one.title}, since ${formatZonedTime(one.sinceUnixMs)}${one.isSilenced ? ' (silenced)' : ''}`,
    ),
  ];
}
