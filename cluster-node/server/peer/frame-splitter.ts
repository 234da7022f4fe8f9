/** Cuts a byte stream into frames. */
import { FrameError } from './byte-cursor.ts';
import { FRAME_LENGTH_BYTES, MAX_PEER_FRAME_BYTES } from './codec.ts';

/** Frames that span chunks are joined in reused memory up to this size, because new memory costs page faults. */
const REUSED_BYTES = 512 * 1024;

export class FrameSplitter {
  /**
   * At most half of this buffer is used, so that `ByteReader.bytes` always copies: it does not copy a value that fills
   * most of a buffer.
   */
  #memory: Buffer | null = null;
  #chunks: Buffer[] = [];
  #bytes = 0;
  /** Bytes that the frame at the front needs, its length included; the length itself while that is unknown. */
  #needed = FRAME_LENGTH_BYTES;

  /**
   * The bodies of the frames that `chunk` completes, which are valid until the next call. Throws FrameError when a frame is
   * empty or too long.
   */
  push(chunk: Buffer): Buffer[] {
    const bodies: Buffer[] = [];
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#needed) return bodies;
    const buffer = this.#chunks.length === 1 ? chunk : this.#join();
    this.#needed = FRAME_LENGTH_BYTES;
    let at = 0;
    while (buffer.length - at >= FRAME_LENGTH_BYTES) {
      const length = buffer.readUInt32LE(at);
      if (length === 0 || length > MAX_PEER_FRAME_BYTES)
        throw new FrameError(`a frame of ${length} bytes is not allowed`);
      const end = at + FRAME_LENGTH_BYTES + length;
      if (buffer.length < end) {
        this.#needed = end - at;
        break;
      }
      bodies.push(buffer.subarray(at + FRAME_LENGTH_BYTES, end));
      at = end;
    }
    this.#chunks = at < buffer.length ? [buffer.subarray(at)] : [];
    this.#bytes = buffer.length - at;
    return bodies;
  }

  /** The first chunk may be the rest of the previous result. `set` allows such an overlap. */
  #join(): Buffer {
    if (this.#bytes > REUSED_BYTES) return Buffer.concat(this.#chunks);
    this.#memory ??= Buffer.allocUnsafeSlow(2 * REUSED_BYTES);
    let at = 0;
    for (const chunk of this.#chunks) {
      this.#memory.set(chunk, at);
      at += chunk.length;
    }
    return this.#memory.subarray(0, at);
  }
}
