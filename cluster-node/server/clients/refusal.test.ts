import { describe, expect, test } from 'vitest';
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import { type ClientsSample, clientKey } from '../../shared/contract/clients/client-calls.ts';
import { authErrors, type EtcdError, etcdErrors } from '../../kv/errors.ts';
import { ClientMeter } from '../../monitoring/metrics/clients/client-meter.ts';
import { MeteredCall } from '../../monitoring/metrics/clients/counted-call.ts';
import { GrpcMethodMeter } from '../../monitoring/metrics/clients/method-meter.ts';
import { mainClientRefusalIn } from './refusal.ts';

type Row = ClientsSample['top'][number];

const denied: Row = {
  address: '10.0.0.7',
  certificate: 'api',
  user: 'ann',
  calls: { denied: 20 },
  receivedBytes: 0,
  sentBytes: 0,
  refusedHandshakes: {},
  lastFailure: { method: 'KV/Put', outcome: 'denied' },
  servedMsAgo: null,
  failedMsAgo: 100,
  failingForMs: 5000,
};
const atHandshake = { calls: {}, lastFailure: null, refusedHandshakes: { expired: 5 } };
const timedOut = { lastFailure: { method: 'KV/Put', outcome: 'timedOut' } } as const;

function among(rows: readonly Partial<Row>[], calls: Row['calls'] = {}) {
  const top = rows.map((row) => ({ ...denied, ...row }));
  return mainClientRefusalIn({ top, recent: { calls, refusedHandshakes: {} }, failedMsAgo: 100, series: [] });
}

test.each<[string, Partial<Row>, string | undefined]>([
  ['keeps failing', {}, 'denied'],
  ['has only begun to fail', { failingForMs: 2000 }, undefined],
  ['failed in one burst', { failingForMs: 6000, failedMsAgo: 5500 }, undefined],
  ['failed twice', { calls: { denied: 2 } }, undefined],
  ['has given up', { failingForMs: 60_000, failedMsAgo: 11_000 }, undefined],
  ['is a console', { certificate: CONSOLE_USER }, undefined],
  ['fails in the handshake', atHandshake, 'handshake'],
  ['finds the port full', { ...atHandshake, refusedHandshakes: { overLimit: 9 } }, 'connectionLimit'],
  ['only checks the port', { ...atHandshake, refusedHandshakes: { slow: 9 } }, undefined],
  ['times out', timedOut, 'timedOut'],
  ['timed out in an outage that is over', { ...timedOut, failingForMs: 30_000, failedMsAgo: 3000 }, undefined],
])("a node's status says whether and why it keeps refusing a client that %s", (_, row, reason) => {
  expect(among([row])?.reason).toBe(reason);
});

test("a node's report of failing clients prefers a client that has stopped working to one that never worked", () => {
  const stopped = { servedMsAgo: 9000, failingForMs: 8900 };
  expect(among([atHandshake, stopped])).toEqual({ reason: 'denied', forMs: 8900, wasServed: true });
});

test('a node reports calls that it refuses for its own reasons, such as overload, although their client is served in between', () => {
  const served = { servedMsAgo: 10, failingForMs: null };
  expect(among([served], { ok: 900, overloaded: 6 })?.reason).toBe('overloaded');
  expect(among([served], { ok: 900, overloaded: 1, denied: 50 })).toBeNull();
});

describe("in a node's report of clients that keep failing,", () => {
  const put = new GrpcMethodMeter('/etcdserverpb.KV/Put', { type: 'unary', isTimed: true });

  function call(meter: ClientMeter, host: number, error: EtcdError | null): void {
    const client = { address: `10.0.0.${host}`, certificate: 'api', user: null };
    const counted = new MeteredCall(meter, put, { key: clientKey(client), client });
    if (error === null) counted.succeeded();
    else counted.failed(error);
  }

  /** The refusal at the end of each second. */
  function during(length: number, act: (meter: ClientMeter, second: number) => void) {
    let nowMs = 0;
    const meter = new ClientMeter(() => nowMs);
    return Array.from({ length }, (_, second) => {
      act(meter, second);
      nowMs += 1000;
      meter.endSecond();
      return mainClientRefusalIn({ ...meter.sample(0), series: meter.failureSeries() });
    });
  }

  test('a client that backs off counts as failing until it is served or its next attempt is overdue', () => {
    const attempts = new Set([0, 1, 3, 5, 9, 16, 26, 43, 70, 113, 181, 291, 435]);
    const backOff = (meter: ClientMeter, second: number) => {
      if (attempts.has(second)) meter.onHandshakeRefused('10.0.0.7', 'expired');
    };
    const found = during(600, backOff);
    expect(new Set(found.slice(3, 585).map((one) => one?.reason))).toEqual(new Set(['handshake']));
    expect([found[500]?.forMs, found[585]]).toEqual([501_000, null]);
    const mended = during(200, (meter, second) => (second === 190 ? call(meter, 7, null) : backOff(meter, second)));
    expect(mended.slice(189, 191).map((one) => one?.reason)).toEqual(['handshake', undefined]);
  });

  test('one aborted handshake does not bring back earlier refusals at the connection limit', () => {
    const found = during(60, (meter, second) => {
      if (second < 20) meter.onHandshakeRefused('10.0.0.7', 'overLimit');
      if (second === 47) meter.onHandshakeRefused('10.0.0.7', 'aborted');
    });
    expect(found[19]?.reason).toBe('connectionLimit');
    expect(new Set(found.slice(31))).toEqual(new Set([null]));
  });

  test('many clients that each fail once a minute count as a lasting failure, unless another client is served', () => {
    const pods = (meter: ClientMeter, second: number) =>
      call(meter, second % 60, second < 60 ? null : authErrors.userEmpty);
    const found = during(180, pods);
    expect(found.map((one) => one?.reason).lastIndexOf(undefined)).toBe(62);
    expect(found.at(-1)).toEqual({ reason: 'unauthenticated', forMs: 120_000, wasServed: true });
    const beside = during(180, (meter, second) => {
      pods(meter, second);
      call(meter, 99, null);
    });
    expect(new Set(beside)).toEqual(new Set([null]));
  });

  test('a client that only gets "too many requests" counts as failing since the first such error', () => {
    const found = during(40, (meter, second) => call(meter, 7, second < 10 ? null : etcdErrors.tooManyRequests));
    expect(found.at(-1)).toEqual({ reason: 'overloaded', forMs: 30_000, wasServed: true });
  });
});
