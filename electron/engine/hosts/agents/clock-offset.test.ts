import { describe, expect, it } from 'vitest';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import { ClockOffset } from './clock-offset.ts';

describe("the estimate of a host's clock offset", () => {
  it('uses the report with the least network delay, and has no error bound without a round trip', () => {
    const offset = new ClockOffset();
    expect([offset.offsetMs, offset.doubtMs]).toEqual([null, null]);
    for (const delay of [40, 3, 90]) offset.observe(1000 + 500, 1000 + delay);
    expect(offset.offsetMs).toBeCloseTo(497, 1);
    expect(offset.toEngine(2000)).toBeCloseTo(1503, 1);
    expect(offset.doubtMs).toBeNull();
  });

  it("is accurate to half a round trip once the host's clock was queried", () => {
    const offset = new ClockOffset();
    offset.ask({ sentAtUnixMs: 1000, hostUnixMs: 6010, receivedAtUnixMs: 1020 });
    expect([offset.offsetMs, offset.doubtMs]).toEqual([5000, 11]);
    offset.ask({ sentAtUnixMs: 2000, hostUnixMs: 7003, receivedAtUnixMs: 2004 });
    expect(offset.offsetMs).toBeCloseTo(5001, 0);
    expect(offset.doubtMs).toBeCloseTo(3, 1);
  });

  it('follows a clock that is set back or forward', () => {
    const offset = new ClockOffset();
    offset.observe(10_000, 10_001);
    offset.observe(5000, 11_001);
    expect(offset.offsetMs).toBe(-6001);
    offset.observe(90_000, 12_001);
    expect(offset.offsetMs).toBe(77_999);
  });

  it('notices a small clock step, and has no error bound until the next query', () => {
    const offset = new ClockOffset();
    offset.ask({ sentAtUnixMs: 1000, hostUnixMs: 1001, receivedAtUnixMs: 1002 });
    offset.observe(2500, 2000);
    expect([offset.offsetMs, offset.doubtMs]).toEqual([500, null]);
    offset.ask({ sentAtUnixMs: 3000, hostUnixMs: 3501, receivedAtUnixMs: 3002 });
    expect(Math.abs((offset.offsetMs ?? 0) - 500)).toBeLessThanOrEqual(offset.doubtMs ?? 0);
  });

  it('has an error bound that grows with the time since the last query', () => {
    const offset = new ClockOffset();
    offset.ask({ sentAtUnixMs: 0, hostUnixMs: 1, receivedAtUnixMs: 2 });
    const before = offset.doubtMs ?? 0;
    offset.observe(599_000, 600_000);
    expect(offset.doubtMs).toBeGreaterThan(before + 20);
  });

  it.each([1, 2, 3, 4, 5, 6])(
    'stays within its error bound, whatever the network delays and the clock drift (seed %i)',
    (seed) => {
      const random = new Random(seed);
      const next = () => random.next();
      const drift = (next() - 0.5) * 2 * 40e-6;
      const truth = (atMs: number) => 250 + drift * atMs;
      const offset = new ClockOffset();
      for (let second = 1; second <= 300; second++) {
        const sent = second * 1000;
        const there = sent + next() ** 3 * 80;
        const received = there + next() ** 3 * 80;
        if (second % 10 === 1)
          offset.ask({
            sentAtUnixMs: Math.floor(sent),
            hostUnixMs: Math.floor(there + truth(there)),
            receivedAtUnixMs: Math.floor(received),
          });
        // The sample is taken a little before it is sent. Clocks are read in whole milliseconds.
        else offset.observe(Math.floor(sent + truth(sent)), Math.floor(received) + 1);
        expect(Math.abs((offset.offsetMs ?? 0) - truth(received))).toBeLessThanOrEqual((offset.doubtMs ?? 0) + 1);
      }
      expect(offset.doubtMs).toBeLessThan(40);
    },
  );
});
