import { describe, expect, it } from 'vitest';
import { coreParts } from '../programs/simulator/under-test/core-parts.ts';
import {
  entries,
  entry,
  HEALTHY,
  heartbeat,
  LoneCore,
  LOW,
  range,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';

const members = (peers: readonly { member: number }[]) => peers.map(({ member }) => member);

describe('a peer, as a node tracks it by heartbeats,', () => {
  it("counts as connected for one timeout after a heartbeat and a reply, excluding this node's stalls", () => {
    const { peers, out, hear, reply } = coreParts();
    hear(2);
    reply(3);
    peers.excuse(1000, 1000);
    expect(peers.isQuorumConnected(1000)).toBe(false);
    out.begin(1100);
    reply(2);
    hear(3);
    peers.excuse(50, 1100);
    expect([1549, 1550].map((ms) => [1, 2, 3, 9].filter((member) => peers.isPresent(member, ms)))).toEqual([
      [1, 2, 3],
      [1],
    ]);
  });

  it.for([
    [3, 1, true],
    [1, 3, false],
  ] as const)('and this node are no connected quorum at phase 1 and 2 sizes %i, %i', ([phase1, phase2, canDecide]) => {
    const { peers, connect } = coreParts({ configuration: { ...voters(3), quorumSizes: { phase1, phase2 } } });
    connect(2);
    expect([peers.isQuorumConnected(1000), peers.canDecide(1000)]).toEqual([false, canDecide]);
  });

  it('has a latency estimate that rises slowly and falls at once, measured on the last 64 heartbeat rounds', () => {
    const { peers, out, reply } = coreParts();
    for (const round of range(1, 65)) peers.nextRound(900 + round);
    reply(2, 1);
    expect(peers.get(2)?.roundTripMs).toBeNull();
    reply(2, 2);
    expect(peers.get(2)).toMatchObject({ roundTripMs: 98, latencyMs: 98 });
    reply(2);
    out.begin(1100);
    reply(2);
    expect(peers.get(2)).toMatchObject({ roundTripMs: 135, latencyMs: 37 });
  });

  it.for([
    { member: 2, sequences: [50, 51, 52], timeoutMs: 1000 },
    { member: 2, sequences: [50, 52, 54], timeoutMs: 500 },
    { member: 2, sequences: [1, 2, 3], timeoutMs: 500 },
    { member: 9, sequences: [50, 51, 52], timeoutMs: 500 },
  ])(
    '(member $member) with the late heartbeats $sequences results in an election timeout of $timeoutMs ms',
    ({ member, sequences, timeoutMs }) => {
      const { peers, out, hear, delays } = coreParts();
      peers.sequence = 50;
      for (const sequence of sequences) {
        out.nowMs += 300;
        hear(member, { sequence });
      }
      expect(delays.timeoutMs).toBe(timeoutMs);
    },
  );

  it('is a source for catch-up if it answers heartbeats, or is a non-member that sends them', () => {
    const { peers, connect, hear } = coreParts();
    hear(2, { decidedUpTo: 9 });
    connect(3, { decidedUpTo: 5 });
    hear(8, { decidedUpTo: 5 });
    expect(peers.mostDecided(1000)?.member).toBe(3);
    hear(9, { decidedUpTo: 6 });
    expect([peers.mostDecided(1000)?.member, peers.mostDecided(1500), peers.credibleUpTo(0)]).toEqual([
      9,
      undefined,
      6,
    ]);
  });

  it("appears in the node's status with its last contact, round trip, decided slot and disk state", () => {
    const node = new LoneCore();
    node.hear(2, heartbeat({ decidedUpTo: 4, health: { ...HEALTHY, isDiskFull: true } }));
    node.nowMs += 30;
    expect(node.status.peers).toEqual([
      { member: 2, heardMsAgo: 30, roundTripMs: null, decidedUpTo: 4, isDiskFull: true },
      { member: 3, heardMsAgo: null, roundTripMs: null, decidedUpTo: 0, isDiskFull: false },
    ]);
  });
});

describe("nodes outside the cluster's current membership", () => {
  it('are sent heartbeats only while they are heard from and report a different membership', () => {
    const { peers, membership, hear } = coreParts();
    hear(3);
    hear(9, { configId: 2 });
    membership.enter(voters(2, 2));
    peers.onConfiguration();
    expect([1000, 1500].map((ms) => members(peers.addressees(ms)))).toEqual([[2, 3], [2]]);
  });

  it('send heartbeats only to members that they hear', () => {
    const { peers, hear } = coreParts({ self: 4 });
    hear(3);
    expect(members(peers.addressees(1000))).toEqual([3]);
  });

  it('are tracked only if they are among the 16 that were heard from last', () => {
    const { peers } = coreParts();
    for (const member of range(10, 29)) peers.meet(member, member);
    expect(range(1, 29).filter((member) => peers.get(member))).toEqual([2, 3, ...range(14, 29)]);
  });
});

describe("the status text that explains a node's lag", () => {
  it('appears after ten heartbeat rounds without progress', () => {
    const node = new LoneCore({ decidedUpTo: 2 });
    const behindAfter = (ms: number, decidedUpTo = 5) => {
      node.run(ms, [2], { believedLeader: 2, leaderBallot: LOW, decidedUpTo });
      return node.status.behind;
    };
    expect([behindAfter(610, 2), behindAfter(490)]).toEqual([null, null]);
    expect(behindAfter(10)).toBe('3 decided slots are missing from slot 3 on: node-2 (member 2) was asked for them');
    node.catchUp(2, [entry(3, LOW)]);
    expect(behindAfter(50)).toBeNull();
    expect(behindAfter(500)).toContain('2 decided slots');
    node.catchUp(2, entries(4, 5, LOW));
    expect(node.status.behind).toBeNull();
  });

  it.for([
    [4, 'not in the cluster yet'],
    [5, 'no longer in the cluster'],
  ] as const)('says of non-member 4, if the next unused member number is %i, "%s"', ([nextMemberSlot, text]) => {
    const node = new LoneCore({}, { self: 4, configuration: { ...voters(3), nextMemberSlot } });
    expect(node.status.behind).toContain(text);
  });
});
