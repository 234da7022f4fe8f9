/**
 * The frames of a connection, for a reader that awaits them. A bounded number of bytes is read ahead while it is busy.
 * Their memory is used again, because new buffers for a whole snapshot cause one full collection after the other.
 */
import type { Readable } from 'node:stream';
import { FrameError } from './byte-cursor.ts';
import { FRAME_LENGTH_BYTES, MAX_PEER_FRAME_BYTES } from './codec.ts';

const AHEAD_BYTES = 2 * 1024 * 1024;

export class AsyncFrameReader {
  readonly #socket: Readable;
  readonly #bodies: Buffer[] = [];
  readonly #given: Buffer[] = [];
  readonly #spare: Buffer[] = [];
  readonly #length = Buffer.alloc(FRAME_LENGTH_BYTES);
  /** The length or the body that is arriving, and how much of it is here. */
  #filling: Buffer = this.#length;
  #filled = 0;
  #bytes = 0;
  #failure: Error | null = null;
  #wake: () => void = () => undefined;

  constructor(socket: Readable) {
    this.#socket = socket;
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the connection ended too early')));
  }

  /** Takes a copy of the next bytes from the socket. */
  push(bytes: Buffer): void {
    for (let at = 0; at < bytes.length && this.#failure === null;) {
      const copied = bytes.copy(this.#filling, this.#filled, at);
      at += copied;
      this.#filled += copied;
      if (this.#filled < this.#filling.length) return;
      this.#filled = 0;
      if (this.#filling === this.#length) this.#begin(this.#length.readUInt32LE(0));
      else this.#add(this.#filling);
    }
  }

  /** The reader no longer needs the bodies that it has got so far. */
  release(): void {
    for (const body of this.#given.splice(0)) this.#spare.push(body);
  }

  /** Whether `next` need not wait. */
  get hasNext(): boolean {
    return this.#bodies.length > 0;
  }

  /** The body of the next frame. One call at a time. After the last whole frame, it throws why the connection ended. */
  async next(): Promise<Buffer> {
    if (!this.hasNext && this.#failure === null) await new Promise<void>((resolve) => (this.#wake = resolve));
    const body = this.#bodies.shift();
    if (body === undefined) throw this.#failure as Error;
    this.#given.push(body);
    this.#bytes -= body.length;
    if (this.#bytes < AHEAD_BYTES) this.#socket.resume();
    return body;
  }

  #begin(length: number): void {
    if (length === 0 || length > MAX_PEER_FRAME_BYTES)
      return this.#fail(new FrameError(`a frame of ${length} bytes is not allowed`));
    const spare = this.#spare.pop();
    this.#filling = spare?.length === length ? spare : Buffer.allocUnsafe(length);
  }

  #add(body: Buffer): void {
    this.#filling = this.#length;
    this.#bodies.push(body);
    this.#bytes += body.length;
    if (this.#bytes >= AHEAD_BYTES) this.#socket.pause();
    this.#wake();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#wake();
  }
}
