import { expect, it } from 'vitest';
import { clientKey } from '../../../shared/contract/clients/client-calls.ts';
import { type ClientFailureKind, WriteFailureMonitor } from './failure-series.ts';
import { ClientLockoutTracker } from './lockouts.ts';

function who(certificate: string | null, user: string | null = null, address = '10.0.0.9') {
  const client = { address, certificate, user };
  return { who: { key: clientKey(client), client }, isWrite: false };
}

const lockedOutAt = (lockouts: ClientLockoutTracker, nowMs: number) =>
  (lockouts.report(nowMs).lockedOut ?? []).map(({ client, failure }) => ({ client, failure }));

/** The shop is served for 5 s, and a monitor at its address all the time. Then somebody is refused for 5 s. */
function afterRefusing(refused: ReturnType<typeof who>, kind: ClientFailureKind, isShopServed = false) {
  const lockouts = new ClientLockoutTracker();
  for (let atMs = 0; atMs <= 10_000; atMs += 1000) {
    lockouts.served(who('monitor'), atMs);
    if (atMs < 5000 || isShopServed) lockouts.served(who('shop', 'ann'), atMs);
    if (atMs >= 5000) lockouts.failed(refused, kind, atMs);
  }
  return lockouts;
}

it.each([
  [who('shop'), 'expired', 'shop as ann at 10.0.0.9'],
  [who('shop', null, '10.0.0.8'), 'untrusted', 'shop as ann at 10.0.0.8'],
  [who('shop'), 'unauthenticated', 'shop as ann at 10.0.0.9'],
  [who('shop', 'ann'), 'denied', 'shop as ann at 10.0.0.9'],
  [who(null), 'aborted', 'shop as ann at 10.0.0.9'],
  [who('laptop'), 'revoked', 'laptop at 10.0.0.9'],
] as const)('a known client that keeps being refused is reported until it stops (%#)', (refused, failure, client) => {
  const lockouts = afterRefusing(refused, failure);
  expect([lockedOutAt(lockouts, 10_000), lockedOutAt(lockouts, 20_001)]).toEqual([[{ client, failure }], []]);
});

it("a refused client is not reported as locked out if the node never served it, if it only uses a known client's name, or during an outage", () => {
  const stranger = afterRefusing(who('scanner'), 'untrusted');
  expect([lockedOutAt(stranger, 10_000), stranger.refusesOnlyStrangers]).toEqual([[], true]);
  expect(lockedOutAt(afterRefusing(who(null, null, '10.9.9.9'), 'noCertificate'), 10_000)).toEqual([]);
  expect(lockedOutAt(afterRefusing(who('shop', 'bob'), 'denied'), 10_000)).toEqual([]);
  expect(lockedOutAt(afterRefusing(who('shop'), 'untrusted', true), 10_000)).toEqual([]);
  expect(lockedOutAt(afterRefusing(who('shop', 'ann'), 'unavailable'), 10_000)).toEqual([]);
});

it('a known client that keeps being refused is reported as locked out even among 1,000 unknown clients, until it is served again', () => {
  const lockouts = new ClientLockoutTracker();
  lockouts.served(who('shop'), 0);
  for (let count = 0; count < 1000; count++) lockouts.failed(who(`stranger ${count}`), 'untrusted', 0);
  for (const atMs of [1000, 3000, 5000]) lockouts.failed(who('shop'), 'expired', atMs);
  expect([lockedOutAt(lockouts, 5000).length, lockouts.refusesOnlyStrangers]).toEqual([1, false]);
  lockouts.served(who('shop'), 6000);
  expect(lockedOutAt(lockouts, 6000)).toEqual([]);
});

it('a client whose writes are denied is reported as locked out although its reads succeed', () => {
  const lockouts = new ClientLockoutTracker();
  const write = { ...who('shop'), isWrite: true };
  lockouts.served(write, 0);
  for (const atMs of [1000, 3000, 5000]) {
    lockouts.served(who('shop'), atMs);
    lockouts.failed(write, 'denied', atMs);
  }
  expect(lockedOutAt(lockouts, 5000)).toEqual([{ client: 'shop at 10.0.0.9', failure: 'denied' }]);
});

it.each([
  [500, 4000],
  [499, 0],
])('writes that time out after %i ms are reported for %i ms, until one succeeds', (tookMs, writesTimeOutForMs) => {
  const writes = new WriteFailureMonitor();
  for (const atMs of [1000, 3000, 5000]) writes.take('timedOut', atMs, tookMs);
  expect(writes.read(5000)).toEqual({ writesTimeOutForMs });
  writes.take('ok', 6000, 1);
  expect(writes.read(7000)).toEqual({ writesTimeOutForMs: 0, wroteMsAgo: 1000 });
});

/** For 20 s, the shop is served every second, and gets the error at the given seconds. */
function failingAt(seconds: readonly number[], kind: ClientFailureKind, isServed = true) {
  const lockouts = new ClientLockoutTracker();
  const write = { ...who('shop'), isWrite: true };
  return Array.from({ length: 20 }, (_, second) => {
    if (isServed) lockouts.served(write, second * 1000);
    if (seconds.includes(second)) lockouts.failed(write, kind, second * 1000);
    return lockouts.report(second * 1000).failing?.[0]?.failure === kind ? '#' : '.';
  }).join('');
}

it.each(['tooLarge', 'denied'] as const)("a client's lasting errors (%s) among successes are reported", (kind) => {
  expect(failingAt([0, 2, 4, 6, 8, 10], kind)).toBe('........########....');
  expect(failingAt([0, 3, 6, 9], kind)).not.toContain('#');
  expect(failingAt([0, 1, 2, 3, 4, 5], kind)).not.toContain('#');
});

it.each([true, false])('a client is reported only at its seventh denied call (served between: %s)', (isServed) => {
  const lockouts = new ClientLockoutTracker();
  const command = { ...who('admin'), ordinal: 1 };
  lockouts.served(command, 0);
  const found = [1, 2, 3, 4, 5, 6, 7].map((count) => {
    if (isServed) lockouts.served(command, count * 3000);
    lockouts.failed(command, 'denied', count * 3000);
    return Object.keys(lockouts.report(count * 3000)).length;
  });
  expect([found.join(''), lockouts.deniesOnlyTypos]).toEqual(['0000001', isServed]);
});

it('a client whose calls time out is reported, unless it is served in between', () => {
  expect(failingAt([0, 2, 4], 'timedOut', false)).toBe('....###########.....');
  expect(failingAt([0, 2, 4, 6, 8, 10], 'timedOut')).not.toContain('#');
});

it.each([
  ['writes', true, [{ client: 'shop at 10.0.0.9', failure: 'timedOut' }]],
  ['reads', false, undefined],
])('a successful read clears only timeouts of reads, when %s time out', (_, isWrite, failing) => {
  const lockouts = new ClientLockoutTracker();
  for (const atMs of [1000, 3000, 5000]) {
    lockouts.failed({ ...who('shop'), isWrite }, 'timedOut', atMs);
    lockouts.served(who('shop'), atMs);
  }
  expect(lockouts.report(5000).failing?.map(({ client, failure }) => ({ client, failure }))).toEqual(failing);
  lockouts.served({ ...who('shop'), isWrite: true }, 6000);
  expect(lockouts.report(6000)).toEqual({});
});
