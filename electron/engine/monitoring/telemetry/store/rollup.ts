/**
 * Combines several seconds into one row: the lowest, highest and mean value of each metric. A state, such as the
 * leader, follows its merge rule. If a metric has no values, it stays unknown.
 */
import type { MetricRowLayout } from '../rings/row-layout.ts';

/** Lowest, highest and mean, in this order. Each has a row. */
export const ROLLUP_STAT_COUNT = 3;

export class MetricRollup {
  readonly #layout: MetricRowLayout;
  readonly #lowest: Float64Array;
  readonly #highest: Float64Array;
  readonly #sum: Float64Array;
  readonly #count: Uint32Array;

  constructor(layout: MetricRowLayout) {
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
      const value = this.#layout.readUnrounded(view, row, index);
      this.#take(index, { lowest: value, highest: value, mean: value });
    }
  }

  /** Adds a combined row. `indexes`: only these metrics. */
  addCombined(bytes: Uint8Array, indexes: Iterable<number> = this.#count.keys()): void {
    const { view, lowest, highest, mean } = rollupStatsOf(bytes);
    const layout = this.#layout;
    for (const index of indexes)
      this.#take(index, {
        lowest: layout.readUnrounded(view, lowest, index),
        highest: layout.readUnrounded(view, highest, index),
        mean: layout.readUnrounded(view, mean, index),
      });
  }

  /** Adds only the outage, if any, of a second that became known later. */
  addOutage(view: DataView, row: { readonly at: number; readonly rowBytes: number }): void {
    for (const [index, { merge }] of this.#layout.fields.entries()) {
      const value = this.#layout.readUnrounded(view, row, index);
      if (!merge.isState || Number.isNaN(value)) continue;
      if (this.#count[index] === 0) this.#take(index, { lowest: value, highest: value, mean: value });
      else this.#lowest[index] = merge.low(value, this.#lowest[index] ?? value);
    }
  }

  #take(index: number, { lowest, highest, mean }: { lowest: number; highest: number; mean: number }): void {
    const field = this.#layout.fields[index];
    if (field === undefined || Number.isNaN(mean)) return;
    const { isState, low, high } = field.merge;
    const isFirst = this.#count[index] === 0;
    this.#lowest[index] = isFirst ? lowest : low(this.#lowest[index] ?? lowest, lowest);
    this.#highest[index] = isFirst ? highest : high(this.#highest[index] ?? highest, highest);
    this.#sum[index] = (isState ? 0 : (this.#sum[index] ?? 0)) + mean;
    this.#count[index] = isState ? 1 : (this.#count[index] ?? 0) + 1;
  }

  get isEmpty(): boolean {
    return this.#count.every((count) => count === 0);
  }

  toBytes(): Uint8Array {
    const { rowBytes } = this.#layout;
    const bytes = new Uint8Array(rowBytes * ROLLUP_STAT_COUNT);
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

/** The three rows within a combined row. They may be shorter than today's layout. */
export function rollupStatsOf(bytes: Uint8Array) {
  const rowBytes = bytes.length / ROLLUP_STAT_COUNT;
  return {
    view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
    lowest: { at: 0, rowBytes },
    highest: { at: rowBytes, rowBytes },
    mean: { at: 2 * rowBytes, rowBytes },
  };
}
