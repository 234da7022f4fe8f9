/**
 * Checks that a deposed leader's proposal is never decided after a new value of a later leader. Such a history is
 * linearizable, so no other check sees it, but a write that had failed would overwrite acknowledged writes.
 */
import type { Ballot, Slot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import { slotValueKindOf } from '../../cluster-node/shared/contract/cluster/stored-slots.ts';
import type { PaxosEntry } from '../../cluster-node/shared/contract/cluster/peer.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import { areEqual } from './votes.ts';

interface Proposal extends PaxosEntry {
  /** The ballot under which the value was put into this slot as a new value. */
  readonly author: Ballot;
}

export class Leftovers {
  readonly #bySlot: (Proposal[] | undefined)[] = [];
  /** For each ballot, its first slot with a value that its leader cannot have recovered. All later values are new too. */
  readonly #newFrom = new Map<Ballot, Slot>();
  #latestAuthor: Ballot = 0;

  /** Call it for every acceptance. A leader accepts its own proposals first, in slot order. */
  onAccepted(entry: PaxosEntry): void {
    const { slot, ballot, value } = entry;
    const proposals = (this.#bySlot[slot] ??= []);
    if (value.length === 0 || proposals.some((known) => known.ballot === ballot)) return;
    const newFrom = this.#newFrom.get(ballot) ?? Number.POSITIVE_INFINITY;
    const earlier = proposals.filter((known) => known.ballot < ballot && areEqual(known.value, value));
    const isNew = slot > newFrom || earlier.length === 0;
    if (isNew) this.#newFrom.set(ballot, Math.min(slot, newFrom));
    proposals.push({ ...entry, author: isNew ? ballot : Math.max(...earlier.map(({ author }) => author)) });
  }

  /** Call it once for each slot, in order. */
  onDecided({ slot, ballot, value }: PaxosEntry): void {
    const author = this.#bySlot[slot]?.find((known) => known.ballot === ballot)?.author;
    if (author === undefined || slotValueKindOf(value) === 'noOp') return;
    if (author < this.#latestAuthor)
      throw new Violation(
        'leftovers stay out',
        `slot ${slot} of ballot ${author} follows ballot ${this.#latestAuthor}`,
      );
    this.#latestAuthor = author;
  }
}
