/** A growing table of numbers outside of the JavaScript heap: it has a row for each of many million versions. */
const ROWS_PER_BLOCK = 8192;
const DIGITS = 2 ** 14;

export class OffHeapTable<Column extends string> {
  length = 0;
  readonly #columns: readonly Column[];
  readonly #blocks: Float64Array[] = [];

  constructor(columns: readonly Column[]) {
    this.#columns = columns;
  }

  /** Returns the number of the new row. */
  add(values: Readonly<Record<Column, number>>): number {
    const width = this.#columns.length;
    let at = (this.length % ROWS_PER_BLOCK) * width;
    if (at === 0) this.#blocks.push(new Float64Array(ROWS_PER_BLOCK * width));
    const block = this.#blocks.at(-1) as Float64Array;
    for (const column of this.#columns) block[at++] = values[column];
    return this.length++;
  }

  get(row: number, column: Column): number {
    const block = this.#blocks[Math.floor(row / ROWS_PER_BLOCK)] as Float64Array;
    return block[(row % ROWS_PER_BLOCK) * this.#columns.length + this.#columns.indexOf(column)] as number;
  }

  /**
   * Returns the numbers of all rows, ordered by a column of integers from 0 to `highest`; equal rows keep their order. It is a radix
   * sort that yields between short steps, so that the node keeps answering.
   */
  *orderBy(column: Column, highest: number): Generator<void, Uint32Array, void> {
    let order = new Uint32Array(this.length);
    let next = new Uint32Array(this.length);
    yield* this.#inSteps((row) => (order[row] = row));
    for (let unit = 1; unit <= highest; unit *= DIGITS) {
      const digitOf = (row: number) => Math.floor(this.get(row, column) / unit) % DIGITS;
      const starts = new Uint32Array(DIGITS + 1);
      yield* this.#inSteps((row) => (starts[digitOf(row) + 1] as number)++);
      for (let digit = 1; digit < DIGITS; digit++) (starts[digit] as number) += starts[digit - 1] as number;
      yield* this.#inSteps((at) => {
        const row = order[at] as number;
        next[(starts[digitOf(row)] as number)++] = row;
      });
      [order, next] = [next, order];
    }
    return order;
  }

  *#inSteps(visit: (index: number) => void): Generator<void, void, void> {
    for (let index = 0; index < this.length; index++) {
      visit(index);
      if (index % ROWS_PER_BLOCK === 0) yield;
    }
  }
}
