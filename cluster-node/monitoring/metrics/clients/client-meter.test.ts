import { beforeEach, expect, test } from 'vitest';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { clientsSampleSchema, sumCounts, clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { MAX_LISTED_TRAFFIC_ROWS, clientTrafficSchema } from '../../../shared/contract/clients/traffic.ts';
import { authErrors, type EtcdError, etcdErrors, grpcCode } from '../../../kv/errors.ts';
import { ClientMeter } from './client-meter.ts';
import { MeteredCall } from './counted-call.ts';
import { GrpcMethodMeter } from './method-meter.ts';
import { MAX_TRAFFIC_ROWS } from './traffic-window.ts';

const range = new GrpcMethodMeter('/etcdserverpb.KV/Range', { type: 'unary', isTimed: true });
let nowMs = 0;
let meter: ClientMeter;
beforeEach(() => {
  nowMs = 0;
  meter = new ClientMeter(() => nowMs);
});

function call(certificate: string, how: { error?: EtcdError; bytes?: number; ms?: number; prefix?: string } = {}) {
  const client = { address: '10.0.0.1', certificate, user: null };
  const counted = new MeteredCall(meter, range, { key: clientKey(client), client });
  nowMs += how.ms ?? 0.001;
  counted.prefix = how.prefix ?? 'a/';
  counted.sent(how.bytes ?? 10);
  if (how.error) counted.failed(how.error);
  else counted.succeeded();
  counted.closed();
}

function pass(seconds: number) {
  return Array.from({ length: seconds }, () => {
    nowMs += 1000;
    return meter.endSecond();
  });
}

test('the client traffic statistics count a call as recent for five seconds, list its client for a minute, and keep it in the total', () => {
  call('api');
  pass(4);
  expect(meter.sample(0).recent.calls).toEqual({ ok: 1 });
  pass(1);
  expect(meter.sample(0).recent.calls).toEqual({});
  pass(55);
  expect(meter.sample(0).top).toHaveLength(1);
  pass(5);
  expect(meter.sample(0)).toMatchObject({ top: [], total: { calls: { ok: 1 } }, servedMsAgo: 65_000 });
});

test('the client traffic statistics count a write that reads too much as "too large", and a too deeply nested transaction as "rejected"', () => {
  for (const error of [etcdErrors.writeReadsTooMuch, etcdErrors.txnTooDeep]) call('api', { error });
  expect(meter.totals().calls).toEqual({ tooLarge: 1, rejected: 1 });
});

test('a node counts a client as failing from its first failed call until a call succeeds or the client is quiet for a minute', () => {
  const failingForMs = () => meter.sample(0).top.find(({ certificate }) => certificate === 'bad')?.failingForMs;
  const fail = () => call('bad', { error: etcdErrors.noSpace });
  fail();
  pass(20);
  fail();
  call('good');
  expect([failingForMs(), meter.sample(0).failingForMs]).toEqual([20_000, null]);
  call('bad');
  expect(failingForMs()).toBeNull();
  fail();
  pass(70);
  fail();
  expect([failingForMs(), meter.sample(0).failingForMs]).toEqual([0, 0]);
});

test('the client traffic statistics count a watcher as served when it gets events, but not when it only gets its cancellation', () => {
  const watch = new GrpcMethodMeter('/etcdserverpb.Watch/Watch', { type: 'bidi_stream', isTimed: false });
  const client = { address: '10.0.0.1', certificate: 'api', user: null };
  const counted = new MeteredCall(meter, watch, { key: clientKey(client), client });
  counted.sent(10);
  expect(meter.sample(1).servedMsAgo).toBeNull();
  counted.isDelivering = true;
  counted.sent(10);
  expect(meter.sample(1)).toMatchObject({ servedMsAgo: 0, top: [{ servedMsAgo: 0 }] });
});

test('a successful call by the admin console does not count as evidence that the node serves its clients', () => {
  call('api', { error: etcdErrors.noSpace });
  call(CONSOLE_USER);
  expect(meter.sample(0)).toMatchObject({ servedMsAgo: null, failingForMs: 0 });
});

test('client traffic is recorded as totals each second, and as detailed lists every five seconds if there were calls', () => {
  call('good');
  call('good', { error: etcdErrors.timeout });
  call('bad', { error: etcdErrors.timeout });
  call(CONSOLE_USER);
  meter.onHandshakeRefused('10.0.0.9', 'expired');
  const seconds = pass(10);
  const first = { okCalls: 2, timedOutCalls: 2, expiredHandshakes: 1, sentBytes: 40 };
  expect(seconds[0]?.figures).toMatchObject({ ...first, servedClients: 1, failingClients: 2 });
  expect(seconds[1]?.figures).toMatchObject({ okCalls: 0, sentBytes: 0, callP99Ms: null, failingClients: 0 });
  expect(seconds.flatMap(({ traffic }, at) => (traffic === null ? [] : at))).toEqual([4]);
});

test("a node's list of top clients includes the one with the most bytes and the one with errors, beside those with the most calls", () => {
  for (let client = 0; client < 30; client++) for (let at = 0; at < 5; at++) call(`busy-${client}`);
  call('large', { bytes: 1e6 });
  call('refused', { error: etcdErrors.tooManyRequests });
  pass(6);
  const names = meter.sample(0).top.map(({ certificate }) => certificate);
  expect(names).toEqual(expect.arrayContaining(['busy-0', 'large', 'refused']));
  expect(names.length).toBeLessThanOrEqual(9);
});

test("a node's traffic statistics stay bounded with thousands of client names and key prefixes, and still count every call", () => {
  for (let at = 0; at < 5000; at++) call(`client-${at}`, { prefix: `folder-${at}/` });
  const traffic = clientTrafficSchema.parse(meter.traffic(0));
  for (const list of [traffic.clients, traffic.prefixes])
    expect(list.length).toBeLessThanOrEqual(3 * MAX_LISTED_TRAFFIC_ROWS);
  expect(traffic.clients[0]).toMatchObject({ address: '', calls: { ok: 5000 - MAX_TRAFFIC_ROWS } });
  expect(traffic.prefixes[0]).toMatchObject({ prefix: null, calls: { ok: 5000 - MAX_TRAFFIC_ROWS } });
  expect(sumCounts(clientsSampleSchema.parse(meter.sample(0)).total.calls)).toBe(5000);
});

test("a node's list of slowest requests has one row for each kind of request, with its longest duration and when that occurred", () => {
  call('api', { ms: 80, prefix: 'b/' });
  for (const ms of [300, 500, 400]) call('api', { ms });
  pass(7);
  call('api', { ms: 200 });
  expect(meter.traffic(0).slowest).toMatchObject([
    { prefix: 'a/', tookMs: 500, agoMs: 7600 },
    { prefix: 'b/', tookMs: 80 },
  ]);
});

test('the client traffic statistics list compactions by client, and do not count a repeated compaction as a failed read', () => {
  const compact = new GrpcMethodMeter('/etcdserverpb.KV/Compact', { type: 'unary', isTimed: true });
  const client = { address: '10.0.0.1', certificate: 'janitor', user: null };
  const compaction = (compactsAt: number) =>
    Object.assign(new MeteredCall(meter, compact, { key: clientKey(client), client }), { compactsAt });
  compaction(5).succeeded();
  pass(5);
  compaction(9).succeeded();
  compaction(9).failed(etcdErrors.compacted);
  call('api', { error: etcdErrors.compacted });
  call('api', { error: etcdErrors.noSpace });
  expect(clientTrafficSchema.parse(meter.traffic(0))).toMatchObject({
    compactions: [{ ...client, count: 2, revision: 9 }],
    compactedCalls: 1,
  });
});

test('a client whose lock requests are denied is reported as having lost its permissions, although its lease grants still succeed', () => {
  const grant = new GrpcMethodMeter('/etcdserverpb.Lease/LeaseGrant', { type: 'unary', isTimed: true });
  const client = { address: '10.0.0.1', certificate: 'api', user: null };
  call('api');
  for (let second = 0; second < 6; second++) {
    pass(1);
    // The lock service reports errors with this code.
    call('api', { error: { ...authErrors.permissionDenied, code: grpcCode.unknown } });
    new MeteredCall(meter, grant, { key: clientKey(client), client }).succeeded();
  }
  expect(meter.lockouts.report(nowMs).lockedOut).toMatchObject([
    { client: 'api at 10.0.0.1', failure: 'denied', lastError: expect.stringMatching(/^KV.\w+: .*permission denied$/) },
  ]);
});

const put = new GrpcMethodMeter('/etcdserverpb.KV/Put', { type: 'unary', isTimed: true });

/** Each round has `good` successful puts, and then one put for each error. Returns the failure reported after each. */
function reportedInRounds(rounds: number, { everyMs = 1000, good = 0, errors = [etcdErrors.leaseNotFound] }) {
  const client = { address: '10.0.0.1', certificate: 'api', user: null };
  const begin = () => new MeteredCall(meter, put, { key: clientKey(client), client });
  return Array.from({ length: rounds }, () => {
    nowMs += everyMs;
    for (let count = 0; count < good; count++) begin().succeeded();
    for (const error of errors) begin().failed(error);
    return meter.lockouts.report(nowMs).failing?.[0]?.failure;
  });
}

test.each([
  ['a rare rejection among many writes', 30, { everyMs: 15_000, good: 1000 }],
  ['one rejection after every 20 writes', 30, { good: 20 }],
  ["an administrator's typos", 7, { everyMs: 5000 }],
])('a client is not reported as failing because of %s', (_, rounds, how) => {
  expect(reportedInRounds(rounds, how).filter(Boolean)).toEqual([]);
});

test.each([
  [etcdErrors.tooManyOps, 'oversizedTransaction'],
  [etcdErrors.leaseNotFound, 'leaseNotFound'],
  [etcdErrors.compacted, 'compacted'],
])('the report of a client whose calls keep being rejected gives the reason: %j', (error, rejection) => {
  reportedInRounds(12, { good: 1, errors: [error] });
  expect(meter.lockouts.report(nowMs).failing).toMatchObject([{ failure: 'rejected', rejection }]);
});

test('a client is reported as failing while its writes keep being rejected, although its more frequent heartbeat calls succeed', () => {
  reportedInRounds(30, { good: 1000 });
  expect(reportedInRounds(10, { good: 19 }).indexOf('rejected')).toBe(7);
  expect(reportedInRounds(1, { good: 1000 })).toEqual([undefined]);
});

test('a client whose writes keep being too large is reported for that reason, although some of its calls are rejected for another', () => {
  const errors = [etcdErrors.requestTooLarge, etcdErrors.leaseNotFound];
  expect(reportedInRounds(10, { good: 100, errors }).indexOf('tooLarge')).toBe(8);
});

const watch = new GrpcMethodMeter('/etcdserverpb.Watch/Watch', { type: 'bidi_stream', isTimed: false });

test.each([
  ['repeats it', { prefixes: 1, reads: null }, 9],
  ['repeats it, and reads only other keys', { prefixes: 1, reads: 'other/' }, 9],
  ['reads the keys again each time', { prefixes: 1, reads: 'kind-0/' }, -1],
  ['loses each of its watches once', { prefixes: 30, reads: null }, -1],
])('a watch at a compacted revision is a failure only if the client does not recover: it %s', (_, how, second) => {
  const client = { address: '10.0.0.1', certificate: 'api', user: null };
  const stream = new MeteredCall(meter, watch, { key: clientKey(client), client });
  const reported = Array.from({ length: 30 }, (__, at) => {
    stream.prefix = `kind-${at % how.prefixes}/`;
    stream.answered(null);
    stream.answered(etcdErrors.compacted);
    if (how.reads !== null) call('api', { prefix: how.reads });
    return reportedInRounds(1, { good: 50, errors: [] })[0];
  });
  expect(reported.indexOf('rejected')).toBe(second);
});

test('a client that keeps retrying a watch at a compacted revision is reported as failing sooner than one whose writes are rejected', () => {
  const client = { address: '10.0.0.1', certificate: 'api', user: null };
  const stream = new MeteredCall(meter, watch, { key: clientKey(client), client });
  const repeats = Array.from({ length: 10 }, () => {
    stream.prefix = 'kind/';
    stream.answered(null);
    stream.answered(etcdErrors.compacted);
    return reportedInRounds(1, { everyMs: 3000, good: 1, errors: [] })[0];
  });
  expect(repeats.indexOf('rejected')).toBe(5);
  nowMs += 60_000;
  expect(reportedInRounds(10, { everyMs: 3000, good: 1 }).indexOf('rejected') + 1).toBe(8);
});
