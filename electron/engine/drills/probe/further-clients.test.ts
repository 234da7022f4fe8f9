import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { parseDrill } from '../file/drill-file.ts';
import { lackOfRoom } from '../file/load.ts';
import { makeLoad } from './clocked-load.ts';
import { checkLeases } from './lease-client.ts';
import { ProbeLog } from './probe-log.ts';
import { judgeWatch } from './watch-client.ts';

it.each([
  [[2, 4, 5], 0, null],
  [[2, 4, 5, 6], 0, null],
  [[2, 4], null, null],
  [[2, 5], 1, 'n left out revision 4'],
  [[2, 4, 4, 5], 1, 'n repeated revision 4'],
  [[2, 5, 4], 1, 'n sent revision 4 after 5'],
  [[2, 3, 4, 5], 1, 'n sent a change at revision 3 that the cluster does not hold'],
])('judges a watch that got %j of the revisions 2, 4 and 5', (revisions, violations, first) => {
  const events = revisions.map((revision) => ({ key: 'k', revision, node: 'n' }));
  const written = new Map([1, 2, 4, 5].map((revision) => [revision, 'k']));
  expect(judgeWatch({ events, excused: [{ from: 0, to: 2 }] }, written)).toMatchObject({ violations, first });
});

it.each([
  ['last their time', 2000, 10, 0],
  ['end after half of it', 1000, 10, 2],
  ['end because the renewal is slow', 2000, 900, null],
])('judges leases that %s', async (_, lastsMs, renewalMs, violations) => {
  let [nowMs, endsMs] = [0, 0];
  const grantLease = async () => BigInt((endsMs = nowMs + lastsMs));
  const renewLease = async () => (nowMs += renewalMs) < endsMs && (await grantLease()) > 0n;
  const checked = await checkLeases({
    clientAt: () => ({ grantLease, renewLease }),
    isStopped: () => nowMs >= 3000,
    pause: async (ms) => (nowMs += ms),
    stopwatch:
      (fromMs = nowMs) =>
      () =>
        nowMs - fromMs,
  });
  expect(checked.violations).toBe(violations);
});

it('counts a stall of 10 s in 27 as 10 failed calls in 27', async () => {
  let nowMs = 0;
  const log = new ProbeLog(() => nowMs);
  const stall = Promise.withResolvers<never>();
  const call = () => (nowMs >= 5000 && nowMs < 15_000 ? stall.promise : Promise.resolve(null as never));
  const pause = async (ms: number) => {
    await nextTurn();
    nowMs += ms;
    if (nowMs === 15_000) stall.reject(new Error('no answer'));
  };
  const parts = { prefix: '', log, pause, clientAt: () => ({ get: call, put: call }), isStopped: () => false };
  await makeLoad({ rate: 10, valueBytes: 1, lastsMs: 27_000 }, parts);
  expect(log.figures()).toMatchObject({ operations: 270, errors: 100 });
});

it('refuses a load that the console or the quota cannot hold', () => {
  const loadOf = (entries: string) => parseDrill(`name: a\nsteps: [{wait: 1 s}]\nload: {${entries}}`, 'a').load;
  for (const entries of ['rate: 0', 'rate: 5001', 'rate: 1, value size: big', 'rate: 33, value size: 1 MiB'])
    expect(() => loadOf(entries)).toThrow('line 3');
  const load = loadOf('rate: 2000, value size: 1 KiB');
  const lackAt = (bytes: number) => load && lackOfRoom(load, [{ bytes, quotaBytes: 2e9 }]);
  expect([lackAt(1e9), lackAt(1.1e9)]).toEqual([null, expect.stringContaining('lower "rate"')]);
});
