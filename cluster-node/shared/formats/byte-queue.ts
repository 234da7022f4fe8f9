/** Bytes that arrive in chunks and are read from the front. It copies only what is read across the end of a chunk. */
export class ByteQueue {
  readonly #chunks: Uint8Array[] = [];
  /** The read offset in the first chunk. */
  #at = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(chunk: Uint8Array): void {
    if (chunk.length > 0) this.#chunks.push(chunk);
    this.#length += chunk.length;
  }

  /** The queue must contain at least `length` bytes. */
  peek(length: number): Uint8Array {
    const [first] = this.#chunks;
    if (first !== undefined && this.#at + length <= first.length) return first.subarray(this.#at, this.#at + length);
    const bytes = new Uint8Array(length);
    for (let [filled, index] = [0, 0]; filled < length; index++) {
      const from = index === 0 ? this.#at : 0;
      const part = (this.#chunks[index] as Uint8Array).subarray(from, from + length - filled);
      bytes.set(part, filled);
      filled += part.length;
    }
    return bytes;
  }

  /** Little-endian. */
  uint32At(offset: number): number {
    const first = this.#chunks[0] as Uint8Array;
    const isInFirst = this.#at + offset + 4 <= first.length;
    const bytes = isInFirst ? first : this.peek(offset + 4);
    const at = isInFirst ? this.#at + offset : offset;
    let number = 0;
    for (let byte = 3; byte >= 0; byte--) number = number * 256 + (bytes[at + byte] as number);
    return number;
  }

  skip(length: number): void {
    this.#length -= length;
    this.#at += length;
    for (let first = this.#chunks[0]; first !== undefined && this.#at >= first.length; first = this.#chunks[0]) {
      this.#at -= first.length;
      this.#chunks.shift();
    }
  }

  take(length: number): Uint8Array {
    const bytes = this.peek(length);
    this.skip(length);
    return bytes;
  }
}
