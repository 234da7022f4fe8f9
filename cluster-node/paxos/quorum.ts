/**
 * Quorum arithmetic, as pure functions. A quorum is a predicate over sets of members. Safety needs one thing of it:
 * every phase 1 quorum and every phase 2 quorum have a member in common (Howard et al., "Flexible Paxos"). Majorities
 * do for both.
 */
import type { MemberSlot, Slot } from '../shared/contract/cluster/ballot.ts';
import { majorityOf, type QuorumSizes } from '../shared/contract/cluster/configuration.ts';

export interface QuorumSystem {
  readonly members: readonly MemberSlot[];
  /** Whether the members for which `has` holds make a phase 1 quorum: enough promises to propose. */
  phase1(has: (member: MemberSlot) => boolean): boolean;
  /** Whether those members form a phase 2 quorum: enough acceptances to choose. */
  phase2(has: (member: MemberSlot) => boolean): boolean;
  /** The highest slot that a phase 2 quorum has reached. Given each member's accepted slot, this is the chosen slot. */
  phase2UpTo(reached: (member: MemberSlot) => Slot): Slot;
}

/**
 * Quorums by size. Throws RangeError unless 1 ≤ size ≤ members for both phases and the phases intersect
 * (phase1Size + phase2Size > members).
 */
export function quorumsOfSize(members: readonly MemberSlot[], phase1Size: number, phase2Size: number): QuorumSystem {
  const count = members.length;
  if (phase1Size < 1 || phase2Size < 1 || phase1Size > count || phase2Size > count || phase1Size + phase2Size <= count)
    throw new RangeError(`quorums of ${phase1Size} and ${phase2Size} of ${count} members need not intersect`);
  return uncheckedQuorumsOfSize(members, phase1Size, phase2Size);
}

/** The quorums that a configuration specifies: explicit sizes, or majorities. */
export function quorumsOf(voters: readonly MemberSlot[], sizes: QuorumSizes): QuorumSystem {
  return sizes === null ? majorityQuorums(voters) : quorumsOfSize(voters, sizes.phase1, sizes.phase2);
}

/** More than half of the members, for both phases. */
export function majorityQuorums(members: readonly MemberSlot[]): QuorumSystem {
  const size = majorityOf(members.length);
  return quorumsOfSize(members, size, size);
}

/** Counts without checking that the quorums intersect; exported for negative controls only. */
export function uncheckedQuorumsOfSize(
  members: readonly MemberSlot[],
  phase1Size: number,
  phase2Size: number,
): QuorumSystem {
  const countOf = (has: (member: MemberSlot) => boolean) => {
    let count = 0;
    for (const member of members) if (has(member)) count++;
    return count;
  };
  const phase2 = (has: (member: MemberSlot) => boolean) => countOf(has) >= phase2Size;
  return {
    members,
    phase1: (has) => countOf(has) >= phase1Size,
    phase2,
    // Called after every input, so it builds no arrays.
    phase2UpTo: (reached) => {
      let upTo = 0;
      for (const member of members) {
        const candidate = reached(member);
        if (candidate > upTo && phase2((other) => reached(other) >= candidate)) upTo = candidate;
      }
      return upTo;
    },
  };
}
