/** Two applications share one client port: what each holds, who is refused first, and what a limit does. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { base64, enableAuth } from '../../../fixtures/etcd/any-call.ts';
import { connect, serve } from '../../../fixtures/etcd/two-applications.ts';
import { createTestCluster } from '../../../fixtures/test-cluster.ts';
import { until } from '../../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000 });

const refused = { code: 8, message: 'etcdserver: too many requests' };
const key = base64('a/1');
const watch = { create_request: { key } };
const block = { client: 'leaky', rate: 0, ttlMs: 600_000, version: 1 };

describe.each(['grpc', 'json'] as const)('with two clients of one node over %s', (way) => {
  test("an operator's block on one refuses its calls and ends its watches, but spares its leases and the other client", async () => {
    const { node, sharing, leaky, tidy, heldBy } = await serve();
    const { ID } = await leaky.must('lease/grant', { TTL: '2' }, { way });
    const events = leaky.answers('watch', watch, { way });
    await events.next();
    expect(heldBy('leaky')).toMatchObject({ watches: 1, leases: 1 });
    sharing.limits.set(block);
    expect((await events.next()).value).toEqual(refused);
    await until('the end of the watch', () => node.watches.size === 0);
    expect(heldBy('leaky')).toMatchObject({ watches: 0 });
    const calls = Object.entries({
      'kv/put': { key },
      watch,
      'lock/lock': { name: key, lease: ID },
      'maintenance/snapshot': {},
    });
    expect(await Promise.all(calls.map(([path, request]) => leaky.call(path, request, { way })))).toEqual(
      calls.map(() => refused),
    );
    expect(node.meter.sample(0)).toMatchObject({ total: { calls: { limited: 5 } }, failedMsAgo: null });
    expect(Number((await leaky.must('lease/keepalive', { ID }, { way }))['TTL'])).toBeGreaterThan(0);
    await tidy.must('kv/put', { key }, { way });
    sharing.limits.set({ ...block, ttlMs: 0 });
    await leaky.must('kv/put', { key }, { way });
  });

  test("a quiet client's put overtakes the queued puts of a busy client", async () => {
    const { node, sharing, leaky, tidy } = await serve();
    await tidy.must('kv/range', { key }, { way });
    const propose = node.propose.bind(node);
    const disk = Promise.withResolvers<void>();
    node.propose = (...args) =>
      args[2]?.author?.includes('leaky') ? disk.promise.then(() => propose(...args)) : propose(...args);
    const flood = Array.from({ length: 40 }, () => leaky.must('kv/put', { key }, { way }));
    await until('the queue', () => sharing.queuedRequests === 8);
    await tidy.must('kv/put', { key }, { way });
    disk.resolve();
    await Promise.all(flood);
  });

  test.for([
    ['lock/lock', 'lock/unlock'],
    ['election/campaign', 'election/resign'],
  ] as const)('%s calls use no concurrency slot while they wait for the holder', async ([enter, leave]) => {
    const { node, sharing, leaky, tidy } = await serve();
    const { header: _, ...held } = await tidy.must(enter, { name: key }, { way });
    const propose = node.propose.bind(node);
    const disk = Promise.withResolvers<void>();
    node.propose = (...args) => disk.promise.then(() => propose(...args));
    const flood = Array.from({ length: 40 }, async () => {
      const { header: _, ...place } = await leaky.must(enter, { name: key }, { way });
      await leaky.must(leave, place, { way });
    });
    await until('the queue', () => sharing.queuedRequests === 8);
    disk.resolve();
    await until('all waiters', () => node.machine.keyCount === 41);
    await tidy.must(leave, held, { way });
    await Promise.all(flood);
  });

  test("an operator's block on a client applies to every call of the Lock and Election services that releases nothing", async () => {
    const { sharing, leaky } = await serve();
    sharing.limits.set(block);
    const elections = ['campaign', 'proclaim', 'leader', 'observe', 'resign'].map((call) => `election/${call}`);
    const paths = ['lock/lock', 'lock/unlock', ...elections];
    expect(await Promise.all(paths.map((path) => leaky.call(path, {}, { way })))).toEqual(paths.map(() => refused));
  });
});

test('a rate limit on one etcd user spares another user of the same connection', async () => {
  const { sharing, tidy } = await serve();
  await enableAuth(tidy);
  const root = await tidy.login('root', 'secret of root');
  const token = await tidy.login('alice', 'secret of alice');
  sharing.limits.set({ ...block, client: 'alice' });
  expect(await tidy.call('kv/put', { key }, { token })).toEqual(refused);
  await tidy.must('kv/put', { key }, { token: root });
});

test('a client that leaks watches is reported, and other clients can still watch', async () => {
  const { leaky, tidy, heldBy } = await serve({ keptBytes: 4_000_000 });
  const large = { create_request: { key, range_end: base64('z'.repeat(10_000)) } };
  while (!(await leaky.answers('watch', large).next()).value?.['canceled']);
  expect((await tidy.must('watch', large))['canceled']).toBeUndefined();
  expect(heldBy('leaky')).toMatchObject({ watches: 159, excessive: ['watches'] });
  expect(heldBy('tidy')?.excessive).toBeUndefined();
});

test.for(['lease/grant', 'lock/lock', 'election/campaign'])(
  'leases that a client leaks through %s cannot fill the storage quota',
  async (path) => {
    const { node, leaky, tidy, heldBy } = await serve();
    // The first key allocates 256 KiB.
    await tidy.must('kv/put', { key });
    node.quotaBytes = 600_000;
    const request = () => (path === 'lease/grant' ? { TTL: '600' } : { name: btoa(`job-${node.machine.revision}`) });
    while (!('code' in (await leaky.call(path, request())))) expect(node.machine.held.totalBytes).toBeLessThan(540_000);
    await tidy.must(path, request());
    expect(heldBy('leaky')).toMatchObject({ leases: node.machine.leases.size - 1, excessive: ['leases'] });
  },
);

test('a client that leaks connections leaves room for others, and blocking that client closes most of its connections', async () => {
  const { sharing, as, heldBy, node } = await serve({ connections: 48 });
  while (!node.meter.totals().refusedHandshakes.overLimit)
    await (await as('leaky')).call('kv/range', { key }).catch(() => null);
  expect(heldBy('leaky')).toMatchObject({ connections: 45, connectionsInUse: 0, excessive: ['connections'] });
  await (await as('tidy')).must('kv/range', { key });
  sharing.limits.set(block);
  await until('fewer connections', () => heldBy('leaky')?.connections === 8);
});

test("a client's rate limit set on one node reaches its peers, and survives a restart without a quorum", async () => {
  const cluster = await createTestCluster(2);
  onTestFinished(() => cluster.close());
  await cluster.begin();
  const [first, second] = [cluster.node(1), cluster.node(2)];
  await first.admin('limitClient', block);
  await until('the limit at the peer', async () => (await second.sample()).serving?.limits?.length === 1);
  await Promise.all([first.kill(), second.kill()]);
  first.start();
  await until('the restart', () => first.sample());
  const leaky = await connect(cluster.authority, first.member.clientPort, 'leaky');
  expect(await leaky.call('kv/range', { key, serializable: true })).toEqual(refused);

  // Nothing can be decided now, so this shows that a limit needs no room in the log.
  await first.admin('limitClient', { ...block, client: 'busy' });
  const busy = await connect(cluster.authority, first.member.clientPort, 'busy');
  expect(await busy.call('kv/range', { key, serializable: true })).toEqual(refused);
});
