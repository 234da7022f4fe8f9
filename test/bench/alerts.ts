/**
 * `npm run bench -- alerts`: two of three hosts of the lab (which takes root) lose power while no console runs. Debian's
 * Alertmanager, a mail server and a webhook must each hear of it once within 30 s, and once when the hosts are back.
 *
 *   --json            for machines
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { NewReceiver } from '../../electron/contract/alerts.ts';
import { succeeded } from '../engine/engine-under-test.ts';
import { MAIL_LOGIN, startReceivers } from '../fixtures/alert-receivers.ts';
import { until } from '../fixtures/until.ts';
import { Testbed } from './incidents/testbed.ts';

const LIMIT_SECONDS = 30;
const DEADLINE_MS = 180_000;
/** Long enough for the other nodes' turns, in which they would send a duplicate. */
const AFTERWARDS_MS = 30_000;

export async function benchAlerts(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { json: { type: 'boolean' } } });
  const testbed = await Testbed.start();
  try {
    const rows = await measure(testbed);
    const lines = rows.map(
      (row) =>
        `${row.receiver}: ${row.alertSeconds} s after the power cut, ${row.endSeconds} s after the boot; ${row.told.join(', ')}`,
    );
    process.stdout.write(`${values.json ? JSON.stringify(rows) : lines.join('\n')}\n`);
    if (rows.some(({ alertSeconds, told }) => alertSeconds > LIMIT_SECONDS || told.join() !== 'firing,resolved'))
      process.exitCode = 1;
  } finally {
    await testbed.down();
  }
}

async function measure(testbed: Testbed) {
  const { lab, clusterId } = testbed;
  const address = `10.77.${lab.subnet}.1`;
  const { posts, mails, hooksUrl, alertmanagerUrl, mailPorts, ca, close } = await startReceivers(address);
  try {
    const receivers: NewReceiver[] = [
      { kind: 'alertmanager', url: alertmanagerUrl },
      { kind: 'webhook', url: `${hooksUrl}/webhook` },
      { kind: 'mail', to: ['ops@example.org'], smtp: `smtps://${address}:${mailPorts.implicit}`, ca, ...MAIL_LOGIN },
      { kind: 'heartbeat', url: `${hooksUrl}/heartbeat` },
    ];
    const client = await testbed.console();
    const changes = receivers.map((receiver) => ({ kind: 'add', receiver }) as const);
    await succeeded(client, (await client.alerts.change({ clusterId, changes })).operationId);
    await testbed.closeConsole();
    await until('a heartbeat', () => posts.some(({ path }) => path === '/heartbeat'), DEADLINE_MS);

    const heard = () => [
      ...posts.flatMap(({ path, body, atUnixMs }) =>
        body ? { receiver: path.slice(1), status: body.status, atUnixMs } : [],
      ),
      ...mails.map(({ subject, atUnixMs }) => ({
        receiver: 'mail',
        status: subject.startsWith('[FIRING]') ? 'firing' : 'resolved',
        atUnixMs,
      })),
    ];
    const names = ['alertmanager', 'webhook', 'mail'];
    const timeOf = (name: string, wanted: string) =>
      heard().find(({ receiver, status }) => receiver === name && status === wanted)?.atUnixMs;
    const lost = lab.hosts.slice(0, 2);
    const cutAtUnixMs = Date.now();
    await Promise.all(lost.map((host) => host.cut()));
    await until('the alerts', () => names.every((name) => timeOf(name, 'firing')), DEADLINE_MS);
    await Promise.all(lost.map((host) => host.boot()));
    const bootedAtUnixMs = Date.now();
    await until('their end', () => names.every((name) => timeOf(name, 'resolved')), DEADLINE_MS);
    await sleep(AFTERWARDS_MS);
    const seconds = (fromUnixMs: number, toUnixMs = Number.NaN) => Number(((toUnixMs - fromUnixMs) / 1000).toFixed(1));
    return names.map((name) => ({
      receiver: name,
      alertSeconds: seconds(cutAtUnixMs, timeOf(name, 'firing')),
      endSeconds: seconds(bootedAtUnixMs, timeOf(name, 'resolved')),
      told: heard().flatMap(({ receiver, status }) => (receiver === name ? status : [])),
    }));
  } finally {
    await close();
  }
}
