/**
 * Finds the ranges that contain a key without visiting the others. A range is filed under the prefix that all its keys
 * share, so only the key's own prefixes are looked up.
 */
import type { KeyText } from './ordered-map.ts';

export interface KeyTextRange {
  readonly from: KeyText;
  /** null: up to the last key. For a single key it is `from` itself. */
  readonly end: KeyText | null;
}

/** The members that have the same range. */
export interface KeyRangeGroup<Member> extends KeyTextRange {
  readonly members: Set<Member>;
}

export class KeyRangeIndex<Member extends KeyTextRange> {
  readonly #ofKey = new Map<KeyText, KeyRangeGroup<Member>>();
  /** Keyed by the length of the prefix, the prefix, and `idOf` the range. */
  readonly #ofPrefix = new Map<number, Map<KeyText, Map<string, KeyRangeGroup<Member>>>>();

  add(member: Member): void {
    const { from, end } = member;
    const groups = this.#groupsOf(member);
    madeIfMissing(groups, idOf(member), () => ({ from, end, members: new Set<Member>() })).members.add(member);
  }

  /** No effect on an unknown member. */
  delete(member: Member): void {
    const groups = this.#groupsOf(member);
    const members = groups.get(idOf(member))?.members;
    if (members?.delete(member) && members.size === 0) groups.delete(idOf(member));
    if (groups === this.#ofKey || groups.size > 0) return;
    const prefix = prefixOf(member);
    const prefixes = this.#ofPrefix.get(prefix.length);
    if (prefixes?.delete(prefix) && prefixes.size === 0) this.#ofPrefix.delete(prefix.length);
  }

  forEachWith(key: KeyText, visit: (group: KeyRangeGroup<Member>) => void): void {
    const exact = this.#ofKey.get(key);
    if (exact !== undefined) visit(exact);
    for (const [length, prefixes] of this.#ofPrefix) {
      const groups = length <= key.length ? prefixes.get(key.slice(0, length)) : undefined;
      if (groups === undefined) continue;
      for (const group of groups.values())
        if (key >= group.from && (group.end === null || key < group.end)) visit(group);
    }
  }

  *groups(): Generator<KeyRangeGroup<Member>> {
    yield* this.#ofKey.values();
    for (const prefixes of this.#ofPrefix.values()) for (const groups of prefixes.values()) yield* groups.values();
  }

  #groupsOf(range: KeyTextRange): Map<string, KeyRangeGroup<Member>> {
    if (range.end === range.from) return this.#ofKey;
    const prefix = prefixOf(range);
    return madeIfMissing(
      madeIfMissing(this.#ofPrefix, prefix.length, () => new Map()),
      prefix,
      () => new Map(),
    );
  }
}

/** A key's characters are bytes, so none is U+0100. */
function idOf({ from, end }: KeyTextRange): string {
  return end === from ? from : `${from}\u0100${end ?? ''}`;
}

function prefixOf({ from, end }: KeyTextRange): KeyText {
  if (end === null) return '';
  let shared = 0;
  while (shared < from.length && from[shared] === end[shared]) shared++;
  const endsRightAfter = end.length === shared + 1 && end.charCodeAt(shared) === from.charCodeAt(shared) + 1;
  return from.slice(0, endsRightAfter ? shared + 1 : shared);
}

function madeIfMissing<Key, Value>(map: Map<Key, Value>, key: Key, make: () => NoInfer<Value>): Value {
  const value = map.get(key) ?? make();
  map.set(key, value);
  return value;
}
