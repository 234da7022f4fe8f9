import { beforeEach, expect, test } from 'vitest';
import { CONSOLE_USER } from '../../shared/contract/clients/console-user.ts';
import { ClientLimits } from '../api/limits/client-limits.ts';
import { FairSharingExchange } from './sharing-exchange.ts';

const shop = { address: '10.0.0.7', certificate: 'apps', user: 'shop' };
const block = { client: 'shop', rate: 0, ttlMs: 60_000, version: 10 };
const running = new Map<number, FairSharingExchange>();
const files = new Map<number, string>();
let nowMs = 0;

beforeEach(() => {
  running.clear();
  files.clear();
});

function start(self: number) {
  const limits = new ClientLimits(
    () => nowMs,
    () => {},
  );
  const host = { roundTripMs: 1, busyRatio: 0, isDiskFull: false };
  const sharing = {
    limits,
    idleLatencyMs: 0,
    report: () => ({ active: [], isWriting: false, inUse: limits.takeInUse() }),
    onPeerReport: (from: number, { inUse }: { inUse: string[] }) => limits.onPeerUse(from, inUse),
  };
  const exchange = new FairSharingExchange({
    sharing,
    peers: () => [...running.keys()].filter((member) => member !== self).map((member) => ({ ...host, member })),
    send: (member, report) => running.get(member)?.onReport(self, report),
    stored: files.get(self) ?? null,
    write: async (text) => {
      if (host.isDiskFull) throw new Error('no space');
      files.set(self, text);
    },
    unixMs: () => nowMs,
    takeBusyRatio: () => host.busyRatio,
  });
  running.set(self, exchange);
  return { limits, exchange, sharing, host };
}

function pass(ms: number): void {
  nowMs += ms;
  for (const exchange of running.values()) exchange.report(nowMs);
}

test.each([
  ['shop', true],
  ['apps', true],
  ['10.0.0.7', true],
  ['shop at 10.0.0.7', true],
  ['apps as shop at 10.0.0.7', true],
  ['shop at 10.0.0.8', false],
  ['sho', false],
])('a rate limit on "%s" matches the sample client: %s, and never the management console', (client, applies) => {
  const { limits } = start(1);
  limits.set({ ...block, client });
  expect(limits.admits(shop)).toBe(!applies);
  expect(limits.admits({ ...shop, certificate: CONSOLE_USER })).toBe(true);
});

test('a client rate limit survives a restart, reaches a new node, and expires on time at both nodes', async () => {
  await start(1).exchange.limit(block);
  nowMs += 40_000;
  const nodes = [start(1), start(2)];
  const blocking = () => nodes.map(({ limits }) => limits.blocks(shop));
  expect(blocking()).toEqual([true, false]);
  pass(19_999);
  expect(blocking()).toEqual([true, true]);
  pass(1);
  expect(blocking()).toEqual([false, false]);
});

test('a node that missed the removal of a rate limit does not bring it back, even if the console that removed it has a clock that is behind', async () => {
  const first = start(1);
  for (const { exchange } of [start(2), first]) await exchange.limit(block);
  running.delete(2);
  await first.exchange.limit({ ...block, ttlMs: 0, version: 3 });
  pass(1000);
  const second = start(2);
  pass(1000);
  expect([first, second].flatMap(({ limits }) => limits.active())).toEqual([]);
});

test('an expired rate limit does not return after a restart with a clock that is behind', async () => {
  await start(1).exchange.limit(block);
  pass(500);
  pass(block.ttlMs);
  await new Promise(setImmediate);
  nowMs -= 3_600_000;
  expect(start(1).limits.blocks(shop)).toBe(false);
});

test('a client rate limit still works if the file that stores it is damaged or the disk is full', async () => {
  files.set(1, '{"atUn');
  const { exchange, limits, host } = start(1);
  host.isDiskFull = true;
  expect((await exchange.limit(block)).isStored).toBe(false);
  expect(limits.blocks(shop)).toBe(true);
});

test.each([1, 3])('a rate limit holds for the whole cluster if the client uses %i nodes', (used) => {
  const nodes = [1, 2, 3].map(start);
  nodes[0]?.limits.set({ ...block, rate: 30 });
  let admitted = 0;
  for (let step = -300; step < 1000; step++) {
    pass(10);
    for (const { limits } of nodes.slice(0, used)) if (limits.admits(shop) && step >= 0) admitted++;
  }
  expect(admitted).toBeCloseTo(300, -1);
});

test('longer round trips to peers raise the baseline latency that admission control expects only while the node is not busy', () => {
  const { sharing, host } = start(1);
  start(2);
  pass(500);
  Object.assign(host, { roundTripMs: 50, busyRatio: 0.9 });
  pass(500);
  expect(sharing.idleLatencyMs).toBe(2);
  host.busyRatio = 0.1;
  pass(500);
  expect(sharing.idleLatencyMs).toBe(100);
});

test('setting a rate limit reports the limit that it replaces', async () => {
  const { exchange } = start(1);
  expect((await exchange.limit(block)).replaced).toBeUndefined();
  expect((await exchange.limit({ ...block, rate: 5, version: 20 })).replaced).toMatchObject({ rate: 0, version: 10 });
});
