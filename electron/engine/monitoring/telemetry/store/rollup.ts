/**
 * Combines several seconds into one row: the lowest, highest and mean value of each metric. For ids, such as the
 * leader's, the last value. If a metric has no values, it stays unknown.
 */
import type { RowLayout } from '../rings/row-layout.ts';

/** Lowest, highest and mean, in this order. Each has a row. */
export const ASPECTS = 3;
export type Aspect = 'lowest' | 'highest' | 'mean';
const aspectPlaces = { lowest: 0, highest: 1, mean: 2 } as const;

export class Rollup {
  readonly #layout: RowLayout;
  readonly #lowest: Float64Array;
  readonly #highest: Float64Array;
  readonly #sum: Float64Array;
  readonly #count: Uint32Array;

  constructor(layout: RowLayout) {
    const length = layout.fields.length;
    this.#layout = layout;
    this.#lowest = new Float64Array(length).fill(Number.NaN);
    this.#highest = new Float64Array(length).fill(Number.NaN);
    this.#sum = new Float64Array(length);
    this.#count = new Uint32Array(length);
  }

  /** Adds the row of one second. */
  add(view: DataView, row: { readonly at: number; readonly rowBytes: number }): void {
    for (let index = 0; index < this.#count.length; index++) {
      const value = this.#layout.read(view, row, index);
      if (Number.isNaN(value)) continue;
      const isName = this.#layout.fields[index]?.names === true;
      const isFirst = this.#count[index] === 0 || isName;
      this.#lowest[index] = isFirst ? value : Math.min(this.#lowest[index] ?? value, value);
      this.#highest[index] = isFirst ? value : Math.max(this.#highest[index] ?? value, value);
      this.#sum[index] = (isName ? 0 : (this.#sum[index] ?? 0)) + value;
      this.#count[index] = isName ? 1 : (this.#count[index] ?? 0) + 1;
    }
  }

  get isEmpty(): boolean {
    return this.#count.every((count) => count === 0);
  }

  toBytes(): Uint8Array {
    const { rowBytes } = this.#layout;
    const bytes = new Uint8Array(rowBytes * ASPECTS);
    const view = new DataView(bytes.buffer);
    const mean = this.#sum.map((sum, index) => sum / (this.#count[index] || Number.NaN));
    for (const [place, values] of [this.#lowest, this.#highest, mean].entries())
      this.#layout.write(values, view, place * rowBytes);
    return bytes;
  }

  reset(): void {
    this.#lowest.fill(Number.NaN);
    this.#highest.fill(Number.NaN);
    this.#sum.fill(0);
    this.#count.fill(0);
  }
}

/** Reads one value of a combined row, which an earlier version may have written. */
export function readAspect(layout: RowLayout, bytes: Uint8Array, at: { index: number; aspect: Aspect }): number {
  const rowBytes = bytes.length / ASPECTS;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return layout.read(view, { at: aspectPlaces[at.aspect] * rowBytes, rowBytes }, at.index);
}
