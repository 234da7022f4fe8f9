/** Clients give up at one node and write a newer value at another. On real nodes, the older value must not come back. */
import { once } from 'node:events';
import http2 from 'node:http2';
import https from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import tls from 'node:tls';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { grpcFrame } from '../../../../cluster-node/server/api/transport/grpc/framing.ts';
import { PutRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { issueCertificate, operatorLeafRequest } from '../../../../electron/engine/state/certificates/certificates.ts';
import { createTestCluster, type TestCluster, type TestNode } from '../../../fixtures/test-cluster.ts';
import { until } from '../../../fixtures/until.ts';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

let cluster: TestCluster;
let keys: tls.ConnectionOptions;

beforeAll(async () => {
  cluster = await createTestCluster(3, { electionTimeoutMs: 1000 });
  const { certificate: cert, key } = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
  keys = { ca: cluster.authority.certificate, cert, key };
  await cluster.begin();
});
afterAll(() => cluster.close());

/** An open connection. `put` resolves once the request is on its way, with the function by which the client gives up. */
type Connect = (node: TestNode) => Promise<{ put(key: string): Promise<() => unknown> }>;

const ignore = () => {};
const protobufOf = (key: string) =>
  Buffer.from(PutRequest.encode(PutRequest.create({ key: Buffer.from(key), value: Buffer.from('old') })).finish());
const jsonOf = (key: string) => JSON.stringify({ key: btoa(key), value: btoa('old') });

async function socketTo({ member }: TestNode, protocol: string): Promise<tls.TLSSocket> {
  const socket = tls.connect({ ...keys, host: member.address, port: member.clientPort, ALPNProtocols: [protocol] });
  await once(socket.on('error', ignore), 'secureConnect');
  return socket.setNoDelay(true);
}

const grpcJs: Connect = async (node) => {
  const client = cluster.client(node);
  await client.get('connected', { serializable: true });
  const same = (bytes: Buffer) => bytes;
  return {
    put: async (key) => {
      const call = client.client.makeUnaryRequest('/etcdserverpb.KV/Put', same, same, protobufOf(key), ignore);
      await pause(50);
      return () => (call.cancel(), client.close());
    },
  };
};

const overHttp2 =
  (path: string, type: string, bodyOf: (key: string) => Uint8Array | string): Connect =>
  async (node) => {
    const socket = await socketTo(node, 'h2');
    const session = http2.connect('https://node', { createConnection: () => socket }).on('error', ignore);
    await once(session, 'localSettings');
    return {
      put: async (key) => {
        const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': type }).on('error', ignore);
        await once(stream.end(bodyOf(key)), 'finish');
        return () => socket.destroy();
      },
    };
  };

const overHttp1 =
  (leave: 'destroy' | 'end'): Connect =>
  async (node) => {
    const socket = await socketTo(node, 'http/1.1');
    const headers = { connection: 'keep-alive' };
    const request = (path: string) =>
      https.request({ method: 'POST', path, headers, createConnection: () => socket }).on('error', ignore);
    return {
      put: async (key) => {
        await once(request('/v3/kv/put').end(jsonOf(key)), 'finish');
        return () => socket[leave]();
      },
    };
  };

const ways: Record<string, Connect> = {
  'cancelled gRPC call': grpcJs,
  'closed gRPC connection': overHttp2('/etcdserverpb.KV/Put', 'application/grpc', (key) => grpcFrame(protobufOf(key))),
  'closed HTTP/2 connection': overHttp2('/v3/kv/put', 'application/json', jsonOf),
  'closed HTTP/1.1 connection': overHttp1('destroy'),
  'half-closed HTTP/1.1 connection': overHttp1('end'),
};

interface Trouble {
  readonly begin: () => Promise<unknown>;
  /** The puts are under way, and their clients wait. */
  readonly meanwhile: () => Promise<unknown>;
  readonly end: () => unknown;
}

/** Returns the ways of leaving whose key ends with the old value. */
async function overwritten(node: TestNode, other: TestNode, trouble: Trouble): Promise<string[]> {
  const [here, there] = [cluster.client(node), cluster.client(other)];
  here.headers = {};
  const names = Object.keys(ways);
  const connections = await Promise.all(Object.values(ways).map((connect) => connect(node)));
  await trouble.begin();
  const departures = await Promise.all(connections.map((one, at) => one.put(names[at] as string)));
  // This client stays. Its put is sent, or sent again, after the others.
  const last = here.put('last', 'kept', 10_000);
  await trouble.meanwhile();
  for (const leave of departures) leave();
  await Promise.all(names.map((key) => there.put(key, 'new', 10_000)));
  await trouble.end();
  await last;
  const values = await Promise.all(names.map((key) => there.get(key)));
  for (const client of [here, there]) client.close();
  return names.filter((_, at) => values[at] !== 'new');
}

async function roles(): Promise<{ leader: TestNode; follower: TestNode }> {
  await cluster.level();
  const leader = await cluster.leader();
  return { leader, follower: cluster.nodes.find((node) => node !== leader) as TestNode };
}

it.for(['without a leader', 'at once'])('a partitioned node drops abandoned puts that it got %s', async (when) => {
  const { leader, follower } = await roles();
  const self = follower.member.memberSlot;
  const others = [1, 2, 3].filter((member) => member !== self);
  const links = others.flatMap((to) => [
    { from: self, to },
    { from: to, to: self },
  ]);
  const faultId = 'f-departed';
  const trouble: Trouble = {
    begin: async () => {
      await follower.admin('injectFault', { faultId, fault: { kind: 'partition', links }, ttlMs: 60_000 });
      if (when !== 'at once') await until('no leader', async () => (await follower.sample()).believedLeader === 0);
    },
    meanwhile: () =>
      until('the puts', async () => (await follower.sample()).queues.pendingRequests > Object.keys(ways).length),
    end: () => follower.admin('healFault', { faultId }),
  };
  expect(await overwritten(follower, leader, trouble)).toEqual([]);
});

it('a paused node never applies puts whose clients gave up during the pause', async () => {
  const { leader, follower } = await roles();
  const trouble: Trouble = {
    begin: () => (follower.signal('SIGSTOP'), pause(50)),
    meanwhile: () => pause(250),
    end: () => follower.signal('SIGCONT'),
  };
  expect(await overwritten(follower, leader, trouble)).toEqual([]);
});
