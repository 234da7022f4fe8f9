/** The union of key ranges. A request is permitted if the union covers it, even if no single permission does. */
import { type KeyText, lowerBound } from '../ordered-map.ts';

/** As in etcd's requests: an empty end means the key alone, and "\0" all keys from that one on. */
interface TextRange {
  readonly key: KeyText;
  readonly rangeEnd: KeyText;
}

/** Sorts after every key, because a key's characters are bytes. */
const AFTER_ALL = '\u0100';

export function textRangeEnd({ key, rangeEnd }: TextRange): KeyText {
  if (rangeEnd === '') return `${key}\0`;
  return rangeEnd === '\0' ? AFTER_ALL : rangeEnd;
}

export function compareRangeStarts(left: TextRange, right: TextRange): number {
  return Number(left.key > right.key) - Number(left.key < right.key);
}

export class KeyRangeUnion {
  /** Ascending, with a gap between any two. */
  readonly #spans: { readonly from: KeyText; end: KeyText }[] = [];
  readonly #ends: readonly KeyText[];

  constructor(ranges: readonly TextRange[]) {
    for (const range of ranges.filter((one) => one.key < textRangeEnd(one)).sort(compareRangeStarts)) {
      const last = this.#spans.at(-1);
      const end = textRangeEnd(range);
      if (last === undefined || range.key > last.end) this.#spans.push({ from: range.key, end });
      else if (end > last.end) last.end = end;
    }
    this.#ends = this.#spans.map(({ end }) => end);
  }

  covers(range: TextRange): boolean {
    const span = this.#spans[lowerBound(this.#ends, range.key)];
    return span !== undefined && span.from <= range.key && range.key < span.end && textRangeEnd(range) <= span.end;
  }
}
