/**
 * kube-apiserver keeps its objects in a cluster: lists in pages, guarded updates, and a watch that misses nothing when the leader is
 * killed. It goes on by itself, without a restart or new files, after a restore in place, a renewal after expiry, and a recovery.
 */
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { base64 } from '../../fixtures/etcd/any-call.ts';
import { until } from '../../fixtures/until.ts';
import { skipWithout, WAIT_MS } from './client-site.ts';
import { MAPS, type Resource, startApiServer } from './kube-apiserver.ts';
import { createManagedCluster } from './managed-cluster.ts';

const namesIn = ({ items }: Resource) => items.map(({ metadata }) => metadata.name);
const numbered = (prefix: string) => Array.from({ length: 40 }, (_, at) => `${prefix}${at + 10}`);

test('kube-apiserver stores, lists and watches objects through a killed leader, a restore, an expiry and a recovery', {
  timeout: 400_000,
}, async (context) => {
  skipWithout('kube-apiserver', context);
  const cluster = await createManagedCluster({ watchProgressMs: 5000, autoCompaction: null });
  context.onTestFinished(cluster.close);
  const { site, api } = await startApiServer(cluster, context);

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
