/**
 * A map in the byte order of its keys. A key is held as a string with one character a byte (latin1), so that JavaScript
 * compares keys as bytes.
 *
 * A sorted list cut into blocks: finding the block and the place in it are two binary searches, inserting moves at most one
 * block, and nothing ever touches all keys at once, as a hash table does when it grows. A block that grows past its bound is
 * halved; at the end of the list a new one is begun instead, so that ascending keys fill their blocks.
 *
 * Nearly every step of such a search misses the processor's cache. So a table of fixed size remembers where keys were
 * last found. A hint counts only if the key is still at that place, so nothing has to keep the table up to date.
 */
export type KeyText = string;

const MAX_BLOCK_KEYS = 512;
/** A position is the index of a block, followed by this many bits for a place from 0 to MAX_BLOCK_KEYS. */
const PLACE_BITS = 10;
const HINT_BITS = 18;
/** Only the end of a long key is hashed, because keys tend to begin alike. */
const HASHED_BYTES = 32;

interface Block<Value> {
  readonly keys: KeyText[];
  /** The value of the key at the same index. */
  readonly values: Value[];
  /** Invariant: the number of the block's keys that exist at every revision from `steadySince` on. */
  existing: number;
  steadySince: number;
}

/** For a map whose values are the newest versions of keys. It can count the keys of a block without visiting them. */
interface History<Value> {
  isDeletion(value: Value): boolean;
  revision(value: Value): number;
}

const NO_HISTORY = { isDeletion: () => false, revision: () => 0 };

interface Counting<Value> {
  readonly revision: number;
  /** Called per key if a block changed after the revision, or has deleted keys and is partly outside the range. */
  readonly existed: (newest: Value) => boolean;
  /** Counting stops at the next block boundary after this many visits. A block that is counted whole is one visit. */
  readonly atMost: number;
}

export function keyText(bytes: Uint8Array): KeyText {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}

export interface MapEntry<Value> {
  readonly key: KeyText;
  readonly value: Value;
}

export class OrderedMap<Value> {
  /** Sorted by key. No block is empty, unless it is the only block. */
  readonly #blocks: Block<Value>[] = [{ keys: [], values: [], existing: 0, steadySince: 0 }];
  /** For each block, a lower bound of its keys that is above every key of the earlier blocks. */
  readonly #lowest: KeyText[] = [''];
  /** Cached key positions, indexed by `hintOf(key)`; null until there is a second block. */
  #hints: Uint32Array | null = null;
  #size = 0;
  #keyBytes = 0;
  readonly #history: History<Value>;

  constructor(history: History<Value> = NO_HISTORY) {
    this.#history = history;
  }

  get size(): number {
    return this.#size;
  }
  /** Total size of all keys. */
  get keyBytes(): number {
    return this.#keyBytes;
  }

  get(key: KeyText): Value | undefined {
    const position = this.#find(key);
    const { keys, values } = this.#block(blockAt(position));
    const place = placeAt(position);
    return keys[place] === key ? values[place] : undefined;
  }

  /** Returns the previous value. */
  set(key: KeyText, value: Value): Value | undefined {
    const position = this.#find(key);
    const at = blockAt(position);
    const { keys, values } = this.#block(at);
    const place = placeAt(position);
    if (keys[place] === key) {
      const before = values[place] as Value;
      const added = this.#countOf(value) - this.#countOf(before);
      if (added !== 0) this.#tally(at, value, added);
      values[place] = value;
      return before;
    }
    this.#size += 1;
    this.#keyBytes += key.length;
    if (place === MAX_BLOCK_KEYS && at === this.#blocks.length - 1) {
      this.#blocks.push({ keys: [key], values: [value], existing: 0, steadySince: 0 });
      this.#tally(at + 1, value, this.#countOf(value));
      this.#lowest.push(key);
      return undefined;
    }
    keys.splice(place, 0, key);
    values.splice(place, 0, value);
    this.#tally(at, value, this.#countOf(value));
    if (keys.length > MAX_BLOCK_KEYS) this.#halve(at);
    return undefined;
  }

  /** No effect when the key is not there. */
  delete(key: KeyText): void {
    const at = this.#blockOf(key);
    const { keys, values } = this.#block(at);
    const place = lowerBound(keys, key);
    if (keys[place] !== key) return;
    this.#size -= 1;
    this.#keyBytes -= key.length;
    this.#block(at).existing -= this.#countOf(values[place] as Value);
    keys.splice(place, 1);
    values.splice(place, 1);
    if (keys.length > 0 || this.#blocks.length === 1) return;
    this.#blocks.splice(at, 1);
    this.#lowest.splice(at, 1);
    this.#lowest[0] = '';
  }

  /**
   * Calls `visit` for each entry in [from, end), by ascending key, until it returns false; `end` null: to the last key.
   * No key may be added or deleted meanwhile.
   */
  forEachIn(from: KeyText, end: KeyText | null, visit: (value: Value, key: KeyText) => unknown): void {
    let at = this.#blockOf(from);
    let place = lowerBound(this.#block(at).keys, from);
    for (; at < this.#blocks.length; at++, place = 0) {
      const { keys, values } = this.#block(at);
      for (; place < keys.length; place++) {
        const key = keys[place] as KeyText;
        if (end !== null && key >= end) return;
        if (visit(values[place] as Value, key) === false) return;
      }
    }
  }

  /** Counts the keys in [from, end) that existed at a revision. `next` is where to go on; null: the range has ended. */
  countExisting(
    from: KeyText,
    end: KeyText | null,
    { revision, existed, atMost }: Counting<Value>,
  ): { count: number; next: KeyText | null } {
    let [count, visits] = [0, 0];
    let at = this.#blockOf(from);
    for (let first = lowerBound(this.#block(at).keys, from); at < this.#blocks.length; at++, first = 0) {
      const { keys, values, existing, steadySince } = this.#block(at);
      if (visits++ >= atMost) return { count, next: keys[first] ?? null };
      const last = end === null || (keys.at(-1) ?? '') < end ? keys.length : lowerBound(keys, end);
      const isSteady = steadySince <= revision;
      if (isSteady && existing === keys.length) count += Math.max(0, last - first);
      else if (isSteady && first === 0 && last === keys.length) count += existing;
      else for (let place = first; place < last; place++, visits++) count += Number(existed(values[place] as Value));
      if (last < keys.length) break;
    }
    return { count, next: null };
  }

  /**
   * An ascending walk over all keys that tolerates changes to the map: each call returns the first key above the
   * previous one, or null at the end.
   */
  walk(): () => MapEntry<Value> | null {
    let last: KeyText | null = null;
    let at = 0;
    let place = -1;
    return () => {
      // If the last key has not moved, the next one is right after it.
      if (last !== null && this.#blocks[at]?.keys[place] !== last) {
        at = this.#blockOf(last);
        const { keys } = this.#block(at);
        place = lowerBound(keys, last);
        if (keys[place] !== last) place--;
      }
      place++;
      if (place >= this.#block(at).keys.length && at + 1 < this.#blocks.length) {
        at++;
        place = 0;
      }
      const { keys, values } = this.#block(at);
      const key = keys[place];
      if (key === undefined) {
        place--;
        return null;
      }
      last = key;
      return { key, value: values[place] as Value };
    };
  }

  /** The position at which the key is, or would be inserted. */
  #find(key: KeyText): number {
    if (this.#blocks.length === 1) return lowerBound(this.#block(0).keys, key);
    const hints = (this.#hints ??= new Uint32Array(2 ** HINT_BITS));
    const hint = hintOf(key);
    const hinted = hints[hint] as number;
    if (this.#blocks[blockAt(hinted)]?.keys[placeAt(hinted)] === key) return hinted;
    const at = this.#blockOf(key);
    const position = at * (1 << PLACE_BITS) + lowerBound(this.#block(at).keys, key);
    hints[hint] = position;
    return position;
  }

  #countOf(value: Value): number {
    return this.#history.isDeletion(value) ? 0 : 1;
  }

  #tally(at: number, change: Value, added: number): void {
    const block = this.#block(at);
    block.existing += added;
    block.steadySince = Math.max(block.steadySince, this.#history.revision(change));
  }

  #halve(at: number): void {
    const { keys, values, steadySince } = this.#block(at);
    const upper = { keys: keys.splice(keys.length >>> 1), values: values.splice(values.length >>> 1) };
    const existing = upper.values.reduce((sum, value) => sum + this.#countOf(value), 0);
    this.#block(at).existing -= existing;
    this.#blocks.splice(at + 1, 0, { keys: upper.keys, values: upper.values, existing, steadySince });
    this.#lowest.splice(at + 1, 0, upper.keys[0] as KeyText);
  }

  #block(at: number): Block<Value> {
    return this.#blocks[at] as Block<Value>;
  }

  /** The only block that can contain the key. */
  #blockOf(key: KeyText): number {
    let low = 0;
    let high = this.#lowest.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#lowest[middle] as KeyText) <= key) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}

function blockAt(position: number): number {
  return Math.floor(position / (1 << PLACE_BITS));
}

function placeAt(position: number): number {
  return position & ((1 << PLACE_BITS) - 1);
}

function hintOf(key: KeyText): number {
  let hash = key.length;
  for (let at = Math.max(0, key.length - HASHED_BYTES); at < key.length; at++)
    hash = Math.imul(hash ^ key.charCodeAt(at), 0x9e3779b1);
  return hash >>> (32 - HINT_BITS);
}

/** The index of the first key that is not below `key`. */
export function lowerBound(keys: readonly KeyText[], key: KeyText): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as KeyText) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
