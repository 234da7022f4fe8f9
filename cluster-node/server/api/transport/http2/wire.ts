/** The numbers of HTTP/2 (RFC 9113): frame types, flags, settings, error codes, and the header of a frame. */

export const http2FrameType = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const;

/** What a bit means depends on the frame's type. */
export const http2FrameFlag = { ack: 0x1, endStream: 0x1, endHeaders: 0x4, padded: 0x8, priority: 0x20 } as const;

export const http2ErrorCode = {
  noError: 0,
  protocolError: 1,
  internalError: 2,
  flowControlError: 3,
  streamClosed: 5,
  frameSizeError: 6,
  refusedStream: 7,
  cancel: 8,
  compressionError: 9,
  enhanceYourCalm: 11,
} as const;

export const HTTP2_PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');
export const HTTP2_FRAME_HEADER_BYTES = 9;
/** Largest frame payload that is sent or accepted here; every HTTP/2 peer must accept this size. */
export const MAX_HTTP2_FRAME_BYTES = 16_384;
export const DEFAULT_HTTP2_WINDOW_BYTES = 65_535;
export const MAX_HTTP2_WINDOW_BYTES = 2 ** 31 - 1;

/** The connection cannot continue: the client gets a GOAWAY and is disconnected. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  /** One of `http2ErrorCode`. */
  readonly code: number;
  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export interface Http2FrameHeader {
  readonly type: number;
  readonly flags: number;
  /** 0 is the connection itself. */
  readonly streamId: number;
}

export interface Http2Frame extends Http2FrameHeader {
  readonly payload: Buffer;
}

/** The payload of a DATA or HEADERS frame without padding. Throws ConnectionError. */
export function withoutPadding({ flags, payload }: Http2Frame): Buffer {
  if ((flags & http2FrameFlag.padded) === 0) return payload;
  const padding = payload[0];
  if (padding === undefined || padding >= payload.length) throw http2ProtocolError('a frame is all padding and more');
  return payload.subarray(1, payload.length - padding);
}

/**
 * Throws ConnectionError if the frame addresses the connection instead of a stream, or the reverse, or has the wrong
 * length.
 */
export function assertFrameShape(
  { streamId, payload }: Http2Frame,
  form: { readonly isOfStream: boolean; readonly bytes: number },
): void {
  if (form.isOfStream !== (streamId !== 0)) throw http2ProtocolError('a frame is of the wrong stream');
  if (payload.length !== form.bytes)
    throw new ConnectionError(http2ErrorCode.frameSizeError, `a frame of ${payload.length} bytes has another length`);
}

export function http2ProtocolError(flaw: string): ConnectionError {
  return new ConnectionError(http2ErrorCode.protocolError, flaw);
}

export function encodeUint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value, 0);
  return bytes;
}
