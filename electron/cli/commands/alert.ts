/** `synod alert`: the alerts that a cluster's nodes send by themselves. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { alertAfterBounds, type DeliveryCause } from '../../../cluster-node/contract/alerts.ts';
import { formatDuration } from '../../../cluster-node/contract/wording.ts';
import { type AlertChange, consoleUrlSchema, silenceBounds } from '../../contract/alerts.ts';
import { deliveryAdvice } from '../../contract/delivery-advice.ts';
import type { FleetSnapshot } from '../../contract/fleet.ts';
import type { ClusterView } from '../../contract/model.ts';
import { describeProxy } from '../../contract/proxy.ts';
import { readDuration } from '../../contract/quantities.ts';
import { formatTime } from '../../contract/times.ts';
import { commandLine } from '../again.ts';
import { type GlobalOptions, printResult, UsageError, withEngine } from '../context.ts';
import { findCluster, findHost } from '../find.ts';
import { describeOutcome, follow, waitingFor } from '../follow.ts';
import type { Lines } from '../lines.ts';
import { observedCluster } from '../observed.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { accepted } from '../values.ts';
import { addReceiverOptions, type ReceiverOptions, receiverIn } from './alert-receiver.ts';

interface Why {
  readonly why?: string;
}

const SILENCE = `
What is still wrong when the silence ends is reported then. The end of an alert
that was already sent, and heartbeats, are not held back. A host's silence covers
its node and the lost margin, but never an outage.`;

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

const duration = (bounds: { min: number; max: number }) => (text: string) =>
  accepted(readDuration(text, { ...bounds, step: 1 }));

function consoleUrl(text: string): string {
  const problem = text === 'off' ? undefined : consoleUrlSchema.safeParse(text).error?.issues[0]?.message;
  if (problem !== undefined) throw new InvalidArgumentError(`${problem}.`);
  return text;
}

export function addAlertCommands(program: Command): void {
  const alert = program.command('alert').description('let the nodes tell you of trouble, with no console running');
  const changing = (name: string) =>
    alert.command(name).argument('<cluster>').option('--why <text>', 'the reason, for the audit');
  const change = async (name: string, { why }: Why, changeOf: (fleet: FleetSnapshot) => AlertChange) => {
    const options = program.opts<GlobalOptions>();
    await withEngine(resolveStateDir(options.state), async (client) => {
      const fleet = await client.fleet.get();
      const { clusterId } = findCluster(fleet, name);
      const one = changeOf(fleet);
      const { operationId } = await client.alerts.change({ clusterId, changes: [one], why: why ?? null });
      const operation = await follow(client, operationId);
      const next = one.kind === 'add' ? `To test it: ${commandLine(['alert', 'test', name])}` : [];
      printResult(options, { ok: true, operation }, () => [describeOutcome(operation), next]);
    });
  };

  addReceiverOptions(changing('add'))
    .description('add a receiver: Alertmanager, a webhook, mail or a heartbeat')
    .action(async (name: string, given: ReceiverOptions & Why) => {
      const receiver = await receiverIn(given);
      await change(name, given, () => ({ kind: 'add', receiver }));
    });
  alert
    .command('list')
    .argument('[cluster]')
    .description('show receivers, silences and the alerts that fire')
    .action(async (name: string | undefined) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const cluster = await observedCluster(client, name);
        const { alerts = { receivers: [], silences: [], firing: null } } = cluster;
        printResult(options, { ok: true, ...alerts, proxy: cluster.proxy }, () => describeAlerts(cluster));
      });
    });
  alert
    .command('test')
    .argument('<cluster>')
    .argument('[receiver]')
    .description('let each node send a test message; exit code 1 if one is not taken')
    .action(async (name: string, receiver: string | undefined) => {
      const options = program.opts<GlobalOptions>();
      await withEngine(resolveStateDir(options.state), async (client) => {
        const { clusterId } = await observedCluster(client, name);
        const testing = client.alerts.test({ clusterId, receiver: receiver ?? null });
        const results = (await waitingFor('the receivers', testing)).results.map((one) => ({
          ...one,
          nextStep: one.cause && nextStepFor(one.cause),
        }));
        const nextSteps = new Set(results.flatMap((one) => (one.nextStep ? `${one.receiver}: ${one.nextStep}` : [])));
        const ok = results.every(({ failure }) => failure === null);
        const rows = results
          .toSorted((a, b) => a.receiver.localeCompare(b.receiver))
          .map((one) => [one.receiver, one.node, one.failure === null ? 'taken' : `failed: ${one.failure}`]);
        printResult(options, { ok, results }, () => [table(['receiver', 'from', 'result'], rows), ...nextSteps]);
        if (!ok) process.exitCode = 1;
      });
    });
  changing('remove')
    .argument('<receiver>')
    .description('remove a receiver, and its secret from the hosts')
    .action((name: string, receiver: string, given: Why) =>
      change(name, given, () => ({ kind: 'remove', name: receiver })),
    );
  changing('silence')
    .description('hold back new alerts for a while')
    .option('--for <duration>', 'how long, such as 2h; at most 30d', duration(silenceBounds))
    .addOption(new Option('--end', 'end the silence now').conflicts('for'))
    .option('--host <host>', 'only the alerts about this host and its node')
    .addHelpText('after', SILENCE)
    .action(async (name: string, given: Why & { for?: number; end?: boolean; host?: string }) => {
      if (given.for === undefined && !given.end) throw new UsageError('give --for DURATION, or --end');
      await change(name, given, (fleet) => ({
        kind: 'silence',
        forMs: given.for ?? null,
        hostId: given.host === undefined ? null : findHost(fleet, given.host).hostId,
      }));
    });
  changing('configure')
    .description('set how soon alerts are sent, and where they link to')
    .option('--after <duration>', 'how long a problem must last; 10s at first', duration(alertAfterBounds))
    .option('--console-url <url>', 'the address of a served console, or off for the desktop application', consoleUrl)
    .action(async (name: string, { after, consoleUrl: url, ...why }: Why & { after?: number; consoleUrl?: string }) => {
      if (after === undefined && url === undefined) throw new UsageError('give --after or --console-url');
      await change(name, why, () => ({ kind: 'configure', afterMs: after, consoleUrl: url === 'off' ? null : url }));
    });
}

function describeAlerts({ name, alerts, proxy }: ClusterView): Lines {
  if (!alerts?.receivers.length)
    return `${name} sends no alerts. To add a receiver: ${commandLine(['alert', 'add', name, '--webhook', 'URL'])}`;
  const { receivers, silences, firing, afterMs, consoleUrl: url } = alerts;
  return [
    table(
      ['receiver', 'kind', 'where'],
      receivers.map((one) => [one.name, one.kind, one.target]),
    ),
    `Problems are reported after ${formatDuration(afterMs)}. Messages link to ${url ?? 'the desktop application'}.`,
    proxy ? `proxy: ${describeProxy(proxy)}` : [],
    receivers.flatMap(({ name: receiver, failures }) =>
      failures.map((one) => `failing: ${one.node} to ${receiver} since ${formatTime(one.sinceUnixMs)}: ${one.reason}`),
    ),
    silences.map(({ host, untilUnixMs }) => `silenced: ${host ?? 'all'}, until ${formatTime(untilUnixMs)}`),
    firing === null ? 'firing: unknown, because no node reports' : firing.length === 0 ? 'firing: nothing' : [],
    (firing ?? []).map(
      (one) => `firing: ${one.title}, since ${formatTime(one.sinceUnixMs)}${one.isSilenced ? ' (silenced)' : ''}`,
    ),
  ];
}
