/** The frames of a connection, for a reader that awaits them. A bounded number of bytes is read ahead while it is busy. */
import type { Readable } from 'node:stream';
import { FrameSplitter } from './frame-splitter.ts';

const AHEAD_BYTES = 2 * 1024 * 1024;

export class ArrivingFrames {
  readonly #socket: Readable;
  readonly #bodies: Buffer[] = [];
  #bytes = 0;
  #failure: Error | null = null;
  #wake: () => void = () => undefined;

  constructor(socket: Readable) {
    this.#socket = socket;
    const splitter = new FrameSplitter();
    socket.on('data', (chunk: Buffer) => {
      if (this.#failure !== null) return;
      try {
        for (const body of splitter.push(chunk)) this.#add(body);
      } catch (error) {
        this.#fail(error as Error);
      }
    });
    socket.on('error', (error) => this.#fail(error));
    socket.on('close', () => this.#fail(new Error('the connection ended too early')));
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
    this.#bytes -= body.length;
    if (this.#bytes < AHEAD_BYTES) this.#socket.resume();
    return body;
  }

  #add(body: Buffer): void {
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
