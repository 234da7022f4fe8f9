/** The alerts that a cluster's nodes send by themselves. */
import { InvalidArgumentError } from 'commander';
import { webhookFormats } from '../../../cluster-node/shared/contract/services/alert-settings.ts';
import { alertAfterBounds, type DeliveryCause } from '../../../cluster-node/shared/contract/services/alerts.ts';
import { formatDuration } from '../../../cluster-node/shared/contract/common/wording.ts';
import { receiverKinds } from '../../contract/alert-view.ts';
import {
  type AlertChange,
  consoleUrlSchema,
  type NewReceiver,
  newReceiverSchema,
  SMTP_FORMS,
  silenceBounds,
} from '../../contract/alerts.ts';
import { deliveryAdvice } from '../../contract/delivery-advice.ts';
import type { ClusterView } from '../../contract/model.ts';
import { describeProxy } from '../../contract/proxy.ts';
import { formatZonedTime } from '../../contract/times.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { commandLine } from '../again.ts';
import { command, type Given, group, type Values } from '../command.ts';
import { notePlannedSteps } from '../consent.ts';
import { printResult, UsageError } from '../context.ts';
import { findHost, storedCluster } from '../find.ts';
import { finish, waitingFor } from '../follow.ts';
import type { Lines } from '../lines.ts';
import { observedCluster } from '../observed.ts';
import { commaList, duration, whyOption } from '../options.ts';
import { print } from '../output.ts';
import { grid, table } from '../table.ts';
import { readAuthorities, readSecretFile, secretFromStdin } from '../text-input.ts';

const receiverOptions = {
  '--alertmanager <url>': 'send to its API v2, repeated while an alert fires',
  '--webhook <url>': 'post to a chat tool, or to anything that reads what Alertmanager posts',
  '--format <format>': { about: "the webhook's body", choices: webhookFormats, conflicts: ['mail'] },
  '--heartbeat <url>': 'request it once a minute, while clients are served',
  '--token-stdin': { about: 'read a bearer token for the URL from stdin', conflicts: ['mail', 'tokenFile'] },
  '--token-file <file>': { about: 'read that token from a file', conflicts: ['mail'] },
  '--header <name>': { about: 'send the token in this header instead', conflicts: ['mail'] },
  '--mail <addresses>': commaList('send mail to these'),
  '--smtp <server>': `for --mail: ${SMTP_FORMS}`,
  '--from <address>': 'for --mail: the sender (default: the first recipient)',
  '--user <name>': 'for --mail: log in as this user',
  '--password-stdin': "read that user's password from stdin",
  '--ca-file <file>': "trust these CAs for the receiver's TLS, instead of the public ones",
  '--name <name>': 'default: its kind',
};
type ReceiverOptions = Values<typeof receiverOptions>;

export const alertCommands = [
  group('alert', 'let the nodes tell you of trouble, with no console running'),
  command('alert add <cluster>', {
    about: 'add a receiver: Alertmanager, a webhook, mail or a heartbeat',
    options: { ...receiverOptions, ...whyOption },
    notes: `
A URL is treated as a secret; "-" reads it from stdin. Teams, Discord and Google Chat are
recognised by their addresses. Other webhooks get Alertmanager's body, with a "text" that
Slack and Mattermost show.`,
    prepare: (given) => receiverIn(given),
    async run(given, client, receiver) {
      await changeAlerts(given, client, { kind: 'add', receiver });
      if (!given.json) print(`To test it: ${commandLine(['alert', 'test', given.cluster])}`);
    },
  }),
  command('alert list [cluster]', {
    about: 'show receivers, silences, the alerts that fire, and the rules',
    async run(given, client) {
      const cluster = await observedCluster(client, given.cluster);
      const { alerts = { receivers: [], silences: [], firing: null } } = cluster;
      const rules = await client.alerts.rules();
      printResult(given, { ...alerts, proxy: cluster.proxy, rules }, () => [
        describeAlerts(cluster),
        '',
        table(rules, { severity: (one) => one.severity, 'sent when': (one) => one.text }) ?? [],
      ]);
    },
  }),
  command('alert test <cluster> [receiver]', {
    about: 'let each node send a test message; exit code 1 if one is not taken',
    async run({ receiver = null, ...given }, client) {
      const { clusterId } = await observedCluster(client, given.cluster);
      const tested = await waitingFor('the receivers', client.alerts.test({ clusterId, receiver }));
      const results = tested.results.map((one) => ({ ...one, nextStep: one.cause && nextStepFor(one.cause) }));
      const nextSteps = new Set(results.flatMap((one) => (one.nextStep ? `${one.receiver}: ${one.nextStep}` : [])));
      const ok = results.every(({ failure }) => failure === null);
      const rows = results
        .toSorted((a, b) => a.receiver.localeCompare(b.receiver))
        .map((one) => [one.receiver, one.node, one.failure === null ? 'taken' : `failed: ${one.failure}`]);
      printResult(given, { ok, results }, () => [grid(['receiver', 'from', 'result'], rows), ...nextSteps]);
    },
  }),
  command('alert remove <cluster> <receiver>', {
    about: 'remove a receiver, and its secret from the hosts',
    options: whyOption,
    run: (given, client) => changeAlerts(given, client, { kind: 'remove', name: given.receiver }),
  }),
  command('alert silence <cluster>', {
    about: 'hold back new alerts for a while',
    options: {
      '--for <duration>': { about: 'such as 2h; at most 30d', parse: duration(silenceBounds) },
      '--end': { about: 'end the silence now', conflicts: ['for'] },
      '--host <host>': 'only those about this host, its node and the lost fault tolerance; never an outage',
      ...whyOption,
    },
    notes: 'What is still wrong at its end is reported then. Heartbeats and the ends of alerts are still sent.',
    prepare(given) {
      if (given.for === undefined && !given.end) throw new UsageError('give --for DURATION, or --end');
    },
    async run(given, client) {
      const hostId = given.host === undefined ? null : findHost(await client.fleet.get(), given.host).hostId;
      await changeAlerts(given, client, { kind: 'silence', forMs: given.for ?? null, hostId });
    },
  }),
  command('alert configure <cluster>', {
    about: 'set how soon alerts are sent, and where they link to',
    options: {
      '--after <duration>': { about: 'how long a problem must last; 10s at first', parse: duration(alertAfterBounds) },
      '--console-url <url>': { about: 'a served console, or off for the desktop application', parse: consoleUrl },
      ...whyOption,
    },
    prepare(given) {
      if ((given.after ?? given.consoleUrl) === undefined) throw new UsageError('give --after or --console-url');
    },
    run: ({ after, consoleUrl: url, ...given }, client) =>
      changeAlerts(given, client, { kind: 'configure', afterMs: after, consoleUrl: url === 'off' ? null : url }),
  }),
];

async function changeAlerts(
  given: Given<typeof whyOption> & { cluster: string },
  client: EngineClient,
  change: AlertChange,
) {
  const { clusterId } = await storedCluster(client, given.cluster);
  await notePlannedSteps(given, client, { kind: 'alertSettings', clusterId, changes: [change] });
  await finish(given, client, client.alerts.change({ clusterId, changes: [change], why: given.why ?? null }));
}

/** Throws UsageError, which never quotes a value. */
async function receiverIn(given: ReceiverOptions): Promise<NewReceiver> {
  const { name, caFile, smtp, from, user, passwordStdin, format, header } = given;
  const [kind, other] = receiverKinds.filter((one) => given[one] !== undefined);
  if (kind === undefined || other !== undefined)
    throw new UsageError('give one of --alertmanager, --webhook, --mail and --heartbeat');
  if (kind !== 'mail' && [smtp, from, user, passwordStdin].some((one) => one !== undefined))
    throw new UsageError('--smtp, --from, --user and --password-stdin can only be used with --mail');
  if (kind === 'mail' && smtp === undefined) throw new UsageError(`--mail needs --smtp: ${SMTP_FORMS}`);
  if ((user === undefined) !== (passwordStdin === undefined))
    throw new UsageError('give --user and --password-stdin together');
  const value = given[kind] ?? '';
  const ca = caFile === undefined ? undefined : await readAuthorities(caFile);
  const password = passwordStdin ? await secretFromStdin('--password-stdin', `Password of ${user}: `) : undefined;
  const token = await tokenIn(given, value);
  const own =
    kind === 'mail'
      ? { to: [value], from, smtp, user, password }
      : { url: value === '-' ? (await secretFromStdin(`--${kind} -`, 'URL: ')).trim() : value, format, header, token };
  const parsed = newReceiverSchema.safeParse({ kind, name, ca, ...own });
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
    if (url === '-') throw new UsageError('stdin has the URL, so give the token with --token-file FILE');
    return secretFromStdin('--token-stdin', 'Token: ');
  }
  if (tokenFile === undefined) return undefined;
  return readSecretFile(tokenFile, '--token-file');
}

const PROXY = 'cluster configure --proxy URL';

/** The option that mends each cause. */
const mendedBy: Readonly<Partial<Record<DeliveryCause, string>>> = {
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

function nextStepFor(cause: DeliveryCause): string {
  return `${deliveryAdvice(cause)}${mendedBy[cause] ? ` See \`${mendedBy[cause]}\`.` : ''}`;
}

function consoleUrl(text: string): string {
  const problem = text === 'off' ? undefined : consoleUrlSchema.safeParse(text).error?.issues[0]?.message;
  if (problem !== undefined) throw new InvalidArgumentError(`${problem}.`);
  return text;
}

function describeAlerts({ name, alerts, proxy }: ClusterView): Lines {
  if (!alerts?.receivers.length)
    return `${name} sends no alerts. To add a receiver: ${commandLine(['alert', 'add', name, '--webhook', 'URL'])}`;
  const { receivers, silences, firing, afterMs, consoleUrl: url } = alerts;
  return [
    table(receivers, { receiver: (one) => one.name, kind: (one) => one.kind, where: (one) => one.target }) ?? [],
    `Problems are reported after ${formatDuration(afterMs)}. Messages link to ${url ?? 'the desktop application'}.`,
    proxy ? `proxy: ${describeProxy(proxy)}` : [],
    receivers.flatMap(({ name: receiver, failures }) =>
      failures.map(
        (one) => `failing: ${one.node} to ${receiver} since ${formatZonedTime(one.sinceUnixMs)}: ${one.reason}`,
      ),
    ),
    silences.map(({ host, untilUnixMs }) => `silenced: ${host ?? 'all'}, until ${formatZonedTime(untilUnixMs)}`),
    firing === null ? 'firing: unknown, because no node reports' : firing.length === 0 ? 'firing: nothing' : [],
    (firing ?? []).map(
      (one) => `firing: ${one.title}, since ${formatZonedTime(one.sinceUnixMs)}${one.isSilenced ? ' (silenced)' : ''}`,
    ),
  ];
}
