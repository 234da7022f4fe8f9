/**
 * Splits the input into frames. A header block that spans several frames is passed on as one HEADERS frame: no other
 * frame may come between them, so no other code needs to know. At most one frame and one block are buffered.
 */
import {
  http2ProtocolError,
  ConnectionError,
  http2ErrorCode,
  HTTP2_FRAME_HEADER_BYTES,
  type Http2Frame,
  http2FrameFlag,
  http2FrameType,
  MAX_HTTP2_FRAME_BYTES,
  MAX_HTTP2_WINDOW_BYTES,
  withoutPadding,
} from './wire.ts';

const NOTHING = Buffer.alloc(0);
const PRIORITY_BYTES = 5;

interface OpenBlock {
  readonly streamId: number;
  readonly flags: number;
  readonly parts: Buffer[];
  bytes: number;
}

export class Http2FrameReader {
  readonly #maxBlockBytes: number;
  readonly #onFrame: (frame: Http2Frame) => void;
  /** Memory for the head of an unfinished frame, then for all of it. */
  #unfinished: Buffer = NOTHING;
  #filled = 0;
  #block: OpenBlock | null = null;
  #isStopped = false;

  /** HEADERS come complete and without padding or priority; other frames as they are. */
  constructor(maxBlockBytes: number, onFrame: (frame: Http2Frame) => void) {
    this.#maxBlockBytes = maxBlockBytes;
    this.#onFrame = onFrame;
  }

  /** Throws ConnectionError, and anything that `onFrame` throws. */
  push(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length && !this.#isStopped) {
      const size = this.#filled === 0 ? sizeAt(chunk, at) : Infinity;
      if (at + size > chunk.length) at = this.#gather(chunk, at);
      else {
        this.#onFrameRead(frameAt(chunk, at, size));
        at += size;
      }
    }
  }

  /** Stops passing on frames. */
  stop(): void {
    this.#isStopped = true;
    this.#unfinished = NOTHING;
    this.#block = null;
  }

  /** Copies the next bytes of a frame that spans chunks. Returns how far the chunk is used. */
  #gather(chunk: Buffer, at: number): number {
    if (this.#filled === 0) this.#unfinished = Buffer.allocUnsafe(HTTP2_FRAME_HEADER_BYTES);
    const copied = chunk.copy(this.#unfinished, this.#filled, at);
    this.#filled += copied;
    if (this.#filled < this.#unfinished.length) return at + copied;
    const gathered = this.#unfinished;
    const size = sizeAt(gathered, 0);
    if (size > gathered.length) {
      this.#unfinished = Buffer.allocUnsafe(size);
      this.#unfinished.set(gathered);
    } else {
      this.#unfinished = NOTHING;
      this.#filled = 0;
      this.#onFrameRead(frameAt(gathered, 0, size));
    }
    return at + copied;
  }

  #onFrameRead(frame: Http2Frame): void {
    const block = this.#block;
    if (block) {
      if (frame.type !== http2FrameType.continuation || frame.streamId !== block.streamId)
        throw http2ProtocolError('a header block is interrupted');
      return this.#continueHeaderBlock(block, frame);
    }
    if (frame.type === http2FrameType.continuation)
      throw http2ProtocolError('a header block is continued that was not begun');
    if (frame.type === http2FrameType.headers) this.#beginHeaderBlock(frame);
    else this.#onFrame(frame);
  }

  #beginHeaderBlock(frame: Http2Frame): void {
    const { type, flags, streamId } = frame;
    let payload = withoutPadding(frame);
    if (flags & http2FrameFlag.priority) {
      if (payload.length < PRIORITY_BYTES)
        throw new ConnectionError(http2ErrorCode.frameSizeError, 'a priority is cut off');
      payload = payload.subarray(PRIORITY_BYTES);
    }
    if (flags & http2FrameFlag.endHeaders) this.#onFrame({ type, flags, streamId, payload });
    else this.#block = { streamId, flags, parts: [Buffer.from(payload)], bytes: payload.length };
  }

  #continueHeaderBlock(block: OpenBlock, { flags, payload }: Http2Frame): void {
    // Count the frame header too, so that empty frames also count towards the limit.
    block.bytes += HTTP2_FRAME_HEADER_BYTES + payload.length;
    if (block.bytes > this.#maxBlockBytes)
      throw new ConnectionError(
        http2ErrorCode.enhanceYourCalm,
        `a header block of more than ${this.#maxBlockBytes} bytes`,
      );
    block.parts.push(Buffer.from(payload));
    if ((flags & http2FrameFlag.endHeaders) === 0) return;
    this.#block = null;
    const { streamId, parts } = block;
    this.#onFrame({ type: http2FrameType.headers, flags: block.flags, streamId, payload: Buffer.concat(parts) });
  }
}

/** The frame's size including its header; Infinity if the header is incomplete. */
function sizeAt(bytes: Buffer, at: number): number {
  if (bytes.length - at < HTTP2_FRAME_HEADER_BYTES) return Infinity;
  const length = bytes.readUIntBE(at, 3);
  if (length <= MAX_HTTP2_FRAME_BYTES) return HTTP2_FRAME_HEADER_BYTES + length;
  throw new ConnectionError(http2ErrorCode.frameSizeError, `a frame of ${length} bytes is too large`);
}

function frameAt(bytes: Buffer, at: number, size: number): Http2Frame {
  return {
    type: bytes[at + 3] as number,
    flags: bytes[at + 4] as number,
    streamId: bytes.readUInt32BE(at + 5) & MAX_HTTP2_WINDOW_BYTES,
    payload: bytes.subarray(at + HTTP2_FRAME_HEADER_BYTES, at + size),
  };
}
