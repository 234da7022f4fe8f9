/** Patroni has a password and a certificate that names no user. Authentication is enabled while it runs. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { keepsLeaderKey, missing, startPatroni } from '../../fixtures/clients/patroni.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../../system/runbooks/site.ts';
import { WAIT_MS } from './client-site.ts';

test('Patroni keeps its primary, sees changes and fails over after authentication is enabled', {
  timeout: 400_000,
}, async (context) => {
  context.skip(missing !== null, missing ?? '');
  const site = new Site(['db1']);
  const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
  context.onTestFinished(() => site.close().then(() => rmSync(dir, { recursive: true, force: true })));
  await site.openPlain();
  await site.succeeds('synod cluster create orders --hosts db1');
  await site.succeeds('echo sesame | synod auth user add app --role root --password-stdin --yes');
  const { endpoints, tls } = await site.useAccess();
  const read = (path: string) => readFileSync(path, 'utf8');
  const files = { 'ca.pem': read(tls.ca), 'client.pem': read(tls.cert), 'client.key': read(tls.key) };
  const etcd3 = {
    hosts: endpoints.map((one) => new URL(one).host),
    protocol: 'https',
    cacert: 'ca.pem',
    cert: 'client.pem',
    key: 'client.key',
    username: 'app',
    password: 'sesame',
  };
  const patroni = await startPatroni(dir, { files, storeOf: () => ({ etcd3 }) });
  context.onTestFinished(async () => void (await patroni.stop()));
  await site.useAccess('synod cluster access orders --user app');

  const bothShow = async (path: string, field: string, value: unknown) => {
    const ask = async (port: number) => (await fetch(`http://127.0.0.1:${port}/${path}`)).json();
    const answers = (await Promise.all(patroni.restPorts.map(ask))) as Record<string, unknown>[];
    return answers.every((answer) => answer[field] === value);
  };
  const shell = (line: string) => site.succeeds(line);
  await until('a primary and a replica', () => bothShow('patroni', 'state', 'running'), WAIT_MS);
  expect(await keepsLeaderKey(shell, () => shell('synod auth enable --yes --refuse-clients'))).toBe(true);

  const config = JSON.parse(await site.succeeds('etcdctl get /service/orders/config --print-value-only')) as object;
  await site.succeeds(`etcdctl put /service/orders/config '${JSON.stringify({ ...config, mark: 1 })}'`);
  await until('both members to see the change', () => bothShow('config', 'mark', 1), WAIT_MS);
  expect(patroni.logs()).not.toMatch(/demot/i);

  const primary = (await shell('etcdctl get /service/orders/leader --print-value-only')) === 'pg1\n' ? 0 : 1;
  await patroni.stopMember(primary);
  const replica = `http://127.0.0.1:${patroni.restPorts[1 - primary]}`;
  await until("the replica's promotion", async () => (await fetch(`${replica}/primary`)).ok, WAIT_MS);
});
