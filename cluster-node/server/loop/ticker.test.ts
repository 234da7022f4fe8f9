import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CoreTicker } from './ticker.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Beside a core that rests until its next heartbeat. */
function started(heartbeatMs: number) {
  const node = { planned: [] as number[], probed: [] as number[], hasWork: false, stalledMs: 0 };
  const ticker: CoreTicker = new CoreTicker({
    heartbeatMs,
    nowMs: () => performance.now() + node.stalledMs,
    onProbe: (_, plannedMs) => node.probed.push(plannedMs),
    onTick: (nowMs, plannedMs) => {
      node.planned.push(plannedMs);
      setImmediate(() => ticker.wakeBy(nowMs + heartbeatMs));
      return node.hasWork;
    },
  });
  const pass = (ms: number) => {
    vi.advanceTimersByTime(ms);
    return node.planned.splice(0);
  };
  ticker.start();
  pass(heartbeatMs / 5 + 1);
  return { node, ticker, pass };
}

test("an idle node runs the Paxos core's timer tick once per heartbeat interval, and at least every 200 ms", () => {
  expect(started(50).pass(150)).toEqual([50, 50, 50]);
  expect(started(1000).pass(400)).toEqual([200, 200]);
});

test('new work for the Paxos core triggers a timer tick at once, and that tick does not count as event loop lag', () => {
  const { ticker, pass } = started(50);
  pass(30);
  ticker.wakeBy(Number.NEGATIVE_INFINITY);
  expect(pass(51)).toEqual([31, 50]);
});

test('a timer tick of the Paxos core that is run early replaces the scheduled tick instead of adding one', () => {
  const { ticker, pass } = started(50);
  pass(44);
  ticker.tickNow();
  ticker.tickNow();
  expect(pass(51)).toEqual([45, 50]);
});

test("a node runs the Paxos core's timer tick every 10 ms while work is left", () => {
  const { node, pass } = started(50);
  node.hasWork = true;
  expect(pass(80)).toEqual([50, 10, 10, 10]);
});

test('after a late timer tick, a node samples its event loop lag every 10 ms for a while, without ticking the Paxos core more often', () => {
  const { node, pass } = started(50);
  node.stalledMs = 40;
  expect(pass(255)).toEqual([50, 10, 10, 50, 50]);
  expect(node.probed).toEqual(Array.from({ length: 8 }, () => 10));
});
