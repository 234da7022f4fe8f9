import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ClientMeter } from '../../../monitoring/metrics/clients/client-meter.ts';
import { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import { GrpcMethodMeter } from '../../../monitoring/metrics/clients/method-meter.ts';
import * as pb from '../../../shared/contract/etcd/rpc.ts';
import type { ClientApiBackend } from '../backend/backend.ts';
import type { GrpcCall } from '../identity/identified-call.ts';
import { ClientLimits } from './client-limits.ts';
import { RateLimitGate } from './rate-limit-gate.ts';

const REFUSED = 'etcdserver: too many requests';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

/** The limit on "shop" begins with the tokens of one second. About 150 small requests can wait. */
function limitedTo(rate: number, backend: object = {}) {
  const meter = new ClientMeter();
  const limits = new ClientLimits(meter.nowMs, () => {});
  const order = { client: 'shop', rate, ttlMs: 600_000, version: 1 };
  limits.set(order);
  const gate = new RateLimitGate({
    backend: backend as ClientApiBackend,
    limits,
    maxDelayedBytes: 160 * 16_384,
    idleLatencyMs: () => 0,
  });
  const method = new GrpcMethodMeter('/etcdserverpb.KV/Put', { type: 'unary', isTimed: true });
  const served: string[] = [];
  const errors: string[] = [];
  const timeouts: number[] = [];
  const put = (key: string, { address = '10.0.0.1', ...options }: Partial<GrpcCall> & { address?: string } = {}) => {
    const counted = new MeteredCall(meter, method, {
      key: address,
      client: { address, certificate: 'shop', user: null },
    });
    const request = pb.PutRequest.encode(pb.PutRequest.fromPartial({ key: Buffer.from(key) })).finish();
    const serve = (_: Uint8Array, { timeoutMs }: GrpcCall) => {
      served.push(key);
      timeouts.push(timeoutMs);
      counted.succeeded();
      return request;
    };
    const call = { counted, timeoutMs: 7000, clientTimeoutMs: Infinity, ...options } as GrpcCall;
    gate.unary(serve, request, call).catch((error: Error) => errors.push(error.message));
    return counted;
  };
  const flood = (count: number, options?: Parameters<typeof put>[1]) =>
    Array.from({ length: count }, (_, at) => put(`jobs/${at}`, options));
  return { gate, limits, order, meter, served, errors, timeouts, put, flood };
}

test("rate-limited requests wait in order, even beyond the node's request timeout, and the wait does not count in the latency metrics", async () => {
  const { flood, served, errors, timeouts, meter, limits } = limitedTo(10);
  flood(120);
  await pass(5050);
  expect(served).toHaveLength(60);
  await pass(6000);
  expect(served).toEqual(Array.from({ length: 120 }, (_, at) => `jobs/${at}`));
  expect([errors, new Set(timeouts)]).toEqual([[], new Set([7000])]);
  expect(meter.takeLatency().p99Ms).toBeLessThan(1);
  expect(limits.report()).toMatchObject([{ delayed: 110, failed: 0 }]);
});

test("a rate-limited request is refused just before its deadline, and the rate limit's status counts the refusal for a while", async () => {
  const { flood, served, errors, timeouts, limits } = limitedTo(1);
  flood(10, { clientTimeoutMs: 5000 });
  await pass(4700);
  expect([served.length, errors]).toEqual([5, []]);
  await pass(200);
  expect(errors).toEqual(Array(5).fill(REFUSED));
  expect(timeouts.at(-1)).toBeLessThanOrEqual(1000);
  expect(limits.report()).toMatchObject([{ failed: 5 }]);
  await pass(16_000);
  expect(limits.report()).toMatchObject([{ failed: 0 }]);
});

test('a rate-limited request that its client abandons is not run, uses none of the rate, and does not count as a failure of the cluster', async () => {
  const { flood, put, served, meter } = limitedTo(1);
  const calls = flood(5);
  put('jobs/last');
  await pass(1500);
  for (const call of calls) call.closed();
  await pass(600);
  expect(served).toEqual(['jobs/0', 'jobs/1', 'jobs/last']);
  expect(meter.totals().calls).toEqual({ ok: 3, limited: 3 });
});

test.for([
  ['leases/leader', '10.0.0.1'],
  ['jobs/other', '10.0.0.2'],
] as const)("a flood that overflows a rate limit's queue still lets key %s through from %s", async ([key, address]) => {
  const { flood, put, served, errors } = limitedTo(10);
  flood(1000);
  put(key, { address });
  await pass(250);
  expect(served).toContain(key);
  await pass(1000);
  expect(errors.length).toBeGreaterThanOrEqual(1000 - 10 - 160);
});

test('new requests do not overtake one that waits for the rate limit', async () => {
  const { flood, put, served } = limitedTo(100);
  flood(101);
  await pass(15);
  put('jobs/new');
  await pass(50);
  expect(served.slice(100)).toEqual(['jobs/100', 'jobs/new']);
});

test('a stricter rate limit on one client address does not hold up the other addresses', async () => {
  const { flood, put, served, limits, order } = limitedTo(100);
  limits.set({ ...order, client: '10.0.0.1', rate: 1 });
  flood(50);
  await pass(100);
  put('other', { address: '10.0.0.2' });
  await pass(0);
  expect(served).toEqual(['jobs/0', 'other']);
});

test.for([
  [{ room: { takenBytes: 1_000_000 } }, 7],
  [{ mayWait: false }, 9],
] as const)('of ten rate-limited requests with %o, %i are refused instead of queued', async ([options, refused]) => {
  const { flood, errors } = limitedTo(1);
  flood(10, options);
  await pass(5000);
  expect(errors).toEqual(Array(refused).fill(REFUSED));
});

test.for([
  [{ ttlMs: 0 }, 20, 0],
  [{ rate: 0 }, 1, 19],
] as const)('if a rate limit changes to %o, %i requests have run and %i are refused', async ([change, ...counts]) => {
  const { flood, served, errors, limits, order } = limitedTo(1);
  flood(20);
  limits.set({ ...order, ...change });
  await pass(1100);
  expect([served.length, errors.length]).toEqual(counts);
  expect(vi.getTimerCount()).toBe(0);
});

test('a node that stops refuses the requests that wait for a rate limit, so that their clients try another node', async () => {
  const { flood, errors, gate } = limitedTo(1);
  flood(2);
  gate.close();
  await pass(0);
  expect(errors).toEqual(['there is no connection available']);
});

/** The blocked client revokes 100 leases once a second, for five seconds. No revocation removes its lease. */
async function revokeRepeatedly(lease: object | undefined) {
  const readBarrier = vi.fn<ClientApiBackend['readBarrier']>(() => Promise.resolve());
  const { gate, meter } = limitedTo(0, { readBarrier, machine: { leases: { get: () => lease } } });
  const method = new GrpcMethodMeter('/etcdserverpb.Lease/LeaseRevoke', { type: 'unary', isTimed: true });
  const who = { key: 'shop', client: { address: '10.0.0.1', certificate: 'shop', user: null } };
  const serve = vi.fn<(request: Uint8Array) => Uint8Array>((request) => request);
  for (let second = 0; second < 5; second++) {
    const answers = Array.from({ length: 100 }, (_, at) => {
      const call = {
        counted: new MeteredCall(meter, method, who),
        caller: { isPatient: true },
        timeoutMs: 500,
      } as GrpcCall;
      return gate.unary(serve, pb.LeaseRevokeRequest.encode({ ID: BigInt(at + 1) }).finish(), call);
    });
    await Promise.all([Promise.allSettled(answers), pass(1000)]);
  }
  return { barriers: readBarrier.mock.calls.length, served: serve.mock.calls.length };
}

test("a rate-limited client's revocations of unknown leases share one linearizable read per second", async () => {
  expect(await revokeRepeatedly(undefined)).toEqual({ barriers: 5, served: 0 });
});

test('a client blocked by a rate limit gets three attempts to revoke each of its leases, then one retry per second for all of them', async () => {
  expect(await revokeRepeatedly({ grantor: {} })).toEqual({ barriers: 0, served: 302 });
});
