/**
 * Stores the figures of one subject and second as bytes: metrics in the contract's order, eight bytes for exact
 * values and four for others. NaN: unknown. Memory and the history file use the same rows, so no objects are
 * allocated for single figures.
 */
import {
  type SampleMergeRule,
  sampleMergeRuleOf,
  metricsOf,
  type MetricSubjectKind,
  metricSubjectKinds,
} from '../../../../contract/monitoring/metrics.ts';

interface Field {
  readonly name: string;
  readonly offset: number;
  readonly bytes: 4 | 8;
  readonly merge: SampleMergeRule;
}

export class MetricRowLayout {
  readonly fields: readonly Field[];
  readonly rowBytes: number;
  readonly #kind: MetricSubjectKind;
  readonly #byName: ReadonlyMap<string, number>;

  constructor(kind: MetricSubjectKind) {
    this.#kind = kind;
    let offset = 0;
    this.fields = metricsOf(kind).map(([name, metric]) => {
      const field = { name, offset, bytes: metric.exact ? 8 : 4, merge: sampleMergeRuleOf(name) } as const;
      offset += field.bytes;
      return field;
    });
    this.rowBytes = offset;
    this.#byName = new Map(this.fields.map(({ name }, at) => [name, at]));
  }

  /** Index of the metric in a row. −1: unknown name. */
  indexOf(metric: string): number {
    return this.#byName.get(metric) ?? -1;
  }

  /** `values` are in the order of the fields. */
  write(values: Float64Array, into: DataView, at: number): void {
    for (const [index, { offset, bytes }] of this.fields.entries()) {
      const value = values[index] ?? Number.NaN;
      if (bytes === 8) into.setFloat64(at + offset, value, true);
      else into.setFloat32(at + offset, value, true);
    }
  }

  /**
   * Returns a row's values with its gaps filled from `more`, or null if `more` adds nothing. Only cluster rows are
   * filled value by value, because their figures come from several nodes. In other rows, a missing value means that
   * there was nothing to measure.
   */
  filled(
    from: DataView,
    row: { readonly at: number; readonly rowBytes: number },
    more: Float64Array,
  ): Float64Array | null {
    if (this.#kind !== 'cluster') return this.isUnknown(from, row) ? more : null;
    const known = this.readAll(from, row);
    const isNews = (index: number) => Number.isNaN(known[index]) && !Number.isNaN(more[index]);
    return known.some((_, index) => isNews(index))
      ? known.map((value, index) => (isNews(index) ? (more[index] ?? value) : value))
      : null;
  }

  readAll(from: DataView, row: { readonly at: number; readonly rowBytes: number }): Float64Array {
    return Float64Array.from(this.fields, (_, index) => this.read(from, row, index));
  }

  /** Whether the row has no known value. */
  isUnknown(from: DataView, row: { readonly at: number; readonly rowBytes: number }): boolean {
    return this.fields.every((_, index) => Number.isNaN(this.read(from, row, index)));
  }

  /** NaN: unknown, or beyond the end of the row. `at` and `rowBytes`: position and length of the row. */
  read(from: DataView, row: { readonly at: number; readonly rowBytes: number }, index: number): number {
    const value = this.readUnrounded(from, row, index);
    return this.fields[index]?.bytes === 8 ? value : shortened(value);
  }

  /** Like `read`, but faster. For values that are stored again. */
  readUnrounded(from: DataView, row: { readonly at: number; readonly rowBytes: number }, index: number): number {
    const field = this.fields[index];
    if (!field || field.offset + field.bytes > row.rowBytes) return Number.NaN;
    const at = row.at + field.offset;
    return field.bytes === 8 ? from.getFloat64(at, true) : from.getFloat32(at, true);
  }
}

const POWERS_OF_TEN = Array.from({ length: 16 }, (_, exponent) => 10 ** exponent);

/** Rounds to the digits that four bytes can hold: 0.1 instead of 0.10000000149011612. */
function shortened(value: number): number {
  if (!Number.isFinite(value) || Number.isInteger(value)) return value;
  // A day's charts read millions of values, and `toPrecision` is slow.
  const decimals = 6 - Math.floor(Math.log10(Math.abs(value)));
  const scale = POWERS_OF_TEN[decimals] ?? 10 ** decimals;
  return Math.round(value * scale) / scale;
}

const layouts = Object.fromEntries(metricSubjectKinds.map((kind) => [kind, new MetricRowLayout(kind)])) as Record<
  MetricSubjectKind,
  MetricRowLayout
>;

export function metricRowLayoutOf(kind: MetricSubjectKind): MetricRowLayout {
  return layouts[kind];
}
