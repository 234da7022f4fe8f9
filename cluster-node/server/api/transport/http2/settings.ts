/** SETTINGS (RFC 9113, 6.5): the ones we send, and the client's that we use. */
import {
  http2ProtocolError,
  ConnectionError,
  http2ErrorCode,
  MAX_HTTP2_FRAME_BYTES,
  MAX_HTTP2_WINDOW_BYTES,
} from './wire.ts';

const setting = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const;

export const HTTP2_SETTING_BYTES = 6;

export interface Http2ServerSettings {
  readonly streams: number;
  readonly streamWindow: number;
  readonly headerBytes: number;
}

export function encodeHttp2Settings({ streams, streamWindow, headerBytes }: Http2ServerSettings): Buffer {
  const values = [
    [setting.maxConcurrentStreams, streams],
    [setting.initialWindowSize, streamWindow],
    [setting.maxHeaderListSize, headerBytes],
  ] as const;
  const payload = Buffer.alloc(values.length * HTTP2_SETTING_BYTES);
  values.forEach(([name, value], at) =>
    payload.writeUInt32BE(value, payload.writeUInt16BE(name, at * HTTP2_SETTING_BYTES)),
  );
  return payload;
}

export interface Http2ClientSettings {
  /** The client's initial stream window; null if it does not set one. */
  readonly streamWindow: number | null;
  /** The client has set a size limit for our header table. */
  readonly hasTableSize: boolean;
}

/**
 * We send no frame larger than every client accepts, and never push, so the rest is only checked. Throws
 * ConnectionError.
 */
export function decodeHttp2Settings(payload: Buffer): Http2ClientSettings {
  let streamWindow: number | null = null;
  let hasTableSize = false;
  for (let at = 0; at < payload.length; at += HTTP2_SETTING_BYTES) {
    const name = payload.readUInt16BE(at);
    const value = payload.readUInt32BE(at + 2);
    if (name === setting.headerTableSize) hasTableSize = true;
    if (name === setting.enablePush && value > 1) throw http2ProtocolError(`ENABLE_PUSH cannot be ${value}`);
    if (name === setting.maxFrameSize && (value < MAX_HTTP2_FRAME_BYTES || value >= 2 ** 24))
      throw http2ProtocolError(`MAX_FRAME_SIZE cannot be ${value}`);
    if (name !== setting.initialWindowSize) continue;
    if (value > MAX_HTTP2_WINDOW_BYTES)
      throw new ConnectionError(http2ErrorCode.flowControlError, `a window cannot be ${value}`);
    streamWindow = value;
  }
  return { streamWindow, hasTableSize };
}
