/**
 * Compares the snapshots of members whose logs agree (log-comparison.ts). The machines are deterministic, so after the
 * same slots their states are equal. A difference means a fault of memory or program. A member is odd when its state
 * differs from that of more than half of the members. This finds broken nodes; it does not protect against nodes that
 * lie on purpose.
 */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { isMajority } from '../../shared/contract/cluster/configuration.ts';

/** A hash over everything that the machine holds. */
export interface StateDigest {
  readonly slot: Slot;
  /** Lower-case hex, at most 64 digits. */
  readonly digest: string;
}

export type StateAuditFinding =
  | { readonly kind: 'selfIsOdd'; readonly of: StateDigest; readonly majority: string }
  | { readonly kind: 'peerIsOdd'; readonly member: MemberSlot; readonly of: StateDigest; readonly majority: string }
  /** Members differ, and no digest has a majority. */
  | { readonly kind: 'split'; readonly of: Omit<StateDigest, 'digest'> }
  /** At a later slot the member that had diverged agrees with the majority. */
  | { readonly kind: 'agreesAgain'; readonly member: MemberSlot; readonly of: Omit<StateDigest, 'digest'> }
  /** At a later slot there is a majority again. */
  | { readonly kind: 'splitIsOver'; readonly of: Omit<StateDigest, 'digest'> };

/** Agreed slots remembered. A node further behind is compared again once it has caught up. */
const SLOTS_KEPT = 64;

interface Comparison {
  readonly slot: Slot;
  readonly byMember: Map<MemberSlot, string>;
  /** Members that were reported as diverged here; `self` too. A split is reported as member 0. */
  readonly reported: Set<MemberSlot>;
}

export class StateAudit {
  /** Highest slot at which this node's content agreed with more than half of the voters. */
  agreedContentUpTo: Slot = 0;
  readonly #self: MemberSlot;
  /** For each diverged member, the last slot at which it was found to differ. */
  readonly #odd = new Map<MemberSlot, Slot>();
  #splitAt: Slot = 0;
  #ownUpTo: Slot = 0;
  readonly #comparisons = new Map<Slot, Comparison>();

  constructor(self: MemberSlot) {
    this.#self = self;
  }

  /** Notes a digest of any member, learners and this node (`self`) included. Returns the new findings. */
  note(from: MemberSlot, of: StateDigest, voters: readonly MemberSlot[]): StateAuditFinding[] {
    const comparison = this.#comparison(of);
    if (comparison === null) return [];
    if (from === this.#self) this.#ownUpTo = Math.max(of.slot, this.#ownUpTo);
    comparison.byMember.set(from, of.digest);
    return this.#judge(comparison, voters);
  }

  /** Whether members reported different contents at this slot. Then a snapshot of it must not be used. */
  isDisputed(slot: Slot): boolean {
    return new Set(this.#comparisons.get(slot)?.byMember.values()).size > 1;
  }

  isOdd(member: MemberSlot): boolean {
    return this.#odd.has(member);
  }

  /** The newest digest of this node, for a member that just connected. */
  newest(): StateDigest | null {
    const digest = this.#comparisons.get(this.#ownUpTo)?.byMember.get(this.#self);
    return digest === undefined ? null : { slot: this.#ownUpTo, digest };
  }

  /** Finds or creates the slot's comparison. null: the table is full, and this slot is less useful than all slots in it. */
  #comparison({ slot }: StateDigest): Comparison | null {
    const bySlot = this.#comparisons;
    const known = bySlot.get(slot);
    if (known !== undefined) return known;
    if (bySlot.size >= SLOTS_KEPT) {
      const least = leastUseful([...bySlot.keys(), slot], this.#ownUpTo);
      if (least === slot) return null;
      bySlot.delete(least);
    }
    const comparison = { slot, byMember: new Map(), reported: new Set<MemberSlot>() };
    bySlot.set(slot, comparison);
    return comparison;
  }

  #judge(comparison: Comparison, voters: readonly MemberSlot[]): StateAuditFinding[] {
    const { slot, byMember, reported } = comparison;
    const voices = voters.filter((member) => byMember.has(member));
    const counts = new Map<string, number>();
    for (const member of voices) {
      const digest = byMember.get(member) as string;
      counts.set(digest, (counts.get(digest) ?? 0) + 1);
    }
    const [majority] = [...counts].find(([, count]) => isMajority(count, voters.length)) ?? [];
    if (majority === undefined) {
      const isSplit = counts.size > 1 && voices.length === voters.length && !reported.has(0);
      if (!isSplit) return [];
      reported.add(0);
      this.#splitAt = slot;
      return [{ kind: 'split', of: { slot } }];
    }
    if (byMember.get(this.#self) === majority) this.agreedContentUpTo = Math.max(this.agreedContentUpTo, slot);
    return [...this.#whatIsOver(comparison, majority), ...this.#whoIsOdd(comparison, majority)];
  }

  #whoIsOdd({ slot, byMember, reported }: Comparison, majority: string) {
    const odd = [...byMember.keys()].filter((member) => byMember.get(member) !== majority && !reported.has(member));
    return odd.map((member): StateAuditFinding => {
      reported.add(member);
      this.#odd.set(member, Math.max(slot, this.#odd.get(member) ?? 0));
      const of = { slot, digest: byMember.get(member) as string };
      return member === this.#self ? { kind: 'selfIsOdd', of, majority } : { kind: 'peerIsOdd', member, of, majority };
    });
  }

  #whatIsOver({ slot, byMember }: Comparison, majority: string): StateAuditFinding[] {
    const of = { slot };
    const back = [...byMember.keys()].filter(
      (member) => byMember.get(member) === majority && (this.#odd.get(member) ?? slot) < slot,
    );
    for (const member of back) this.#odd.delete(member);
    const findings = back.map((member): StateAuditFinding => ({ kind: 'agreesAgain', member, of }));
    if (this.#splitAt === 0 || this.#splitAt >= slot) return findings;
    this.#splitAt = 0;
    return [...findings, { kind: 'splitIsOver', of }];
  }
}

/**
 * Chooses the oldest slot that this node has passed, or if there is none, the one furthest ahead. So a member that
 * claims distant slots cannot push out those that this node will reach soon.
 */
function leastUseful(slots: readonly Slot[], ownUpTo: Slot): Slot {
  const oldest = Math.min(...slots);
  return oldest < ownUpTo ? oldest : Math.max(...slots);
}

/** Describes a finding in a sentence. */
export function describeStateAuditFinding(finding: StateAuditFinding, nameOf: (member: MemberSlot) => string): string {
  const { slot } = finding.of;
  const what = 'the full state checksum';
  switch (finding.kind) {
    case 'split':
      return `at slot ${slot} members differ in ${what}, and none has a majority: find the faulty node and replace it`;
    case 'peerIsOdd':
      return `${nameOf(finding.member)} differs from the majority in ${what} at slot ${slot}: it rebuilds its state automatically; replace it if the difference remains`;
    case 'agreesAgain':
      return `${nameOf(finding.member)} agrees with the majority on ${what} at slot ${slot}`;
    case 'splitIsOver':
      return `at slot ${slot} a majority agrees on ${what}`;
    case 'selfIsOdd':
      return `this node differs from the majority in ${what} at slot ${slot} (${finding.of.digest}, not ${finding.majority})`;
  }
}
