/** Reads and writes numbers and strings in SSH's format (RFC 4251, 5). */

/** Throws RangeError if there is not enough data. */
export class SshWireReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  byte(): number {
    this.#at += 1;
    return this.#bytes.readUInt8(this.#at - 1);
  }

  boolean(): boolean {
    return this.byte() !== 0;
  }

  uint32(): number {
    this.#at += 4;
    return this.#bytes.readUInt32BE(this.#at - 4);
  }

  string(): Buffer {
    const length = this.uint32();
    if (this.#at + length > this.#bytes.length) throw new RangeError('a string longer than its packet');
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  text(): string {
    return this.string().toString('utf8');
  }
}

/** A number with one byte. Normal numbers have four. */
export interface SshWireByte {
  byte: number;
}

/** Numbers are written as uint32, texts and bytes with their length in front. */
export function encodeSshWire(...parts: readonly (SshWireByte | number | string | Buffer)[]): Buffer {
  return Buffer.concat(
    parts.map((part) => {
      if (typeof part === 'number') return uint32(part);
      if (typeof part === 'object' && 'byte' in part) return Buffer.of(part.byte);
      const bytes = typeof part === 'string' ? Buffer.from(part) : part;
      return Buffer.concat([uint32(bytes.length), bytes]);
    }),
  );
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
