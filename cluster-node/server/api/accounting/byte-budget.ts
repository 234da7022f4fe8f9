import type { CallMemory } from '../transport/grpc/methods.ts';

export interface BudgetAccount {
  /** The used share, 0 to 1, of this budget or of a parent, whichever is fuller. */
  readonly usedRatio: number;
  /** Less than a quarter is free, and this holder should leave the rest to others. */
  readonly isScarce: boolean;
  /** Returns false and takes nothing if there is no room. */
  take(amount: number): boolean;
  give(amount: number): void;
}

/**
 * A limit on the bytes held at once. Callers must return what they take. A sub-budget also takes from all its parents.
 */
export class ByteBudget implements BudgetAccount {
  readonly #wholes: readonly BudgetAccount[];
  readonly #bytes: number;
  #left: number;

  constructor(bytes: number, ...wholes: readonly BudgetAccount[]) {
    // Round down, because one fractional capacity would make V8 use floating-point arithmetic for all budgets.
    this.#bytes = Math.floor(bytes);
    this.#left = this.#bytes;
    this.#wholes = wholes;
  }

  get usedRatio(): number {
    let ratio = 1 - this.#left / this.#bytes;
    for (const whole of this.#wholes) ratio = Math.max(ratio, whole.usedRatio);
    return ratio;
  }

  get isScarce(): boolean {
    return this.#left < this.#bytes / 4 || this.#wholes.some(({ isScarce }) => isScarce);
  }

  take(bytes: number): boolean {
    if (bytes > this.#left) return false;
    for (const whole of this.#wholes) {
      if (whole.take(bytes)) continue;
      for (const taken of this.#wholes) {
        if (taken === whole) return false;
        taken.give(bytes);
      }
    }
    this.#left -= bytes;
    return true;
  }

  give(bytes: number): void {
    this.#left += bytes;
    for (const whole of this.#wholes) whole.give(bytes);
  }
}

/** Charges a shared budget only for what exceeds a reserve, so that other holders can never take the first bytes. */
export class BudgetWithReserve implements BudgetAccount {
  readonly #shared: BudgetAccount;
  /** Negative while the shared budget is in use. */
  #reserveLeft: number;

  constructor(reservedBytes: number, shared: BudgetAccount) {
    this.#reserveLeft = reservedBytes;
    this.#shared = shared;
  }

  get usedRatio(): number {
    return this.#reserveLeft > 0 ? 0 : this.#shared.usedRatio;
  }

  get isScarce(): boolean {
    return this.#reserveLeft <= 0 && this.#shared.isScarce;
  }

  take(bytes: number): boolean {
    if (!this.#shared.take(Math.max(0, bytes - Math.max(0, this.#reserveLeft)))) return false;
    this.#reserveLeft -= bytes;
    return true;
  }

  give(bytes: number): void {
    this.#shared.give(Math.min(bytes, Math.max(0, -this.#reserveLeft)));
    this.#reserveLeft += bytes;
  }
}

/**
 * The bytes that one stream has taken from a budget. When the stream ends, the rest is returned and no more can be
 * taken.
 */
export class ByteAccount implements CallMemory {
  readonly #budget: BudgetAccount;
  #taken = 0;
  #isClosed = false;

  constructor(budget: BudgetAccount) {
    this.#budget = budget;
  }

  get takenBytes(): number {
    return this.#taken;
  }

  /** More than half of the budget is free. */
  get isAmple(): boolean {
    return this.#budget.usedRatio < 0.5;
  }

  /** Less than a quarter of the budget is free. */
  get isScarce(): boolean {
    return this.#budget.isScarce;
  }

  take(bytes: number): boolean {
    if (this.#isClosed || !this.#budget.take(bytes)) return false;
    this.#taken += bytes;
    return true;
  }

  has(bytes: number): boolean {
    const isThere = this.take(bytes);
    if (isThere) this.give(bytes);
    return isThere;
  }

  give(bytes: number): void {
    if (this.#isClosed) return;
    this.#taken -= bytes;
    this.#budget.give(bytes);
  }

  close(): void {
    this.give(this.#taken);
    this.#isClosed = true;
  }
}
