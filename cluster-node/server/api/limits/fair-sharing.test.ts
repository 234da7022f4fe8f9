import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { type ClientApiBackend, NodeUnavailableError } from '../backend/backend.ts';
import type { GrpcCall, UnaryMethod } from '../identity/identified-call.ts';
import { rethrowAsGrpcError } from '../transport/grpc/errors.ts';
import { FairSharing } from './fair-sharing.ts';

const PUT = '/etcdserverpb.KV/Put';
const LARGE = new Uint8Array(1_000_000);
const REJECTED = new Uint8Array(LARGE.length);
const SMALL = new Uint8Array(10);
/** The first requests beyond the limit pass as those of a light client. */
const BYPASS = 2;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A write stays in `running` until the test finishes it, also after it has timed out. */
function node() {
  const running: (() => void)[] = [];
  const write = (timeoutMs: number) =>
    new Promise<Uint8Array>((resolve, reject) => {
      running.push(() => resolve(SMALL));
      if (timeoutMs < Infinity) setTimeout(() => reject(new NodeUnavailableError('timeout', true)), timeoutMs);
    });
  const propose = () => write(Infinity).then(() => ({ kind: 'leaseRenew', response: { header: {}, seconds: [] } }));
  const status = { believedLeader: 1 };
  const backend = { status: () => status, propose, isDiskBacklogged: false, onWriteFailed: vi.fn() };
  const sharing = new FairSharing(backend as unknown as ClientApiBackend, () => {}, 0);
  const method: UnaryMethod = (request, { timeoutMs, caller }) =>
    request === REJECTED || (status.believedLeader === 0 && !caller.isPatient)
      ? rethrowAsGrpcError(new NodeUnavailableError('noLeader', false))
      : write(timeoutMs).catch(rethrowAsGrpcError);
  const { methods } = sharing.wrap({ methods: new Map([[PUT, method]]), streams: new Map(), bidiMethods: new Map() });
  const send = async (name: string, request: Uint8Array, timeoutMs: number, isPatient = true) =>
    methods.get(PUT)?.(request, { timeoutMs, caller: { isPatient }, counted: countedOf(name) } as GrpcCall);
  const put = (name: string, count: number) => {
    for (let sent = 0; sent < count; sent++) void send(name, SMALL, Infinity);
  };
  const outcomes: string[] = [];
  const putLarge = (name: string, timeoutMs = 7000, isPatient = true) =>
    void send(name, LARGE, timeoutMs, isPatient).then(
      () => outcomes.push(name),
      (error: Error) => outcomes.push(error.message),
    );
  const reportAfter = async (ms: number) => {
    await vi.advanceTimersByTimeAsync(ms);
    sharing.report();
    await vi.advanceTimersByTimeAsync(1);
  };
  const drain = async () => {
    while (running.length > 0) {
      running.shift()?.();
      await vi.advanceTimersByTimeAsync(5);
    }
  };
  return { sharing, backend, status, running, outcomes, send, put, putLarge, reportAfter, drain };
}

function countedOf(certificate: string) {
  const who = { key: certificate, client: { address: '10.0.0.1', certificate, user: null } };
  return { counts: true, isWrite: true, who, startedAtMs: performance.now() } as GrpcCall['counted'];
}

/** 64 callers send large writes to a disk that completes `perSync` writes in each of 100 syncs. */
async function flood({ syncMs = 400, perSync = 1, timeoutMs = 7000, isContended = false, request = LARGE }) {
  const { sharing, running, send } = node();
  const seen = { succeeded: 0, longestBacklog: 0 };
  const call = (): void =>
    void send('shop', request, timeoutMs)
      .then(
        () => seen.succeeded++,
        () => {},
      )
      .then(call);
  const compete = () => {
    if (isContended) sharing.onPeerReport(2, { active: ['quiet'], isWriting: true, inUse: [] });
  };
  compete();
  for (let caller = 0; caller < 64; caller++) call();
  for (let sync = 0; sync < 100; sync++) {
    compete();
    await vi.advanceTimersByTimeAsync(syncMs);
    seen.longestBacklog = Math.max(seen.longestBacklog, running.length);
    for (const finish of running.splice(0, perSync)) finish();
  }
  return seen;
}

test.for([false, true])(
  'admission control lets large writes keep a slow disk busy, with only a short backlog (competing clients: %s)',
  async (isContended) => {
    const { succeeded, longestBacklog } = await flood({ isContended });
    expect(longestBacklog).toBeLessThanOrEqual(3);
    expect(succeeded).toBeGreaterThan(95);
  },
);

test('the concurrency limit for writes of 4 kB does not grow with their backlog', async () => {
  const { longestBacklog } = await flood({ request: new Uint8Array(4096), perSync: 16, isContended: true });
  expect(longestBacklog).toBe(32);
});

test('writes that are rejected at once do not raise the concurrency limit', async () => {
  const { running, send, put } = node();
  put('quiet', 1);
  put('shop', 200);
  await vi.advanceTimersByTimeAsync(100);
  for (let sent = 0; sent < 20; sent++) {
    await expect(send('broken', REJECTED, 7000)).rejects.toThrow('no leader');
    await vi.advanceTimersByTimeAsync(1);
  }
  expect(running).toHaveLength(32);
});

test('a sole client is not throttled on a fast link with a long round trip', async () => {
  expect((await flood({ syncMs: 100, perSync: 4 })).succeeded).toBeGreaterThan(380);
});

test('writes that time out still count against the limit on writes in flight while they wait for the disk', async () => {
  expect((await flood({ timeoutMs: 100 })).longestBacklog).toBeLessThanOrEqual(6);
});

test('rejected writes do not raise the limit on bytes in flight for large writes', async () => {
  const { running, send, putLarge } = node();
  for (let sent = 0; sent < 100; sent++) await expect(send('shop', REJECTED, 7000)).rejects.toThrow('no leader');
  await vi.advanceTimersByTimeAsync(100);
  for (let sent = 0; sent < 20; sent++) putLarge('shop');
  expect(running).toHaveLength(1);
});

test('queued writes time out while the limit on writes in flight stays reached', async () => {
  const { sharing, outcomes, putLarge, reportAfter } = node();
  for (const timeoutMs of [7000, 7000, 1000, 7000]) putLarge('shop', timeoutMs);
  await reportAfter(1000);
  expect(outcomes).toEqual(['etcdserver: request timed out']);
  expect(sharing.queuedRequests).toBe(2);
});

test('without a leader, a queued write fails at once unless its client wants to wait for a leader', async () => {
  const { sharing, status, running, outcomes, putLarge, reportAfter } = node();
  putLarge('shop');
  putLarge('shop', 2000);
  putLarge('shop', 7000, false);
  status.believedLeader = 0;
  await reportAfter(500);
  putLarge('shop', 7000, false);
  await vi.advanceTimersByTimeAsync(0);
  expect([outcomes.length, sharing.queuedRequests]).toEqual([2, 1]);
  await reportAfter(1500);
  expect(outcomes).toEqual(Array(3).fill('etcdserver: no leader'));
  status.believedLeader = 2;
  putLarge('shop', 7000, false);
  expect(running).toHaveLength(1);
});

test('only small writes of clients that write little may bypass the limit on writes in flight', async () => {
  const { running, outcomes, put, putLarge, drain } = node();
  const names = Array.from({ length: 30 }, (_, at) => `app-${at}`);
  for (const name of names) putLarge(name);
  put('quiet', 1);
  putLarge('quiet');
  expect(running).toHaveLength(2);
  running.pop()?.();
  await vi.advanceTimersByTimeAsync(5);
  expect(running).toHaveLength(1);
  await drain();
  expect(outcomes.toSorted()).toEqual([...names, 'quiet'].sort());
});

test("a large write of a client that writes little overtakes another client's flood of queued writes", async () => {
  const { outcomes, putLarge, drain } = node();
  for (let sent = 0; sent < 20; sent++) putLarge('shop');
  putLarge('quiet');
  await drain();
  expect(outcomes.slice(0, 3)).toContain('quiet');
});

test.for([
  { stallsMs: [3000], succeeded: 20 },
  { stallsMs: [1500, 1500], succeeded: 2 },
])(
  'after disk syncs of $stallsMs ms, $succeeded of 20 queued writes are started before their deadline',
  async ({ stallsMs, succeeded }) => {
    const { sharing, running, outcomes, putLarge, drain } = node();
    sharing.onPeerReport(2, { active: ['quiet'], isWriting: true, inUse: [] });
    for (let sent = 0; sent < 20; sent++) putLarge('shop', 5000);
    for (const ms of stallsMs) {
      await vi.advanceTimersByTimeAsync(ms);
      for (const finish of running.splice(0)) finish();
    }
    await vi.advanceTimersByTimeAsync(5);
    await drain();
    expect(outcomes.filter((outcome) => outcome === 'shop')).toHaveLength(succeeded);
  },
);

test('only repeated renewals of one lease are delayed, and only while clients compete', () => {
  const { sharing, put } = node();
  const paces = (name: string, leases: bigint[]) => [
    ...new Set(leases.map((lease) => sharing.paceRenewal(countedOf(name), lease, performance.now()))),
  ];
  const loop = Array<bigint>(3000).fill(0n);
  put('shop', 1);
  expect(paces('shop', loop)).toEqual(['immediate']);
  put('quiet', 1);
  expect(paces('shop', loop)).toEqual(['immediate', 'delayed', 'surplus']);
  expect(
    paces(
      'shop',
      loop.map((_, at) => BigInt(at + 1)),
    ),
  ).toEqual(['immediate']);
  expect(paces('quiet', [0n, 0n])).toEqual(['immediate']);
  expect(paces(CONSOLE_USER, loop)).toEqual(['immediate']);
  vi.advanceTimersByTime(500);
  expect(paces('shop', [0n])).toEqual(['immediate']);
});

test("a lone client's concurrency limit is divided among the nodes at which it still writes", async () => {
  const { sharing, running, put } = node();
  for (const peer of [2, 3, 4]) sharing.onPeerReport(peer, { active: ['shop'], isWriting: peer < 4, inUse: [] });
  put('shop', 3100);
  expect([sharing.report().isWriting, sharing.report().isWriting]).toEqual([true, false]);
  const runningAfter = async (ms: number) => {
    await vi.advanceTimersByTimeAsync(ms);
    sharing.report();
    await vi.advanceTimersByTimeAsync(1);
    return running.length;
  };
  expect(await runningAfter(500)).toBe(1024 + BYPASS);
  expect(await runningAfter(10_000)).toBe(3072);
});

test.for([
  { tookMs: 200, admitted: 100, active: ['shop'] },
  { tookMs: 300, admitted: 32, active: [CONSOLE_USER, 'shop'] },
])('after a console write that took $tookMs ms, $admitted puts run at once', async ({ tookMs, admitted, active }) => {
  const { sharing, running, put } = node();
  put(CONSOLE_USER, 1);
  await vi.advanceTimersByTimeAsync(tookMs);
  running.pop()?.();
  await vi.advanceTimersByTimeAsync(1000);
  put('shop', 100);
  expect(running).toHaveLength(admitted);
  expect(sharing.report().active).toEqual(active);
});

test('a node with a disk backlog refuses queued and new requests so that clients try another node, but not those that have started', async () => {
  const { backend, running, outcomes, putLarge, reportAfter } = node();
  for (const name of ['shop', 'shop', 'quiet']) putLarge(name);
  await reportAfter(500);
  expect(outcomes).toEqual([]);
  backend.isDiskBacklogged = true;
  await reportAfter(500);
  putLarge('quiet');
  await vi.advanceTimersByTimeAsync(0);
  expect(outcomes).toEqual(Array(3).fill('there is no connection available'));
  expect(backend.onWriteFailed.mock.calls.flat()).toEqual(Array(3).fill('slowDisk'));
  expect(running).toHaveLength(1);
});

test('a node with a disk backlog also refuses a queued request for an etcd lock, so that its client tries another node', async () => {
  const { backend, sharing, putLarge, reportAfter } = node();
  for (const name of ['shop', 'shop', 'quiet']) putLarge(name);
  const onFailure = vi.fn();
  sharing
    .takeSeats({ ...countedOf('shop'), method: { name: 'Lock/Lock' } } as GrpcCall['counted'], SMALL.length)
    .catch(onFailure);
  await reportAfter(500);
  expect(onFailure).not.toHaveBeenCalled();
  backend.isDiskBacklogged = true;
  await reportAfter(500);
  expect(onFailure.mock.calls).toMatchObject([[{ message: 'there is no connection available' }]]);
  expect(backend.onWriteFailed).toHaveBeenCalledTimes(3);
});

test.each([
  [1, 'timeout'],
  [0, 'noLeader'],
])('a write that expires in the queue counts as failed (leader: %i)', async (believedLeader, reason) => {
  const { backend, status, putLarge, reportAfter } = node();
  putLarge('shop');
  putLarge('shop', 1000);
  status.believedLeader = believedLeader;
  await reportAfter(1000);
  expect(backend.onWriteFailed.mock.calls).toEqual([[reason]]);
});
