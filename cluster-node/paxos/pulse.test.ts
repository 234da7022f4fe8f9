import { describe, expect, it } from 'vitest';
import { coreParts } from '../programs/simulator/under-test/core-parts.ts';
import { entry, LOW } from '../programs/simulator/under-test/lone-core.ts';
import { AdaptiveElectionTimeout } from './delays.ts';
import { HeartbeatClock } from './pulse.ts';

function setUp(electionTimeoutMs = 300) {
  const parts = coreParts({ electionTimeoutMs });
  const pulse = new HeartbeatClock(parts);
  /** Returns the interval after these rounds. */
  const rounds = (count: number, { answering = [2, 3], leader = 1, lateMs = 0 } = {}) => {
    for (let round = 0; round < count; round++) {
      for (const member of answering) parts.reply(member);
      parts.out.nowMs += parts.peers.roundMs + lateMs;
      pulse.takeStallMs(parts.out.nowMs);
      if (pulse.onTick(parts.out.nowMs, leader)) parts.peers.nextRound(parts.out.nowMs);
    }
    return parts.peers.roundMs;
  };
  return { ...parts, pulse, rounds };
}

describe("a node's rounds of heartbeats to its peers", () => {
  it('begin up to a tenth of their interval early, and each stall of the process is counted once', () => {
    const { pulse } = setUp();
    expect([0, 44, 45].map((ms) => pulse.onTick(ms, 1))).toEqual([true, false, true]);
    expect([90, 100, 120].map((ms) => pulse.takeStallMs(ms))).toEqual([0, 5, 20]);
    pulse.onTick(120, 1);
    expect(pulse.takeStallMs(180)).toBe(10);
  });

  it('slow down after 60 quiet rounds, if three still fit into the election timeout', () => {
    const { rounds, pulse, peers } = setUp();
    expect([rounds(59), rounds(1), rounds(1, { lateMs: 75 }), setUp(299).rounds(60)]).toEqual([50, 100, 100, 50]);
    pulse.wake();
    expect([peers.roundMs, rounds(1)]).toEqual([50, 50]);
  });

  it.for([{ answering: [2] }, { leader: 0 }, { lateMs: 76 }])('speed up again after the trouble %j', (trouble) => {
    const { rounds } = setUp();
    expect([rounds(60), rounds(1, trouble)]).toEqual([100, 50]);
  });

  it.for([
    [true, 1, [100, 100, 100, 100]],
    [false, 1, [100, 50, 50, 50]],
    [true, 0, [100, 100, 50, 50]],
  ] as const)('come faster until all nodes have decided a write (case %#)', ([isDecided, decidedUpTo, ms]) => {
    const { rounds, log, hear } = setUp();
    rounds(60);
    log.put(entry(1, LOW));
    if (isDecided) log.decide(1);
    const first = rounds(1);
    for (const member of [2, 3]) hear(member, { decidedUpTo });
    expect([first, rounds(1), rounds(1), rounds(60)]).toEqual(ms);
  });

  it.for([
    [10, 100],
    [11, 50],
  ] as const)('with %i writes in a slow round continue at %i ms', ([writes, ms]) => {
    const { rounds, log } = setUp();
    rounds(60);
    for (let slot = 1; slot <= writes; slot++) log.put(entry(slot, LOW));
    expect(rounds(1)).toBe(ms);
  });

  it('stay slow on CPU-starved hosts, unless a member is silent for longer than the election timeout has been extended by', () => {
    const { rounds, delays } = setUp();
    rounds(45, { lateMs: 200 });
    expect([rounds(60, { lateMs: 200 }), delays.timeoutMs]).toEqual([100, 800]);
    expect([rounds(1, { answering: [2] }), rounds(5, { answering: [2] })]).toEqual([100, 50]);
  });

  it("of an idle follower are aligned with the leader's, and wait only briefly for it", () => {
    const { rounds, pulse, out } = setUp();
    const joins = () => [89, 90].map((ms) => pulse.joinsLeaderAt(out.nowMs + ms));
    rounds(60);
    expect([...joins(), pulse.roundDueAtMs - out.nowMs]).toEqual([false, false, 100]);
    rounds(1, { leader: 2 });
    expect([...joins(), pulse.roundDueAtMs - out.nowMs]).toEqual([false, true, 105]);
    // A stall would extend the election timeout.
    expect(pulse.takeStallMs(pulse.roundDueAtMs)).toBe(0);
    pulse.wake();
    expect([...joins(), pulse.roundDueAtMs - out.nowMs]).toEqual([false, false, 50]);
  });

  it('that are late raise the election timeout for a while', () => {
    const { rounds, delays } = setUp();
    rounds(45, { lateMs: 200 });
    expect(delays.timeoutMs).toBe(800);
    rounds(400);
    expect(delays.timeoutMs).toBe(300);
  });
});

describe('the election timeout', () => {
  it.for([
    { seen: [300], apartMs: 2000, timeoutMs: 500 },
    { seen: [200, 150, 300], apartMs: 300, timeoutMs: 800 },
    { seen: [300, 300], apartMs: 299, timeoutMs: 500 },
    { seen: [150, 150], apartMs: 199, timeoutMs: 500 },
    { seen: [150, 300, 200], apartMs: 100, timeoutMs: 800 },
    { seen: [125, 150, 150], apartMs: 100, timeoutMs: 500 },
    { seen: [1500, 1500], apartMs: 2000, timeoutMs: 1500 },
    { seen: [1501, 1501], apartMs: 2000, timeoutMs: 500 },
  ])('is $timeoutMs ms after heartbeat delays of $seen ms, $apartMs ms apart', ({ seen, apartMs, timeoutMs }) => {
    const delays = new AdaptiveElectionTimeout(500);
    for (const [at, ms] of seen.entries()) delays.note(ms, 1000 + at * apartMs, 40);
    expect(delays.timeoutMs).toBe(timeoutMs);
  });

  it('is no longer extended by a heartbeat delay 30 seconds after it', () => {
    const delays = new AdaptiveElectionTimeout(500);
    for (const [at, ms] of [300, 250, 200].entries()) delays.note(ms, 1000 * (at + 1), 40);
    for (const [nowMs, timeoutMs] of [
      [30_999, 1000],
      [31_000, 800],
      [32_000, 500],
    ] as const) {
      delays.onRound(nowMs);
      expect(delays.timeoutMs).toBe(timeoutMs);
    }
  });
});
