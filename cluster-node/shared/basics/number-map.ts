/**
 * A map from whole numbers (0 to 2^53 - 1), for entries that come and go with every request.
 *
 * A `Map` is unsuitable for that. Whenever its table is full of deleted entries, V8 replaces it and leaves a pointer to
 * the new table in the old one. Once an old table has been promoted to the old generation, it keeps all later tables
 * and their entries alive until the next full collection. This is a single table with linear probing, where get, set and
 * delete allocate only when it grows or shrinks.
 */
const FREE = -1;
const MIN_ROOM = 16;
/** Tables of at most this size never shrink. Otherwise keys that come in batches would make the table grow again each time. */
const KEPT_ROOM = 1024;
/** A prime near 2^32 divided by the golden ratio: spreads numbers that follow one another (Knuth, TAOCP 3, 6.4). */
const SPREAD = 0x9e3779b1;

export class NumberMap<Value> {
  #size = 0;
  /** Each key has the same index as its value. */
  #keys = freeKeys(MIN_ROOM);
  #values: (Value | undefined)[] = freeValues(MIN_ROOM);

  get size(): number {
    return this.#size;
  }

  has(key: number): boolean {
    return this.#keys[this.#placeOf(key)] === key;
  }

  get(key: number): Value | undefined {
    return this.#values[this.#placeOf(key)];
  }

  /** Throws RangeError when the key is below 0 or not a number. */
  set(key: number, value: Value): void {
    let place = this.#placeOf(key);
    if (this.#keys[place] === FREE) {
      if (!(key >= 0)) throw new RangeError(`${key} cannot be a key here`);
      this.#size += 1;
      if (this.#size * 2 > this.#keys.length) {
        this.#moveTo(this.#keys.length * 2);
        place = this.#placeOf(key);
      }
      this.#keys[place] = key;
    }
    this.#values[place] = value;
  }

  /** Returns false if the key was not in the map. */
  delete(key: number): boolean {
    const place = this.#placeOf(key);
    if (this.#keys[place] === FREE) return false;
    this.#free(place);
    this.#size -= 1;
    if (this.#keys.length > KEPT_ROOM && this.#size * 8 < this.#keys.length) this.#moveTo(this.#keys.length / 2);
    return true;
  }

  clear(): void {
    this.#size = 0;
    this.#keys = freeKeys(MIN_ROOM);
    this.#values = freeValues(MIN_ROOM);
  }

  /** A sorted copy, so the map may change during iteration. */
  keys(): Float64Array {
    const found = new Float64Array(this.#size);
    let count = 0;
    if (count < found.length) for (const key of this.#keys) if (key !== FREE) found[count++] = key;
    return found.sort();
  }

  /** A copy, in the order of the keys. */
  values(): Value[] {
    return Array.from(this.keys(), (key) => this.get(key) as Value);
  }

  /** The index of the key, or the free index where it would be inserted. */
  #placeOf(key: number): number {
    const keys = this.#keys;
    let place = this.#homeOf(key);
    for (let found = keys[place]; found !== key && found !== FREE; found = keys[place])
      place = (place + 1) & (keys.length - 1);
    return place;
  }

  #homeOf(key: number): number {
    return Math.imul(key, SPREAD) >>> (Math.clz32(this.#keys.length) + 1);
  }

  /** Frees an index, and moves later entries into the gap if linear probing would otherwise no longer find them. */
  #free(place: number): void {
    const keys = this.#keys;
    const last = keys.length - 1;
    let gap = place;
    for (let at = (place + 1) & last; keys[at] !== FREE; at = (at + 1) & last) {
      const key = keys[at] as number;
      if (((at - this.#homeOf(key)) & last) < ((at - gap) & last)) continue;
      keys[gap] = key;
      this.#values[gap] = this.#values[at];
      gap = at;
    }
    keys[gap] = FREE;
    this.#values[gap] = undefined;
  }

  #moveTo(room: number): void {
    const keys = this.#keys;
    const values = this.#values;
    this.#keys = freeKeys(room);
    this.#values = freeValues(room);
    for (const [at, key] of keys.entries()) {
      if (key === FREE) continue;
      const place = this.#placeOf(key);
      this.#keys[place] = key;
      this.#values[place] = values[at];
    }
  }
}

function freeKeys(room: number): Float64Array {
  return new Float64Array(room).fill(FREE);
}

function freeValues<Value>(room: number): (Value | undefined)[] {
  const values: (Value | undefined)[] = [];
  // `Array.from` takes twenty times as long.
  values.length = room;
  return values.fill(undefined);
}
