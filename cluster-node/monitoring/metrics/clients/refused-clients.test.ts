/** Refusals that count by themselves, from the meter to the judge. */
import { beforeEach, expect, it } from 'vitest';
import { authErrors, etcdErrors, grpcCode } from '../../../kv/errors.ts';
import { clientKey, type HandshakeRefusal } from '../../../shared/contract/clients/client-calls.ts';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import { judgeClientService } from '../../../shared/judgement/client-service.ts';
import { describeClientFinding } from '../../../shared/judgement/client-words.ts';
import { ClientMeter } from './client-meter.ts';
import { MeteredCall } from './counted-call.ts';
import { GrpcMethodMeter } from './method-meter.ts';
import type { HandshakeDetails } from './refused-clients.ts';

const ADDRESS = '10.0.0.9';
const put = new GrpcMethodMeter('/etcdserverpb.KV/Put', { type: 'unary', isTimed: true });
let nowMs = 0;
let meter: ClientMeter;
beforeEach(() => {
  nowMs = 0;
  meter = new ClientMeter(() => nowMs);
});

function callOf(certificate: string | null, user: string | null = null): MeteredCall {
  const client = { address: ADDRESS, certificate, user };
  return new MeteredCall(meter, put, { key: clientKey(client), client });
}

const healthCheck = () => Object.assign(callOf('monitor'), { isHealthCheck: true });

function turnAway(call = callOf('shop')): void {
  call.refusal = { outcome: 'turnedAway', error: 'this cluster is a standby' };
  call.failed({ code: grpcCode.unavailable, message: 'there is no connection available' });
}

const handshake = (reason: HandshakeRefusal, details?: HandshakeDetails) => () =>
  meter.onHandshakeRefused(ADDRESS, reason, details);

/** The seconds in which a client is reported as refused. Unless the cluster is closed, the shop is served every second. */
function run(seconds: number, refuse: (second: number) => unknown, isClosed = false): number[] {
  return Array.from({ length: seconds }, (_, second) => second).filter((second) => {
    nowMs += 1000;
    if (!isClosed) callOf('shop').succeeded();
    refuse(second);
    return meter.lockouts.report(nowMs, { isClosed }).refused !== undefined;
  });
}

function findings(isClosed = false) {
  const quiet = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };
  const report = { ...quiet, ...meter.lockouts.report(nowMs, { isClosed }) };
  return judgeClientService([{ memberSlot: 1, report }]).findings.map((one) => [
    describeClientFinding(one, () => 'node-1'),
    one.lastError,
  ]);
}

it('a new client that a standby cluster keeps refusing is reported as failing after 8 s, until the standby is promoted', () => {
  expect(run(10, () => turnAway(), true)).toEqual([8, 9]);
  expect(findings(true)).toEqual([
    [
      'Requests of shop at 10.0.0.9 keep failing at node-1: cluster closed to clients.',
      'KV/Put: this cluster is a standby',
    ],
  ]);
  expect([findings(false), meter.totals().calls]).toEqual([[], { turnedAway: 10 }]);
});

it("a load balancer's health check that a standby cluster refuses is not reported as a failing client", () => {
  expect(run(300, () => turnAway(healthCheck()), true)).toEqual([]);
});

it('a client that a standby cluster refuses is reported as failing only at its fourth command, although each command retries for 5 s', () => {
  const command = (second: number) => second % 60 < 5 && Array.from({ length: 20 }, () => turnAway());
  expect(run(200, command, true)[0]).toBe(180);
});

it('a wrong login whose answer is delayed until the client gives up counts as a failed login of its user, not as a timeout', () => {
  const worker = { address: ADDRESS, certificate: null, user: 'worker' };
  run(10, () => {
    const call = callOf('shop');
    call.refusal = { outcome: 'unauthenticated', error: 'wrong', who: { key: clientKey(worker), client: worker } };
    nowMs += 1500;
    call.closed();
  });
  expect(meter.totals().calls).toEqual({ ok: 10, unauthenticated: 10 });
  expect(findings()).toEqual([
    ['Requests of worker at 10.0.0.9 keep failing at node-1: not logged in.', 'KV/Put: wrong'],
  ]);
});

it.each([
  ['a name that the certificate lacks', handshake('aborted', { isNameLacking: true })],
  ['a TLS alert', handshake('aborted', { isAlert: true })],
  ['an expired certificate with its name', handshake('expired', { name: 'shop' })],
  ['a response that never fits', () => callOf('shop').failed(etcdErrors.tooManyRequests)],
])('%s is reported beside a working client with the same name and address', (_, refuse) => {
  expect(run(30, (second) => second < 10 && refuse())).toEqual([8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
});

it.each([
  ['a revoked permission', () => callOf(null, 'batch').failed(authErrors.permissionDenied)],
  ['a deleted user', () => callOf('batch').failed(authErrors.userEmpty)],
  ['an expired certificate', handshake('expired', { name: 'batch' })],
])('a client with %s is reported by a node that has never served it', (_, refuse) => {
  expect(run(10, refuse)).toEqual([8, 9]);
  expect(findings()[0]?.[0]).toContain('Requests of batch at 10.0.0.9 keep failing');
});

it('a client whose auth tokens keep expiring is not reported as failing, although the refused calls name no user', () => {
  const logInAgain = () => {
    callOf('pods').failed(authErrors.invalidToken);
    callOf('pods', 'ann').succeeded();
  };
  expect(run(300, logInAgain)).toEqual([]);
});

it.each([
  ['a denied health check', () => healthCheck().failed(authErrors.permissionDenied)],
  ['a caller without any credentials', () => callOf(null).failed(authErrors.userEmpty)],
  ["etcdctl's spare connections", handshake('aborted')],
  ['a health check without a certificate', handshake('noCertificate')],
  ['a health check without TLS', handshake('protocol')],
  ["a stranger's certificate", handshake('untrusted', { name: 'scanner' })],
  ['a TLS alert from elsewhere', () => meter.onHandshakeRefused('10.9.9.9', 'aborted', { isAlert: true })],
  ['an expired token', () => callOf('shop').failed(authErrors.invalidToken)],
  ['a console', handshake('aborted', { name: CONSOLE_USER, isNameLacking: true })],
])('no failing client is reported for %s, however long it goes on', (_, refuse) => {
  expect(run(300, refuse)).toEqual([]);
});

it('connections with the wrong protocol from the address of a working client are reported only if they go on longer than a port scan', () => {
  expect(run(300, (second) => second >= 40 && second < 90 && handshake('protocol')())).toEqual([]);
  expect(run(62, handshake('protocol'))).toEqual([60, 61]);
});

it('a client that times out while others are served is reported', () => {
  callOf('batch').succeeded();
  run(10, () => callOf('batch').failed(etcdErrors.timeout));
  expect(findings()).toEqual([
    ['Requests of batch at 10.0.0.9 keep failing at node-1: timed out.', 'KV/Put: etcdserver: request timed out'],
  ]);
});

it("calls refused by a client's rate limit are reported, but the cluster is not diagnosed as failing its clients", () => {
  const limited = () => Object.assign(callOf('noisy'), { isLimited: true }).failed(etcdErrors.tooManyRequests);
  expect(run(10, limited)).toEqual([8, 9]);
  expect([meter.lockouts.report(nowMs).refused?.[0]?.failure, findings()]).toEqual(['limited', []]);
});

it('when a node reports that it is overloaded for all clients, it does not also list each refused client as failing', () => {
  run(10, () => callOf('shop').failed(etcdErrors.tooManyRequests));
  expect(meter.lockouts.report(nowMs, { refusal: 'overloaded' })).toEqual({});
});

it('the client traffic statistics do not keep the error message of a rejected request if it may quote the request', () => {
  run(12, () => callOf('shop').failed({ code: grpcCode.invalidArgument, message: 'cannot parse "s3cret"' }));
  expect(findings()).toEqual([[expect.stringContaining('the request was invalid'), undefined]]);
});
