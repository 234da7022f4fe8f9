/** How a client without a certificate is refused, compared on the wire with a real etcd. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { gatewayCalls } from '../../../cluster-node/server/api/transport/http/gateway-calls.ts';
import type { EtcdEndpoint } from '../../../electron/engine/hosts/etcd/open-session.ts';
import { AnyClient, base64, enableAuth, type Json, type Way } from '../../fixtures/etcd/any-call.ts';
import { buildGoClient, hasGoClient, startGoClient } from '../../fixtures/etcd/go-client.ts';
import { startPasswordSite } from '../../fixtures/etcd/password-site.ts';
import { hasEtcd, startEtcd } from '../../fixtures/etcd/real-etcd.ts';
import { firstWireAnswer } from '../../fixtures/etcd/wire-answer.ts';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 60_000 });

const CALLERS = ['no token', 'stale token', 'garbage token', 'no permission'] as const;
type Caller = (typeof CALLERS)[number];

/**
 * For these calls and callers, Synod gives the refusal that etcd gives to a put. docs/clients/users.md and clients.md
 * list the reasons. A client library logs in again after that refusal, but not after `Unknown`.
 */
const REFUSED_LIKE_A_PUT: Record<string, readonly Caller[]> = {
  // This etcd does not check the permission, or checks it last.
  'kv/compaction': ['no token', 'no permission'],
  'lease/grant': ['no token'],
  'lease/keepalive': CALLERS,
  'lease/leases': CALLERS,
  'maintenance/alarm': ['no token'],
  'maintenance/downgrade': CALLERS,
  'maintenance/transfer-leadership': CALLERS,
  // It gives the code `Unknown`, or no error at all.
  'maintenance/defragment': CALLERS,
  'maintenance/hash': CALLERS,
  'maintenance/hashkv': CALLERS,
  'maintenance/snapshot': CALLERS,
  'election/leader': CALLERS,
  'election/observe': CALLERS,
  ...Object.fromEntries(
    ['lock/lock', 'lock/unlock', 'election/campaign', 'election/proclaim', 'election/resign'].map((path) => [
      path,
      CALLERS.filter((caller) => caller !== 'no permission'),
    ]),
  ),
};

const key = base64('b/1');
const name = base64('b');

/** A valid request for what alice may not have. */
function requestOf(path: string): Json {
  if (path === 'watch') return { create_request: { key } };
  if (path === 'kv/txn') return { success: [{ request_put: { key } }] };
  if (path.endsWith('lease/grant')) return { TTL: '60' };
  if (path.includes('lease/')) return { ID: '7', keys: true };
  if (path.startsWith('kv/')) return { key, revision: '1' };
  if (path.startsWith('auth/')) return { name: 'root', user: 'root', role: 'root', password: 'x', key, perm: { key } };
  if (path.startsWith('cluster/')) return { ID: '1', peerURLs: ['http://127.0.0.1:1'] };
  if (path === 'maintenance/downgrade') return { version: '3.4' };
  if (path.startsWith('maintenance/')) return { targetID: '1' };
  return { name, key, lease: '7', leader: { name, key, rev: '2', lease: '7' } };
}

async function prepare(target: EtcdEndpoint) {
  const client = new AnyClient(target);
  const asRoot = { token: await client.login('root', 'secret of root') };
  await client.must('lease/grant', { ID: '7', TTL: '3600' }, asRoot);
  await client.must('kv/put', { key, lease: '7' }, asRoot);
  const endTokens = () => client.must('auth/user/changepw', { name: 'alice', password: 'secret of alice' }, asRoot);
  const stale = await client.login('alice', 'secret of alice');
  await endTokens();
  const tokens: Record<Caller, string | undefined> = {
    'no token': undefined,
    'stale token': stale,
    'garbage token': 'garbage',
    'no permission': await client.login('alice', 'secret of alice'),
  };
  /** The content of a success is compared only for a watch, because it may be a refusal. */
  const ask = async (path: string, caller: Caller, way: Way) => {
    const { result, ...rest } = await firstWireAnswer(target, {
      path,
      request: requestOf(path),
      way,
      token: tokens[caller],
    });
    if (result === undefined) return rest;
    const { header, ...content } = result as Json;
    return { ...rest, result: path === 'watch' ? { ...content, hasHeader: header !== undefined } : 'served' };
  };
  return { target, client, ask, endTokens };
}

describe.skipIf(!hasEtcd)('compared with etcd (skipped where it is not installed)', () => {
  const closing = new AsyncDisposableStack();
  let theirs: Awaited<ReturnType<typeof prepare>>;
  let ours: typeof theirs;

  beforeAll(async () => {
    const etcd = closing.adopt(await startEtcd(), (one) => one.stop());
    const site = closing.adopt(await startPasswordSite(), ({ server }) => server.close(0));
    const target = { endpoint: etcd.endpoint, tls: null };
    await enableAuth(closing.adopt(new AnyClient(target), (one) => one.close()));
    theirs = closing.adopt(await prepare(target), ({ client }) => client.close());
    ours = closing.adopt(await prepare(site.target), ({ client }) => client.close());
  });
  afterAll(() => closing.disposeAsync());

  describe.each(['grpc', 'json'] as const)('over %s', (way) => {
    test.for(CALLERS)("every call with %s gets etcd's response, apart from the listed exceptions", async (caller) => {
      const paths = [...gatewayCalls.keys()].filter((path) => path.startsWith('/v3/')).map((path) => path.slice(4));
      const ofPut = await theirs.ask('kv/put', caller, way);
      expect(ofPut).toHaveProperty('code');
      for (const path of paths) {
        const [expected, actual] = [await theirs.ask(path, caller, way), await ours.ask(path, caller, way)];
        const isListed = REFUSED_LIKE_A_PUT[path.replace('kv/lease', 'lease')]?.includes(caller);
        // The gateway has begun its response when it learns that a user may not observe.
        const hasBegun = path === 'election/observe' && way === 'json' && caller === 'no permission';
        expect.soft(actual, path).toEqual(isListed ? { ...ofPut, ...(hasBegun && { status: 200 }) } : expected);
        expect.soft(isListed ? expected : null, `${path} need not be listed`).not.toEqual(ofPut);
      }
    });
  });

  test('a watch stream with a stale auth token stays open, and refuses each of its watchers', async () => {
    const refusalsOf = async ({ client }: typeof ours) => {
      const answers = client.answers('watch', Array(200).fill(requestOf('watch')), { token: 'stale' });
      const reasons = [];
      for await (const answer of answers) if (reasons.push(answer['cancel_reason']) === 200) break;
      return reasons;
    };
    expect(await refusalsOf(ours)).toEqual(await refusalsOf(theirs));
  });

  test('1,000 watch streams that resume with a stale auth token each get their refusal as a message inside the stream', async () => {
    const resume = ({ client }: typeof ours) => client.call('watch', requestOf('watch'), { token: 'stale' });
    const { cancel_reason: reason } = await resume(theirs);
    const answers = await Promise.all(Array.from({ length: 1000 }, () => resume(ours)));
    expect(new Set(answers.map((answer) => answer['cancel_reason']))).toEqual(new Set([String(reason)]));
  });

  test.skipIf(!hasGoClient)("etcd's Go client sees the same refusals, and recovers in the same way", async () => {
    const program = await buildGoClient();
    const storyOf = async ({ target, endTokens }: typeof ours) => {
      using client = startGoClient(program, target);
      const seen = [];
      for (const command of ['connect alice wrong', 'connect nobody wrong', 'connect ', 'watch a/1', 'put a/1 x'])
        seen.push(await client.run(command));
      for (const command of ['connect alice secret of alice', 'watch b/1', 'put b/1 x'])
        seen.push(await client.run(command));
      await endTokens();
      for (const command of ['watch a/2', 'put a/1 x', 'watch a/2']) seen.push(await client.run(command));
      return seen;
    };
    const expected = await storyOf(theirs);
    expect(expected.join()).toMatch(/authentication failed.*user name is empty.*permission denied/);
    expect(await storyOf(ours)).toEqual(expected);
  });
});
