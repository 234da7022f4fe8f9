/** Follows the brackets of JSON as its text passes, so that a wrong file is refused before a parser builds it in memory. */

const [QUOTE, BACKSLASH, COMMA, COLON] = [0x22, 0x5c, 0x2c, 0x3a];
const [OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];
const MAX_NAME_LENGTH = 32;

/** It does not check the syntax. */
export class JsonOutline {
  /** The number of lists and objects that are open. */
  depth = 0;
  maxDepth = 0;
  /** The approximate number of values, without those in the bulk members. */
  values = 0;
  readonly #bulkMembers: readonly string[];
  #isInBulk = false;
  #isInString = false;
  /** The previous text ended with a backslash in a string. */
  #isEscaped = false;
  /** The start of the latest string in the outer object. */
  #name = '';

  /** `bulkMembers`: the members of the outer object that may hold any number of values. */
  constructor(bulkMembers: readonly string[]) {
    this.#bulkMembers = bulkMembers;
  }

  /** `text` is in UTF-8. */
  add(text: Uint8Array): void {
    for (let at = this.#isInString ? this.#skipString(text, 0) : 0; at < text.length; at++) {
      const code = text[at];
      if (code === QUOTE) {
        if (this.depth === 1) this.#name = '';
        at = this.#skipString(text, at + 1) - 1;
      } else if (code === COMMA) this.values += this.#isInBulk ? 0 : 1;
      else if (code === OPEN_LIST || code === OPEN_OBJECT) this.maxDepth = Math.max(this.maxDepth, ++this.depth);
      else if (code === CLOSE_LIST || code === CLOSE_OBJECT) this.depth--;
      else if (code === COLON && this.depth === 1) this.#isInBulk = this.#bulkMembers.includes(this.#name);
    }
  }

  /** Returns the position after the closing quote. It lies beyond the text if the string goes on. */
  #skipString(text: Uint8Array, start: number): number {
    let at = start + (this.#isEscaped ? 1 : 0);
    for (; at < text.length; at++) {
      const code = text[at];
      if (code === QUOTE) break;
      if (code === BACKSLASH) at++;
    }
    this.#isInString = at >= text.length;
    this.#isEscaped = at > text.length;
    if (this.depth === 1 && this.#name.length < MAX_NAME_LENGTH)
      this.#name += String.fromCharCode(...text.subarray(start, Math.min(at, start + MAX_NAME_LENGTH)));
    return at + 1;
  }
}
