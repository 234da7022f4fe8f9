/** The Watch service, compared with a real etcd, and its handling of slow readers and of a missing leader. */
import { afterEach, expect, test } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import {
  type ClientServerLimits,
  defaultClientServerLimits,
} from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { MIN_WATCHERS_TO_BATCH } from '../../../../cluster-node/server/api/services/watch/watch-event-buffer.ts';
import { Event } from '../../../../cluster-node/shared/contract/etcd/kv.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { GrpcChannel } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import { type Conversation, clientOf, creation, keepAlive, watch } from '../../../fixtures/conversation.ts';
import { Random, randomRequest } from '../../../fixtures/etcd/random-requests.ts';
import { hasEtcd, startEtcd } from '../../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';
import { ask } from '../ask.ts';

const seed = Number(process.env['SEED'] ?? 20_261_222);
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

async function serve(node = new SingleMachinePort(), bounds: Partial<ClientServerLimits> = {}) {
  const server = createClientServer(node, null, { ...defaultClientServerLimits, ...bounds });
  closing.push(() => server.close(10));
  return { server, endpoint: `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}` };
}

function listen(endpoint: string, headers?: Record<string, string>): ReturnType<typeof watch> {
  const client = clientOf(endpoint);
  const stream = watch(client, headers);
  closing.push(() => {
    stream.close();
    client.close();
  });
  return stream;
}

const put = (key: string, value = 'v') => ({
  kind: 'put' as const,
  request: pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }),
});

/** Without what belongs to the member that gave it. */
function bare({ header, ...response }: pb.WatchResponse) {
  return { ...response, revision: header?.revision };
}

test.skipIf(!hasEtcd)(
  'watchers get the same events as from etcd for random writes (skipped: no etcd where it is not installed)',
  async () => {
    const real = await startEtcd();
    closing.push(() => real.stop());
    const endpoints = [real.endpoint, (await serve()).endpoint];
    const channels = endpoints.map(
      (endpoint) => new GrpcChannel({ endpoint, tls: null }, { callMs: 5000, connectMs: 2000 }),
    );
    closing.push(() => channels.forEach((channel) => channel.close()));
    const streams = endpoints.map((endpoint) => listen(endpoint));
    const random = new Random(seed);
    let revision = 1;
    const change = async () => {
      const drawn = randomRequest(random, revision);
      if (drawn.kind === 'compact' || drawn.kind === 'range') return;
      const [answer] = await Promise.all(channels.map((channel) => ask(channel, drawn)));
      if (typeof answer === 'object') revision = Number(answer.header?.revision ?? revision);
    };
    for (let step = 0; step < 300; step++) await change();
    const everything = { rangeEnd: Buffer.alloc(1) };
    const wishes = [
      creation('\0', everything),
      creation('\0', { ...everything, prevKv: true, startRevision: 2n }),
      creation('a', { startRevision: 50n }),
      creation('a', { rangeEnd: Buffer.from('b'), filters: [pb.WatchCreateRequest_FilterType.NODELETE] }),
      creation('b', { ...everything, startRevision: 100n, filters: [pb.WatchCreateRequest_FilterType.NOPUT] }),
      creation('b', { startRevision: BigInt(revision) + 40n }),
    ];
    for (const stream of streams) for (const wish of wishes) stream.send(wish);
    await until('all watchers', () =>
      streams.every(({ received }) => received.filter(({ created }) => created).length === wishes.length),
    );
    for (let step = 0; step < 300; step++) await change();
    for (const channel of channels) await ask(channel, put('a'));
    for (const channel of channels) await ask(channel, put('b'));
    const last = BigInt(revision) + 2n;
    await until('the last events', () =>
      streams.every(({ received }) => eventsOf(received, 1n).at(-1)?.kv?.modRevision === last),
    );
    const countsOf = (id: number) => new Set(streams.map(({ received }) => eventsOf(received, BigInt(id)).length));
    await until(`as many events for each watcher (seed ${seed})`, () =>
      wishes.every((_, id) => countsOf(id).size === 1),
    );
    const [theirs, ours] = streams.map(({ received }) =>
      wishes.map((_, id) => eventsOf(received, BigInt(id)).map(inWords)),
    );
    expect(ours, `seed ${seed}`).toEqual(theirs);
    expect(ours?.every(({ length }) => length > 3)).toBe(true);
  },
  60_000,
);

/** Sorted by revision, then by key: etcd keeps the order in a transaction, we do so only for what happens while somebody watches. */
function eventsOf(received: readonly pb.WatchResponse[], watchId: bigint): Event[] {
  const events = received.filter((response) => response.watchId === watchId).flatMap((response) => response.events);
  const revisions = events.map(({ kv }) => kv?.modRevision ?? 0n);
  expect(revisions).toEqual(revisions.toSorted((a, b) => Number(a - b)));
  return events.toSorted(
    (a, b) =>
      Number((a.kv?.modRevision ?? 0n) - (b.kv?.modRevision ?? 0n)) ||
      Buffer.compare(a.kv?.key ?? Buffer.alloc(0), b.kv?.key ?? Buffer.alloc(0)),
  );
}

function inWords(event: Event): string {
  return Buffer.from(Event.encode(event).finish()).toString('hex');
}

test.skipIf(!hasEtcd)(
  'invalid watch requests get the same responses as from etcd (skipped: no etcd where it is not installed)',
  async () => {
    const real = await startEtcd();
    closing.push(() => real.stop());
    const endpoints = [real.endpoint, (await serve()).endpoint];
    const told = [];
    for (const endpoint of endpoints) {
      const channel = new GrpcChannel({ endpoint, tls: null }, { callMs: 5000, connectMs: 2000 });
      closing.push(() => channel.close());
      for (let at = 0; at < 10; at++) await ask(channel, put('a', String(at)));
      await ask(channel, { kind: 'compact', request: { revision: 6n, physical: true } });
      const stream = listen(endpoint);
      const answers: ReturnType<typeof bare>[] = [];
      const say = async (request: pb.WatchRequest, count = 1) => {
        stream.send(request);
        for (let at = 0; at < count; at++) answers.push(bare(await stream.next()));
      };
      await say(creation('a', { watchId: 7n }));
      await say(creation('a', { watchId: 7n }));
      await say(creation('b', { rangeEnd: Buffer.from('a') }));
      await say(creation('a', { startRevision: 3n }), 2);
      await say(creation('a', { startRevision: 6n }), 2);
      await say({ requestUnion: { $case: 'cancelRequest', value: { watchId: 99n } } }, 0);
      await say({ requestUnion: { $case: 'cancelRequest', value: { watchId: 7n } } });
      told.push(answers);
    }
    expect(told[1]).toEqual(told[0]);
  },
  30_000,
);

test('a watch progress response is sent only after all earlier events of the stream', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node);
  for (let at = 0; at < 2000; at++) await node.propose(put(`key ${at}`));
  const stream = listen(endpoint);
  stream.send(creation('k', { rangeEnd: Buffer.from('l'), startRevision: 2n }));
  stream.send({ requestUnion: { $case: 'progressRequest', value: {} } });
  const progress = await until('the progress', () => stream.received.find(({ watchId }) => watchId === -1n));
  expect(progress.header?.revision).toBe(2001n);
  const before = stream.received.slice(0, stream.received.indexOf(progress));
  expect(before.reduce((sum, { events }) => sum + events.length, 0)).toBe(2000);
});

test('a pending watch progress response is sent once the watcher that delayed it is cancelled', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node);
  await node.propose(put('a'));
  const stream = listen(endpoint);
  const requests = [creation('a'), creation('a', { startRevision: 100n })];
  for (const request of requests) stream.send(request);
  stream.send({ requestUnion: { $case: 'progressRequest', value: {} } });
  stream.send({ requestUnion: { $case: 'cancelRequest', value: { watchId: 1n } } });
  await until('all answers', () => stream.received.length === 4);
  expect(stream.received.map(({ watchId }) => watchId)).toEqual([0n, 1n, 1n, -1n]);
});

test('a watch progress response follows its events even if another watcher is cancelled meanwhile', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node);
  const everything = { key: Buffer.from('a'), rangeEnd: Buffer.from('b') };
  // Together with what was there before they are more than can be told.
  for (let at = 0; at < 50; at++) await node.propose(put(`a${at}`, 'x'.repeat(1_400_000)));
  const stream = listen(endpoint);
  stream.send(creation('a', { ...everything, prevKv: true }));
  stream.send(creation('a', everything));
  stream.send(creation('c', { startRevision: BigInt(node.machine.revision) + 2n }));
  stream.send({ requestUnion: { $case: 'progressRequest', value: {} } });
  await until('all watchers', () => stream.received.length === 3);
  await node.propose({ kind: 'deleteRange', request: { ...everything, prevKv: false } });
  await until('the progress', () => stream.received.length === 6);
  const told = stream.received.slice(3).map(({ watchId, canceled, events }) => [watchId, canceled, events.length]);
  expect(told).toEqual([
    [0n, true, 0],
    [1n, false, 50],
    [-1n, false, 0],
  ]);
});

test('a watcher whose client pauses reading stays within its memory budget, and later gets every event', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node, { keptBytesOfOne: 2_000_000 });
  const stream = listen(endpoint);
  stream.send(creation('a'));
  await stream.next();
  stream.pause();
  const value = 'x'.repeat(10_000);
  for (let at = 0; at < 1000; at++) await node.propose(put('a', `${at} ${value}`));
  expect(node.watches.size).toBe(1);
  stream.resume();
  const heard = () => stream.received.flatMap(({ events }) => events);
  await until('all events', () => heard().length === 1000);
  expect(heard().map(({ kv }) => Number(kv?.modRevision))).toEqual(Array.from({ length: 1000 }, (_, at) => at + 2));
  expect(stream.status).toBeNull();
});

test('many watchers get their events batched and in order, before any progress or cancellation', async () => {
  const node = new SingleMachinePort();
  const stream = listen((await serve(node)).endpoint);
  for (let at = 0; at < MIN_WATCHERS_TO_BATCH; at++) stream.send(creation('a', { prevKv: at % 4 === 0 }));
  await until('all watchers', () => stream.received.length === MIN_WATCHERS_TO_BATCH);
  // No timer fires between these puts.
  for (let at = 0; at < 200; at++) await node.propose(put('a', `${at} ${'x'.repeat(500)}`));
  stream.send({ requestUnion: { $case: 'cancelRequest', value: { watchId: 1n } } });
  stream.send({ requestUnion: { $case: 'progressRequest', value: {} } });
  await until('the progress', () => stream.received.some(({ watchId }) => watchId === -1n));
  expect(stream.received.at(-1)?.watchId).toBe(-1n);
  expect(stream.received.findLast(({ watchId }) => watchId === 1n)?.canceled).toBe(true);
  for (let id = 2n; id < MIN_WATCHERS_TO_BATCH; id++) {
    const own = stream.received.filter(({ watchId, events }) => watchId === id && events.length > 0);
    const heard = own.flatMap(({ events }) => events.map(({ kv, prevKv }) => [kv?.modRevision, prevKv !== undefined]));
    expect(heard).toEqual(Array.from({ length: 200 }, (_, at) => [BigInt(at + 2), id % 4n === 0n && at > 0]));
    expect(own.map(({ header }) => header?.revision)).toEqual(own.map(({ events }) => events.at(-1)?.kv?.modRevision));
    expect(own.length).toBeLessThan(20);
  }
});

test('cancelled watchers free their memory, and watchers beyond the budget are refused', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node, { keptBytesOfOne: 100_000 });
  const stream = listen(endpoint);
  for (let at = 0; at < 500; at++) {
    stream.send(creation('a', { watchId: 5n }));
    stream.send({ requestUnion: { $case: 'cancelRequest', value: { watchId: 5n } } });
  }
  await until('all answers', () => stream.received.length === 1000);
  expect(node.watches.size).toBe(0);
  // Those for whom there is no room are told so; the others go on.
  for (let at = 0; at < 500; at++) stream.send(creation('a'));
  await until('all answers', () => stream.received.length === 1500);
  const refused = stream.received.filter(({ cancelReason }) => cancelReason === 'etcdserver: too many requests');
  expect(node.watches.size).toBe(500 - refused.length);
  expect(refused.length).toBeGreaterThan(400);
  await node.propose(put('a'));
  await until('the news', () => stream.received.length === 1500 + node.watches.size);
});

test('closed watch and keep-alive streams free all their memory', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node, { keptBytes: 300_000, keptBytesOfOne: 300_000 });
  const client = clientOf(endpoint);
  closing.push(() => client.close());
  const value = 'x'.repeat(30_000);
  for (let round = 0; round < 30; round++) {
    const streams = Array.from({ length: 4 }, () => watch(client));
    const holder = keepAlive(client);
    for (const stream of streams) stream.send(creation('a'));
    for (const stream of streams) await stream.next();
    for (const stream of streams) stream.pause();
    holder.send({ ID: 5n });
    await node.propose(put('a', value));
    await node.propose(put('a', value));
    for (const stream of [...streams, holder]) stream.close();
    await until('no watchers', () => node.watches.size === 0);
  }
  const channel = new GrpcChannel({ endpoint, tls: null }, { callMs: 5000, connectMs: 2000 });
  closing.push(() => channel.close());
  // It takes nearly all that one client may keep.
  expect(await ask(channel, put('b', 'x'.repeat(260_000)))).toBeTypeOf('object');
});

test('a large revision is sent in fragments only to watchers that ask for that', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node);
  const value = 'x'.repeat(700_000);
  for (const key of ['a', 'b', 'c', 'd', 'e']) await node.propose(put(key, value));
  const range = { rangeEnd: Buffer.from('z'), prevKv: true };
  const stream = listen(endpoint);
  stream.send(creation('a', { ...range, fragment: true }));
  stream.send(creation('a', range));
  await until('both', () => stream.received.length === 2);
  const request = { key: Buffer.from('a'), rangeEnd: Buffer.from('z'), prevKv: false };
  await node.propose({ kind: 'deleteRange', request });
  const heard = (id: bigint) => stream.received.filter(({ watchId, events }) => watchId === id && events.length > 0);
  await until('all of it', () => [0n, 1n].every((id) => heard(id).flatMap(({ events }) => events).length === 5));
  expect(heard(0n).map(({ fragment, events }) => [fragment, events.length])).toEqual([
    [true, 2],
    [true, 2],
    [false, 1],
  ]);
  expect(heard(1n)).toHaveLength(1);
});

test('an idle watcher with progress_notify gets the current revision', async () => {
  const node = new SingleMachinePort();
  const { endpoint } = await serve(node, { progressMs: 100 });
  const stream = listen(endpoint);
  stream.send(creation('a'));
  stream.send(creation('b', { progressNotify: true }));
  await until('both', () => stream.received.filter(({ created }) => created).length === 2);
  await node.propose(put('a'));
  const event = await until('the event', () => stream.received.find(({ events }) => events.length > 0));
  const progress = await until('the progress', () =>
    stream.received
      .slice(stream.received.indexOf(event))
      .find(({ created, events }) => !created && events.length === 0),
  );
  expect(bare(progress)).toMatchObject({ watchId: 1n, revision: 2n });
});

test('an idle watch stream ends only if it has require-leader set and there is no leader, or when the node stops', async () => {
  const node = new SingleMachinePort();
  const { endpoint, server } = await serve(node, { stalledMs: 200 });
  const streams: Conversation<pb.WatchRequest, pb.WatchResponse>[] = [{}, { hasleader: 'true' }].map((headers) =>
    listen(endpoint, headers),
  );
  for (const stream of streams) stream.send(creation('a'));
  for (const stream of streams) await stream.next();
  node.hasLeader = false;
  await until('the end of one', () => streams[1]?.status);
  expect(streams[1]?.status).toEqual({ code: 14, details: 'etcdserver: no leader' });
  await node.propose(put('a'));
  expect((await streams[0]?.next())?.events).toHaveLength(1);
  const closed = server.close(5000);
  await until('the end of the other', () => streams[0]?.status);
  expect(streams[0]?.status).toEqual({ code: 14, details: 'etcdserver: server stopped' });
  await closed;
});
