/**
 * The output buffer of one connection. Frames are appended and sent together, with one write at the end of the turn
 * that produced them, because a write is the most expensive part of a small answer. While a write is under way, the
 * next one fills.
 */
import type { Socket } from 'node:net';
import { FRAME_HEAD_BYTES, type FrameHead, MAX_FRAME_BYTES } from './wire.ts';

/** Streams wait while the buffer holds this much and cannot be written. */
const WRITE_BYTES = 64 * 1024;
/** Holds the frame that passes `WRITE_BYTES`, and some trailers. */
const BUFFER_BYTES = WRITE_BYTES + MAX_FRAME_BYTES + 1024;
const MAX_SPARE_BUFFERS = 32;
const NOTHING = Buffer.alloc(0);

/** Shared by all connections, so that an idle one holds no buffer and a busy one allocates none. */
const spareBuffers: Buffer[] = [];

export class Output {
  /** The payload of all frames so far. */
  totalBytes = 0;
  readonly #socket: Socket;
  readonly #onWritten: () => void;
  #bytes: Buffer = NOTHING;
  #used = 0;
  #isFlushDue = false;
  readonly #flushSoon = (): void => {
    this.#isFlushDue = false;
    this.#flushIfFree();
  };

  /** `onWritten` is called when the kernel has taken something. */
  constructor(socket: Socket, onWritten: () => void) {
    this.#socket = socket;
    this.#onWritten = onWritten;
  }

  /** Bytes that the kernel has not taken yet. */
  get unsent(): number {
    return this.#used + this.#socket.writableLength;
  }

  /** False while streams should hold back their data. */
  hasRoom(): boolean {
    if (this.#used >= WRITE_BYTES) this.#flushIfFree();
    return this.#used < WRITE_BYTES;
  }

  /** Appends a frame; the payload is copied. */
  frame({ type, flags, streamId }: FrameHead, payload: Uint8Array): void {
    const at = this.#used;
    const end = at + FRAME_HEAD_BYTES + payload.length;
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
    bytes.set(payload, at + FRAME_HEAD_BYTES);
    this.#used = end;
    this.totalBytes += payload.length;
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    // Flush after all ready promises have run: one turn produces many answers.
    process.nextTick(this.#flushSoon);
  }

  /** Also behind a write that is under way. */
  flush(): void {
    if (this.#used === 0 || !this.#socket.writable) return;
    const buffer = this.#bytes;
    const used = this.#used;
    this.#bytes = NOTHING;
    this.#used = 0;
    this.#socket.write(buffer.subarray(0, used), (error) => {
      if (!error && buffer.length === BUFFER_BYTES && spareBuffers.length < MAX_SPARE_BUFFERS)
        spareBuffers.push(buffer);
      this.#flushIfFree();
      this.#onWritten();
    });
  }

  #flushIfFree(): void {
    if (this.#socket.writableLength === 0) this.flush();
  }

  #grow(needed: number): void {
    const grown =
      needed <= BUFFER_BYTES
        ? (spareBuffers.pop() ?? Buffer.allocUnsafeSlow(BUFFER_BYTES))
        : Buffer.allocUnsafeSlow(2 * needed);
    if (this.#used > 0) grown.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = grown;
  }
}
