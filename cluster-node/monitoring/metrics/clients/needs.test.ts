import { expect, it } from 'vitest';
import { clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { RECENT_CLIENT_MS } from '../../../shared/contract/clients/needs.ts';
import { TxnRequest } from '../../../shared/contract/etcd/rpc.ts';
import type { KeyedRequest } from './counted-call.ts';
import { ClientNeedsTracker, MAX_REMEMBERED_CLIENTS } from './needs.ts';

const at = (key: string, end = '') => ({ key: Buffer.from(key), rangeEnd: Buffer.from(end) });
const clientOf = (user: string) => ({ address: '10.0.0.7', certificate: null, user });
function put(user: string, changed: Partial<Parameters<ClientNeedsTracker['served']>[0]> = {}) {
  const who = { key: clientKey(clientOf(user)), client: clientOf(user) };
  const figures = { receivedBytes: 9, txnOps: 0 };
  return { who, method: { name: 'KV/Put' }, keys: at('app/a'), isWrite: true, hasToken: false, ...figures, ...changed };
}

it('a node drops a client from its list of recent clients after an hour, unless the client is still connected', () => {
  const held = { ...clientOf('watcher'), connections: 1, watches: 1, leases: 0, bufferedBytes: 0 };
  const tracker = new ClientNeedsTracker(0, () => [held]);
  for (const user of ['job', 'watcher']) tracker.served(put(user), 0);
  const usersAt = (atMs: number) => tracker.read(atMs).clients.map(({ client }) => client.user);
  expect([usersAt(RECENT_CLIENT_MS - 1), usersAt(RECENT_CLIENT_MS)]).toEqual([['job', 'watcher'], ['watcher']]);
});

it("a node remembers the size of a busy client's largest request for at least an hour, and at most two", () => {
  const tracker = new ClientNeedsTracker(0, () => []);
  tracker.served(put('app', { receivedBytes: 500 }), RECENT_CLIENT_MS - 1);
  const peaks = [2 * RECENT_CLIENT_MS - 1, 2 * RECENT_CLIENT_MS].map((atMs) => {
    tracker.served(put('app'), atMs);
    return tracker.read(atMs).clients[0]?.requestBytes;
  });
  expect(peaks).toEqual([500, 9]);
});

it("a node's list of recent clients records one with too many key prefixes as using any key, and is truncated if there are too many clients", () => {
  const tracker = new ClientNeedsTracker(0, () => []);
  for (let count = 0; count < 100; count++) tracker.served(put('app', { keys: at(`${count}/a`) }), 0);
  for (let count = 0; count < MAX_REMEMBERED_CLIENTS; count++) tracker.served(put(`user-${count}`), 0);
  const { clients, isCut } = tracker.read(0);
  expect([clients.length, isCut, clients[0]?.uses.length, clients[0]?.uses.at(-1)?.prefix]).toEqual([
    MAX_REMEMBERED_CLIENTS,
    true,
    1,
    '',
  ]);
});

it("a node's list of recent clients shows a client as logged in until it has called for an hour without an auth token", () => {
  const holdings = ['watcher', 'moved'].map((user) => ({
    ...clientOf(user),
    connections: 1,
    watches: 1,
    leases: 0,
    bufferedBytes: 0,
  }));
  const tracker = new ClientNeedsTracker(0, () => holdings);
  for (const user of ['watcher', 'moved']) tracker.served(put(user, { hasToken: true }), 0);
  const loginsAt = (atMs: number) => {
    for (const user of ['moved', 'never']) tracker.served(put(user), atMs);
    return tracker.read(atMs).clients.flatMap(({ client, hasLoggedIn }) => (hasLoggedIn ? client.user : []));
  };
  expect([loginsAt(RECENT_CLIENT_MS - 1), loginsAt(RECENT_CLIENT_MS)]).toEqual([['watcher', 'moved'], ['watcher']]);
});

function usesOf(method: string, ...requests: KeyedRequest[]) {
  const tracker = new ClientNeedsTracker(0, () => []);
  for (const keys of requests) tracker.served(put('app', { method: { name: method }, keys }), 0);
  return tracker.read(0).clients[0]?.uses.map((use) => `${use.method} ${use.prefix}`);
}

it('a node records a client that uses too many sibling key prefixes under their parent prefix, and keeps its other prefixes', () => {
  const many = Array.from({ length: 100 }, (_, count) => at(`/registry/pods/${count}/a`));
  expect(usesOf('KV/Put', at('jobs/a/b/1'), ...many)).toEqual(['KV/Put jobs/a/b/', 'KV/Put /registry/pods/']);
});

it.each([
  ['a/b/c/key', '', 'a/b/c/'],
  ['a/b/', 'a/b0', 'a/b/'],
  ['a/b', 'a/c', 'a/'],
  ['a/b/1', 'a/b/9', 'a/b/'],
  ['a/b/', 'a/d/', 'a/'],
  ['a/b/', 'a/b0x', 'a/'],
  ['a/b/', '\0', ''],
  ['key', '', ''],
])('a read from %j to %j is recorded as a use of the enclosing key prefix %j', (key, end, folder) => {
  expect(usesOf('KV/Range', at(key, end))).toEqual([`KV/Range ${folder}`]);
});

it('the record of which keys a client uses includes every key of both transaction branches, and treats asking for a previous value as a read', () => {
  const inner = { success: [{ request: { $case: 'requestDeleteRange', value: at('queue/1') } } as const] };
  const txn = TxnRequest.fromPartial({
    compare: [at('guard/1')],
    success: [{ request: { $case: 'requestPut', value: { key: Buffer.from('jobs/1'), prevKv: true } } }],
    failure: [{ request: { $case: 'requestTxn', value: inner } }],
  });
  expect(usesOf('KV/Txn', txn)).toEqual(['KV/Range guard/', 'KV/Range jobs/', 'KV/Put jobs/', 'KV/DeleteRange queue/']);
});

it('a node counts as in use while a client watches, but not because of an idle connection or a watch by the admin console', () => {
  const idle = { ...clientOf('app'), connections: 1, watches: 0, leases: 0, bufferedBytes: 0 };
  const holdings = [idle, { ...idle, certificate: CONSOLE_USER, watches: 1 }];
  const tracker = new ClientNeedsTracker(0, () => holdings);
  expect(tracker.usedMsAgo(1000)).toBeNull();
  tracker.served(put('app'), 1000);
  expect(tracker.usedMsAgo(5000)).toBe(4000);
  idle.watches = 1;
  expect(tracker.usedMsAgo(5000)).toBe(0);
});
