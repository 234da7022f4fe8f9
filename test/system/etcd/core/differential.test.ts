/** The same random requests to a real etcd and to us: the answers must be the same but for ids and terms. */
import { afterEach, expect, test } from 'vitest';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { GrpcChannel } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import type { EtcdEndpoint } from '../../../../electron/engine/hosts/etcd/open-session.ts';
import { issueCertificate, operatorLeafRequest } from '../../../../electron/engine/state/certificates/certificates.ts';
import { createTestCluster } from '../../../fixtures/test-cluster.ts';
import { AnyClient, type Json, type Way } from '../../../fixtures/etcd/any-call.ts';
import { ask, print } from '../ask.ts';
import { type RandomCall, randomAlarmCall, randomCall, randomLockCall, USERS } from '../random-calls.ts';
import { linearizable, Random, randomRequest } from '../../../fixtures/etcd/random-requests.ts';
import { hasEtcd, startEtcd } from '../../../fixtures/etcd/real-etcd.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';

const seed = Number(process.env['SEED'] ?? 20_240_501);
const requests = Number(process.env['SYNOD_DIFFERENTIAL_REQUESTS'] ?? 3000);
const UNUSED_LEASE = '99';
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

function connect(endpoint: EtcdEndpoint): GrpcChannel {
  const channel = new GrpcChannel(endpoint, { callMs: 5000, connectMs: 2000 });
  closing.push(() => channel.close());
  return channel;
}

/** Each request goes to etcd and to one of our nodes, drawn anew. */
async function expectEqualAnswers(ours: readonly GrpcChannel[], steps: number): Promise<void> {
  const real = await startEtcd();
  closing.push(() => real.stop());
  const theirs = connect({ endpoint: real.endpoint, tls: null });
  const random = new Random(seed);
  let revision = 1;
  for (let step = 0; step < steps; step++) {
    const drawn = randomRequest(random, revision);
    // Another node's own state may be older: only a lone node's serializable reads can be compared.
    const request = ours.length > 1 ? linearizable(drawn) : drawn;
    const [expected, actual] = await Promise.all([ask(theirs, request), ask(random.pick(ours), request)]);
    expect(actual, `seed ${seed}, step ${step}: ${print(request)}`).toEqual(expected);
    if (typeof expected === 'object') revision = Number(expected.header?.revision ?? revision);
  }
  expect(revision).toBeGreaterThan(steps / 5);
}

test.skipIf(!hasEtcd)(
  'a single state machine answers 3,000 random requests like etcd (skipped: no etcd where it is not installed)',
  async () => {
    const server = createClientServer(new SingleMachinePort(), null);
    closing.push(() => server.close(10));
    const endpoint = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
    await expectEqualAnswers([connect({ endpoint, tls: null })], 3000);
  },
  60_000,
);

test.skipIf(!hasEtcd)(
  'a three-node cluster answers 600 random requests like etcd (skipped: no etcd where it is not installed)',
  async () => {
    const cluster = await createTestCluster(3);
    closing.push(() => cluster.close());
    await cluster.begin();
    const operator = await issueCertificate(cluster.authority, operatorLeafRequest(), Date.now());
    const tls = { ca: cluster.authority.certificate, cert: operator.certificate, key: operator.key };
    const nodes = cluster.nodes.map(({ member }) =>
      connect({ endpoint: `https://${member.address}:${member.clientPort}`, tls }),
    );
    await expectEqualAnswers(nodes, 600);
  },
  60_000,
);

/** One server, with the tokens that it has given to the users. */
class Side {
  readonly #client: AnyClient;
  readonly #tokens = new Map<string, string>();

  constructor(endpoint: string) {
    this.#client = new AnyClient({ endpoint, tls: null });
    closing.push(() => this.#client.close());
  }

  /** Logs in first if the user has no token, and forgets a token that was refused, as client libraries do. */
  async ask({ path, request, by }: RandomCall, way: Way): Promise<Json> {
    if (USERS.includes(by) && !this.#tokens.has(by)) {
      const { token } = await this.#client.call('auth/authenticate', { name: by, password: by }, { way });
      if (typeof token === 'string') this.#tokens.set(by, token);
    }
    const { header, ...answer } = await this.#client.call(path, request, { way, token: this.#tokens.get(by) });
    // etcd answers a membership change before Raft counts it as applied, and silently drops another that arrives in between.
    // Any further log entry closes that gap.
    if (path === 'cluster/member/remove') await this.#client.call('lease/revoke', { ID: UNUSED_LEASE });
    if (answer['code'] === 16) this.#tokens.delete(by);
    // Root keeps no outdated token: etcd ignores it in some of root's calls.
    if (header && path === 'auth/disable') this.#tokens.clear();
    if (header && path === 'auth/user/changepw') this.#tokens.delete('root');
    // etcd answers a repeated campaign with the header from before its change.
    return path === 'election/campaign' ? answer : { ...answer, revision: (header as Json | undefined)?.['revision'] };
  }
}

test.skipIf(!hasEtcd).for([
  { about: 'users, roles and permissions', draw: randomCall, share: 0.8, reached: 'etcdserver: permission denied' },
  { about: 'alarms', draw: randomAlarmCall, share: 0.1, reached: 'etcdserver: mvcc: database space exceeded' },
  { about: 'locks and elections', draw: randomLockCall, share: 0.1, reached: 'election: not leader' },
])(
  'random calls on $about are answered like etcd, over gRPC and JSON (skipped: no etcd where it is not installed)',
  { timeout: 60 * requests },
  async ({ draw, share, reached }) => {
    const real = await startEtcd();
    const server = createClientServer(new SingleMachinePort(), null);
    closing.push(
      () => real.stop(),
      () => server.close(10),
    );
    const theirs = new Side(real.endpoint);
    const ours = new Side(`http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`);
    const random = new Random(seed);
    let refusals = 0;
    let leader: Json | undefined;
    for (let step = 0; step < share * requests; step++) {
      const call = draw(random, leader);
      const way = random.pick(['grpc', 'json'] as const);
      const [expected, actual] = await Promise.all([theirs.ask(call, way), ours.ask(call, way)]);
      expect(actual, `seed ${seed}, step ${step}, ${way}: ${JSON.stringify(call)}`).toEqual(expected);
      if (expected['message'] === reached) refusals++;
      leader = (expected['leader'] as Json | undefined) ?? leader;
    }
    expect(refusals).toBeGreaterThan((share * requests) / 50);
  },
);
