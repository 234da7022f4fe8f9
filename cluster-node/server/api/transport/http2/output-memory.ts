/** Output buffers, shared by all connections, so that an idle connection holds none and a busy one allocates none. */
import { MAX_HTTP2_FRAME_BYTES } from './wire.ts';

export const HTTP2_WRITE_BUFFER_BYTES = 64 * 1024;
/** Each write costs an event loop iteration and wakes the client, so long responses use larger writes. */
export const HTTP2_BULK_WRITE_BYTES = 256 * 1024;
/** A client that stops reading keeps its buffers. When this many are in use, connections get small buffers. */
export const MAX_BULK_WRITE_BUFFERS = 16;
/** Extra room for the frame that crosses the write size, and for some trailers. */
const MARGIN_BYTES = MAX_HTTP2_FRAME_BYTES + 1024;
const BUFFER_BYTES = HTTP2_WRITE_BUFFER_BYTES + MARGIN_BYTES;
const MAX_SPARE_BUFFERS = 32;

export class Http2WriteBufferPool {
  readonly #spare: Buffer[] = [];
  readonly #spareBulk: Buffer[] = [];
  readonly #bulkInUse = new Set<Buffer>();

  /** Returns a buffer of at least this size. */
  take(bytes: number): Buffer {
    if (bytes > BUFFER_BYTES) return Buffer.allocUnsafeSlow(2 * bytes);
    return this.#spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES);
  }

  /** Returns a buffer for `HTTP2_BULK_WRITE_BYTES`, or null if all are in use. */
  takeBulk(): Buffer | null {
    if (this.#bulkInUse.size >= MAX_BULK_WRITE_BUFFERS) return null;
    const buffer = this.#spareBulk.pop() ?? Buffer.allocUnsafeSlow(HTTP2_BULK_WRITE_BYTES + MARGIN_BYTES);
    this.#bulkInUse.add(buffer);
    return buffer;
  }

  /** Call this once for every buffer. A buffer that a failed write may still refer to is not reusable. */
  release(buffer: Buffer, isReusable: boolean): void {
    if (buffer.length === BUFFER_BYTES) {
      if (isReusable && this.#spare.length < MAX_SPARE_BUFFERS) this.#spare.push(buffer);
    } else if (this.#bulkInUse.delete(buffer) && isReusable) this.#spareBulk.push(buffer);
  }
}
