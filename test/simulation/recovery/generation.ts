/** One generation of a simulated cluster, seen from outside: what its acceptors have made durable, and so chosen. */
import type { Ballot, MemberSlot, Slot } from '../../../cluster-node/shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  firstConfiguration,
  majorityOf,
} from '../../../cluster-node/shared/contract/cluster/configuration.ts';
import { slotValueKindOf } from '../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { PaxosEntry } from '../../../cluster-node/shared/contract/cluster/peer.ts';
import { exampleMember } from '../../../cluster-node/programs/simulator/example-member.ts';
import { Violation } from '../../../cluster-node/programs/simulator/violation.ts';

export class SimulatedGeneration {
  readonly id: string;
  readonly configuration: Configuration;
  /** The slot of its seed; 0 for the first generation. */
  readonly seedSlot: Slot;
  /** For each slot, the value and the lowest ballot under which a quorum has accepted it. */
  readonly chosen = new Map<Slot, PaxosEntry>();
  /** Numbers of the writes that clients gave to its nodes. */
  readonly submitted = new Set<number>();
  readonly acknowledged: { readonly slot: Slot; readonly value: Uint8Array }[] = [];
  readonly #votes = new Map<`${Slot} ${Ballot}`, Set<MemberSlot>>();
  readonly #decided = new Map<Slot, Uint8Array>();

  constructor(id: string, members: readonly MemberSlot[], seedSlot: Slot) {
    this.id = id;
    this.configuration = firstConfiguration(members.map((member) => exampleMember(member)));
    this.seedSlot = seedSlot;
  }

  get quorumSize(): number {
    return majorityOf(this.configuration.members.length);
  }

  onDurable(member: MemberSlot, entry: PaxosEntry): void {
    const key = `${entry.slot} ${entry.ballot}` as const;
    const voters = this.#votes.get(key) ?? new Set();
    this.#votes.set(key, voters.add(member));
    const lowest = this.chosen.get(entry.slot)?.ballot ?? Number.POSITIVE_INFINITY;
    if (voters.size >= this.quorumSize && entry.ballot < lowest) this.chosen.set(entry.slot, entry);
  }

  /** Throws Violation. */
  onDecided({ slot, value }: PaxosEntry): void {
    if (!isSame(this.#decided.get(slot) ?? value, value))
      throw new Violation('one chosen value per slot', `slot ${slot}`);
    this.#decided.set(slot, value);
    if (slotValueKindOf(value) === 'command' && !this.submitted.has(Buffer.from(value).readUInt32BE(2)))
      throw new Violation('generations stay apart', `${this.id} decided a write of another generation in slot ${slot}`);
  }
}

export function isSame(one: Uint8Array | undefined, other: Uint8Array | undefined): boolean {
  return one !== undefined && other !== undefined && Buffer.compare(one, other) === 0;
}
