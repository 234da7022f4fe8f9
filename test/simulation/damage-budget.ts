/**
 * Limits how much disks may lose at once, so that chosen values can still be found and the cluster keeps working. Two
 * conditions hold for the configuration in force, for every possible successor, and for the previous one until a member
 * with a surviving disk has its end on disk:
 * - the voters whose disks are not lost are enough for both phases,
 * - for each slot, a phase 1 quorum of them has an undamaged copy of whatever it accepted there.
 *
 * Each phase 2 quorum has a member in that phase 1 quorum. This holds in the current configuration for its own slots,
 * and for earlier slots in the previous configuration, whose stop entry came after everything else that it chose. So
 * every chosen value is intact somewhere, and enough members remain to show that an empty slot has no chosen value.
 */
import type { MemberSlot, Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  type ConfigurationChange,
  quorumSizesOf,
  votersOf,
} from '../../cluster-node/shared/contract/cluster/configuration.ts';
import { planReconfiguration } from '../../cluster-node/paxos/reconfiguration.ts';
import type { SeededNode } from './node.ts';
import type { Votes } from './votes.ts';

export class DamageBudget {
  /** Configurations that may follow the one in force, because its leader was asked for them. */
  #successors: Configuration[] = [];
  readonly #votes: Votes;
  readonly #nodes: ReadonlyMap<MemberSlot, SeededNode>;

  constructor(votes: Votes, nodes: ReadonlyMap<MemberSlot, SeededNode>) {
    this.#votes = votes;
    this.#nodes = nodes;
  }

  /** Whether this copy of what was accepted in a slot may be damaged as well. */
  allowsDamage(node: SeededNode, slot: Slot): boolean {
    return this.#electorates(null).every((electorate) => this.#soundAt(electorate, slot, node) >= phase1Of(electorate));
  }

  /** Whether this disk may be lost as well. */
  allowsLoss(node: SeededNode): boolean {
    return this.#electorates(node).every((electorate) => this.#survives(electorate, node));
  }

  /** Whether an operator who knows of the damage may ask the leader for this change. If so, it may come at any time. */
  allowsChange(change: ConfigurationChange, leader: MemberSlot): boolean {
    const { configuration } = this.#votes;
    const everyone = { leader, isPresent: () => true, decidedUpTo: 0, durableUpTo: () => 0 };
    const plan = planReconfiguration(configuration, change, everyone);
    if (plan.kind === 'refused') return true;
    if (!this.#survives(plan.configuration, null)) return false;
    this.#successors.push(plan.configuration);
    return true;
  }

  #electorates(lost: SeededNode | null): Configuration[] {
    const { configuration } = this.#votes;
    this.#successors = this.#successors.filter(({ configId }) => configId > configuration.configId);
    const previous = this.#votes.configurationBefore(configuration.configId);
    return [...(this.#isKnown(configuration, lost) ? [] : [previous]), configuration, ...this.#successors];
  }

  /** A chosen stop entry may be known to nobody: then the members of the configuration that it ended must find it. */
  #isKnown(configuration: Configuration, lost: SeededNode | null): boolean {
    const { configurationFrom } = this.#votes;
    return this.#withDisk(configuration, lost).some(({ disk }) => disk.recoverableUpTo() >= configurationFrom - 1);
  }

  /** `lost` has no disk any more. */
  #survives(electorate: Configuration, lost: SeededNode | null): boolean {
    const { phase1, phase2 } = quorumSizesOf(electorate);
    const voters = this.#withDisk(electorate, lost);
    if (voters.length < Math.max(phase1, phase2)) return false;
    const damaged = new Set(voters.flatMap(({ disk }) => [...disk.damagedSlots]));
    return [...damaged].every((slot) => this.#soundAt(electorate, slot, lost) >= phase1);
  }

  /** Voters other than `except` whose copy of the slot, if they have one, is intact. */
  #soundAt(electorate: Configuration, slot: Slot, except: SeededNode | null): number {
    return this.#withDisk(electorate, except).filter(({ disk }) => !disk.damagedSlots.has(slot)).length;
  }

  #withDisk(electorate: Configuration, except: SeededNode | null): SeededNode[] {
    const voters = votersOf(electorate).flatMap((member) => this.#nodes.get(member) ?? []);
    return voters.filter((node) => node !== except && !node.hasLostDisk);
  }
}

function phase1Of(electorate: Configuration): number {
  return quorumSizesOf(electorate).phase1;
}
