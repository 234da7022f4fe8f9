/**
 * The Lock and Election services over the gateway, and together with etcdctl, which locks with the same keys itself.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import type { KvOperation } from '../../../../cluster-node/kv/command.ts';
import { createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { LockQueue } from '../../../../cluster-node/server/api/services/lock/lock-queue.ts';
import { encodeAuthor } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { PutRequest } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { AnyClient } from '../../../fixtures/etcd/any-call.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../../fixtures/until.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const nobody = { isPatient: true, user: () => undefined, author: () => '' };
const base64 = (text: string) => Buffer.from(text).toString('base64');

async function serve(bounds = defaultClientServerLimits): Promise<{ port: number; node: SingleMachinePort }> {
  const node = new SingleMachinePort();
  const server = createClientServer(node, null, bounds);
  closing.push(() => server.close(10));
  return { port: await server.listen({ host: '127.0.0.1', port: 0 }), node };
}

async function ask<T>(port: number, path: string, body: object, signal?: AbortSignal): Promise<T> {
  const response = await fetch(`http://127.0.0.1:${port}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    ...(signal && { signal }),
  });
  return (await response.json()) as T;
}

it("the client statistics count an abandoned wait for a lock, and the revocation of another client's lease, as conflicts", async () => {
  const { port, node } = await serve();
  const conflicts = () => node.meter.traffic(0).conflicts;
  const grantor = encodeAuthor({ address: '10.0.0.7', certificate: 'batch', user: null });
  await node.propose({ kind: 'leaseGrant', request: { ID: 1n, TTL: 60n }, grantor });
  await ask(port, 'lease/grant', { ID: 2, TTL: 60 });
  await ask(port, 'lock/lock', { name: base64('jobs'), lease: 1 });
  const gone = new AbortController();
  const waiter = ask(port, 'lock/lock', { name: base64('jobs'), lease: 2 }, gone.signal).catch(() => null);
  await until('the waiter', () => Promise.resolve(node.machine.keyCount === 2));
  gone.abort();
  await waiter;
  await until('the conflict', () => Promise.resolve(conflicts() !== undefined));
  for (const ID of [1, 2]) await ask(port, 'lease/revoke', { ID });
  await ask(port, 'lease/keepalive', { ID: 1 });
  expect(conflicts()).toMatchObject([
    { kind: 'heldLock', certificate: 'batch', count: 1 },
    { kind: 'revokedLease', address: '127.0.0.1', count: 1 },
    { kind: 'lostLease', count: 1 },
  ]);
});

it('a lock is granted in order, and skips a waiter that has disconnected', async () => {
  const { port, node } = await serve();
  const got: string[] = [];
  const take = async (who: string, signal?: AbortSignal) => {
    const { key } = await ask<{ key: string }>(port, 'lock/lock', { name: base64('jobs') }, signal);
    got.push(who);
    return key;
  };
  const first = await take('first');
  const gone = new AbortController();
  const waiting = (count: number) => until(`${count} keys`, () => Promise.resolve(node.machine.keyCount === count));
  const second = take('second', gone.signal).catch(() => 'gone');
  await waiting(2);
  const third = take('third');
  await waiting(3);
  gone.abort();
  expect(await second).toBe('gone');
  await waiting(2);
  expect(got).toEqual(['first']);
  await ask(port, 'lock/unlock', { key: first });
  await third;
  expect(got).toEqual(['first', 'third']);
});

it('a lock is not granted to a waiter whose lease has already been revoked on other nodes', async () => {
  const { port, node } = await serve();
  const name = base64('jobs');
  const { key } = await ask<{ key: string }>(port, 'lock/lock', { name });
  await ask(port, 'lease/grant', { ID: 7, TTL: 60 });
  const waiter = ask(port, 'lock/lock', { name, lease: 7 });
  await until('the waiter', () => Promise.resolve(node.machine.keyCount === 2));
  node.readBarrier = async () => void (await node.propose({ kind: 'leaseRevoke', request: { ID: 7n } }));
  await ask(port, 'lock/unlock', { key });
  expect(await waiter).toMatchObject({ message: 'mutex: session is expired' });
});

it('an election campaign whose value exceeds the request size limit is refused', async () => {
  const queue = new LockQueue(new SingleMachinePort(), nobody, { maxRequestBytes: 1000 });
  const campaign = { name: Buffer.from('leader'), lease: 0n, value: Buffer.alloc(1001) };
  await expect(queue.enter(campaign, new AbortController().signal)).rejects.toThrow('request is too large');
});

it("a cancelled Lock call with its own lease leaves no key in the lock's queue of waiters", async () => {
  const node = new SingleMachinePort();
  const queue = new LockQueue(node, nobody);
  const name = Buffer.from('jobs');
  await node.propose({ kind: 'leaseGrant', request: { ID: 2n, TTL: 60n } });
  await queue.enter({ name, lease: 0n }, new AbortController().signal);
  await expect(queue.enter({ name, lease: 2n }, AbortSignal.abort())).rejects.toThrow('aborted');
  expect(node.machine.keyCount).toBe(1);
});

it.for(['entering', 'giving up'])(
  'a retried lock call keeps its lock when the first call is delayed in %s',
  async (step) => {
    const node = new SingleMachinePort();
    const enter = (port: SingleMachinePort, lease: bigint, signal = new AbortController().signal) =>
      new LockQueue(port, nobody).enter({ name: Buffer.from('jobs'), lease }, signal);
    for (const ID of [1n, 2n]) await node.propose({ kind: 'leaseGrant', request: { ID, TTL: 60n } });
    const holder = await enter(node, 1n);
    const healed = Promise.withResolvers<void>();
    let inTime = step === 'entering' ? 0 : 1;
    const cutOff: SingleMachinePort = Object.assign(Object.create(node), {
      propose: (operation: KvOperation) =>
        inTime-- > 0 ? node.propose(operation) : healed.promise.then(() => node.propose(operation)),
    });
    const gone = new AbortController();
    const first = enter(cutOff, 2n, gone.signal).catch(() => 'gone');
    await nextTurn();
    gone.abort();
    await new LockQueue(node, nobody).leave(holder);
    await enter(node, 2n);
    healed.resolve();
    expect(await first).toBe('gone');
    expect(node.machine.keyCount).toBe(1);
  },
);

it('the first candidate is elected, and observers see each proclamation and the next leader', async () => {
  const { port, node } = await serve();
  const name = base64('leader');
  expect(await ask(port, 'election/leader', { name })).toMatchObject({ message: 'election: no leader' });
  expect({ reads: node.barriers, writes: node.machine.appliedUpTo }).toEqual({ reads: 1, writes: 0 });
  const { leader } = await ask<{ leader: object }>(port, 'election/campaign', { name, value: base64('a') });
  const stop = new AbortController();
  const observing = await fetch(`http://127.0.0.1:${port}/v3/election/observe`, {
    method: 'POST',
    body: JSON.stringify({ name }),
    signal: stop.signal,
  });
  const seen: string[] = [];
  const reading = (async () => {
    for await (const chunk of observing.body ?? [])
      for (const line of Buffer.from(chunk).toString().split('\n').filter(Boolean)) {
        const { result } = JSON.parse(line) as { result: { kv: { value: string } } };
        seen.push(Buffer.from(result.kv.value, 'base64').toString());
      }
  })().catch(() => undefined);
  const next = ask(port, 'election/campaign', { name, value: base64('b') });
  await until('the first', () => Promise.resolve(seen.length === 1));
  await ask(port, 'election/proclaim', { leader, value: base64('a2') });
  await until('what it proclaims', () => Promise.resolve(seen.length === 2));
  await ask(port, 'election/resign', { leader });
  await next;
  await until('the next', () => Promise.resolve(seen.length === 3));
  expect(seen).toEqual(['a', 'a2', 'b']);
  expect(await ask(port, 'election/proclaim', { leader, value: base64('c') })).toMatchObject({
    message: 'election: not leader',
  });
  stop.abort();
  await reading;
});

it('an election observer keeps working after the node has caught up past a compaction', async () => {
  const [node, peer] = [new SingleMachinePort(), new SingleMachinePort()];
  let looks = 0;
  const stop = new LockQueue(node, nobody).watch(Buffer.from('leader'), () => looks++);
  const request = PutRequest.fromPartial({ key: Buffer.from('other') });
  for (let count = 0; count < 3; count++) await peer.propose({ kind: 'put', request });
  await peer.propose({ kind: 'compact', request: { revision: 4n, physical: false } });
  node.machine = peer.machine;
  node.watches.onApplied();
  await until('a look at the new state', () => Promise.resolve(looks === 1));
  await node.propose({ kind: 'put', request: { ...request, key: Buffer.from('leader/1') } });
  await nextTurn();
  expect(looks).toBe(2);
  stop();
  expect(node.watches.size).toBe(0);
});

it('a lock or campaign whose transaction would exceed the request size limit writes nothing', async () => {
  const { port, node } = await serve();
  const tooLarge = { message: 'etcdserver: request is too large' };
  // The transaction names the key three times.
  expect(await ask(port, 'lock/lock', { name: base64('x'.repeat(600_000)) })).toMatchObject(tooLarge);
  const campaign = { name: base64('leader'), value: base64('x'.repeat(2_000_000)) };
  expect(await ask(port, 'election/campaign', campaign)).toMatchObject(tooLarge);
  expect(node.machine.keyCount).toBe(0);
});

it.for(['lock/lock', 'election/observe'])("a %s request counts against its client's memory budget", async (path) => {
  const { port } = await serve({ ...defaultClientServerLimits, keptBytesOfOne: 1 << 20 });
  const client = new AnyClient({ endpoint: `http://127.0.0.1:${port}`, tls: null });
  closing.push(() => client.close());
  expect(await client.call(path, { name: base64('x'.repeat(300_000)) })).toMatchObject({ code: 14 });
});

const hasEtcdctl = spawnSync('etcdctl', ['version']).status === 0;

it.runIf(hasEtcdctl)('etcdctl lock waits for a lock held via the Lock service', async () => {
  const { port } = await serve();
  const { key } = await ask<{ key: string }>(port, 'lock/lock', { name: base64('jobs') });
  const other = spawn('etcdctl', ['--endpoints', `127.0.0.1:${port}`, 'lock', 'jobs', 'echo', 'mine'], {
    env: { ...process.env, ETCDCTL_API: '3' },
  });
  closing.push(() => other.kill('SIGKILL'));
  let said = '';
  other.stdout.on('data', (chunk: Buffer) => (said += chunk.toString()));
  await pause(700);
  expect(said).toBe('');
  await ask(port, 'lock/unlock', { key });
  await once(other, 'exit');
  expect(said).toContain('mine');
});
if (!hasEtcdctl) it('skipped beside etcdctl: it is not installed (Debian: etcd-client)', ({ skip }) => skip());
