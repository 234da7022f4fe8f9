/**
 * Reads a large JSON document one value at a time. It finds where a value ends, or on which line its syntax is wrong, and
 * leaves the decoding to `JSON.parse`. Errors never quote the text, which may be secret.
 */

const MAX_DEPTH = 100;
/** The most values within one value that is decoded. Each takes many times the memory of its text. */
const MAX_PARTS = 10_000;
const SPACE = /[ \t\n\r]*/y;
/** Most scalars are plain strings or whole numbers, which need no further check. */
const PLAIN_SCALAR = /"[ !#-[\]-\uffff]*"|(?:0|[1-9]\d*)(?=[,\s\]}])/y;
const BARE_WORD = /[\w.+-]*/y;
/** Up to the last object that another object follows. A rare string ends like that, and then does not parse. */
const OBJECTS = /.*\}(?=\s*,\s*\{\s*")/sy;

export class JsonError extends Error {
  override readonly name = 'JsonError';
  readonly kind: 'syntax' | 'cutOff' | 'tooLarge' | 'tooManyParts';
  readonly line: number;

  constructor(kind: JsonError['kind'], line: number) {
    super(`invalid JSON on line ${line}`);
    this.kind = kind;
    this.line = line;
  }
}

/** Each method throws JsonError. */
export class JsonReader {
  readonly #blocks: AsyncIterator<string, void>;
  readonly #maxValueLength: number;
  #text = '';
  #at = 0;
  /** The line on which `#text` begins. */
  #firstLine = 1;
  /** Where the latest result of `items` begins. */
  #itemsAt = 0;
  /** The rest of `#text` cannot be decoded at once. */
  #isIrregular = false;
  /** The number of values that `#skipValue` has passed in its outermost value. */
  #parts = 0;

  constructor(blocks: AsyncIterator<string, void>, maxValueLength: number) {
    this.#blocks = blocks;
    this.#maxValueLength = maxValueLength;
  }

  get line(): number {
    let line = this.#firstLine;
    for (let at = this.#text.indexOf('\n'); at !== -1 && at < this.#at; at = this.#text.indexOf('\n', at + 1)) line++;
    return line;
  }

  /** The next character that is not white space; undefined at the end. */
  async peek(): Promise<string | undefined> {
    do this.#skip(SPACE);
    while (this.#at === this.#text.length && (await this.#readMore()));
    return this.#text[this.#at];
  }

  /** Steps to the first item of an array or object. false: it is empty. */
  async enter(open: '[' | '{'): Promise<boolean> {
    await this.#expect(open);
    if ((await this.peek()) !== closerOf(open)) return true;
    this.#at++;
    return false;
  }

  /** Steps to the next item. false: the array or object has ended. */
  async next(close: ']' | '}'): Promise<boolean> {
    return (await this.#expect(`,${close}`)) === ',';
  }

  /** The name of an object's member. */
  async name(maxLength: number): Promise<unknown> {
    await this.#expect('"');
    this.#at--;
    const name = await this.value(maxLength);
    await this.#expect(':');
    return name;
  }

  async value(maxLength = this.#maxValueLength): Promise<unknown> {
    for (await this.peek(); ;) {
      const start = (this.#itemsAt = this.#at);
      try {
        this.#skipValue(0);
        return JSON.parse(this.#text.slice(start, this.#at));
      } catch (error) {
        if (!(error instanceof JsonError) || error.kind !== 'cutOff') throw error;
        this.#at = start;
        if (this.#text.length - start > maxLength) throw new JsonError('tooLarge', this.line);
        if (!(await this.#readMore())) throw error;
      }
    }
  }

  /** The next items of an array, at least one. Decoding many objects at once takes a fraction of the time. */
  async items(): Promise<unknown[]> {
    OBJECTS.lastIndex = this.#itemsAt = this.#at;
    if (!this.#isIrregular && OBJECTS.test(this.#text))
      try {
        const items = JSON.parse(`[${this.#text.slice(this.#at, OBJECTS.lastIndex)}]`) as unknown[];
        this.#at = OBJECTS.lastIndex;
        return items;
      } catch {
        // `value` finds the line of the error, if there is one.
      }
    this.#isIrregular = true;
    return [await this.value()];
  }

  /** The line on which an item of the latest result of `items` ends. The reader cannot be used afterwards. */
  lineOfItem(index: number): number {
    this.#at = this.#itemsAt;
    for (let at = 0; at <= index; at++) {
      if (at > 0) this.#take(',');
      this.#skipValue(0);
    }
    return this.line;
  }

  async end(): Promise<void> {
    if ((await this.peek()) !== undefined) throw new JsonError('syntax', this.line);
  }

  async #expect(allowed: string): Promise<string> {
    await this.peek();
    return this.#take(allowed);
  }

  /** Doubles the unread text, so that a long value is scanned only a few times. false: the file has ended. */
  async #readMore(): Promise<boolean> {
    [this.#firstLine, this.#text, this.#at] = [this.line, this.#text.slice(this.#at), 0];
    this.#isIrregular = false;
    const unread = this.#text.length;
    while (this.#text.length <= Math.min(2 * unread, this.#maxValueLength)) {
      const block = await this.#blocks.next();
      if (block.done) break;
      this.#text += block.value;
    }
    return this.#text.length > unread;
  }

  #skipValue(depth: number): void {
    if (depth > MAX_DEPTH) throw new JsonError('tooLarge', this.line);
    this.#parts = depth === 0 ? 1 : this.#parts + 1;
    if (this.#parts > MAX_PARTS) throw new JsonError('tooManyParts', this.line);
    const open = this.#upcoming();
    if (open !== '[' && open !== '{') return this.#skipScalar();
    const close = closerOf(open);
    this.#at++;
    if (this.#upcoming() === close) return void this.#at++;
    do {
      if (open === '{') {
        if (this.#upcoming() !== '"') throw new JsonError('syntax', this.line);
        this.#skipScalar();
        this.#take(':');
      }
      this.#skipValue(depth + 1);
    } while (this.#take(`,${close}`) === ',');
  }

  #skipScalar(): void {
    const [text, start] = [this.#text, this.#at];
    PLAIN_SCALAR.lastIndex = start;
    if (PLAIN_SCALAR.test(text)) return void (this.#at = PLAIN_SCALAR.lastIndex);
    if (text[start] === '"') {
      let at = start + 1;
      while (at < text.length && text[at] !== '"' && text[at] !== '\n') at += text[at] === '\\' ? 2 : 1;
      this.#at = at + 1;
    } else this.#skip(BARE_WORD);
    if (this.#at >= text.length) throw new JsonError('cutOff', this.line);
    try {
      JSON.parse(text.slice(start, this.#at));
    } catch {
      this.#at = start;
      throw new JsonError('syntax', this.line);
    }
  }

  #take(allowed: string): string {
    const found = this.#upcoming();
    if (!allowed.includes(found)) throw new JsonError('syntax', this.line);
    this.#at++;
    return found;
  }

  #upcoming(): string {
    this.#skip(SPACE);
    const found = this.#text[this.#at];
    if (found === undefined) throw new JsonError('cutOff', this.line);
    return found;
  }

  #skip(pattern: RegExp): void {
    pattern.lastIndex = this.#at;
    pattern.test(this.#text);
    this.#at = pattern.lastIndex;
  }
}

const closerOf = (open: '[' | '{') => (open === '[' ? ']' : '}');
