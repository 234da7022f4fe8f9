/** Permissions on every transport, and the lifetime of tokens. differential.test.ts compares the rest with etcd. */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type ClientServer, createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { gatewayCalls } from '../../../../cluster-node/server/api/transport/http/gateway-calls.ts';
import { AuthTokens } from '../../../../cluster-node/server/api/identity/tokens.ts';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import { HashResponse } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  type InspectionCallName,
  inspectionMethodPath,
  inspectionCalls,
} from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import {
  revokeClientLeasesCall,
  revokeIfUnchangedCall,
  writeIfUnchangedCall,
} from '../../../../cluster-node/shared/contract/clients/console-writes.ts';
import { adminStateDataOf, etcdAuthOf } from '../../../../cluster-node/kv/admin/etcd-auth.ts';
import { encodeCommand } from '../../../../cluster-node/kv/command.ts';
import { KeyValueMachine } from '../../../../cluster-node/kv/machine.ts';
import { toDisplayValue } from '../../../../cluster-node/server/admin/shown-value.ts';
import { EtcdClient } from '../../../../electron/engine/hosts/etcd/client.ts';
import { GrpcChannel } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import { AnyClient, base64, enableAuth, type Json } from '../../../fixtures/etcd/any-call.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';

vi.setConfig({ testTimeout: 60_000 });

const denied = { code: 7, message: 'etcdserver: permission denied' };
const invalid = { code: 16, message: 'etcdserver: invalid auth token' };
const own = { key: base64('a/1') };
const foreign = { key: base64('b/1') };

let port: SingleMachinePort;
let server: ClientServer;
let endpoint: string;
let client: AnyClient;

beforeEach(async () => {
  port = new SingleMachinePort();
  server = createClientServer(port, null);
  endpoint = `http://127.0.0.1:${await server.listen({ host: '127.0.0.1', port: 0 })}`;
  client = new AnyClient({ endpoint, tls: null });
});
afterEach(() => {
  client.close();
  return server.close(10);
});

const login = async (name: string) => ({ token: await client.login(name, `secret of ${name}`) });
const bytesOf = (machine: KeyValueMachine) =>
  Buffer.concat(Array.from(machine.snapshot().chunks(), (chunk) => Buffer.from(chunk)));

test("only the owner of a node's unix socket can open it, and needs no etcd user there", async () => {
  const path = join(mkdtempSync(join(tmpdir(), 'sy-')), 'api.sock');
  await server.listenLocally(path);
  const local = new EtcdClient({
    endpoint,
    tls: null,
    tunnel: {
      name: path,
      afterMs: 0,
      open: async () => ({ stream: connect(path), needsTls: false }),
      onlyRoute: () => 'tunnel',
      onRoute: () => undefined,
    },
  });
  onTestFinished(() => {
    local.close();
    rmSync(join(path, '..'), { recursive: true });
  });
  await enableAuth(client);
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(JSON.stringify(await client.call('kv/put', foreign))).toContain('user name is empty');
  await local.put('b/1', 'by root');
});

test("only the etcd user root may call Synod's own inspection methods, such as who changed a key", async () => {
  port.recordChanges = true;
  await client.must('kv/put', foreign);
  await enableAuth(client);
  const session = connectHttp2(endpoint);
  onTestFinished(() => session.destroy());
  const filter = { prefix: '', fromUnixMs: null, toUnixMs: null, by: '', onlyDeletions: false };
  const request = Buffer.from(JSON.stringify({ ...filter, serializable: true, upTo: null, limit: 5 }));
  const ask = async (path: string, user: string | null) => {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const call = session.request({ ...headers, ...(user !== null && (await login(user))) });
    const said: unknown[] = [];
    for (const event of ['response', 'trailers'])
      call.on(event, (fields: Record<string, string>) => said.push(decodeURIComponent(fields['grpc-message'] ?? '')));
    call.end(Buffer.concat([Buffer.of(0, 0, 0, 0, request.length), request]));
    return (await textOf(call)) + said.join('');
  };
  expect(await ask(inspectionMethodPath('Changes'), 'root')).toContain('b/1');
  const reads = (Object.keys(inspectionCalls) as InspectionCallName[]).map(inspectionMethodPath);
  for (const path of [...reads, writeIfUnchangedCall.path, revokeClientLeasesCall.path, revokeIfUnchangedCall.path]) {
    expect(await ask(path, 'alice')).toBe(denied.message);
    expect(await ask(path, null)).toBe('etcdserver: user name is empty');
  }
});

describe.each(['grpc', 'json'] as const)('with authentication, over %s', (way) => {
  /** The calls that are not refused with this text, when each asks for what belongs to somebody else. */
  async function notRefused(text: string, token?: string): Promise<string[]> {
    const paths = [...gatewayCalls.keys()].filter((path) => path.startsWith('/v3/')).map((path) => path.slice(4));
    const request = {
      ...foreign,
      name: base64('b'),
      ID: '5',
      keys: true,
      action: 1,
      alarm: 1,
      perm: foreign,
      leader: foreign,
      compare: [foreign],
      create_request: foreign,
    };
    const open: string[] = [];
    for (const path of paths)
      if (!JSON.stringify(await client.call(path, request, { way, token })).includes(text)) open.push(path);
    return open.sort();
  }

  test('every call is refused without a user, with a wrong token and without permission', async () => {
    await client.must('lease/grant', { ID: '5', TTL: '600' });
    await client.must('kv/put', { ...foreign, lease: '5' });
    await enableAuth(client);
    const { token } = await login('alice');
    const { appliedUpTo } = port.machine;
    const open = ['auth/authenticate', 'cluster/member/list', 'maintenance/status'];
    expect(await notRefused('user name is empty')).toEqual(open);
    expect(await notRefused(invalid.message, token.replace('YWxpY2U', 'cm9vdA'))).toEqual(open);
    expect(port.machine.appliedUpTo).toBe(appliedUpTo);
    expect(await notRefused(denied.message, token)).toEqual([...open, 'lease/grant'].sort());
    expect(port.machine.revision).toBe(2);
  });

  test('a user can lock, campaign and renew leases within their own keys, and root can take a snapshot', async () => {
    await enableAuth(client);
    const alice = { ...(await login('alice')), way };
    await client.must('lease/grant', { ID: '6', TTL: '600' }, alice);
    const { key } = await client.must('lock/lock', { name: base64('a/lock'), lease: '6' }, alice);
    expect(await client.call('lease/keepalive', { ID: '6' }, alice)).toHaveProperty('TTL');
    await client.must('lock/unlock', { key }, alice);
    const election = { name: base64('a/boss'), value: base64('me') };
    await client.must('election/campaign', election, alice);
    expect(await client.call('election/observe', election, alice)).toMatchObject({ kv: { value: election.value } });
    expect(await client.call('maintenance/snapshot', {}, { ...(await login('root')), way })).toHaveProperty('blob');
  });

  test('a watch survives a password change, but not a revoked role or enabling authentication', async () => {
    const early = client.answers('watch', { create_request: own }, { way });
    await early.next();
    await enableAuth(client);
    const root = await login('root');
    const watch = client.answers('watch', { create_request: own }, { ...(await login('alice')), way });
    await watch.next();
    await client.must('auth/user/changepw', { name: 'alice', password: 'new' }, root);
    await client.must('kv/put', own, root);
    expect((await early.next()).value).toMatchObject({ canceled: true });
    expect((await watch.next()).value).toMatchObject({ events: [{ kv: own }] });
    await client.must('auth/user/revoke', { name: 'alice', role: 'alice' }, root);
    await client.must('kv/put', own, root);
    expect((await watch.next()).value).toMatchObject({
      cancel_reason: `rpc error: code = PermissionDenied desc = ${denied.message}`,
    });
    await Promise.all([early.return(), watch.return()]);
  });
});

test('nested transactions, previous values and leases in transactions need their permissions, too', async () => {
  await client.must('lease/grant', { ID: '5', TTL: '600' });
  await client.must('kv/put', { key: base64('c'), lease: '5' });
  await enableAuth(client);
  await client.must('auth/role/grant', { name: 'alice', perm: { ...foreign, permType: 'WRITE' } }, await login('root'));
  const alice = await login('alice');
  const transact = (op: Json) => client.call('kv/txn', { success: [op] }, alice);
  expect(await transact({ request_put: foreign })).toMatchObject({ succeeded: true });
  expect(await transact({ request_put: { ...foreign, prev_kv: true } })).toEqual(denied);
  expect(await transact({ request_put: { ...own, lease: '5' } })).toEqual(denied);
  expect(await transact({ request_txn: { failure: [{ request_range: foreign }] } })).toEqual(denied);
  expect(await client.call('watch', { create_request: { ...own, range_end: base64('\0') } }, alice)).toMatchObject({
    canceled: true,
  });
});

test.each(['kv/range', 'watch'])('%s waits for a lagging node to catch up with its token', async (path) => {
  await enableAuth(client);
  const behind = await KeyValueMachine.restore([bytesOf(port.machine)]);
  const alice = await login('alice');
  const level = port.machine;
  port.machine = behind;
  port.readBarrier = () => new Promise(setImmediate).then(() => void (port.machine = level));
  expect(await client.must(path, { ...own, serializable: true, create_request: own }, alice)).not.toHaveProperty(
    'canceled',
  );
});

test('an auth token is valid for a day on every node, and longer on a node where it stays in use', async () => {
  await enableAuth(client);
  let nowUnixMs = 0;
  const [here, there] = [new AuthTokens(port, () => nowUnixMs), new AuthTokens(port, () => nowUnixMs)];
  const token = await here.issue('alice', port.machine.admin.auth.users.get('alice')?.passwordHash ?? '');
  nowUnixMs = 24 * 3_600_000;
  expect(there.read(token)?.user).toBe('alice');
  nowUnixMs += 299_000;
  expect([here.read(token), there.read(token)?.user]).toEqual([null, 'alice']);
  nowUnixMs += 301_000;
  expect(there.read(token)).toBeNull();
});

test('users, tokens and alarms survive a restore from a snapshot', async () => {
  const format = () => bytesOf(port.machine).readUInt32LE(5);
  await client.must('auth/role/add', { name: 'é'.repeat(100_000) });
  await client.must('maintenance/alarm', { action: 'ACTIVATE', alarm: 'CORRUPT' });
  await enableAuth(client);
  const alice = await login('alice');
  const bytes = bytesOf(port.machine);
  port.machine = await KeyValueMachine.restore([bytes]);
  expect([format(), bytesOf(port.machine).equals(bytes)]).toEqual([2, true]);
  expect(await client.call('kv/put', foreign, alice)).toEqual(denied);
  expect(await client.call('kv/put', own, alice)).toEqual({ code: 15, message: 'etcdserver: corrupt cluster' });
  const content = port.machine.admin.content();
  expect(adminStateDataOf(etcdAuthOf(content))?.auth).toEqual({ ...content?.auth, signers: [] });
});

test('a reserved or oversized etcd user name, or an invalid password hash, is refused with the cause', async () => {
  const add = async (user: Json) => (await client.call('auth/user/add', { name: 'bob', ...user }))['message'];
  expect(await add({ name: CONSOLE_USER })).toContain('already exists');
  expect(await add({ name: 'n'.repeat(1025) })).toContain('longer than 1024 bytes');
  expect(await add({ password: 'é'.repeat(37) })).toContain('exceeds 72 bytes');
  expect(await add({ hashedPassword: base64('plain') })).toContain('not a bcrypt hash');
  await add({ hashedPassword: base64(await port.passwords.hash('secret of bob')) });
  for (let at = 0; at < 8; at++) await client.must('auth/role/add', { name: String(at).repeat(2 ** 20) });
  expect(await add({ name: 'carol' })).toContain('more than 8 MiB');
  await client.must('auth/role/delete', { role: '0'.repeat(2 ** 20) });
  await enableAuth(client);
  await login('bob');
});

test('inspecting a Paxos log slot shows its entry without password hashes', () => {
  const envelope = { request: { origin: 1, boot: 1, sequence: 1 }, acknowledgedBelow: 1, user: 'root' };
  const value = encodeCommand(envelope, {
    kind: 'admin',
    request: { verb: 'user add', user: 'bob', passwordHash: '$2b$10$' },
  });
  expect(toDisplayValue(value)).toMatchObject({ operations: [{ operation: { name: 'user add "bob"' } }] });
  expect(JSON.stringify(toDisplayValue(value))).not.toContain('$2b');
});

test('the JSON gateway returns 401 and 403, echoes no password, and accepts batches under /v3beta', async () => {
  await enableAuth(client);
  const { token } = await login('alice');
  const post = (path: string, body: string, authorization = `Bearer ${token}`) =>
    fetch(endpoint + path, { method: 'POST', body, headers: { authorization } });
  expect((await post('/v3/kv/put', JSON.stringify(foreign))).status).toBe(403);
  expect((await post('/v3/kv/put', JSON.stringify(own), 'wrong')).status).toBe(401);
  expect(await (await post('/v3/auth/authenticate', '{"password": hunter2}')).text()).not.toContain('hunter2');
  const renewals = await (
    await post('/v3beta/lease/keepalive', '{"ID": 1, "x": "\\"}"}\n{"ID": 9007199254740993}')
  ).text();
  expect(renewals.match(/(?<="ID":")\d+/g)).toEqual(['1', '9007199254740993']);
});

test('a JSON gateway watch stream ends when its last watcher is cancelled', async () => {
  const creation = (range: Json) => JSON.stringify({ create_request: range });
  const watch = (body: string) => fetch(`${endpoint}/v3/watch`, { method: 'POST', body });
  const linesOf = async (response: Response) => (await response.text()).trim().split('\n');
  const early = await watch(creation(own) + creation(foreign));
  await enableAuth(client);
  const root = await login('root');
  await client.must('kv/put', own, root);
  await client.must('kv/put', foreign, root);
  const [created, cancelled] = [expect.stringContaining('"created":true'), expect.stringContaining('"canceled":true')];
  expect(await linesOf(early)).toEqual([created, created, cancelled, cancelled]);
  expect(await linesOf(await watch(creation(own)))).toEqual([cancelled]);
});

test('a lease renewal without a valid token is refused, with status 200 only for older Patroni', async () => {
  const { ID } = await client.must('lease/grant', { TTL: 60 });
  const foreignLease = await client.must('lease/grant', { TTL: 60 });
  await client.must('kv/put', { ...foreign, lease: foreignLease.ID });
  await enableAuth(client);
  const post = async (path: string, body: Json, headers: Record<string, string>) => {
    const response = await fetch(`${endpoint}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), headers });
    return [response.status, await response.json()];
  };
  const patroni = { 'user-agent': 'Patroni/3.0.2 Python/3.11.2 Linux' };
  const stale = { authorization: 'stale.1' };
  const alice = { authorization: (await login('alice')).token };
  const refusal = { ...invalid, error: invalid.message };
  expect(await post('lease/keepalive', { ID }, { ...patroni, ...stale })).toEqual([200, refusal]);
  expect(await post('lease/keepalive', { ID }, patroni)).toMatchObject([200, { code: 3 }]);
  expect(await post('lease/keepalive', { ID }, stale)).toEqual([401, refusal]);
  const statusesOf = (versions: string[]) =>
    Promise.all(
      versions.map(async (version) => {
        const agent = { 'user-agent': `Patroni/${version} Python/3.13.5 Linux` };
        return (await post('lease/keepalive', { ID }, { ...agent, ...stale }))[0];
      }),
    );
  expect(new Set(await statusesOf(['2.1.7', '3.2.2', '3.3.8', '4.0.7', '4.1.0']))).toEqual(new Set([200]));
  expect(new Set(await statusesOf(['3.3.9', '3.3.10', '4.0.8', '4.0.12', '4.1.1', '5.0.0']))).toEqual(new Set([401]));
  expect(await post('kv/put', own, { ...patroni, ...stale })).toEqual([401, refusal]);
  expect(await post('lease/keepalive', { ID: foreignLease.ID }, { ...patroni, ...alice })).toMatchObject([403, denied]);
  expect(await post('lease/keepalive', { ID }, { ...patroni, ...alice })).toMatchObject([
    200,
    { result: { TTL: '60' } },
  ]);
});

test("etcd's Hash call covers keys and roles and needs root, Status names an activated alarm, and Downgrade is rejected with an error", async () => {
  const channel = new GrpcChannel({ endpoint, tls: null }, { callMs: 30_000, connectMs: 30_000 });
  onTestFinished(() => channel.close());
  const hash = async () =>
    HashResponse.decode(await channel.unary('/etcdserverpb.Maintenance/Hash', Buffer.alloc(0))).hash;
  const hashes = new Set([await hash(), await hash()]);
  for (const path of ['kv/put', 'auth/role/add']) hashes.add(await client.must(path, { ...own, name: 'r' }).then(hash));
  expect(hashes.size).toBe(3);
  await client.must('maintenance/alarm', { action: 'ACTIVATE', memberID: '7', alarm: 'NOSPACE' });
  expect(await client.call('maintenance/status')).toMatchObject({ errors: ['memberID:7 alarm:NOSPACE '] });
  expect(await client.call('maintenance/downgrade', { version: '3.4' })).toEqual({
    code: 3,
    message: 'etcdserver: invalid downgrade target version',
  });
  await enableAuth(client);
  await expect(hash()).rejects.toThrow('user name is empty');
});

test('a lagging node that has not seen authentication enabled refuses anonymous writes and compactions', async () => {
  await enableAuth(client);
  const level = port.machine;
  const propose = port.propose.bind(port);
  port.readBarrier = () => Promise.resolve(void (port.machine = level));
  port.propose = (...asked) => port.readBarrier().then(() => propose(...asked));
  for (const path of ['kv/put', 'kv/compaction']) {
    port.machine = new KeyValueMachine();
    expect(await client.call(path, { ...own, revision: '1' })).toEqual({
      code: 3,
      message: 'etcdserver: user name is empty',
    });
  }
});
