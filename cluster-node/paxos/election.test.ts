import { describe, expect, it } from 'vitest';
import { coreParts } from '../programs/simulator/under-test/core-parts.ts';
import { HEALTHY, HIGH, LOW, MID, range } from '../programs/simulator/under-test/lone-core.ts';
import { Election } from './election.ts';
import { Jitter } from './jitter.ts';

/** Always draws a quarter, so that waits are exact. */
class Quarter extends Jitter {
  override draw(): number {
    return 0.25;
  }
}

function setUp() {
  const parts = coreParts({ heartbeatMs: 40 });
  const election = new Election({ ...parts, jitter: new Quarter(0) }, 0);
  /** Lets time pass, connected with member 2, until a campaign is due. */
  const waitMs = (state = {}, view = {}) => {
    const fromMs = parts.out.nowMs;
    return range(0, 2000).find((ms) => {
      parts.out.begin(fromMs + ms);
      parts.connect(2, view);
      return election.isDue({ isBehind: false, isImpaired: false, ...state });
    });
  };
  return { ...parts, election, waitMs };
}

describe('the time that a node waits before it campaigns for leadership', () => {
  it.for([
    [{}, 10],
    [{ isBehind: true }, 90],
    [{ isImpaired: true }, 250],
  ] as const)('with %j is %i ms', ([state, ms]) => {
    expect(setUp().waitMs(state)).toBe(ms);
  });

  it('does not end while the node reaches no quorum, or while a voter follows another leader', () => {
    expect([3, 1].map((believedLeader) => setUp().waitMs({}, { believedLeader }))).toEqual([undefined, 10]);
    const { election, out, waitMs } = setUp();
    election.failed();
    out.nowMs += 1000;
    expect(election.isDue({ isBehind: false, isImpaired: false })).toBe(false);
    expect(waitMs()).toBe(10);
  });

  it("doubles with each of up to four failed campaigns, and is extended for long promises and for pauses of the node's own process", () => {
    const { election, waitMs } = setUp();
    election.failedBehind();
    expect(waitMs()).toBe(625);
    for (const ms of [80, 120, 200, 200]) {
      election.failed();
      expect(waitMs()).toBe(ms);
    }
    election.succeeded();
    election.failed(100);
    election.excuse(7);
    expect(waitMs()).toBe(267);
    election.follow(2, LOW);
    election.excuse(7);
    expect(waitMs()).toBe(20);
  });

  it.for([
    [LOW, 1, 100, 625],
    [LOW, 5, 100, 725],
    [LOW, 5, 900, 1375],
    [MID, 5, 100, 625],
  ] as const)(
    "after a rival's second prepare (ballot %i, slot %i, %i ms later) is %i ms",
    ([ballot, fromSlot, laterMs, ms]) => {
      const { election, out, waitMs } = setUp();
      election.onPrepare({ kind: 'prepare', ballot: LOW, fromSlot: 1, configId: 1 });
      out.nowMs += laterMs;
      election.onPrepare({ kind: 'prepare', ballot, fromSlot, configId: 1 });
      expect(waitMs()).toBe(ms);
    },
  );

  it.for([
    [LOW, { syncMs: 400 }, 300],
    [LOW, { syncMs: 401 }, 10],
    [LOW, { isDiskFull: true }, 10],
    [MID, {}, 10],
  ] as const)(
    'allows a connected rival with a working disk the time of four syncs: ballot %i, %j',
    ([ballot, health, ms]) => {
      const { election, out, waitMs } = setUp();
      election.allowForDisks(100);
      election.sawBallot(ballot);
      out.nowMs += 100;
      election.sawBallot(ballot);
      expect(waitMs({}, { health: { ...HEALTHY, ...health } })).toBe(ms);
    },
  );
});

it("an election campaign's timeout is extended by the slowest disk sync since the last leader, up to a limit", () => {
  const { election, connect } = setUp();
  for (const syncMs of [100, 10]) election.allowForDisks(syncMs);
  expect(election).toMatchObject({ campaignTimeoutMs: 500, extraPatienceMs: 400 });
  connect(2);
  election.allowForDisks(1e6);
  expect(election.campaignTimeoutMs).toBe(8000);
  election.follow(2, LOW);
  expect(election.campaignTimeoutMs).toBe(500);
});

describe('a follower', () => {
  it('trusts a silent leader for one timeout, not counting pauses of its own process, unless it has promised a higher ballot', () => {
    const { election, out } = setUp();
    expect([LOW, LOW, MID].map((ballot) => election.follow(2, ballot))).toEqual([true, false, true]);
    expect([election.isContent(MID), election.isContent(HIGH)]).toEqual([true, false]);
    out.nowMs += 500;
    expect(election.isContent(MID)).toBe(false);
    election.excuse(100);
    expect(election.contentUntilMs(MID)).toBe(1600);
    expect([election.forget(), election.forget(), election.leaderBallot, election.isContent(0)]).toEqual([
      true,
      false,
      0,
      false,
    ]);
  });

  it('waits little more than a heartbeat before it gives up on a leader whose connection has broken', () => {
    const { election, out, peers, hear } = setUp();
    peers.roundMs = 80;
    election.follow(2, LOW);
    election.onLinkDown(hear(3));
    expect(election.contentUntilMs(LOW)).toBe(1500);
    election.onLinkDown(hear(2));
    // Messages that were in flight prove nothing for a tenth of a heartbeat.
    for (const [nowMs, untilMs] of [
      [1003, 1050],
      [1004, 1504],
    ] as const) {
      out.begin(nowMs);
      election.follow(2, LOW);
      expect(election.contentUntilMs(LOW)).toBe(untilMs);
      expect([untilMs - 1, untilMs].map((ms) => peers.isHeard(hear(2), ms))).toEqual([true, false]);
    }
  });

  it('forwards requests to its leader, else to a peer that claims to lead, else in turn through each peer that can relay them', () => {
    const { election, connect, hear } = setUp();
    const routes = () => [0, 1].map((attempt) => election.route(0, attempt));
    hear(2, { believedLeader: 2 });
    connect(3, { believedLeader: 1 });
    expect(routes()).toEqual([0, 0]);
    election.follow(2, LOW);
    connect(3);
    expect(routes()).toEqual([2, 2]);
    connect(3, { believedLeader: 3 });
    expect(routes()).toEqual([3, 3]);
    connect(2, { believedLeader: 3 });
    expect(routes()).toEqual([2, 2]);
    election.forget();
    expect(routes()).toEqual([3, 3]);
    connect(3, { believedLeader: 4 });
    expect(routes()).toEqual([2, 3]);
  });
});
