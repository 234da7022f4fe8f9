/**
 * The output buffer of one connection. Frames are appended and sent together, with one write at the end of the event
 * loop iteration that produced them, because a write is the most expensive part of a small answer. While a write is
 * under way, the next buffer fills.
 */
import type { Writable } from 'node:stream';
import { HTTP2_BULK_WRITE_BYTES, Http2WriteBufferPool, HTTP2_WRITE_BUFFER_BYTES } from './output-memory.ts';
import { HTTP2_FRAME_HEADER_BYTES, type Http2FrameHeader } from './wire.ts';

const NOTHING = Buffer.alloc(0);
const memory = new Http2WriteBufferPool();

export class Http2FrameWriter {
  /** The payload of all frames so far. */
  totalBytes = 0;
  readonly #socket: Writable;
  readonly #onWritten: () => void;
  #bytes: Buffer = NOTHING;
  #used = 0;
  /** Streams wait while the buffer holds this much and cannot be written. */
  #writeBytes = HTTP2_WRITE_BUFFER_BYTES;
  #wasLastWriteFull = false;
  #isFlushDue = false;
  readonly #flushSoon = (): void => {
    this.#isFlushDue = false;
    this.#flushIfFree();
  };

  /** `onWritten` is called when the kernel has taken something. */
  constructor(socket: Writable, onWritten: () => void) {
    this.#socket = socket;
    this.#onWritten = onWritten;
    socket.once('close', () => memory.release(this.#detach(), true));
  }

  /** Bytes that the kernel has not taken yet. */
  get unsent(): number {
    return this.#used + this.#socket.writableLength;
  }

  /** False while streams should hold back their data. */
  hasRoom(): boolean {
    if (this.#used >= this.#writeBytes) this.#flushIfFree();
    return this.#used < this.#writeBytes;
  }

  /** Appends a frame; the payload is copied. */
  frame({ type, flags, streamId }: Http2FrameHeader, payload: Uint8Array): void {
    const at = this.#used;
    const end = at + HTTP2_FRAME_HEADER_BYTES + payload.length;
    if (end > this.#bytes.length) this.#grow(end);
    const bytes = this.#bytes;
    bytes[at] = payload.length >>> 16;
    bytes[at + 1] = payload.length >>> 8;
    bytes[at + 2] = payload.length;
    bytes[at + 3] = type;
    bytes[at + 4] = flags;
    bytes[at + 5] = streamId >>> 24;
    bytes[at + 6] = streamId >>> 16;
    bytes[at + 7] = streamId >>> 8;
    bytes[at + 8] = streamId;
    bytes.set(payload, at + HTTP2_FRAME_HEADER_BYTES);
    this.#used = end;
    this.totalBytes += payload.length;
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    // Flush after all ready promises have run: one event loop iteration produces many answers.
    process.nextTick(this.#flushSoon);
  }

  /** Writes the buffer now, even if another write is in progress. */
  flush(): void {
    if (this.#used === 0 || !this.#socket.writable) return;
    const used = this.#used;
    const buffer = this.#detach();
    this.#wasLastWriteFull = used >= HTTP2_WRITE_BUFFER_BYTES;
    this.#socket.write(buffer.subarray(0, used), (error) => {
      memory.release(buffer, !error);
      this.#flushIfFree();
      this.#onWritten();
    });
  }

  #flushIfFree(): void {
    if (this.#socket.writableLength === 0) this.flush();
  }

  #detach(): Buffer {
    const buffer = this.#bytes;
    this.#bytes = NOTHING;
    this.#used = 0;
    return buffer;
  }

  #grow(needed: number): void {
    const isBulk = this.#wasLastWriteFull && needed <= HTTP2_BULK_WRITE_BYTES && this.#socket.writable;
    const bulk = isBulk ? memory.takeBulk() : null;
    const grown = bulk ?? memory.take(needed);
    if (this.#used > 0) {
      grown.set(this.#bytes.subarray(0, this.#used));
      memory.release(this.#bytes, true);
    }
    this.#bytes = grown;
    this.#writeBytes = bulk === null ? HTTP2_WRITE_BUFFER_BYTES : HTTP2_BULK_WRITE_BYTES;
  }
}
