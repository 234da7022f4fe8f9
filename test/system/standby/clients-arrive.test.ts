/** A promotion is quick, keeps the clients' tokens valid, and raises an alert if no client arrives. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasEtcd, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { expectQuick } from '../../fixtures/measured.ts';
import { until } from '../../fixtures/until.ts';
import { Site } from '../runbooks/site.ts';
import { serviceChecks } from './service.ts';
import {
  advisedCommandsOf,
  AS_ROOT,
  awaitStatus,
  endpointsOf,
  etcdctlOf,
  FOLLOWS,
  metricOf,
  startSecureEtcd,
  WAIT_MS,
} from './source.ts';

const AWAITS_CLIENTS = 'reports an outage unless a client arrives within 30 s';

describe.runIf(hasEtcd && hasEtcdctl)('after a standby takes over from its source', { timeout: 400_000 }, () => {
  const site = new Site(['db1', 'db2', 'db4', 'db5', 'db6']);
  const { synod, filesOf } = serviceChecks(site);
  const alerts: string[] = [];
  const hook = createServer((sent, response) => void text(sent).then((body) => response.end(`${alerts.push(body)}`)));
  const tokens: Record<string, string> = {};
  let tls: Awaited<ReturnType<typeof filesOf>>;

  /** Calls the JSON gateway, with a certificate that names no user. */
  async function post(endpoint: string, path: string, { token = '', ...body }: Record<string, string>) {
    const headers = token ? { authorization: token } : {};
    const sent = request(new URL(path, endpoint), { ...tls, method: 'POST', agent: false, headers });
    const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
    return { status: response.statusCode, body: await text(response) };
  }
  const logIn = async (endpoint: string, name: string) =>
    String(JSON.parse((await post(endpoint, '/v3/auth/authenticate', { name, password: 'sesame' })).body).token);
  const readWith = async (endpoint: string, token = '') =>
    (await post(endpoint, '/v3/kv/range', { key: 'YQ==', token })).status;
  /** What a node has stored about its source's clients. */
  const expectsClientsOn = (host: string) => {
    try {
      return readFileSync(join(site.dataDirOn(host), 'client-arrival.json'), 'utf8').includes('expected');
    } catch {
      return false;
    }
  };

  beforeAll(async () => {
    await once(hook.listen(0, '127.0.0.1'), 'listening');
    await site.openPlain();
    await synod('cluster create orders --hosts db1');
    await synod(`alert add orders --name chat --webhook http://127.0.0.1:${(hook.address() as AddressInfo).port}/hook`);
    tls = await filesOf('orders', 'nobody');
  }, 300_000);

  afterAll(async () => {
    hook.close();
    await site.close();
  });

  it('its nodes send an alert if no client arrives, even with no console running', async () => {
    const [source = ''] = await endpointsOf(site, 'orders');
    const etcdctl = await etcdctlOf(site, 'orders');
    const users = ['root', 'app', 'deleted', 'changed'];
    for (const user of users)
      for (const words of [`add ${user}:sesame`, `grant-role ${user} root`]) await etcdctl(`user ${words}`);
    await etcdctl('auth enable');
    for (const user of users) tokens[user] = await logIn(source, user);
    await synod('standby create orders-b --hosts db4,db5,db6 --of orders --yes');
    await awaitStatus(site, 'orders-b', FOLLOWS);
    expect(await Promise.all(users.map((user) => readWith(source, tokens[user])))).toEqual([200, 200, 200, 200]);
    const asRoot = (path: string, body: object) => post(source, path, { ...body, token: tokens['root'] ?? '' });
    await asRoot('/v3/auth/user/delete', { name: 'deleted' });
    await asRoot('/v3/auth/user/changepw', { name: 'changed', password: 'other' });

    expect(await synod('standby promote orders-b --confirm orders-b')).toContain('no write was lost');
    await site.closeConsole();
    const alert = await until('the alert', () => alerts.find((body) => body.includes('has had no client')), WAIT_MS);
    expect(alert).toMatch(/SynodClientsNotServed/);
    expect(alert).toMatch(/load balancer/);
    await site.startConsole();
    await awaitStatus(site, 'orders-b', /No client has arrived since the promotion/);
    expect((await site.run('synod status orders-b --exit-code')).code).toBe(4);
    expect(await advisedCommandsOf(site, 'orders-b')).toContain('synod cluster access orders-b');
    await until('the incident', async () => /no client/.test(await synod('incident list --cluster orders-b')), WAIT_MS);
  });

  it("the source's auth tokens work at every node, unless the user was deleted or the password changed", async () => {
    for (const node of await endpointsOf(site, 'orders-b')) {
      const statuses = await Promise.all(['app', 'deleted', 'changed'].map((user) => readWith(node, tokens[user])));
      expect(statuses).toEqual([200, 401, 401]);
    }
  });

  it('the first clients to arrive end the outage and resolve its alert', async () => {
    await awaitStatus(site, 'orders-b', /Ready for writes/);
    const isEnd = (body: string) => body.includes('SynodClientsNotServed') && body.includes('"resolved"');
    await until('the end of the alert', () => alerts.some(isEnd), WAIT_MS);
  });

  it("switching back keeps the auth tokens of both clusters valid, even if the former standby's hosts drop all packets", async () => {
    const endpoints = await endpointsOf(site, 'orders-b');
    const last = endpoints.at(-1) ?? '';
    const later = await logIn(last, 'app');
    await synod('standby create orders --of orders-b --confirm orders');
    await awaitStatus(site, 'orders', FOLLOWS);
    await until('the client', async () => (await readWith(last, later)) === 200 && expectsClientsOn('db1'), WAIT_MS);
    await site.closeConsole();
    await Promise.all(['db4', 'db5', 'db6'].map((host) => site.dropPackets(host, Number(new URL(last).port))));
    await site.startConsole();
    await awaitStatus(site, 'orders', /no connection in time/);

    const beganAtMs = performance.now();
    expect(await synod('standby promote orders --accept-loss --confirm orders')).toContain(AWAITS_CLIENTS);
    expectQuick('a promotion beside a silent site', performance.now() - beganAtMs, {
      limitMs: 15_000,
      failedMs: 60_000,
    });
    const [node = ''] = await endpointsOf(site, 'orders');
    const used = [tokens['app'], later, tokens['deleted'], tokens['changed']];
    expect(await Promise.all(used.map((token) => readWith(node, token)))).toEqual([200, 200, 401, 401]);
  });

  it("clients that only read from a source etcd are expected too, and the promotion's preview names its users with passwords", async () => {
    const { members, etcdctl } = await startSecureEtcd(site, '3.5');
    await using stack = new AsyncDisposableStack();
    for (const member of members) stack.defer(() => member.stop());
    await etcdctl('user add by-certificate --no-password');
    const { endpoint = '', healthPort = 0 } = members[0] ?? {};
    await synod(`standby create moved --hosts db2 --from ${endpoint} ${AS_ROOT} --yes`);
    await awaitStatus(site, 'moved', FOLLOWS);
    let ownReads = 0;
    const readsOfMetrics = async () =>
      (await metricOf(endpoint, healthPort, 'promhttp_metric_handler_requests_total')) - ownReads++;
    await until('three looks at the idle etcd', async () => (await readsOfMetrics()) >= 3, WAIT_MS);
    expect(expectsClientsOn('db2')).toBe(false);

    await until('the reader', () => etcdctl('get app/a').then(() => expectsClientsOn('db2')), WAIT_MS);
    const { code, said } = await site.run('synod standby promote moved');
    expect([code, said.replaceAll(/\s+/g, ' ')]).toEqual([
      2,
      expect.stringContaining('with a password: app and root.'),
    ]);
    expect(await synod('standby promote moved --confirm moved')).toContain(AWAITS_CLIENTS);
  });
});

if (!hasEtcd || !hasEtcdctl) it('skipped: needs etcd and etcdctl', ({ skip }) => skip());
