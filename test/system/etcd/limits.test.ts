/** What a limited client can still do at a real client port. */
import { describe, expect, test, vi } from 'vitest';
import { base64, type Json } from '../../fixtures/etcd/any-call.ts';
import { serve } from '../../fixtures/etcd/two-applications.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000 });

const refused = { code: 8, message: 'etcdserver: too many requests' };
const key = base64('a/1');
const limit = (rate: number) => ({ client: 'leaky', rate, ttlMs: 600_000, version: 1 });
/** How the Go client's Election resigns. */
const deleteIfCreatedAt = (name: string, create_revision: unknown) => ({
  compare: [{ key: name, target: 'CREATE', create_revision }],
  success: [{ request_delete_range: { key: name } }],
});

describe.each(['grpc', 'json'] as const)('under a rate limit, over %s', (way) => {
  test.for([0, 1])('a client limited to %i requests/s releases locks and leases without delay', async (rate) => {
    const { node, sharing, leaky } = await serve();
    const must = (path: string, request: Json) => leaky.must(path, request, { way });
    const { ID: lease } = await must('lease/grant', { TTL: '600' });
    const lock = await must('lock/lock', { name: base64('lock'), lease });
    const { leader } = await must('election/campaign', { name: base64('election'), lease });
    for (const name of ['mutex/1', 'vote/1']) await must('kv/put', { key: base64(name), lease });
    const resignation = deleteIfCreatedAt(base64('vote/1'), String(node.machine.revision));
    sharing.limits.set(limit(rate));
    await must('lock/unlock', { key: lock['key'] });
    await must('election/resign', { leader });
    await must('kv/deleterange', { key: base64('mutex/1') });
    await must('kv/txn', resignation);
    expect(node.machine.keyCount).toBe(0);
    await must('lease/revoke', { ID: lease });
    expect(sharing.limits.report()).toMatchObject([{ delayed: 0, failed: 0 }]);
  });

  test('calls of every type are delayed, and succeed when the limit ends', async () => {
    const { sharing, leaky, tidy } = await serve();
    await tidy.must('election/campaign', { name: key });
    sharing.limits.set(limit(1));
    const calls = Array.from({ length: 5 }, (_, at) => [
      leaky.must('kv/put', { key }, { way }),
      leaky.must('watch', { create_request: { key, start_revision: '1' } }, { way }),
      leaky.must('lock/lock', { name: base64(`lock-${at}`) }, { way }),
      leaky.must('election/observe', { name: key }, { way }),
    ]).flat();
    await until('the delays', () => (sharing.limits.report()[0]?.delayed ?? 0) >= 18);
    await tidy.must('kv/put', { key }, { way });
    sharing.limits.set({ ...limit(1), ttlMs: 0 });
    expect((await Promise.all(calls)).filter((answer) => answer['canceled'])).toEqual([]);
  });
});

test('a client blocked by an operator cannot delete a lock that it does not hold, or disguise a write as a lock release', async () => {
  const { node, sharing, leaky, tidy } = await serve();
  const [theirs, data] = [base64('theirs'), base64('data')];
  const { ID } = await tidy.must('lease/grant', { TTL: '600' });
  await tidy.must('kv/put', { key: theirs, lease: ID });
  await leaky.must('kv/put', { key: data });
  await leaky.must('kv/put', { key, lease: (await leaky.must('lease/grant', { TTL: '600' }))['ID'] });
  sharing.limits.set(limit(0));
  const release = { request_delete_range: { key } };
  const answers = await Promise.all([
    leaky.call('lease/revoke', { ID }),
    leaky.call('kv/deleterange', { key: theirs }),
    leaky.call('lock/unlock', { key: data }),
    leaky.call('kv/deleterange', { key, range_end: base64('z') }),
    leaky.call('kv/txn', { success: [release, { request_put: { key: data } }] }),
    leaky.call('kv/txn', { success: [release, { request_delete_range: { key: data } }] }),
  ]);
  expect([answers, node.machine.keyCount]).toEqual([answers.map(() => refused), 3]);
  const repeats = Array.from({ length: 50 }, () => leaky.call('kv/txn', deleteIfCreatedAt(key, '999')));
  expect((await Promise.all(repeats)).filter((answer) => 'code' in answer).length).toBeGreaterThan(40);
});

test('a client blocked by an operator can release a lock whose acquisition this node has not applied yet', async () => {
  const { node, sharing, leaky, tidy } = await serve();
  const { ID: lease } = await leaky.must('lease/grant', { TTL: '600' });
  sharing.limits.set(limit(0));
  node.readBarrier = async () => void (await tidy.must('kv/put', { key, lease }));
  expect(await leaky.must('kv/deleterange', { key })).toMatchObject({ deleted: '1' });
});

test("a rate-limited client's flood of calls has a bounded queue, and blocks neither other clients nor its own lock releases", async () => {
  const { sharing, leaky, tidy, heldBy } = await serve({ keptBytes: 16_000_000 });
  await tidy.must('kv/range', { key });
  const { ID } = await leaky.must('lease/grant', { TTL: '600' });
  sharing.limits.set(limit(1));
  const flood = Array.from({ length: 100 }, () => leaky.call('kv/put', { key, value: base64('x'.repeat(100_000)) }));
  await until('the refusals', () => (sharing.limits.report()[0]?.failed ?? 0) > 50);
  await until('a bounded queue', () => (heldBy('leaky')?.bufferedBytes ?? Infinity) <= 3_000_000);
  await tidy.must('kv/put', { key });
  await leaky.must('lease/revoke', { ID });
  sharing.limits.set({ ...limit(1), ttlMs: 0 });
  await Promise.all(flood);
});

test.for([
  ['/registry/flowschemas/', true, true],
  ['/tenant-7/apiregistration.k8s.io/apiservices/', true, true],
  ['/registry/flowschemas/', false, undefined],
  ['/registry/services/', true, undefined],
] as const)('a watch of %s with prev_kv %s identifies Kubernetes: %s', async ([prefix, prev_kv, isMarked]) => {
  const { tidy, heldBy } = await serve();
  await tidy.must('watch', { create_request: { key: base64(prefix), prev_kv } });
  expect(heldBy('tidy')?.isKubernetes).toBe(isMarked);
});
