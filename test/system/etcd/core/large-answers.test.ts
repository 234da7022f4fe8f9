/** Responses larger than the node's memory budget are streamed in pieces, from the revision at which they began. */
import { once } from 'node:events';
import http2 from 'node:http2';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type ClientServer, createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { grpcFrame } from '../../../../cluster-node/server/api/transport/grpc/framing.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { AnyClient, base64, type Json } from '../../../fixtures/etcd/any-call.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

/** More than one step of a read, and 3 MB in all. */
const KEYS = 5000;
const bounds = { ...defaultClientServerLimits, keptBytes: 2_000_000, keptBytesOfOne: 2_000_000 };
const all = { key: base64('k'), range_end: base64('l') };

let port: SingleMachinePort;
let server: ClientServer;
let endpoint: string;
let client: AnyClient;

const put = (number: number, more: Partial<pb.PutRequest>) =>
  port.propose({ kind: 'put', request: pb.PutRequest.create({ key: Buffer.from(`k${number}`), ...more }) });

beforeEach(async () => {
  port = new SingleMachinePort();
  const leases = [-5n, 300n, 2n ** 63n - 1n];
  for (const ID of leases) await port.propose({ kind: 'leaseGrant', request: { ID, TTL: 600n } });
  for (let at = 0; at < KEYS; at++)
    await put((at * 7919) % KEYS, { value: Buffer.alloc(at % 1300, at % 251), lease: leases[at % 5] ?? 0n });
  server = createClientServer(port, null, bounds);
  endpoint = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  client = new AnyClient({ endpoint, tls: null });
});
afterEach(() => {
  client.close();
  return server.close(10);
});

/** The answer as the generated codec writes it, from pairs that are sorted here. */
function expected(order: (a: Pair, b: Pair) => number = () => 0, limit = KEYS): Json {
  const result = port.machine.range(pb.RangeRequest.fromJSON(all));
  if (result.kind === 'error') throw new Error(result.error.message);
  const kvs = result.response.kvs.toSorted(order).slice(0, limit);
  return pb.RangeResponse.toJSON({ header: undefined, kvs, more: limit < KEYS, count: BigInt(KEYS) }) as Json;
}
type Pair = pb.RangeResponse['kvs'][number];

describe.each(['grpc', 'json'] as const)("a response larger than the node's memory budget, over %s", (way) => {
  test('is complete for a range, also with sorting and a limit', async () => {
    const header = expect.objectContaining({ revision: String(KEYS + 1) });
    expect(await client.must('kv/range', all, { way })).toEqual({ ...expected(), header });
    const sorted = await client.must(
      'kv/range',
      { ...all, sort_target: 'MOD', sort_order: 'DESCEND', limit: 900 },
      { way },
    );
    expect(sorted).toEqual({ ...expected((a, b) => Number(b.modRevision - a.modRevision), 900), header });
  });

  test('is complete for a read-only transaction', async () => {
    const success = [
      { request_range: { key: base64('none') } },
      { request_txn: { success: [{ request_range: all }, { request_range: { ...all, keys_only: true, limit: 1 } }] } },
    ];
    const header = { revision: String(KEYS + 1) };
    const first = {
      header,
      count: String(KEYS),
      more: true,
      kvs: [expect.not.objectContaining({ value: expect.anything() })],
    };
    const responses = [{ response_range: { ...expected(), header } }, { response_range: first }];
    expect(await client.must('kv/txn', { success }, { way })).toEqual({
      header: expect.objectContaining(header),
      succeeded: true,
      responses: [{ response_range: { header } }, { response_txn: { header: {}, succeeded: true, responses } }],
    });
  });
});

/** Begins a Range that nobody reads yet. */
async function unread() {
  const session = http2.connect(endpoint).on('error', () => {});
  const path = '/etcdserverpb.KV/Range';
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  stream.on('error', () => {}).end(grpcFrame(pb.RangeRequest.encode(pb.RangeRequest.fromJSON(all)).finish()));
  await once(stream, 'response');
  return { session, stream };
}

async function overwriteAndCompact(): Promise<void> {
  for (let at = 0; at < KEYS; at++) await put(at, { value: Buffer.from('new') });
  await port.propose({ kind: 'compact', request: { revision: BigInt(port.machine.revision), physical: false } });
  port.machine.sweep(Infinity);
}

test('a large range response that is streamed in pieces shows one revision, despite writes and compactions while it is read', async () => {
  const before = expected();
  const { session, stream } = await unread();
  await overwriteAndCompact();
  const body = Buffer.concat(await stream.toArray());
  session.destroy();
  expect(pb.RangeResponse.toJSON({ ...pb.RangeResponse.decode(body.subarray(5)), header: undefined })).toEqual(before);
});

test('a large streamed range response that blocks a compaction for minutes is aborted', async () => {
  const { session, stream } = await unread();
  await overwriteAndCompact();
  let nowMs = performance.now();
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 60_000));
  onTestFinished(() => clock.mockRestore());
  const [trailers] = await once(stream.resume(), 'trailers');
  session.destroy();
  expect(trailers).toMatchObject({ 'grpc-status': '11' });
});

test('a client that disconnects during a streamed range response lets the node free the compacted versions kept for it', async () => {
  const { session } = await unread();
  await overwriteAndCompact();
  expect(port.machine.held.versions).toBe(2 * KEYS);
  session.destroy();
  await until('the sweep', () => !port.machine.sweep(Infinity) && port.machine.held.versions === KEYS);
});

test('a transaction whose ranges cover the same keys too many times is refused, and changes nothing', async () => {
  const counts = (length: number) => Array.from({ length }, () => ({ request_range: { ...all, count_only: true } }));
  const change = { request_put: { key: base64('other') } };
  const refused = { code: 3, message: expect.stringContaining('cover the same keys too many times') };
  const sorted = { request_range: { ...all, sort_target: 'VALUE', limit: 2 } };
  expect(await client.call('kv/txn', { compare: Array.from({ length: 100 }, () => all) })).toEqual(refused);
  expect(await client.call('kv/txn', { success: [change, sorted, sorted] })).toEqual(refused);
  expect(await client.call('kv/txn', { success: counts(100) })).toMatchObject({ succeeded: true });
  expect(await client.call('kv/txn', { success: [change], failure: counts(100) })).toEqual(refused);
  expect(port.machine.revision).toBe(KEYS + 1);
  expect(await client.call('kv/txn', { success: [change, ...counts(20)] })).toMatchObject({ succeeded: true });
});
