import { describe, expect, it } from 'vitest';
import { ClusterTrend, type CommitLatencySample } from './cluster-trend.ts';

const START = 1_700_000_000_000;
const THRESHOLDS = { slowFactor: 5, slowFloorMs: 50 };
const idle = { servedMsAgo: null, isWaiting: false, commitP99Ms: null };

const newTrend = (usualMs: number | null = null) => new ClusterTrend(usualMs);
/** The result for the last moment. They are a second apart. */
function after(times: readonly Partial<CommitLatencySample>[], trend = newTrend()) {
  return times.map((time, at) => trend.take({ ...idle, atUnixMs: START + at * 1000, ...time }, THRESHOLDS)).at(-1);
}
const isSlowAfter = (...given: Parameters<typeof after>) => after(...given) !== null;
const taking = (commitP99Ms: number, length = 1) => Array.from({ length }, () => ({ commitP99Ms }));

describe('the time at which a cluster last served clients', () => {
  it("is the latest time that any node's status sample has reported", () => {
    const trend = newTrend();
    after([{}], trend);
    expect(trend.clientAtUnixMs).toBeNull();
    after([{ atUnixMs: 9000, servedMsAgo: 1000 }, { atUnixMs: 10_000, servedMsAgo: 5000 }, {}], trend);
    expect(trend.clientAtUnixMs).toBe(8000);
  });
});

describe("in the cluster's latency trend, commits", () => {
  it.each([
    [20, 100, true],
    [20, 99, false],
    [1, 50, true],
    [1, 49, false],
  ])('that usually take %i ms and now take %i ms count as slow: %j', (usualMs, nowMs, isSlow) => {
    expect(isSlowAfter(taking(nowMs), newTrend(usualMs))).toEqual(isSlow);
  });

  it('have as their usual latency the median of the last 600 samples with writes, given at least 10', () => {
    const usualAfter = (...times: Partial<CommitLatencySample>[]) => {
      const trend = newTrend();
      after(times, trend);
      return trend.usualMs;
    };
    expect(usualAfter(...taking(4, 9), {})).toBeNull();
    expect(usualAfter(...taking(4, 3), ...taking(30, 4), ...taking(9, 3))).toBe(9);
    expect(usualAfter(...taking(4, 900), ...taking(9, 299))).toBe(4);
    expect(usualAfter(...taking(4, 900), ...taking(9, 300))).toBe(9);
    expect(isSlowAfter(taking(900))).toEqual(false);
  });

  it('that are slow become the usual latency only after an hour', () => {
    expect(after(taking(90, 3601), newTrend(4))).toEqual({ worstMs: 90 });
    expect(isSlowAfter(taking(90, 3611), newTrend(4))).toEqual(true);
    expect(isSlowAfter(taking(90, 3612), newTrend(4))).toEqual(false);
  });

  it('report the worst latency of a slow period, which ends after 15 s without a slow sample', () => {
    const worstAt = (atUnixMs: number) => after([...taking(200), { atUnixMs, commitP99Ms: 90 }], newTrend(4))?.worstMs;
    expect(worstAt(START + 15_000)).toBe(200);
    expect(worstAt(START + 15_001)).toBe(90);
  });

  it('still count as slow while writes wait and none completes', () => {
    expect(isSlowAfter([...taking(200), { isWaiting: true }], newTrend(4))).toEqual(true);
    expect(isSlowAfter([...taking(200), {}], newTrend(4))).toEqual(false);
  });
});
