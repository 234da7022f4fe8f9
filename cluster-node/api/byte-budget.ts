/** How many bytes may be kept at once. What is taken must be given back. A part takes from itself and from all that it is a part of. */
export class ByteBudget {
  readonly #wholes: readonly ByteBudget[];
  readonly #bytes: number;
  #left: number;

  constructor(bytes: number, ...wholes: readonly ByteBudget[]) {
    this.#bytes = bytes;
    this.#left = bytes;
    this.#wholes = wholes;
  }

  /** The share that is taken, 0 to 1: of this budget or of one that it is a part of, whichever is fuller. */
  get usedRatio(): number {
    let ratio = 1 - this.#left / this.#bytes;
    for (const whole of this.#wholes) ratio = Math.max(ratio, whole.usedRatio);
    return ratio;
  }

  /** False, and nothing is taken, when so many are not left. */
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

/** What one stream has taken of a budget. When the stream is over, the rest goes back and nothing more is to be had. */
export class ByteAccount {
  readonly #budget: ByteBudget;
  #taken = 0;
  #isClosed = false;

  constructor(budget: ByteBudget) {
    this.#budget = budget;
  }

  /** More than half of the budget is free. */
  get isAmple(): boolean {
    return this.#budget.usedRatio < 0.5;
  }

  /** Less than a quarter of the budget is free. Streams that last leave that quarter to calls. */
  get isScarce(): boolean {
    return this.#budget.usedRatio > 0.75;
  }

  take(bytes: number): boolean {
    if (this.#isClosed || !this.#budget.take(bytes)) return false;
    this.#taken += bytes;
    return true;
  }

  /** Whether so many could be taken now. */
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
