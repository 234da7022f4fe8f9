/**
 * Divides a capacity among applications, and each application's part among its clients. A holder may take more only
 * while it holds less than a multiple of what is still free. So the largest holder is refused first, and a holder that
 * is alone gets all but a reserve. Switches share packet buffers in this way ("dynamic thresholds").
 */
import type { BudgetAccount } from './byte-budget.ts';

export class FairByteBudget implements BudgetAccount {
  /** Read-only outside this class. */
  held = 0;
  readonly #capacity: number;
  readonly #multiple: number;
  readonly #parent: FairByteBudget | null;
  /** The number of sub-budgets that are in use. */
  #holders = 0;

  /** A sole active sub-budget leaves `1 / (multiple + 1)` of the capacity free. */
  constructor(capacity: number, multiple: number, parent: FairByteBudget | null = null) {
    this.#capacity = Math.floor(capacity);
    this.#multiple = multiple;
    this.#parent = parent;
  }

  part(): FairByteBudget {
    return new FairByteBudget(this.#capacity, this.#multiple, this);
  }

  /** The total of all holders. */
  get usedRatio(): number {
    return this.#parent?.usedRatio ?? this.held / this.#capacity;
  }

  get isScarce(): boolean {
    return this.usedRatio > 0.75 && this.isHeavy;
  }

  /** The whole budget is so low that a sole holder could take no more. Until then, no holder is over its share. */
  get isDownToReserve(): boolean {
    return this.held > this.#multiple * (this.#capacity - this.held);
  }

  /** Whether this budget holds at least half the average of its siblings, and the same is true of its parent. */
  get isHeavy(): boolean {
    const parent = this.#parent;
    return parent === null || (this.held > 0 && 2 * this.held * parent.#holders >= parent.held && parent.isHeavy);
  }

  take(amount: number): boolean {
    if (amount === 0) return true;
    let root: FairByteBudget = this.#parent ?? this;
    while (root.#parent !== null) root = root.#parent;
    const free = this.#capacity - root.held;
    if (amount > free || this.#isOverShare(free)) return false;
    this.#add(amount);
    return true;
  }

  give(amount: number): void {
    if (amount !== 0) this.#add(-amount);
  }

  /** In an application that is over its share, light clients may still use half of the reserve. */
  #isOverShare(free: number): boolean {
    const parent = this.#parent;
    if (parent === null) return false;
    const share = this.#multiple * free;
    if (parent.#parent === null || parent.held <= share) return this.held > share;
    return this.isHeavy || parent.held > 2 * share;
  }

  #add(amount: number): void {
    const hasHeld = this.held > 0;
    this.held += amount;
    const parent = this.#parent;
    if (parent === null) return;
    if (hasHeld !== this.held > 0) parent.#holders += hasHeld ? -1 : 1;
    parent.#add(amount);
  }
}
