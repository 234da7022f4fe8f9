import { describe, expect, it } from 'vitest';
import { quorumSizesOf, votersOf } from '../shared/contract/cluster/configuration.ts';
import { exampleMember } from '../programs/simulator/example-member.ts';
import { range, voters } from '../programs/simulator/under-test/lone-core.ts';
import { planReconfiguration } from './reconfiguration.ts';

type Configuration = ReturnType<typeof voters>;
const ALL_PRESENT = { leader: 1, isPresent: () => true, decidedUpTo: 0, durableUpTo: () => 0 };

function quorums(configuration: Configuration, phase: 'phase1' | 'phase2'): number[][] {
  const subsets = votersOf(configuration).reduce<number[][]>(
    (found, voter) => found.flatMap((subset) => [subset, [...subset, voter]]),
    [[]],
  );
  return subsets.filter(({ length }) => length === quorumSizesOf(configuration)[phase]);
}

/** Compares the sets themselves, and so shares no arithmetic with the product. */
function intersect(...configurations: Configuration[]): boolean {
  return configurations.every((one) =>
    configurations.every((other) => {
      const [first, second] = [quorums(one, 'phase1'), quorums(other, 'phase2')];
      return (
        first.length * second.length > 0 &&
        first.every((left) => second.every((right) => left.some((voter) => right.includes(voter))))
      );
    }),
  );
}

describe.for(range(1, 5))('each membership change of %i voters and a learner', (count) => {
  const sizes = [
    null,
    ...range(1, count + 1).flatMap((phase1) => range(1, count + 1).map((phase2) => ({ phase1, phase2 }))),
  ];
  const members = [...voters(count).members, { ...exampleMember(count + 1), role: 'learner' } as const];
  const valid = sizes
    .map((quorumSizes) => ({ ...voters(count + 1), members, quorumSizes }))
    .filter((one) => intersect(one));

  it('is accepted with exactly the quorum sizes under which old and new quorums intersect', () => {
    for (const now of valid)
      for (const quorumSizes of sizes) {
        const configuration = { ...now, configId: 2, quorumSizes };
        expect(planReconfiguration(now, { kind: 'setQuorums', quorumSizes }, ALL_PRESENT)).toMatchObject(
          intersect(now, configuration) ? { configuration } : { refusal: 'unsafe' },
        );
      }
  });

  it('changes only the named member, keeps the quorums intersecting, and frees no member number for reuse', () => {
    const changes = [
      [{ kind: 'promote', memberSlot: count + 1 }, count + 1],
      [{ kind: 'remove', memberSlot: count + 1 }, count],
      [{ kind: 'remove', memberSlot: count }, count - 1],
    ] as const;
    for (const now of valid)
      for (const [change, left] of changes) {
        const plan = planReconfiguration(now, change, ALL_PRESENT);
        // A voter that is a quorum by itself cannot leave.
        const isPossible = left >= count || Math.min(...Object.values(quorumSizesOf(now))) > 1;
        expect(plan.kind).toBe(isPossible ? 'next' : 'refused');
        if (plan.kind === 'refused') continue;
        const next = plan.configuration;
        expect([votersOf(next), next.nextMemberSlot, intersect(now, next)]).toEqual([range(1, left), count + 2, true]);
      }
  });
});
