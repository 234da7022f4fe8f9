/**
 * Holds back what an open socket receives and sends. It replaces the stream's methods on that one socket, so the
 * servers above it need not know, and sockets without a fault pay nothing.
 */
import type { Socket } from 'node:net';

/** Beyond this, the sender has to wait. */
const HELD_BYTES = 256 * 1024;

/** How long data that passes now is delayed, in milliseconds. Infinity: until the rules change. */
export type SocketDelay = (direction: 'in' | 'out') => number;

interface Waiting {
  dueMs: number;
  readonly bytes: number;
  readonly pass: (done: () => void) => void;
}

/** One direction of a socket. Chunks pass in order, one at a time. */
class Lane {
  readonly #holdMs: () => number;
  #waiting: Waiting[] = [];
  #bytes = 0;
  #isPassing = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(holdMs: () => number) {
    this.#holdMs = holdMs;
  }

  get hasRoom(): boolean {
    return this.#bytes < HELD_BYTES;
  }

  /** False: the chunk is not delayed, so the caller must pass it on. */
  holds(bytes: number, prepare: () => Waiting['pass']): boolean {
    const holdMs = this.#holdMs();
    if (holdMs === 0 && this.#waiting.length === 0 && !this.#isPassing) return false;
    this.#bytes += bytes;
    this.#waiting.push({ dueMs: performance.now() + holdMs, bytes, pass: prepare() });
    this.#advance();
    return true;
  }

  reconsider(): void {
    for (const one of this.#waiting) one.dueMs = Math.min(one.dueMs, performance.now() + this.#holdMs());
    this.#advance();
  }

  clear(): void {
    this.#waiting = [];
    clearTimeout(this.#timer);
  }

  #advance(): void {
    clearTimeout(this.#timer);
    const [first] = this.#waiting;
    if (!first || this.#isPassing || first.dueMs === Infinity) return;
    const waitMs = first.dueMs - performance.now();
    if (waitMs > 0) return void (this.#timer = setTimeout(() => this.#advance(), waitMs).unref());
    this.#waiting.shift();
    this.#isPassing = true;
    process.nextTick(first.pass, () => {
      this.#bytes -= first.bytes;
      this.#isPassing = false;
      this.#advance();
    });
  }
}

/** Returns a function to call when `hold` may have become shorter. */
export function delaySocket(socket: Socket, hold: SocketDelay): () => void {
  const [input, output] = [new Lane(() => hold('in')), new Lane(() => hold('out'))];
  holdInput(socket, input);
  holdOutput(socket, output);
  socket.once('close', () => [input, output].forEach((lane) => lane.clear()));
  return () => [input, output].forEach((lane) => lane.reconsider());
}

function holdInput(socket: Socket, lane: Lane): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null) => {
    const later: Waiting['pass'] = (done) => {
      if (!socket.destroyed) push(chunk);
      done();
    };
    return lane.holds(chunk?.length ?? 0, () => later) ? lane.hasRoom : push(chunk);
  };
  // node:http bypasses the stream until another `data` listener is added. It takes over a socket while the socket is
  // paused, so add the listener again on each resume.
  const ignore = () => undefined;
  const readAsStream = () => socket.off('data', ignore).on('data', ignore);
  readAsStream().on('resume', readAsStream);
}

function holdOutput(socket: Socket, lane: Lane): void {
  const [write, final] = [socket._write.bind(socket), socket._final.bind(socket)];
  const methods: Pick<Socket, '_write' | '_final'> = {
    _write: (chunk: Buffer | string, encoding, written) => {
      const isHeld = lane.holds(chunk.length, () => {
        // The writer continues at once, or the delays of responses would add up. It may reuse its buffer, so copy it.
        const copy = typeof chunk === 'string' ? chunk : Buffer.from(chunk);
        const { hasRoom } = lane;
        if (hasRoom) process.nextTick(written);
        return (done) =>
          write(copy, encoding, (error) => {
            if (error) socket.destroy(error);
            done();
            if (!hasRoom) written(error);
          });
      });
      if (!isHeld) write(chunk, encoding, written);
    },
    _final: (ended) => {
      if (!lane.holds(0, () => () => final(ended))) final(ended);
    },
  };
  Object.assign(socket, methods, { _writev: null });
}
