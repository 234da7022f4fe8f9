import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parseDrill } from '../file/drill-file.ts';
import { quotaShortfall } from '../file/load.ts';
import { generateDrillLoad } from './clocked-load.ts';
import { LeaseClients } from './lease-client.ts';
import { ProbeCallStats } from './probe-log.ts';
import { judgeWatchGuarantee } from './watch-client.ts';

it.each([
  [[2, 4, 5], 0, null],
  [[2, 4, 5, 6], 0, null],
  [[2, 4], null, null],
  [[2, 5], 1, 'n skipped revision 4'],
  [[2, 4, 4, 5], 1, 'n repeated revision 4'],
  [[2, 5, 4], 1, 'n sent revision 4 after 5'],
  [[2, 3, 4, 5], 1, 'n sent a change at revision 3 that the cluster does not hold'],
])('a drill judges a watch that got the revisions %j when 2, 4 and 5 were written', (revisions, violations, first) => {
  const events = revisions.map((revision) => ({ key: 'k', revision, node: 'n' }));
  const written = new Map([1, 2, 4, 5].map((revision) => [revision, 'k']));
  expect(judgeWatchGuarantee({ events, excused: [{ from: 0, to: 2 }] }, written)).toMatchObject({ violations, first });
});

it.each([
  ['last their time', { lastsMs: 2000, renewalMs: 10, drillMs: 2000 }, 0],
  ['end after half of it', { lastsMs: 1000, renewalMs: 10, drillMs: 2000 }, 2],
  ['end because the renewal is slow', { lastsMs: 2000, renewalMs: 2100, drillMs: 5000 }, null],
  ['are renewed in time only after the drill', { lastsMs: 2000, renewalMs: 900, drillMs: 5000 }, 0],
  ['are younger than their first renewal', { lastsMs: 2000, renewalMs: 10, drillMs: 100 }, 0],
])('a chaos drill checks for early expiry if leases %s', async (_, { lastsMs, renewalMs, drillMs }, violations) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  const ends: number[] = [];
  const grantLease = async () => BigInt(ends.push(Date.now() + lastsMs) - 1);
  const renewLease = async (id: bigint) => {
    await pause(renewalMs);
    const isHeld = Date.now() < (ends[Number(id)] ?? 0);
    if (isHeld) ends[Number(id)] = Date.now() + lastsMs;
    return isHeld;
  };
  const leases = new LeaseClients({ clientAt: () => ({ grantLease, renewLease }), pause });
  await vi.advanceTimersByTimeAsync(drillMs);
  const patience = new AbortController();
  setTimeout(() => patience.abort(), 5000);
  const [checked] = await Promise.all([leases.finish(patience.signal), vi.runAllTimersAsync()]);
  expect(checked.violations).toBe(violations);
});

it('the load generator counts a 10 s stall in a 27 s run as 100 failed calls of 270', async () => {
  let nowMs = 0;
  const log = new ProbeCallStats(() => nowMs);
  const stall = Promise.withResolvers<never>();
  const call = () => (nowMs >= 5000 && nowMs < 15_000 ? stall.promise : Promise.resolve(null as never));
  const pause = async (ms: number) => {
    await nextTurn();
    nowMs += ms;
    if (nowMs === 15_000) stall.reject(new Error('no answer'));
  };
  const deps = { prefix: '', log, pause, clientAt: () => ({ get: call, put: call }), isStopped: () => false };
  expect(await generateDrillLoad({ rate: 10, valueBytes: 1, lastsMs: 27_000 }, deps)).toBeNull();
  expect(log.figures()).toMatchObject({ operations: 270, errors: 100 });
});

it('a chaos drill whose load generator cannot keep up with the requested rate has an unknown result, and the admin console stays responsive', async () => {
  let nowMs = 0;
  const log = new ProbeCallStats(() => nowMs);
  const call = async () => (nowMs += 1) as never;
  const pause = vi.fn(() => nextTurn());
  const deps = { prefix: '', log, pause, clientAt: () => ({ get: call, put: call }), isStopped: () => false };
  const shortfall = await generateDrillLoad({ rate: 4000, valueBytes: 1, lastsMs: 10_000 }, deps);
  expect(shortfall).toMatchObject({
    verdict: 'unknown',
    message: expect.stringMatching(/only 10\d\d of 4000 requests/),
  });
  expect(log.figures().errors).toBe(0);
  expect(pause.mock.calls.length).toBeGreaterThanOrEqual(100);
});

it("a chaos drill's client load is refused if it exceeds the load generator's limits or the cluster's storage quota", () => {
  const loadOf = (entries: string) => parseDrill(`name: a\nsteps: [{wait: 1 s}]\nload: {${entries}}`, 'a').load;
  for (const entries of ['rate: 0', 'rate: 5001', 'rate: 1, value size: big', 'rate: 33, value size: 1 MiB'])
    expect(() => loadOf(entries)).toThrow('line 3');
  const load = loadOf('rate: 2000, value size: 1 KiB');
  const lackAt = (bytes: number) => load && quotaShortfall(load, [{ bytes, quotaBytes: 2e9 }]);
  expect([lackAt(1e9), lackAt(1.1e9)]).toEqual([null, expect.stringContaining('lower "rate"')]);
});
