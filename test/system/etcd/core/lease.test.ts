/** The Lease service, compared with a real etcd, and what happens to keys whose lease expires. */
import type { Client } from '@grpc/grpc-js';
import { afterEach, expect, test } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdCallError } from '../../../../electron/engine/hosts/etcd/call-error.ts';
import { GrpcChannel } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import { clientOf, creation, keepAlive, watch } from '../../../fixtures/conversation.ts';
import { hasEtcd, startEtcd } from '../../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';
import { ask } from '../ask.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

async function serve(
  node: SingleMachinePort,
  keptBytesOfOne = defaultClientServerLimits.keptBytesOfOne,
): Promise<string> {
  const server = createClientServer(node, null, { ...defaultClientServerLimits, keptBytesOfOne });
  closing.push(() => server.close(10));
  return `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
}

const put = (key: string, lease: bigint) => ({
  kind: 'put' as const,
  request: pb.PutRequest.create({ key: Buffer.from(key), value: Buffer.from('v'), lease }),
});

/** One endpoint, asked about leases; answers without what belongs to the member that gave them. */
class Asked {
  readonly channel: GrpcChannel;
  readonly client: Client;

  constructor(endpoint: string) {
    this.client = clientOf(endpoint);
    closing.push(() => this.client.close());
    this.channel = new GrpcChannel({ endpoint, tls: null }, { callMs: 5000, connectMs: 2000 });
    closing.push(() => this.channel.close());
  }

  grant(ID: bigint, TTL: bigint): Promise<unknown> {
    return this.#ask('LeaseGrant', pb.LeaseGrantRequest.encode({ ID, TTL }).finish(), pb.LeaseGrantResponse);
  }
  revoke(ID: bigint): Promise<unknown> {
    return this.#ask('LeaseRevoke', pb.LeaseRevokeRequest.encode({ ID }).finish(), pb.LeaseRevokeResponse);
  }
  timeToLive(ID: bigint): Promise<unknown> {
    const request = pb.LeaseTimeToLiveRequest.encode({ ID, keys: true }).finish();
    return this.#ask('LeaseTimeToLive', request, pb.LeaseTimeToLiveResponse);
  }
  async leases(): Promise<unknown> {
    const answer = await this.#ask('LeaseLeases', new Uint8Array(0), pb.LeaseLeasesResponse);
    return typeof answer === 'string' ? answer : answer.leases.map(({ ID }) => ID).toSorted((a, b) => Number(a - b));
  }
  async renew(...ids: bigint[]): Promise<unknown> {
    const stream = keepAlive(this.client);
    closing.push(() => stream.close());
    for (const ID of ids) stream.send({ ID });
    stream.finish();
    await until('the end', () => stream.status);
    return [...stream.received.map(({ ID, TTL }) => [ID, TTL]), stream.status?.code];
  }

  async #ask<T extends { header: pb.ResponseHeader | undefined }>(
    method: string,
    request: Uint8Array,
    codec: { decode(bytes: Uint8Array): T },
  ): Promise<(Omit<T, 'header'> & { revision: bigint | undefined }) | string> {
    try {
      const { header, ...answer } = codec.decode(await this.channel.unary(`/etcdserverpb.Lease/${method}`, request));
      return { ...answer, revision: header?.revision };
    } catch (error) {
      if (!(error instanceof EtcdCallError)) throw error;
      return `${error.code} ${error.message.slice(error.message.indexOf(' ') + 1)}`;
    }
  }
}

test.skipIf(!hasEtcd)(
  'lease calls get the same responses as from etcd (skipped: no etcd where it is not installed)',
  async () => {
    const real = await startEtcd();
    closing.push(() => real.stop());
    const told = [];
    for (const endpoint of [real.endpoint, await serve(new SingleMachinePort())]) {
      const asked = new Asked(endpoint);
      const { channel } = asked;
      told.push([
        await asked.grant(5n, 100n),
        await asked.grant(5n, 100n),
        await asked.grant(-6n, 1n),
        await asked.grant(7n, 9_000_000_001n),
        await asked.leases(),
        await ask(channel, put('b', 5n)),
        await ask(channel, put('a', 5n)),
        await ask(channel, put('c', 5n)),
        await ask(channel, put('c', -6n)),
        await ask(channel, put('d', 5n)),
        await ask(channel, put('d', 0n)),
        await ask(channel, put('e', 99n)),
        await ask(channel, {
          kind: 'range',
          request: { ...pb.RangeRequest.create(), key: Buffer.from('a'), rangeEnd: Buffer.from('z') },
        }),
        await asked.renew(5n, 99n, -6n),
        await asked.revoke(99n),
        await asked.revoke(5n),
        await asked.revoke(5n),
        await asked.leases(),
        await asked.timeToLive(5n),
        await ask(channel, {
          kind: 'range',
          request: { ...pb.RangeRequest.create(), key: Buffer.from('a'), rangeEnd: Buffer.from('z') },
        }),
      ]);
    }
    expect(told[1]).toEqual(told[0]);
  },
  30_000,
);

test("a lease's keys are deleted when it expires, and not while it is renewed", async () => {
  const node = new SingleMachinePort();
  const asked = new Asked(await serve(node));
  const stream = watch(asked.client);
  closing.push(() => stream.close());
  stream.send(creation('a', { rangeEnd: Buffer.from('z') }));
  await stream.next();
  await asked.grant(5n, 10n);
  await ask(asked.channel, put('b', 5n));
  await ask(asked.channel, put('a', 5n));
  const pass = (fromMs: number, toMs: number) => {
    for (let nowMs = fromMs; nowMs < toMs; nowMs += 250) node.tick(nowMs);
  };
  pass(0, 9000);
  expect(await asked.renew(5n)).toEqual([[5n, 10n], 0]);
  pass(9000, 18_000);
  expect(await asked.timeToLive(5n)).toMatchObject({ grantedTTL: 10n, keys: [Buffer.from('a'), Buffer.from('b')] });
  pass(18_000, 20_000);
  await until('the end of the keys', () => stream.received.length === 4);
  const [, , , last] = stream.received;
  expect(last?.events.map(({ type, kv }) => [type, Buffer.from(kv?.key ?? []).toString()])).toEqual([
    [1, 'a'],
    [1, 'b'],
  ]);
  expect(await asked.renew(5n)).toEqual([[5n, 0n], 0]);
});

test('repeated renewals on one keep-alive stream do not use up the memory budget', async () => {
  const asked = new Asked(await serve(new SingleMachinePort(), 40_000));
  await asked.grant(5n, 10n);
  const stream = keepAlive(asked.client);
  closing.push(() => stream.close());
  for (let at = 0; at < 20; at++) {
    stream.send({ ID: 5n });
    expect((await stream.next()).TTL).toBe(10n);
  }
});

test('a keep-alive stream with 10,000 queued requests gets every response before it ends', async () => {
  const asked = new Asked(await serve(new SingleMachinePort()));
  await asked.grant(5n, 10n);
  const stream = keepAlive(asked.client);
  closing.push(() => stream.close());
  for (let at = 0; at < 10_000; at++) stream.send({ ID: 5n });
  stream.finish();
  await until('its end', () => stream.status);
  expect(stream.status?.code).toBe(0);
  expect(stream.received).toHaveLength(10_000);
});

test('200 concurrent lease renewals are batched into fewer than 50 log entries', async () => {
  const node = new SingleMachinePort();
  const asked = new Asked(await serve(node));
  for (let id = 1n; id <= 200n; id++) await asked.grant(id, 10n);
  const before = node.machine.appliedUpTo;
  await Promise.all(Array.from({ length: 200 }, (_, at) => asked.renew(BigInt(at + 1))));
  expect(node.machine.appliedUpTo - before).toBeLessThan(50);
});
