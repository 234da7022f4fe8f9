/** A seeded random generator (sfc32). The same seed gives the same numbers. */
export class Random {
  #a = 0;
  #b = 0;
  #c: number;
  #counter = 1;

  constructor(seed: number) {
    this.#c = seed >>> 0;
    for (let i = 0; i < 12; i++) this.next();
  }

  /** Uniformly distributed from 0 to 1, excluding 1. */
  next(): number {
    const sum = (((this.#a + this.#b) | 0) + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + sum) | 0;
    return (sum >>> 0) / 4294967296;
  }

  /** Creates an independent generator. Uses one number of this one. */
  fork(): Random {
    return new Random(this.integer(0, 0xffffffff));
  }

  chance(probability: number): boolean {
    return this.next() < probability;
  }

  between(from: number, end: number): number {
    return from + this.next() * (end - from);
  }

  /** An integer from `from` to `upTo`, inclusive. */
  integer(from: number, upTo: number): number {
    return from + Math.floor(this.next() * (upTo - from + 1));
  }

  pick<T>(choices: readonly T[]): T {
    if (choices.length === 0) throw new RangeError('nothing to pick from');
    return choices[this.integer(0, choices.length - 1)] as T;
  }

  /** Exponentially distributed with this mean, for times between independent events. */
  gap(mean: number): number {
    return -Math.log(1 - this.next()) * mean;
  }

  shuffled<T>(items: readonly T[]): T[] {
    const rest = [...items];
    const shuffled: T[] = [];
    while (rest.length > 0) shuffled.push(...rest.splice(this.integer(0, rest.length - 1), 1));
    return shuffled;
  }
}
