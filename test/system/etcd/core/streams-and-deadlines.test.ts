/** The same script for a real etcd and for us, by gRPC and as JSON. It covers the calls that differential.test.ts does not draw. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http2 from 'node:http2';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { TxnRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { GrpcChannel } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import { AnyClient, base64, type CallOptions, type Json } from '../../../fixtures/etcd/any-call.ts';
import { hasEtcd, startEtcd } from '../../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

/** Their values belong to the server that answers. Clients can rely only on their presence. */
const OWN_VALUES = new Set(
  'cluster_id member_id raft_term hash version dbSize dbSizeInUse raftIndex raftTerm raftAppliedIndex'.split(' '),
);
/** New in etcd 3.6. The etcd of these tests is 3.5. */
const NEWER_FIELDS = new Set(['storageVersion', 'dbSizeQuota', 'hash_revision']);
const all = { key: base64('a'), range_end: base64('d') };
const EXPIRED = { code: 4, message: 'context deadline exceeded' };

function comparable(answers: unknown): unknown {
  const text = JSON.stringify(answers, function (this: Json, name, value: unknown) {
    if (NEWER_FIELDS.has(name)) return undefined;
    const isOwn = (OWN_VALUES.has(name) && !('key' in this)) || (name === 'leader' && typeof value === 'string');
    return isOwn ? 'present' : value;
  });
  return JSON.parse(text);
}

async function take(answers: AsyncIterable<Json>, count: number): Promise<Json[]> {
  const taken: Json[] = [];
  for await (const answer of answers) if (taken.push(answer) === count) break;
  return taken;
}

async function serve(node = new SingleMachinePort()) {
  const server = createClientServer(node, null);
  const endpoint = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  return { endpoint, stop: () => server.close(10) };
}

/** Sends a request for the key "a", and never leaves by itself. */
async function grpcStatusOf(endpoint: string, call: { method: string; timeout: string; part: 'whole' | 'half' }) {
  const session = http2.connect(endpoint);
  const headers = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  const stream = session.request({ ...headers, ':path': `/etcdserverpb.${call.method}`, 'grpc-timeout': call.timeout });
  let status: number | 'reset' = 'reset';
  const take = ({ 'grpc-status': code }: http2.IncomingHttpHeaders) => (status = code ? Number(code) : status);
  const request = Buffer.of(0, 0, 0, 0, 3, 10, 1, 97);
  if (call.part === 'whole') stream.end(request);
  else stream.write(request.subarray(0, 6));
  stream.on('response', take).on('trailers', take).resume();
  await Promise.race([once(stream, 'end'), once(stream, 'close')]).catch(() => null);
  session.destroy();
  return status;
}

describe.skipIf(!hasEtcd).each(['grpc', 'json'] as const)(
  'as in etcd, over %s (skipped: no etcd where it is not installed)',
  (way) => {
    let servers: { endpoint: string; stop: () => Promise<unknown> }[];
    let clients: AnyClient[];

    beforeAll(async () => {
      servers = await Promise.all([startEtcd(), serve()]);
      clients = servers.map(({ endpoint }) => new AnyClient({ endpoint, tls: null }));
      for (const ID of [1, 2]) await expectSame('lease/grant', { ID, TTL: 1000 });
      for (const key of ['a', 'b', 'c', 'a'])
        await expectSame('kv/put', { key: base64(key), value: base64(key), lease: 1 });
      await expectSame('kv/deleterange', { key: base64('b') });
      await expectSame('kv/compaction', { revision: 3, physical: true });
    });
    afterAll(async () => {
      for (const client of clients) client.close();
      await Promise.all(servers.map((server) => server.stop()));
    });

    /** Compares the first `count` answers, and returns ours. */
    async function expectSame(
      path: string,
      request: Json | Json[],
      { count = 1, ...options }: CallOptions & { count?: number } = {},
    ) {
      const [theirs, ours = []] = await Promise.all(
        clients.map((client) => take(client.answers(path, request, { way, ...options }), count)),
      );
      expect(comparable(ours), `${path} ${JSON.stringify(request)}`).toEqual(comparable(theirs));
      expect(ours).toHaveLength(count);
      return ours;
    }

    test('Status, HashKV and AuthStatus return the same fields', async () => {
      const [status] = await expectSame('maintenance/status', {});
      expect(status).toMatchObject({ storageVersion: '3.6.0' });
      expect(await expectSame('maintenance/hashkv', {})).toMatchObject([{ hash_revision: '6' }]);
      expect(await expectSame('maintenance/hashkv', { revision: 5 })).toMatchObject([{ hash_revision: '5' }]);
      for (const revision of [2, 99]) await expectSame('maintenance/hashkv', { revision });
      await expectSame('auth/status', {});
    });

    test('leases are listed and renewed', async () => {
      await expectSame('lease/leases', {});
      await expectSame('lease/timetolive', { ID: 9, keys: true });
      await expectSame('lease/keepalive', [{ ID: 1 }, { ID: 9 }, { ID: 2 }], { count: 3 });
    });

    test.for<[string, number, Json[]]>([
      ['history with previous values', 2, [{ create_request: { ...all, start_revision: 4, prev_kv: true } }]],
      ['a filter', 2, [{ create_request: { ...all, start_revision: 4, filters: ['NOPUT'] } }]],
      ['a compacted revision', 2, [{ create_request: { ...all, start_revision: 2 } }]],
      ['an empty range', 1, [{ create_request: { key: base64('z'), range_end: base64('a') } }]],
      [
        'an id in use, and a cancellation',
        3,
        [
          { create_request: { ...all, watch_id: 7 } },
          { create_request: { ...all, watch_id: 7 } },
          { cancel_request: { watch_id: 7 } },
        ],
      ],
    ])('a watch gives the same responses for %s', async ([, count, requests]) => {
      await expectSame('watch', requests, { count });
    });

    test.for([
      ['lock/lock', 'lock'],
      ['election/campaign', 'election'],
    ] as const)('%s gives up at its deadline, and leaves no key', async ([path, name]) => {
      // Over gRPC, etcd resets the stream instead of sending a status.
      for (const client of clients.slice(way === 'grpc' ? 1 : 0)) {
        await client.must(path, { name: base64(name), lease: 1 });
        for (const lease of [2, 0]) {
          const answer = await client.call(path, { name: base64(name), lease }, { way, timeout: '300m' });
          expect(answer).toEqual(EXPIRED);
        }
        const queue = { key: base64(`${name}/`), range_end: base64(`${name}0`), count_only: true };
        await until('only the holder is left', async () => (await client.must('kv/range', queue))['count'] === '1');
      }
    });

    const deadlines: [string, Json, string, number][] = [
      ['watch', { create_request: all }, '1S', 200],
      ['election/observe', { name: base64('nobody') }, '200m', 504],
      ['lock/lock', { name: base64('lock'), lease: 2 }, '200m', 504],
      ['kv/put', { key: base64('late') }, '1n', 504],
      ['kv/range', all, '-1S', 504],
      ['kv/range', all, '0S', 200],
      ['kv/range', all, '123456789S', 200],
      ['kv/range', all, '2s', 400],
      ['kv/range', all, '1.5S', 400],
      ['watch', { create_request: all }, '5', 400],
    ];
    test.for(way === 'json' ? deadlines : [])(
      '%s %j with Grpc-Timeout %s ends with HTTP %i',
      async ([path, request, timeout, status]) => {
        const [theirs, ours] = await Promise.all(
          servers.map(async ({ endpoint }) => {
            const init = { method: 'POST', body: JSON.stringify(request), headers: { 'Grpc-Timeout': timeout } };
            const response = await fetch(`${endpoint}/v3/${path}`, init);
            return [response.status, /"message":\s*"([^"]*)"/.exec(await response.text())?.[1]];
          }),
        );
        expect(ours).toEqual(theirs);
        expect(ours?.[0]).toBe(status);
      },
    );

    test.for<[string, string, 'whole' | 'half', number]>(
      way === 'json'
        ? []
        : [
            ['KV/Range', '1n', 'half', 4],
            ['KV/Range', '0S', 'half', 4],
            ['KV/Put', '200m', 'half', 4],
            ['Maintenance/Snapshot', '200m', 'half', 4],
            ['Watch/Watch', '200m', 'half', 4],
            ['KV/Range', '1M', 'whole', 0],
            ['KV/Range', '2s', 'whole', 13],
            ['KV/Range', '1.5S', 'whole', 13],
            ['KV/Range', '123456789S', 'whole', 13],
            ['Watch/Watch', '5', 'whole', 13],
          ],
    )('%s with grpc-timeout %s and a %s request ends with code %i', async ([method, timeout, part, code]) => {
      const statuses = servers.map(({ endpoint }) => grpcStatusOf(endpoint, { method, timeout, part }));
      const [theirs, ours] = await Promise.all(statuses);
      expect(ours).toBe(code);
      // Depending on its gRPC library, etcd resets the stream instead of sending a status.
      expect(code === 0 ? [0] : [code, 'reset']).toContain(theirs);
    });

    test('a snapshot is streamed in small messages with the remaining byte count, and then its hash', async () => {
      const value = Buffer.alloc(700_000, 'x').toString('base64');
      for (const client of clients) {
        for (const key of ['x', 'y', 'z']) await client.must('kv/put', { key: base64(key), value });
        const answers = await take(client.answers('maintenance/snapshot', {}, { way }), Infinity);
        const blobs = answers.map(({ blob }) => Buffer.from(String(blob), 'base64'));
        const hash = blobs.pop();
        const database = Buffer.concat(blobs);
        let left = database.length;
        expect(left).toBeGreaterThan(2_100_000);
        expect(answers.map((one) => Number(one['remaining_bytes'] ?? 0))).toEqual([
          ...blobs.map(({ length }) => (left -= length)),
          0,
        ]);
        expect(hash).toEqual(createHash('sha256').update(database).digest());
        expect(Math.max(...blobs.map(({ length }) => length))).toBeLessThan(1 << 20);
      }
    });
  },
);

test('an empty database reports a non-zero size, because etcdctl 3.6 divides by it', async ({ onTestFinished }) => {
  const { endpoint, stop } = await serve();
  onTestFinished(stop);
  const status = await fetch(`${endpoint}/v3/maintenance/status`, { method: 'POST' });
  expect(await status.json()).toMatchObject({ dbSize: '1', dbSizeInUse: '1' });
});

test("without a leader, the gateway answers 504 at the client's deadline, and otherwise 503", async ({
  onTestFinished,
}) => {
  const node = new SingleMachinePort();
  node.propose = () => Promise.reject(new NodeUnavailableError('noLeader', false));
  node.readBarrier = () => new Promise(() => {});
  const { endpoint, stop } = await serve(node);
  onTestFinished(stop);
  const statusOf = async (path: string, timeout: string) => {
    const init = { method: 'POST', body: JSON.stringify({ key: all.key }), headers: { 'Grpc-Timeout': timeout } };
    return (await fetch(`${endpoint}/v3/${path}`, init)).status;
  };
  expect(await statusOf('kv/range', '200m')).toBe(504);
  for (const path of ['kv/put', 'lock/lock', 'election/campaign'])
    expect([path, await statusOf(path, '200m'), await statusOf(path, '1M')]).toEqual([path, 504, 503]);
});

test('a call that is still running at its deadline fails with DEADLINE_EXCEEDED', async ({ onTestFinished }) => {
  const node = new SingleMachinePort();
  node.readBarrier = () => new Promise(() => {});
  const { endpoint, stop } = await serve(node);
  onTestFinished(stop);
  expect(await grpcStatusOf(endpoint, { method: 'KV/Range', timeout: '200m', part: 'whole' })).toBe(4);
});

test.for([129, 200])('a gRPC transaction nested %i levels deep is refused', async (levels, { onTestFinished }) => {
  const { endpoint, stop } = await serve();
  const channel = new GrpcChannel({ endpoint, tls: null }, { callMs: 30_000, connectMs: 30_000 });
  onTestFinished(stop);
  onTestFinished(() => channel.close());
  let request: object = { success: [{ request_put: { key: all.key } }] };
  for (let level = 1; level < levels; level++) request = { success: [{ request_txn: request }] };
  const answer = channel.unary('/etcdserverpb.KV/Txn', TxnRequest.encode(TxnRequest.fromJSON(request)).finish());
  await expect(answer).rejects.toThrow('transactions can be nested at most 128 levels deep');
});
