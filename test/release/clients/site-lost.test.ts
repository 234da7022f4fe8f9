/**
 * kube-apiserver has a certificate, and Patroni and Node's library have only a password. They go on through a failover
 * and the end of their tokens. Then all hosts are lost, and they need only the endpoints of the restored cluster.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { keepsLeaderKey, missing, startPatroni } from '../../fixtures/clients/patroni.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../../system/runbooks/site.ts';
import { programsIn, skipWithout, WAIT_MS } from './client-site.ts';
import { MAPS, startApiServer } from './kube-apiserver.ts';

const LOST = ['db1', 'db2', 'db3'];
/** Node's library cannot connect to an address, so it knows the nodes by these names. */
const NAMES = ['etcd1.test', 'etcd2.test', 'etcd3.test'];

/** Answers each change of "app/order" with a write. */
const jobFor = (endpoints: readonly string[]) => `import { readFileSync } from 'node:fs';
import { Etcd3 } from 'etcd3';
const client = new Etcd3({
  hosts: ${JSON.stringify(endpoints.map((one, at) => `https://${NAMES[at]}:${one.split(':')[1]}`))},
  credentials: { rootCertificate: readFileSync('ca.pem') },
  auth: { username: 'app', password: 'sesame' },
});
setInterval(() => client.get('app/order').then((order) => client.put('app/served').value(order ?? '').exec()).catch(console.log), 300);`;

test('Kubernetes and Patroni resume when a cluster that lost all its hosts is restored from backups on another host', {
  timeout: 600_000,
}, async (context) => {
  skipWithout('kube-apiserver', context);
  context.skip(missing !== null, missing ?? '');
  const site = new Site([...LOST, 'db4']);
  const dir = mkdtempSync(join(tmpdir(), 'synod-patroni-'));
  context.onTestFinished(async () => {
    await site.close();
    rmSync(dir, { recursive: true, force: true });
  });
  const synod = (line: string, stdin = '') => site.succeeds(`echo '${stdin}' | synod ${line}`);
  const backups = join(site.dir, 'backups');
  mkdirSync(backups);
  await site.openPlain();
  await synod(
    `cluster create orders --hosts db1,db2,db3 --auto-compaction off --watch-progress 5s --tls-san ${NAMES.join()}`,
  );
  await synod(`backup configure orders --to ${backups}`);
  await synod('auth role add app --yes');
  for (const prefix of ['/service/', 'app/'])
    await synod(`auth role grant-permission app readwrite ${prefix} --prefix --yes`);
  await synod('auth user add app --role app --password-stdin --yes', 'sesame');
  await synod('auth user add kube --role root --yes');
  const optional = 'cluster configure orders --client-certificates optional --apply --yes';
  await expect(synod(optional)).rejects.toThrow(/only while authentication is enabled/);
  await synod('cluster backup orders --to open.backup');
  await synod('auth enable --yes --refuse-clients');
  await synod(optional);
  await expect(synod('auth disable --yes')).rejects.toThrow(/must stay on/);
  await synod('cluster export-keys orders --out orders.keys --passphrase-stdin', 'a long passphrase');

  const access = async () => {
    const { endpoints, tls } = await site.useAccess('synod cluster access orders --user kube');
    return { endpoints: endpoints.map((one) => new URL(one).host), tls };
  };
  const { endpoints, tls } = await access();
  const read = (path: string) => readFileSync(path, 'utf8');
  const files = { 'ca.pem': read(tls.ca), 'client.pem': read(tls.cert), 'client.key': read(tls.key) };
  const storeAt = (hosts: string[]) => ({
    etcd3: { hosts, protocol: 'https', cacert: 'ca.pem', username: 'app', password: 'sesame' },
  });
  const patroni = await startPatroni(dir, { files: { 'ca.pem': files['ca.pem'] }, storeOf: () => storeAt(endpoints) });
  context.onTestFinished(async () => void (await patroni.stop()));
  const programs = programsIn(dir, context);
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(dir, 'node_modules'));
  const startJob = (at: string[]) => {
    programs.write('job.mjs', jobFor(at));
    programs.write('hosts', at.map((one, index) => `${one.split(':')[0]} ${NAMES[index]}\n`).join(''));
    return programs.start(
      `unshare --mount sh -c 'mount --bind hosts /etc/hosts && exec "${process.execPath}" job.mjs'`,
    );
  };
  const job = startJob(endpoints);
  await (await startApiServer({ files, endpoints: async () => endpoints }, context)).api.create('kept');

  /** Patroni's primary and the library each answer a new write. */
  async function expectServed(mark: number): Promise<void> {
    await until('an order', () => site.succeeds(`etcdctl put app/order ${mark}`), WAIT_MS);
    const valueOf = (key: string) => site.succeeds(`etcdctl get --print-value-only ${key}`);
    await until('the answer', async () => (await valueOf('app/served')) === `${mark}\n`, WAIT_MS);
    const patch = { method: 'PATCH', body: JSON.stringify({ mark }) };
    const isPrimary = (port: number) =>
      fetch(`http://127.0.0.1:${port}/primary`).then(
        ({ ok }) => ok && port,
        () => false,
      );
    const primary = async () => (await Promise.all(patroni.restPorts.map(isPrimary))).find(Boolean);
    await until(
      'a primary that writes',
      async () => (await fetch(`http://127.0.0.1:${await primary()}/config`, patch)).ok,
      90_000,
    ).catch((cause: unknown) => {
      throw new Error(patroni.logs(), { cause });
    });
    expect(JSON.parse(await valueOf('/service/orders/config'))).toMatchObject({ mark });
  }
  await expectServed(1);
  expect(await synod('clients --cluster orders')).toMatch(/^127\.\S+ +– +app +\d+ /m);
  const printed = await synod('cluster access orders');
  expect(
    await site.succeeds(
      `unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY; echo sesame | ${printed
        .trim()
        .replace(/endpoint status.*/, 'get app/order')
        .replace('--user app', '--user app:sesame')}`,
    ),
  ).toBe('app/order\n1\n');
  // A new hash of the same password ends the tokens, with the error that their expiry gives.
  const endTokens = () => synod('auth user passwd app --yes --refuse-clients', 'sesame');
  // Patroni is idle, so the first call with its invalid token is a renewal.
  expect(await keepsLeaderKey((line) => site.succeeds(line), endTokens)).toBe(true);
  await synod(`node kill ${/node-\d(?=.* leader)/.exec(await synod('status orders'))?.[0]} --yes`);
  await endTokens();
  await expectServed(2);
  expect(patroni.logs()).not.toMatch(/demot/i);

  await synod('backup test orders');
  for (const host of LOST) await site.cutPower(host);
  const reopening = 'cluster restore open.backup --name orders --hosts db4 --confirm orders';
  await expect(synod(reopening)).rejects.toThrow(/--disable-auth/);
  await site.openNewConsole();
  await site.addHosts(['db4']);
  await synod('cluster import-keys orders.keys --passphrase-stdin', 'a long passphrase');
  await synod(`cluster restore ${backups} --at latest --name orders --hosts db4 --confirm orders`);
  const moved = (await access()).endpoints;
  job.kill('SIGKILL');
  startJob(moved);
  await patroni.stop();
  for (const name of ['pg1', 'pg2']) {
    const path = join(dir, `${name}.json`);
    writeFileSync(path, JSON.stringify({ ...JSON.parse(read(path)), ...storeAt(moved) }));
  }
  await patroni.start();
  const { api } = await startApiServer({ files, endpoints: async () => [...moved, ...moved, ...moved] }, context);
  expect((await api.get(`${MAPS}/kept`)).metadata.name).toBe('kept');
  await api.create('afterwards');
  await expectServed(3);
});
