/**
 * Keeps the last hour in memory. Each subject has a ring buffer with one row per second, all on the same time axis.
 * Seconds without an observation contain NaN, which is returned as null. Gaps are not smoothed. A buffer is allocated
 * with the first observation of its subject, and freed when all its rows are too old. So memory does not grow with
 * time.
 */
import { splitSeriesKey } from '../../../../contract/monitoring/metrics.ts';
import type { MetricFrame } from './frame.ts';
import { metricRowLayoutOf, type MetricRowLayout } from './row-layout.ts';

export interface SeriesColumns {
  readonly atUnixMs: number[];
  readonly series: Record<string, (number | null)[]>;
}

const SET_BACK_SECONDS = 10;

interface Ring {
  readonly layout: MetricRowLayout;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** Unix seconds of the last observation. */
  lastHeard: number;
}

export class MetricRings {
  readonly capacity: number;
  readonly #rings = new Map<string, Ring>();
  /** The newest and the oldest second, as Unix seconds. null: none. */
  #head: number | null = null;
  #first: number | null = null;

  /** `capacity`: length of the history in seconds. */
  constructor(capacity: number) {
    this.capacity = capacity;
  }

  /** The newest second, in milliseconds since 1970. null: no data yet. */
  get headUnixMs(): number | null {
    return this.#head === null ? null : this.#head * 1000;
  }

  /** All observations since this second are in memory. null: no data yet. */
  get firstUnixMs(): number | null {
    if (this.#head === null || this.#first === null) return null;
    return Math.max(this.#first, this.#head - this.capacity + 1) * 1000;
  }

  /** Size of all buffers. */
  get bytes(): number {
    let sum = 0;
    for (const ring of this.#rings.values()) sum += ring.bytes.length;
    return sum;
  }

  /** All subjects that have a buffer. */
  subjects(): string[] {
    return [...this.#rings.keys()];
  }

  /**
   * Adds one second. Skipped seconds and missing subjects stay unknown. Returns false if the second is not newer than
   * the last one. If the clock was set back by more than `SET_BACK_SECONDS`, drops all data, because its place on the
   * new time axis is unknown.
   */
  append(frame: MetricFrame): boolean {
    const second = Math.floor(frame.atUnixMs / 1000);
    if (this.#head !== null && second <= this.#head - SET_BACK_SECONDS) {
      this.#rings.clear();
      this.#head = null;
    }
    if (this.#head !== null && second <= this.#head) return false;
    const skipped = this.#head === null ? 1 : Math.min(second - this.#head, this.capacity);
    for (const [subject, ring] of this.#rings) {
      for (let back = 0; back < skipped; back++) this.#clear(ring, this.#index(second - back));
      if (second - ring.lastHeard >= this.capacity) this.#rings.delete(subject);
    }
    for (const { subject, kind, values } of frame.rows) {
      const ring = this.#ringOf(subject, metricRowLayoutOf(kind));
      ring.lastHeard = second;
      ring.layout.write(values, ring.view, this.#index(second) * ring.layout.rowBytes);
    }
    if (this.#head === null) this.#first = second;
    this.#head = second;
    return true;
  }

  /** Adds a past second where nothing is known of a subject. Returns whether there was such a gap. */
  fill(frame: MetricFrame): boolean {
    const second = frame.atUnixMs / 1000;
    if (this.#head === null || second > this.#head || second <= this.#head - this.capacity) return false;
    let isFilled = false;
    for (const { subject, kind, values } of frame.rows) {
      const ring = this.#ringOf(subject, metricRowLayoutOf(kind));
      const { rowBytes } = ring.layout;
      const at = this.#index(second) * rowBytes;
      const filled = ring.layout.filled(ring.view, { at, rowBytes }, values);
      if (filled === null) continue;
      ring.layout.write(filled, ring.view, at);
      ring.lastHeard = Math.max(ring.lastHeard, second);
      isFilled = true;
    }
    return isFilled;
  }

  #ringOf(subject: string, layout: MetricRowLayout): Ring {
    const known = this.#rings.get(subject);
    if (known) return known;
    const bytes = new Uint8Array(this.capacity * layout.rowBytes);
    const ring = { layout, bytes, view: new DataView(bytes.buffer), lastHeard: 0 };
    for (let at = 0; at < this.capacity; at++) this.#clear(ring, at);
    this.#rings.set(subject, ring);
    return ring;
  }

  /** Bytes of 0xFF are NaN, both as a 4-byte and as an 8-byte number. */
  #clear({ bytes, layout }: Ring, index: number): void {
    bytes.fill(0xff, index * layout.rowBytes, (index + 1) * layout.rowBytes);
  }

  #index(second: number): number {
    return ((second % this.capacity) + this.capacity) % this.capacity;
  }

  /**
   * The newest `seconds` of these series, oldest first, but at most the capacity. Seconds before the first one are
   * unknown. A series without data is all null.
   */
  columns(keys: readonly string[], seconds: number): SeriesColumns {
    const length = this.#head === null ? 0 : Math.min(seconds, this.capacity);
    const first = (this.#head ?? 0) - length + 1;
    const atUnixMs = Array.from({ length }, (_, at) => (first + at) * 1000);
    const series = Object.fromEntries(
      keys.map((key) => {
        const values = this.values(key, first * 1000, length);
        return [key, Array.from(values, (value) => (Number.isNaN(value) ? null : value))];
      }),
    );
    return { atUnixMs, series };
  }

  /** One value per second, starting at `fromUnixMs`. NaN: unknown or not in memory. */
  values(key: string, fromUnixMs: number, length: number): Float64Array {
    const values = new Float64Array(length).fill(Number.NaN);
    const { subject, metric } = splitSeriesKey(key);
    const ring = this.#rings.get(subject);
    const index = ring?.layout.indexOf(metric) ?? -1;
    if (!ring || index === -1 || this.#head === null) return values;
    const from = Math.floor(fromUnixMs / 1000);
    const { rowBytes } = ring.layout;
    const begin = Math.max(0, this.#head - this.capacity + 1 - from);
    const end = Math.min(length, this.#head + 1 - from);
    for (let at = begin; at < end; at++)
      values[at] = ring.layout.read(ring.view, { at: this.#index(from + at) * rowBytes, rowBytes }, index);
    return values;
  }
}
