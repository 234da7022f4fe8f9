/** A minimal gRPC client for the warm-up. With `node:http2`, much of the CPU time would go into warming the client. */
import type { Duplex } from 'node:stream';
import { grpcFrame } from '../api/transport/grpc/framing.ts';
import { Http2FrameReader } from '../api/transport/http2/frame-input.ts';
import { encodeHpackHeaders } from '../api/transport/http2/header-block.ts';
import {
  HTTP2_FRAME_HEADER_BYTES,
  type Http2Frame,
  http2ErrorCode,
  http2FrameFlag,
  http2FrameType,
  MAX_HTTP2_FRAME_BYTES,
  HTTP2_PREFACE,
  encodeUint32,
} from '../api/transport/http2/wire.ts';

const PING = Buffer.alloc(8);

export function encodeGrpcHeaders(method: string): Buffer {
  return encodeHpackHeaders({
    ':method': 'POST',
    ':scheme': 'http',
    ':path': `/etcdserverpb.${method}`,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
}

export class WarmUpClient {
  readonly #socket: Duplex;
  /** Calls that wait for their first response, by stream ID. */
  readonly #calls = new Map<number, PromiseWithResolvers<void>>();
  /** Frames that leave with the next request. */
  #output: Buffer[] = [HTTP2_PREFACE];
  #streamId = -1;

  constructor(socket: Duplex) {
    this.#socket = socket;
    const input = new Http2FrameReader(MAX_HTTP2_FRAME_BYTES, (received) => this.#onFrame(received));
    socket.on('data', (chunk: Buffer) => input.push(chunk));
    socket.on('error', (error) => this.#calls.forEach((call) => call.reject(error)));
    this.#queue({ type: http2FrameType.settings, flags: 0, streamId: 0, payload: Buffer.alloc(0) });
  }

  /** Resolves at the first response. Rejects if the call ends without one. The request must fit into one frame. */
  call(headers: Buffer, request: Uint8Array, { staysOpen = false } = {}): Promise<void> {
    const streamId = (this.#streamId += 2);
    const call = Promise.withResolvers<void>();
    // Send pings as etcd's client does, which uses them to measure the connection.
    if (this.#calls.size === 0) this.#queue({ type: http2FrameType.ping, flags: 0, streamId: 0, payload: PING });
    this.#calls.set(streamId, call);
    this.#queue({ type: http2FrameType.headers, flags: http2FrameFlag.endHeaders, streamId, payload: headers });
    this.#queue({
      type: http2FrameType.data,
      flags: staysOpen ? 0 : http2FrameFlag.endStream,
      streamId,
      payload: grpcFrame(request),
    });
    this.#socket.write(Buffer.concat(this.#output.splice(0)));
    return call.promise;
  }

  /** A streaming call that is cancelled after its first response, as etcd's client does to renew a lease once. */
  async callOnce(headers: Buffer, request: Uint8Array): Promise<void> {
    const answered = this.call(headers, request, { staysOpen: true });
    const streamId = this.#streamId;
    await answered;
    this.#queue({ type: http2FrameType.rstStream, flags: 0, streamId, payload: encodeUint32(http2ErrorCode.cancel) });
  }

  #onFrame({ type, flags, streamId, payload }: Http2Frame): void {
    const call = this.#calls.get(streamId);
    if (type === http2FrameType.data && payload.length > 0) {
      for (const id of call ? [0] : [0, streamId])
        this.#queue({
          type: http2FrameType.windowUpdate,
          flags: 0,
          streamId: id,
          payload: encodeUint32(payload.length),
        });
      this.#calls.delete(streamId);
      call?.resolve();
    } else if (type === http2FrameType.goaway)
      this.#socket.destroy(new Error('the scratch node closed the connection'));
    else if (type === http2FrameType.rstStream || flags & http2FrameFlag.endStream)
      call?.reject(new Error(`a scratch request failed: ${payload.toString('latin1')}`));
  }

  #queue({ type, flags, streamId, payload }: Http2Frame): void {
    const head = Buffer.allocUnsafe(HTTP2_FRAME_HEADER_BYTES);
    head.writeUIntBE(payload.length, 0, 3);
    head[3] = type;
    head[4] = flags;
    head.writeUInt32BE(streamId, 5);
    this.#output.push(head, payload);
  }
}
