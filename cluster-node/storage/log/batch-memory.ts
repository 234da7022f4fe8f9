/** Memory for batches. Buffers are used again, since a new one costs a page fault for every 4 KiB. */

const MAX_SPARE_BUFFERS = 8;
/** A batch with one large value gets this many times the usual size, which holds the largest request that is allowed by default. */
const LARGE = 4;
const MAX_SPARE_LARGE_BUFFERS = 3;

export class BatchBufferPool {
  readonly #allocate: (bytes: number) => Uint8Array;
  readonly #sizes: readonly { readonly bytes: number; readonly atMost: number; readonly spare: ArrayBufferLike[] }[];

  /** `allocate` returns a whole buffer. */
  constructor(usualBytes: number, allocate = (bytes: number): Uint8Array => new Uint8Array(bytes)) {
    this.#allocate = allocate;
    this.#sizes = [
      { bytes: usualBytes, atMost: MAX_SPARE_BUFFERS, spare: [] },
      { bytes: LARGE * usualBytes, atMost: MAX_SPARE_LARGE_BUFFERS, spare: [] },
    ];
  }

  take(bytes: number): Uint8Array {
    const size = this.#sizes.find((one) => bytes <= one.bytes);
    return new Uint8Array(size?.spare.pop() ?? this.#allocate(size?.bytes ?? bytes).buffer, 0, bytes);
  }

  giveBack({ buffer }: Uint8Array): void {
    const size = this.#sizes.find(({ bytes }) => bytes === buffer.byteLength);
    if (size !== undefined && size.spare.length < size.atMost) size.spare.push(buffer);
  }
}
