/** Clients that read their watches slowly, open a stream for each watcher, or cancel streams by the thousand. */
import { once } from 'node:events';
import http2 from 'node:http2';
import { afterEach, expect, test, vi } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import {
  type ClientServerLimits,
  defaultClientServerLimits,
} from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { GrpcFrameReader, grpcFrame } from '../../../../cluster-node/server/api/transport/grpc/framing.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { creation } from '../../../fixtures/conversation.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

vi.setConfig({ testTimeout: 90_000 });
const WAIT_MS = 60_000;
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

/** A node, and calls on one connection to it. */
async function connected(bounds: Partial<ClientServerLimits> = {}) {
  const node = new SingleMachinePort();
  const server = createClientServer(node, null, { ...defaultClientServerLimits, ...bounds });
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const session = http2.connect(`http://127.0.0.1:${port}`, { maxSessionMemory: 1000 });
  closing.push(
    () => server.close(10),
    () => session.destroy(),
  );
  await once(session, 'remoteSettings');
  const open = (method: string) => {
    const stream = session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
    });
    const status = new Promise<number>((resolve) => {
      const look = (headers: http2.IncomingHttpHeaders) => {
        if ('grpc-status' in headers) resolve(Number(headers['grpc-status']));
      };
      stream
        .on('response', look)
        .on('trailers', look)
        .on('error', () => {});
    });
    return { stream, status };
  };
  const put = (value = 'v') => {
    const call = open('KV/Put');
    const request = pb.PutRequest.create({ key: Buffer.from('a'), value: Buffer.from(value) });
    call.stream.resume().end(grpcFrame(pb.PutRequest.encode(request).finish()));
    return call;
  };
  const watch = () => {
    const call = open('Watch/Watch');
    const reader = new GrpcFrameReader(1 << 24);
    const revisions: number[] = [];
    call.stream.write(grpcFrame(pb.WatchRequest.encode(creation('a')).finish()));
    call.stream.on('data', (chunk: Buffer) => {
      reader.push(chunk);
      for (let message = reader.next(); message; message = reader.next())
        for (const { kv } of pb.WatchResponse.decode(message).events) revisions.push(Number(kv?.modRevision));
    });
    return { ...call, revisions };
  };
  const watchers = (count: number) => until(`${count} watchers`, () => node.watches.size === count, WAIT_MS);
  /** Resolves when the node has reset a call that stalls from now on. */
  const stallLimit = () => new Promise((resolve) => open('KV/Put').stream.resume().on('close', resolve));
  return { node, put, watch, watchers, stallLimit };
}

const largePut = {
  kind: 'put',
  request: pb.PutRequest.create({ key: Buffer.from('a'), value: Buffer.alloc(50_000) }),
} as const;

test('a watcher that stops reading stays open, and later gets every event in order', async () => {
  const { node, watch, watchers, stallLimit } = await connected({ stalledMs: 200 });
  const { stream, revisions } = watch();
  await watchers(1);
  stream.pause();
  for (let at = 0; at < 100; at++) await node.propose(largePut);
  for (let round = 0; round < 3; round++) await stallLimit();
  expect(node.watches.size).toBe(1);
  stream.resume();
  await until('all events', () => revisions.length === 100, WAIT_MS);
  expect(revisions).toEqual(Array.from({ length: 100 }, (_, at) => at + 2));
});

test('watchers whose clients do not read their events are closed when other calls need that memory', async () => {
  const { node, put, watch, watchers } = await connected({ stalledMs: 200, keptBytes: 1_000_000 });
  for (let at = 0; at < 30; at++) watch().stream.pause();
  await watchers(30);
  for (let at = 0; at < 20; at++) await node.propose(largePut);
  await until('fewer watchers', () => node.watches.size < 15, WAIT_MS);
  await until('a large put', async () => (await put('x'.repeat(150_000)).status) === 0, WAIT_MS);
});

test('one connection carries 5,000 watch streams and other calls, and survives their cancellation', async () => {
  const { put, watch, watchers } = await connected();
  const kept = watch();
  const many: (typeof kept)[] = [];
  // Node's client closes its own session once it has 10,000 frames to send.
  while (many.length < 5000) {
    many.push(...Array.from({ length: 2500 }, watch));
    await watchers(many.length + 1);
  }
  expect(await put().status).toBe(0);
  await until('the event', () => many.every(({ revisions }) => revisions.length === 1), WAIT_MS);
  for (const { stream } of many) stream.close(http2.constants.NGHTTP2_CANCEL);
  await watchers(1);
  expect(await put().status).toBe(0);
  await until('both events', () => kept.revisions.length === 2, WAIT_MS);
});

test("a watch stream beyond the node's memory budget for clients is refused at once, and other calls still work", async () => {
  const { put, watch } = await connected({ keptBytesOfOne: 2_000_000 });
  const many = Array.from({ length: 500 }, watch);
  expect(await many.at(-1)?.status).toBe(14);
  await until('a put', async () => (await put().status) === 0, WAIT_MS);
});

test("cancelled calls count against the node's memory budget for clients until the node has finished working on them", async () => {
  const { node, put } = await connected({ keptBytesOfOne: 100_000 });
  const propose = node.propose.bind(node);
  const held: (() => void)[] = [];
  node.propose = (operation) => new Promise((resolve) => held.push(() => resolve(propose(operation))));
  for (let count = 1; count <= 6; count++) {
    const { stream } = put();
    await until('the proposal', () => held.length === count, WAIT_MS);
    stream.close(http2.constants.NGHTTP2_CANCEL);
  }
  expect(await put().status).toBe(8);
  node.propose = propose;
  for (const release of held) release();
  expect(await put().status).toBe(0);
});
