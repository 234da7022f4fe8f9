/**
 * kube-apiserver keeps its objects in a cluster: lists in pages, guarded updates, and a watch that misses nothing when the leader is
 * killed. It goes on by itself, without a restart or new files, after a restore in place, a renewal after expiry, and a recovery.
 */
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { base64 } from '../../fixtures/etcd/any-call.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { documented, programsIn, skipWithout, WAIT_MS } from './client-site.ts';
import { createManagedCluster } from './managed-cluster.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const TOKEN = 'only-here';
const POLL_MS = 200;
/** Besides the documented lines: loopback only, with a certificate that it makes itself. */
const OPTIONS = [
  '--bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none',
  '--cert-dir=own --token-auth-file=tokens',
  '--service-account-issuer=https://kube.test --service-account-key-file=sa.key --service-account-signing-key-file=sa.key',
  '--service-cluster-ip-range=10.0.0.0/24 -v=2',
].join(' ');

interface Resource {
  readonly metadata: { readonly name: string; readonly resourceVersion: string; readonly continue: string };
  readonly items: readonly Resource[];
}

function apiAt(server: { port: number | undefined; ca: string }) {
  const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' };
  const open = (method: string, path: string, body?: object) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...server, host: '127.0.0.1', method, path, headers }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  /** Repeats a call until it ends with one of these statuses, as controllers do. */
  const call = (line: string, statuses: number[], body?: object) => {
    const [method = '', path = ''] = line.split(' ');
    const attempt = async () => {
      const response = await open(method, path, body);
      const answer = await text(response);
      if (statuses.includes(response.statusCode ?? 0)) return answer;
      await pause(POLL_MS);
      throw new Error(answer);
    };
    return until(line, attempt, WAIT_MS);
  };
  const get = async (path: string) => JSON.parse(await call(`GET ${path}`, [200])) as Resource;
  // 409: an attempt without an answer has created it.
  const create = (name: string) => call(`POST ${MAPS}`, [201, 409], { metadata: { name } });
  return { open, call, get, create };
}

const namesIn = ({ items }: Resource) => items.map(({ metadata }) => metadata.name);
const numbered = (prefix: string) => Array.from({ length: 40 }, (_, at) => `${prefix}${at + 10}`);

test('kube-apiserver stores, lists and watches objects through a killed leader, a restore, an expiry and a recovery', {
  timeout: 400_000,
}, async (context) => {
  skipWithout('kube-apiserver', context);
  const cluster = await createManagedCluster({ watchProgressMs: 5000, autoCompaction: null });
  context.onTestFinished(cluster.close);
  const dir = mkdtempSync(join(tmpdir(), 'synod-kube-'));
  context.onTestFinished(() => rmSync(dir, { recursive: true }));
  const site = programsIn(dir, context);
  for (const [name, content] of Object.entries(cluster.files)) site.write(name, content);
  const [port] = await freePorts(1);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  site.write('sa.key', privateKey.export({ type: 'pkcs1', format: 'pem' }).toString());
  site.write('tokens', `${TOKEN},admin,1,system:masters\n`);
  site.start(`${documented('Kubernetes', await cluster.endpoints())} ${OPTIONS} --secure-port=${port}`);
  const ca = await until(
    'its certificate',
    () => readFileSync(join(dir, 'own/apiserver.crt'), 'utf8') || null,
    WAIT_MS,
  );
  const api = apiAt({ port, ca });
  await api.call('GET /readyz', [200]);

  // A second client makes the nodes queue a burst, but none of it may be refused. No call is repeated here.
  const neighbour = await cluster.connectAs('neighbour');
  context.onTestFinished(() => neighbour.close());
  await neighbour.must('kv/put', { key: base64('neighbour') });
  const burst = Array.from({ length: 200 }, async (_, at) => {
    const response = await api.open('POST', '/api/v1/namespaces/default/secrets', { metadata: { name: `s${at}` } });
    await Promise.all([text(response), neighbour.must('kv/put', { key: base64('neighbour') })]);
    return response.statusCode;
  });
  expect(new Set(await Promise.all(burst))).toEqual(new Set([201]));
  const { clients, holdings = [] } = await cluster.client.clients.traffic({ clusterId: cluster.clusterId });
  expect(clients.filter(({ calls, refusedHandshakes }) => calls.overloaded || refusedHandshakes.overLimit)).toEqual([]);
  expect(Math.max(...holdings.map(({ watches }) => watches))).toBeGreaterThan(20);
  expect(holdings.filter(({ excessive }) => excessive)).toEqual([]);

  const [before, during] = [numbered('a'), numbered('b')];
  for (const name of before) await api.create(name);
  const firstPage = await api.get(`${MAPS}?limit=30`);
  const added: string[] = [];
  const input = await api.open('GET', `${MAPS}?watch=1&resourceVersion=${firstPage.metadata.resourceVersion}`);
  createInterface({ input })
    .on('line', (line) => added.push((JSON.parse(line) as { object: Resource }).object.metadata.name))
    .on('error', () => {});

  const killed = until('the first writes', () => added.length >= 5, WAIT_MS).then(cluster.killLeader);
  for (const [at, name] of during.entries()) {
    if (at === 30) await killed;
    await api.create(name);
  }
  await until('all events', () => added.length >= during.length, WAIT_MS);
  expect(added).toEqual(during);
  expect(namesIn(await api.get(MAPS))).toEqual([...before, ...during]);
  expect(namesIn(await api.get(`${MAPS}?limit=30&continue=${firstPage.metadata.continue}`))).toEqual(before.slice(30));

  const seen = await api.get(`${MAPS}/a10`);
  await api.call(`PUT ${MAPS}/a10`, [200, 409], { ...seen, data: { by: 'first' } });
  await api.call(`PUT ${MAPS}/a10`, [409], { ...seen, data: { by: 'second' } });
  expect(await api.get(`${MAPS}/a10`)).toMatchObject({ data: { by: 'first' } });
  expect(site.output()).not.toContain('RequestWatchProgress feature is not supported');

  // With resourceVersion=0, the list comes from the watch cache, which controllers read.
  const isCached = (names: string[]) =>
    until(
      `${names.length} objects in the cache`,
      async () => namesIn(await api.get(`${MAPS}?resourceVersion=0`)).join() === names.join(),
      WAIT_MS,
    );
  await cluster.heal();
  await cluster.backUp();
  await api.call(`DELETE ${MAPS}/a10`, [200, 404]);
  await api.create('lost');
  await isCached([...before.slice(1), ...during, 'lost']);
  await cluster.restore();
  await api.create('restored');
  await isCached([...before, ...during, 'restored']);

  await cluster.expire();
  await until('its complaint', () => site.output().includes('certificate has expired'), WAIT_MS);
  await cluster.renew();
  await api.create('revived');
  await isCached([...before, ...during, 'restored', 'revived']);

  await cluster.loseMajorityAndRecover();
  await api.create('survived');
  await isCached([...before, ...during, 'restored', 'revived', 'survived']);
  await api.call('GET /readyz', [200]);
});
