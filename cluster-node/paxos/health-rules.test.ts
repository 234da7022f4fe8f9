import { expect, it } from 'vitest';
import { exampleMember } from '../programs/simulator/example-member.ts';
import { coreParts } from '../programs/simulator/under-test/core-parts.ts';
import { HEALTHY, range, voters } from '../programs/simulator/under-test/lone-core.ts';
import { VoterHealthComparison, leaderHandoverReason } from './health-comparison.ts';

const health = (syncMs: number, loopLagMs = 1) => ({ ...HEALTHY, syncMs, loopLagMs });
const FULL = { ...health(1), isDiskFull: true };

it.for([
  [health(50), health(10), null],
  [health(51), health(10), 'slowDisk'],
  [health(21), health(1), null],
  [health(99), health(0), null],
  [health(1, 151), health(1), null],
  [health(1, 152), health(1), 'slowLoop'],
  [health(99), health(1, 999), null],
  [health(1, 999), health(99), null],
] as const)('a leader with the health %j and a peer with %j give %s as reason to hand over', ([own, other, reason]) => {
  expect(leaderHandoverReason(own, other)).toBe(reason);
});

it('an election is expected to wait for the slowest disk of the fastest connected quorum', () => {
  const parts = coreParts({ configuration: voters(5) });
  const comparison = new VoterHealthComparison(parts);
  comparison.own = health(300);
  parts.connect(2, { health: FULL });
  parts.connect(3, { health: health(20) });
  expect(comparison.quorumSyncMs()).toBe(0);
  parts.connect(4, { health: health(100) });
  expect(comparison.quorumSyncMs()).toBe(300);
  parts.connect(5, { health: health(5) });
  expect(comparison.quorumSyncMs()).toBe(100);
});

it.for([
  { own: health(999), rounds: [20, 420] },
  { own: FULL, rounds: range(0, 10).map((at) => 1 + 40 * at) },
])('a leader with a slow or full disk hands over to the fastest voter in the rounds $rounds', ({ own, rounds }) => {
  const members = [...voters(6).members, { ...exampleMember(7), role: 'learner' } as const];
  const parts = coreParts({ configuration: { ...voters(7), members } });
  const comparison = new VoterHealthComparison(parts);
  comparison.own = own;
  expect(comparison.isImpaired()).toBe(own.isDiskFull);
  const others = [
    [2, health(2, 9)],
    [3, health(3)],
    [4, health(3)],
    [5, FULL],
    [7, health(1)],
  ] as const;
  const found = range(1, 430).flatMap((round) => {
    parts.out.nowMs += 50;
    for (const [member, figures] of others) parts.connect(member, { health: figures });
    parts.hear(6, { health: health(1) });
    const handOver = comparison.onLeaderRound();
    return handOver === null ? [] : { round, target: handOver.target };
  });
  expect(found).toEqual(rounds.map((round) => ({ round, target: 3 })));
});
