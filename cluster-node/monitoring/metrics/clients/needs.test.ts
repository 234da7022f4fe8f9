import { expect, it } from 'vitest';
import { clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { RECENT_CLIENT_MS } from '../../../shared/contract/clients/needs.ts';
import { ClientNeedsTracker, MAX_REMEMBERED_CLIENTS } from './needs.ts';

const clientOf = (user: string) => ({ address: '10.0.0.7', certificate: null, user });
function put(user: string, changed: Partial<Parameters<ClientNeedsTracker['served']>[0]> = {}) {
  const who = { key: clientKey(clientOf(user)), client: clientOf(user) };
  const figures = { receivedBytes: 9, txnOps: 0 };
  return { who, method: { name: 'KV/Put' }, prefix: 'app/', isWrite: true, hasToken: false, ...figures, ...changed };
}

it('a client is forgotten after an hour, unless it is still connected', () => {
  const held = { ...clientOf('watcher'), connections: 1, watches: 1, leases: 0, bufferedBytes: 0 };
  const tracker = new ClientNeedsTracker(0, () => [held]);
  for (const user of ['job', 'watcher']) tracker.served(put(user), 0);
  const usersAt = (atMs: number) => tracker.read(atMs).clients.map(({ client }) => client.user);
  expect([usersAt(RECENT_CLIENT_MS - 1), usersAt(RECENT_CLIENT_MS)]).toEqual([['job', 'watcher'], ['watcher']]);
});

it('the largest request of a busy client counts for at least an hour, and at most two', () => {
  const tracker = new ClientNeedsTracker(0, () => []);
  tracker.served(put('app', { receivedBytes: 500 }), RECENT_CLIENT_MS - 1);
  const peaks = [2 * RECENT_CLIENT_MS - 1, 2 * RECENT_CLIENT_MS].map((atMs) => {
    tracker.served(put('app'), atMs);
    return tracker.read(atMs).clients[0]?.requestBytes;
  });
  expect(peaks).toEqual([500, 9]);
});

it('too many prefixes count as any key, and too many clients mark the list as cut', () => {
  const tracker = new ClientNeedsTracker(0, () => []);
  for (let count = 0; count < 100; count++) tracker.served(put('app', { prefix: `${count}/` }), 0);
  for (let count = 0; count < MAX_REMEMBERED_CLIENTS; count++) tracker.served(put(`user-${count}`), 0);
  const { clients, isCut } = tracker.read(0);
  expect([clients.length, isCut, clients[0]?.uses.length, clients[0]?.uses.at(-1)?.prefix]).toEqual([
    MAX_REMEMBERED_CLIENTS,
    true,
    17,
    '',
  ]);
});

it('a client has logged in until it has called for an hour without a token', () => {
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

it('too many prefixes in one folder count as that folder', () => {
  const tracker = new ClientNeedsTracker(0, () => []);
  for (let count = 0; count < 100; count++) tracker.served(put('app', { prefix: `/registry/${count}/` }), 0);
  expect(
    tracker
      .read(0)
      .clients[0]?.uses.slice(15)
      .map(({ prefix }) => prefix),
  ).toEqual(['/registry/15/', '/registry/']);
});

it('a transaction that only reads counts as a range', () => {
  const tracker = new ClientNeedsTracker(0, () => []);
  for (const isWrite of [false, true]) tracker.served(put('app', { method: { name: 'KV/Txn' }, isWrite }), 0);
  expect(tracker.read(0).clients[0]?.uses.map(({ method }) => method)).toEqual(['KV/Range', 'KV/Txn']);
});
