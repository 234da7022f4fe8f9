/** Every kind of write tells the node which call it belongs to, and the call says when its client has gone. */
import { expect, onTestFinished, test } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import type { Requester } from '../../../cluster-node/server/api/backend/backend.ts';
import type { KvOperation } from '../../../cluster-node/kv/command.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../fixtures/until.ts';

const key = btoa('key');
const leader = { name: key, key, rev: 2, lease: 1 };

/** A node whose proposals wait until `decide` is called. */
async function serve() {
  const node = new SingleMachinePort();
  for (const ID of [1n, 2n]) await node.propose({ kind: 'leaseGrant', request: { ID, TTL: 60n } });
  const server = createClientServer(node, null);
  onTestFinished(() => server.close(10));
  const port = await server.listen({ host: '127.0.0.1', port: 0 });
  const post = (path: string, body: object, signal: AbortSignal | null = null) =>
    fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });
  const propose = node.propose.bind(node);
  const decided = Promise.withResolvers<void>();
  /** Sends the request, leaves once it is proposed, and waits until the node knows that. */
  const giveUp = async (path: string, body: object) => {
    const proposed = Promise.withResolvers<Requester | undefined>();
    node.propose = (operation: KvOperation, timeoutMs?: number, by?: Requester) => {
      proposed.resolve(by);
      return by?.call?.departure
        ? new Promise(() => {})
        : decided.promise.then(() => propose(operation, timeoutMs, by));
    };
    const gone = new AbortController();
    post(path, body, gone.signal).catch(() => {});
    const call = (await proposed.promise)?.call;
    expect(call?.departure).toBeNull();
    gone.abort();
    return until('the departure', () => call?.departure);
  };
  return { node, port, post, giveUp, decide: decided.resolve };
}

test.for<[string, object]>([
  ['kv/put', { key }],
  ['kv/deleterange', { key }],
  ['kv/txn', { success: [{ request_put: { key } }] }],
  ['kv/compaction', { revision: 1 }],
  ['lease/grant', { TTL: 60 }],
  ['lease/revoke', { ID: 1 }],
  ['lock/lock', { name: key }],
  ['lock/lock', { name: key, lease: 1 }],
  ['lock/unlock', { key }],
  ['election/campaign', { name: key, lease: 1 }],
  ['election/proclaim', { leader }],
  ['election/resign', { leader }],
  ['auth/role/add', { name: 'app' }],
  ['maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' }],
])('the pending Paxos proposal for %s %j is told when its client disconnects', async ([path, body]) => {
  const { giveUp } = await serve();
  expect(await giveUp(path, body)).toMatch(/cancelled|timedOut/);
});

test("the HTTP/JSON gateway takes a write's deadline from the Grpc-Timeout header", async () => {
  const { node, port } = await serve();
  const propose = node.propose.bind(node);
  const timeouts: unknown[] = [];
  node.propose = (operation: KvOperation, timeoutMs?: number, by?: Requester) => {
    timeouts.push(timeoutMs);
    return propose(operation, timeoutMs, by);
  };
  for (const timeout of ['250m', '1H']) {
    const request = { method: 'POST', body: JSON.stringify({ key }), headers: { 'Grpc-Timeout': timeout } };
    await fetch(`http://127.0.0.1:${port}/v3/kv/put`, request);
  }
  expect(timeouts).toEqual([250, 7000]);
});

test("a lock waiter's key is deleted if it is written after the client has disconnected", async () => {
  const { node, post, giveUp, decide } = await serve();
  await post('lock/lock', { name: key, lease: 1 });
  const before = node.machine.revision;
  await giveUp('lock/lock', { name: key, lease: 2 });
  decide();
  await until('the put and the deletion', () => node.machine.revision === before + 2);
  expect(node.machine.keyCount).toBe(1);
});
