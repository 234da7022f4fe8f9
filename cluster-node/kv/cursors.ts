/**
 * The positions in the history from which watchers catch up. All watchers at one revision share a cursor, and a cursor
 * that reaches the next one merges with it, so the history is read once for all of them.
 */
import { KeyRangeIndex, type KeyTextRange } from './range-index.ts';

export interface WatchCursor<Member extends KeyTextRange> {
  /** The first revision that has not been read for the cursor's members. */
  next: number;
  readonly members: Set<Member>;
  readonly ranges: KeyRangeIndex<Member>;
}

export class WatchCursors<Member extends KeyTextRange> {
  /** Sorted by revision. Invariant: no cursor is empty, and no two have the same revision. */
  readonly #ascending: WatchCursor<Member>[] = [];
  /** The cursor that has waited longest comes first. */
  readonly #queue = new Set<WatchCursor<Member>>();
  readonly #ofMember = new Map<Member, WatchCursor<Member>>();
  #isOldestDue = false;

  add(member: Member, next: number): void {
    const at = this.#placeOf(next);
    let cursor = this.#ascending[at];
    if (cursor?.next !== next) {
      cursor = { next, members: new Set(), ranges: new KeyRangeIndex() };
      this.#ascending.splice(at, 0, cursor);
      this.#queue.add(cursor);
    }
    this.#join(cursor, member);
  }

  /** No effect on an unknown member. */
  delete(member: Member): void {
    const cursor = this.#ofMember.get(member);
    if (cursor === undefined) return;
    this.#ofMember.delete(member);
    cursor.members.delete(member);
    cursor.ranges.delete(member);
    if (cursor.members.size > 0) return;
    this.#ascending.splice(this.#placeOf(cursor.next), 1);
    this.#queue.delete(cursor);
  }

  /**
   * The cursor to advance now. Every second call picks the cursor furthest behind, which merges with those that it
   * reaches. The other calls go round-robin, so that a short catch-up does not wait for a long catch-up.
   */
  pick(): WatchCursor<Member> | undefined {
    this.#isOldestDue = !this.#isOldestDue;
    const [cursor] = this.#isOldestDue ? this.#ascending : this.#queue;
    if (cursor !== undefined && this.#queue.delete(cursor)) this.#queue.add(cursor);
    return cursor;
  }

  /** The revision at which `cursor` reaches the next cursor. One step must not advance beyond it. */
  limitOf(cursor: WatchCursor<Member>): number {
    return this.#ascending[this.#placeOf(cursor.next) + 1]?.next ?? Infinity;
  }

  /** No effect if all the cursor's members have left. */
  advance(cursor: WatchCursor<Member>, next: number): void {
    if (cursor.members.size === 0) return;
    const at = this.#placeOf(cursor.next);
    const ahead = this.#ascending[at + 1];
    cursor.next = next;
    if (ahead?.next !== next) return;
    const [smaller, larger] = cursor.members.size < ahead.members.size ? [cursor, ahead] : [ahead, cursor];
    for (const member of smaller.members) this.#join(larger, member);
    this.#ascending.splice(at, 2, larger);
    this.#queue.delete(smaller);
  }

  #join(cursor: WatchCursor<Member>, member: Member): void {
    cursor.members.add(member);
    cursor.ranges.add(member);
    this.#ofMember.set(member, cursor);
  }

  /** The index of the first cursor that is not before `revision`. */
  #placeOf(revision: number): number {
    let low = 0;
    for (let high = this.#ascending.length; low < high;) {
      const middle = (low + high) >>> 1;
      if ((this.#ascending[middle] as WatchCursor<Member>).next < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
