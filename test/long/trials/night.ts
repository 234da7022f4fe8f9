/**
 * `npm run test:long -- night`: a night on three hosts of the lab (which takes root), under systemd and with no console. A
 * drive begins to fail, and the nodes send encrypted backups to SeaweedFS. In the morning the console must know of the
 * drive, and no secret may be in a log or a bundle. Then all hosts and the state folder are lost, and a new console
 * restores from S3. It needs `age`, and SeaweedFS (conda-forge's `seaweedfs`).
 *
 *   --weed PROGRAM    default: weed
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { S3Login } from '../../../electron/contract/model/scheduled-backups.ts';
import { startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { MAIL_LOGIN, startReceivers } from '../../fixtures/alert-receivers.ts';
import { until } from '../../fixtures/until.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { showDrive } from '../../fixtures/hosts/made-up-drive.ts';
import { run } from '../../lab/command.ts';
import { startLab } from '../../lab/lab.ts';
import { startSeaweed } from '../../bench/backups/seaweed.ts';
import { Testbed } from './incidents/testbed.ts';

const DEADLINE_MS = 180_000;
const say = (line: string) => process.stdout.write(`${line}\n`);

export async function benchNight(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { weed: { type: 'string', default: 'weed' } } });
  await using undo = new AsyncDisposableStack();
  const place = undo.adopt(mkdtempSync(join(tmpdir(), 'sy-night-')), (path) => rmSync(path, { recursive: true }));
  const testbed = undo.adopt(await Testbed.start({ backupEveryMs: 60_000 }), (one) => one.down());
  const { lab, clusterId } = testbed;
  const address = `10.77.${lab.subnet}.1`;
  const s3 = undo.use(await startSeaweed(values.weed, join(place, 's3'), address));
  const { mails, mailPorts, ca } = undo.adopt(await startReceivers(address), ({ close }) => close());
  const identity = execFileSync('age-keygen', { encoding: 'utf8', stdio: 'pipe' });
  const recipients = [execFileSync('age-keygen', ['-y'], { input: identity, encoding: 'utf8' }).trim()];
  const { url, accessKey, secretKey } = s3;
  const login = { accessKey, ca: readFileSync(s3.caPath, 'utf8'), region: 'us-east-1' };

  const client = await testbed.console();
  const mail = { to: ['ops@example.org'], smtp: `smtps://${address}:${mailPorts.implicit}`, ca, ...MAIL_LOGIN };
  const changes = [{ kind: 'add', receiver: { kind: 'mail', ...mail } } as const];
  await succeeded(client, (await runChange(client, { kind: 'alertSettings', clusterId, changes })).operationId);
  const backups = { clusterId, recipients, store: { kind: 's3', url, ...login } as const, secretKey };
  await succeeded(client, (await runChange(client, { kind: 'backupSettings', ...backups })).operationId);
  await testbed.closeConsole();

  await testbed.etcdctl('put', 'colour', 'blue');
  const sinceUnixMs = Date.now();
  await driveFails(testbed, (words) =>
    until(`a mail: ${words}`, () => mails.find(({ text }) => words.test(text))?.text, DEADLINE_MS),
  );
  await searchFor(testbed, [secretKey, MAIL_LOGIN.password]);
  await testbed.closeConsole();
  await siteIsLost(testbed, { place, url, identity, sinceUnixMs, login: { ...login, secretKey } });
}

async function driveFails(testbed: Testbed, mailWith: (words: RegExp) => Promise<string>): Promise<void> {
  const [node] = testbed.nodes;
  assert.ok(node);
  const { ca, cert, key } = testbed.access;
  const curl = ['curl', '-sS', '--noproxy', '*', '--cacert', ca, '--cert', cert, '--key', key] as const;
  const shows = (count: number) => async () =>
    (await run([...curl, `${node.endpoint}/metrics`])).includes(`{part="drive",level="bad"} ${count}`);
  await showDrive(node.host, { mediaErrors: 0 });
  await until('a good drive in /metrics', shows(0), DEADLINE_MS);
  await node.host.root('sync -f /usr/local /var/lib/synod');
  await node.host.cut();
  await node.host.boot();
  await until('a reading after the boot', shows(0), DEADLINE_MS);
  await showDrive(node.host, { mediaErrors: 7 });
  const readAtUnixMs = Date.now();
  say(await mailWith(/\[FIRING\].*drive \/dev\/nvme0/));
  say(`alert: ${((Date.now() - readAtUnixMs) / 1000).toFixed(1)} s after the reading`);
  assert.ok(await shows(1)());

  const morningUnixMs = Date.now();
  const client = await testbed.console();
  const isOfNight = (one: { kind: string; beganAtUnixMs: number }) =>
    one.kind === 'host' && one.beganAtUnixMs < morningUnixMs;
  const search = async () =>
    (await client.incidents.list()).flatMap((one) => [one, ...(one.symptoms ?? [])]).find(isOfNight);
  const { title, hostId } = await until('the incident in the flight record', search, DEADLINE_MS);
  say(`incident: ${title}`);
  assert.deepEqual((await client.health.acceptDrives({ hostId: hostId ?? '' })).warnings, []);
  say(await mailWith(/\[RESOLVED\].*drive \/dev\/nvme0/));
}

async function searchFor(testbed: Testbed, secrets: readonly string[]): Promise<void> {
  const client = await testbed.console();
  const period = { clusterId: testbed.clusterId, fromUnixMs: Date.now() - 900_000, toUnixMs: Date.now() };
  const texts = [
    String(gunzipSync(Buffer.from((await client.bundles.export(period)).base64, 'base64'))),
    JSON.stringify(await client.audit.list({ limit: 100 })),
  ];
  for (const { host, nodeId } of testbed.nodes) {
    texts.push(await host.root('journalctl --no-pager'));
    const grep = 'grep -rlaF -f - /etc /var/lib/synod /srv/data | xargs stat -c "%n %U:%G %a"';
    const holders = await host.root(grep, { input: secrets.join('\n') });
    assert.equal(holders, `/etc/synod/nodes/${nodeId}/duties.json root:synod 640\n`);
  }
  assert.ok(!texts.some((text) => secrets.some((secret) => text.includes(secret))), 'a secret has leaked');
  say('secrets: only in duties.json on the hosts; not in the bundle, the audit or a journal');
}

interface Survivors {
  readonly place: string;
  readonly url: string;
  readonly login: S3Login;
  readonly identity: string;
  readonly sinceUnixMs: number;
}

/** The new console knows nothing but the store and the key. */
async function siteIsLost({ lab }: Testbed, { place, url, login, identity, sinceUnixMs }: Survivors): Promise<void> {
  await using elsewhere = await startLab({ hosts: 1 });
  const { client, engine } = await startEngine(join(place, 'state'), await buildLightResources(join(place, 'dist')));
  try {
    const newest = async () => (await client.backups.stored({ location: url, login })).backups[0];
    await until('a backup in S3', async () => ((await newest())?.createdAtUnixMs ?? 0) > sinceUnixMs, DEADLINE_MS);
    await Promise.all(lab.hosts.map((host) => host.cut()));
    const beganMs = performance.now();
    const hostIds = [await addLabHost(client, elsewhere.host(1), { name: 'new', user: 'root' })];
    const { path } = await client.backups.open({ from: (await newest())?.path ?? '', login, identity });
    const request = { name: 'bench', hostIds, place: 'system', peerPort: null, clientPort: null, path } as const;
    const { clusterId, operationId } = await runChange(
      client,
      { kind: 'clusterRestoreAsNew', ...request },
      { accepted: { risks: [{ kind: 'deletion', subject: 'bench' }, { kind: 'loss' }] } },
    );
    await succeeded(client, operationId);
    const { endpoints, tls } = await client.clusters.access({ clusterId });
    assert.ok(tls);
    const access = ['--endpoints', endpoints.join(), '--cacert', tls.ca, '--cert', tls.cert, '--key', tls.key];
    assert.match(await run(['env', 'ETCDCTL_API=3', 'etcdctl', ...access, 'get', 'colour']), /blue/);
    say(`restored from S3 by a new console: ${((performance.now() - beganMs) / 1000).toFixed(1)} s`);
  } finally {
    await engine.close();
  }
}
