/** etcd's Go client logs in during floods from clients without a certificate, at a real node and at a real etcd. */
import { once } from 'node:events';
import http2 from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { grpcFrame } from '../../../cluster-node/server/api/transport/grpc/framing.ts';
import type { EtcdEndpoint } from '../../../electron/engine/hosts/etcd/open-session.ts';
import { endpointOf } from '../../../electron/engine/state/store/records.ts';
import { AnyClient, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { buildGoClient, hasGoClient, startGoClient } from '../../fixtures/etcd/go-client.ts';
import { clientOf } from '../../fixtures/etcd/node-clients.ts';
import { startPasswordSite } from '../../fixtures/etcd/password-site.ts';
import { hasEtcd, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { createTestCluster } from '../../fixtures/test-cluster.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 });

const HOME = '127.0.0.1';
const ADDRESSES = Array.from({ length: 100 }, (_, at) => `127.0.9.${at + 1}`);
const STARTS = 4;

/** Resolves when the flood is under way. It ends with `stack`. */
type Flood = (target: EtcdEndpoint, stack: DisposableStack) => Promise<unknown>;

/** One connection for each address, each with `each` logins in flight. */
function logins(
  addresses: readonly string[],
  each: number,
  requestOf: (attempt: number) => Record<string, string>,
): Flood {
  return (target, stack) => {
    let [attempts, answers] = [0, 0];
    const keepTrying = async (client: AnyClient) => {
      while (!stack.disposed) {
        await client.call('auth/authenticate', requestOf(attempts++)).catch(() => undefined);
        answers += 1;
        await sleep(1000);
      }
    };
    for (const address of addresses) {
      const client = stack.adopt(new AnyClient(target, address), (one) => one.close());
      for (let at = 0; at < each; at++) void keepTrying(client);
    }
    return until('refusals', () => answers > 30, 60_000);
  };
}

/** Opens a connection with `count` watches, and says whether the first is served. */
async function watchHealth({ endpoint, tls }: EtcdEndpoint, stack: DisposableStack, count: number): Promise<boolean> {
  const session = stack.adopt(http2.connect(endpoint, { ...tls }), (one) => one.destroy()).on('error', () => {});
  const headers = { ':method': 'POST', ':path': '/grpc.health.v1.Health/Watch', 'content-type': 'application/grpc' };
  const responses = Array.from({ length: count }, () => {
    const stream = session.request(headers).on('error', () => {});
    return once(stream.resume().end(grpcFrame(new Uint8Array())), 'response') as Promise<[http2.IncomingHttpHeaders]>;
  });
  const [[first] = []] = await Promise.all(responses);
  return first !== undefined && first['grpc-status'] === undefined;
}

const fromHome = (connections: number) => Array<string>(connections).fill(HOME);
const floods: Record<string, Flood> = {
  "16 instances with another user's old password": logins(fromHome(16), 1, () => ({ name: 'root', password: 'old' })),
  '16 instances with its own old password': logins(fromHome(16), 1, () => ({ name: 'alice', password: 'old' })),
  'an old password from 100 addresses': logins(ADDRESSES, 2, () => ({ name: 'root', password: 'older' })),
  'guesses from 100 addresses': logins(ADDRESSES, 3, (at) => ({ name: 'root', password: `guess ${at}` })),
  '1,200 logins of invented users at a time': logins(fromHome(24), 50, (at) => ({ name: `user ${at}`, password: 'x' })),
  '6,000 health watches': (target, stack) => Promise.all(fromHome(30).map(() => watchHealth(target, stack, 200))),
};

describe.skipIf(!hasEtcd || !hasGoClient)('as on etcd (skipped without it or its Go client)', () => {
  const closing = new AsyncDisposableStack();
  let program: string;
  let theirs: EtcdEndpoint;
  let ours: EtcdEndpoint;
  let prepareNode: () => Promise<void>;

  beforeAll(async () => {
    program = await buildGoClient();
    theirs = { endpoint: closing.adopt(await startEtcd(), (one) => one.stop()).endpoint, tls: null };
    await enableAuth(closing.adopt(new AnyClient(theirs), (one) => one.close()));
    const settings = { electionTimeoutMs: 1500, clientCertificates: 'optional' } as const;
    const cluster = closing.adopt(await createTestCluster(1, settings), (one) => one.close());
    const node = await cluster.begin(60_000);
    ours = { endpoint: endpointOf(node.member), tls: { ca: cluster.authority.certificate, cert: '', key: '' } };
    let prepared: Promise<void> | undefined;
    prepareNode = () => (prepared ??= clientOf(cluster, node).then(enableAuth));
  });
  afterAll(() => closing.disposeAsync());

  test.for(Object.entries(floods))('a login with the right password succeeds during %s', async ([, flood]) => {
    await prepareNode();
    const startsAt = async (target: EtcdEndpoint) => {
      using stack = new DisposableStack();
      await flood(target, stack);
      const client = stack.use(startGoClient(program, target));
      const results = [];
      for (let start = 0; start < STARTS; start++)
        results.push(await client.run('connect alice secret of alice'), await client.run('put a/1 x'));
      return { results, isHealthWatchServed: await watchHealth(target, stack, 1) };
    };
    const expected = await startsAt(theirs);
    expect(expected).toEqual({ results: Array(2 * STARTS).fill('ok'), isHealthWatchServed: true });
    expect(await startsAt(ours)).toEqual(expected);
  });
});

test('at the connection limit, connections that only watch health are closed to admit a login', async () => {
  const { server, target } = await startPasswordSite({ connections: 64 });
  using stack = new DisposableStack();
  stack.defer(() => void server.close(0));
  for (let count = 0; count < 61; count++) await watchHealth(target, stack, 1);
  const login = () => stack.adopt(new AnyClient(target), (one) => one.close()).login('alice', 'secret of alice');
  expect(await until('a login', login, 20_000)).toMatch(/\./);
});
