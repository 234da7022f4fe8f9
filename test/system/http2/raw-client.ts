/** A client that sends whatever bytes it is told to and keeps the frames that come back. */
import { connect, type Socket } from 'node:net';
import { encodeHpackHeaders } from '../../../cluster-node/server/api/transport/http2/header-block.ts';
import {
  HTTP2_FRAME_HEADER_BYTES,
  type Http2Frame,
  http2FrameFlag,
  http2FrameType,
  HTTP2_PREFACE,
} from '../../../cluster-node/server/api/transport/http2/wire.ts';
import { until } from '../../fixtures/until.ts';

export const requestBlock = encodeHpackHeaders({ ':method': 'POST', ':scheme': 'http', ':path': '/echo' });

export function frame(type: number, streamId: number, rest: { flags?: number; payload?: Uint8Array } = {}): Buffer {
  const { flags = 0, payload = Buffer.alloc(0) } = rest;
  const bytes = Buffer.alloc(HTTP2_FRAME_HEADER_BYTES + payload.length);
  bytes.writeUIntBE(payload.length, 0, 3);
  bytes[3] = type;
  bytes[4] = flags;
  bytes.writeUInt32BE(streamId, 5);
  bytes.set(payload, HTTP2_FRAME_HEADER_BYTES);
  return bytes;
}

export function uint32s(...values: number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  values.forEach((value, at) => bytes.writeUInt32BE(value, 4 * at));
  return bytes;
}

export function settings(...pairs: (readonly [name: number, value: number])[]): Buffer {
  const payload = Buffer.alloc(6 * pairs.length);
  pairs.forEach(([name, value], at) => payload.writeUInt32BE(value, payload.writeUInt16BE(name, 6 * at)));
  return frame(http2FrameType.settings, 0, { payload });
}

/** A request's headers; `isLast` when no body follows. */
export function open(streamId: number, isLast = false, payload: Uint8Array = requestBlock): Buffer {
  const flags = http2FrameFlag.endHeaders | (isLast ? http2FrameFlag.endStream : 0);
  return frame(http2FrameType.headers, streamId, { flags, payload });
}

export function data(streamId: number, payload: Uint8Array | string, isLast = false): Buffer {
  return frame(http2FrameType.data, streamId, {
    flags: isLast ? http2FrameFlag.endStream : 0,
    payload: Buffer.from(payload),
  });
}

export class RawClient {
  readonly frames: Http2Frame[] = [];
  isClosed = false;
  readonly #socket: Socket;
  #rest: Buffer = Buffer.alloc(0);

  constructor(port: number) {
    this.#socket = connect(port, '127.0.0.1').on('error', () => {});
    this.#socket.on('data', (chunk: Buffer) => this.#read(Buffer.concat([this.#rest, chunk])));
    this.#socket.on('close', () => (this.isClosed = true));
  }

  send(...bytes: Uint8Array[]): this {
    this.#socket.write(Buffer.concat(bytes));
    return this;
  }

  begin(first = settings()): this {
    return this.send(HTTP2_PREFACE, first);
  }

  pause(): void {
    this.#socket.pause();
  }

  end(): void {
    this.#socket.end();
  }

  close(): void {
    this.#socket.destroy();
  }

  of(type: number, streamId: number): Http2Frame[] {
    return this.frames.filter((found) => found.type === type && found.streamId === streamId);
  }

  body(streamId: number): Buffer {
    return Buffer.concat(this.of(http2FrameType.data, streamId).map(({ payload }) => payload));
  }

  /** The code with which the server closed the connection, or a stream of it. */
  async goaway(): Promise<number> {
    const [found] = await until('a GOAWAY', () => this.#some(http2FrameType.goaway, 0));
    await until('the end', () => this.isClosed);
    return (found as Http2Frame).payload.readUInt32BE(4);
  }

  async reset(streamId: number): Promise<number> {
    const [found] = await until('an RST_STREAM', () => this.#some(http2FrameType.rstStream, streamId));
    return (found as Http2Frame).payload.readUInt32BE(0);
  }

  /** Resolves once the server has answered the stream in full. */
  async answered(streamId: number): Promise<void> {
    await until(`the end of stream ${streamId}`, () =>
      this.frames.some(
        (found) =>
          found.streamId === streamId && found.type <= http2FrameType.headers && found.flags & http2FrameFlag.endStream,
      ),
    );
  }

  #some(type: number, streamId: number): Http2Frame[] | null {
    const found = this.of(type, streamId);
    return found.length > 0 ? found : null;
  }

  #read(bytes: Buffer): void {
    let at = 0;
    while (bytes.length - at >= HTTP2_FRAME_HEADER_BYTES) {
      const end = at + HTTP2_FRAME_HEADER_BYTES + bytes.readUIntBE(at, 3);
      if (end > bytes.length) break;
      this.frames.push({
        type: bytes[at + 3] as number,
        flags: bytes[at + 4] as number,
        streamId: bytes.readUInt32BE(at + 5),
        payload: bytes.subarray(at + HTTP2_FRAME_HEADER_BYTES, end),
      });
      at = end;
    }
    this.#rest = bytes.subarray(at);
  }
}
