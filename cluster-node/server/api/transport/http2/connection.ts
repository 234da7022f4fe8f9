/**
 * The server's side of one HTTP/2 connection (RFC 9113), as small as gRPC allows: no push, no priorities, no
 * informational answers. It enforces the connection's rules and hands each request to its owner as a stream.
 *
 * A client can make it hold only a little memory: one unfinished frame, one header block, `MAX_UNSENT_BYTES` of unread
 * output, and its streams. The streams' listeners account for stream memory. Each way to cause useless work ends in a
 * GOAWAY with ENHANCE_YOUR_CALM: repeated stream errors, endless header blocks, unread acknowledgements. A client may
 * cancel any number of streams: a listener holds its budget until its work ends, so cancelling gains nothing.
 */
import type { Socket } from 'node:net';
import { NumberMap } from '../../../../shared/basics/number-map.ts';
import { onClientGone } from '../../../net/client-gone.ts';
import { Http2FrameReader } from './frame-input.ts';
import { hpackZeroTableSizeUpdate } from './header-block.ts';
import { HpackDecoder, type RequestHeaders } from './header-decoder.ts';
import { Http2FrameWriter } from './output.ts';
import { Http2Pings } from './pings.ts';
import { encodeHttp2Settings, decodeHttp2Settings, HTTP2_SETTING_BYTES } from './settings.ts';
import { Http2Stream, STREAM_RECEIVE_WINDOW_BYTES, type Http2StreamOwner } from './stream.ts';
import {
  http2ProtocolError,
  ConnectionError,
  DEFAULT_HTTP2_WINDOW_BYTES,
  http2ErrorCode,
  assertFrameShape,
  type Http2Frame,
  http2FrameFlag,
  http2FrameType,
  MAX_HTTP2_WINDOW_BYTES,
  encodeUint32,
  withoutPadding,
} from './wire.ts';

/**
 * Deliberately more streams than a connection's byte budget allows: the budget refuses a call at once, whereas clients
 * that reach this limit wait without an error.
 */
export const MAX_HTTP2_STREAMS = 32_768;
const CONNECTION_WINDOW = 4 << 20;
/** Largest list of headers, and largest block from which one is decoded. */
const MAX_HEADER_BYTES = 32 * 1024;
const MAX_UNSENT_BYTES = 1 << 20;
/** How many of the streams that we ended are remembered, because the client may not know of their end yet. */
const MAX_ENDED = 1024;
/** Time that a client gets to read the GOAWAY before its connection is closed. */
const LINGER_MS = 1000;
/** Resets with these codes are our own decision, not a client's breach of the protocol. */
const BLAMELESS = new Set<number>([
  http2ErrorCode.noError,
  http2ErrorCode.cancel,
  http2ErrorCode.refusedStream,
  http2ErrorCode.internalError,
  http2ErrorCode.enhanceYourCalm,
]);
const NOTHING = Buffer.alloc(0);
const BURST = 1000;
const PER_SECOND = 33;

export interface Http2ConnectionOptions {
  /** HTTP/2 has begun: the client's settings have arrived. */
  readonly onReady: () => void;
  /** The connection is closed because the client has broken the protocol or one of its limits. */
  readonly onBreach?: (reason: string) => void;
  readonly onStream: (stream: Http2Stream, headers: RequestHeaders) => void;
}

export class Http2Connection implements Http2StreamOwner {
  readonly output: Http2FrameWriter;
  round = 0;
  sendWindow = DEFAULT_HTTP2_WINDOW_BYTES;
  initialSendWindow = DEFAULT_HTTP2_WINDOW_BYTES;
  readonly #socket: Socket;
  readonly #options: Http2ConnectionOptions;
  readonly #input = new Http2FrameReader(MAX_HEADER_BYTES, (frame) => this.#onFrame(frame));
  readonly #decoder = new HpackDecoder(MAX_HEADER_BYTES);
  readonly #pings: Http2Pings;
  readonly #resets = new StreamResetLimit();
  readonly #streams = new NumberMap<Http2Stream>();
  /** Streams with more data than flow control allows now. */
  #waiting = new Set<Http2Stream>();
  /** Streams that we ended before the client finished sending. */
  readonly #ended = new Set<number>();
  #lastStreamId = 0;
  #receiveWindow = CONNECTION_WINDOW;
  #hasSettings = false;
  #mustSayNoTable = false;
  #mayPump = false;
  #isClosing = false;
  #isOver = false;
  #writtenAt = 0;

  /** The socket is past the client's preface and not yet read from. */
  constructor(socket: Socket, options: Http2ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.output = new Http2FrameWriter(socket, () => this.#onWritten());
    this.#pings = new Http2Pings(this.output);
    this.#sendSettings();
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    onClientGone(socket, () => this.#end());
  }

  /** No more input is processed; the socket may still have output to send. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** No new streams; the connection ends once those in progress are answered. */
  close(): void {
    if (this.#isClosing || this.#isOver) return;
    this.#isClosing = true;
    this.#sendGoaway(http2ErrorCode.noError, '');
    this.#endIfDone();
  }

  destroy(): void {
    this.#socket.destroy();
    this.#end();
  }

  /**
   * Resets streams that made no progress for more than `rounds` calls of this method, and ends a connection that reads
   * nothing. Streams that may wait for their client are kept, and so is their connection.
   */
  resetStalled(rounds: number): void {
    this.round++;
    if (this.#socket.writableLength === 0) this.#writtenAt = this.round;
    const streams = [...this.#streams.values()];
    if (this.round - this.#writtenAt > rounds && !streams.some(({ mayWait }) => mayWait)) return this.destroy();
    for (const stream of streams) stream.resetIfStalled(rounds);
  }

  sendHeaders(streamId: number, block: Buffer, isLast: boolean): void {
    const flags = http2FrameFlag.endHeaders | (isLast ? http2FrameFlag.endStream : 0);
    const payload = this.#mustSayNoTable ? Buffer.concat([hpackZeroTableSizeUpdate, block]) : block;
    this.#mustSayNoTable = false;
    this.output.frame({ type: http2FrameType.headers, flags, streamId }, payload);
  }

  sendWindowUpdate(streamId: number, bytes: number): void {
    this.output.frame({ type: http2FrameType.windowUpdate, flags: 0, streamId }, encodeUint32(bytes));
  }

  waitForWindow(stream: Http2Stream): void {
    this.#waiting.add(stream);
  }

  closeStream(stream: Http2Stream, code: number | null): void {
    if (code !== null) this.#resetStream(stream.id, code);
    if (!stream.hasRequest) this.#remember(stream.id);
    this.#forget(stream);
  }

  #receive(chunk: Buffer): void {
    if (this.#isOver) return;
    try {
      this.#input.push(chunk);
      if (this.output.unsent > MAX_UNSENT_BYTES)
        throw new ConnectionError(http2ErrorCode.enhanceYourCalm, 'too much is sent and too little read');
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#fail(error);
    }
    if (this.#mayPump) this.#pump();
  }

  #onFrame(frame: Http2Frame): void {
    if (!this.#hasSettings && (frame.type !== http2FrameType.settings || frame.flags & http2FrameFlag.ack))
      throw http2ProtocolError('the first frame is not SETTINGS');
    switch (frame.type) {
      case http2FrameType.data:
        return this.#onData(frame);
      case http2FrameType.headers:
        return this.#onHeaders(frame);
      case http2FrameType.priority:
        return this.#onPriority(frame);
      case http2FrameType.rstStream:
        return this.#onReset(frame);
      case http2FrameType.settings:
        return this.#onSettings(frame);
      case http2FrameType.pushPromise:
        throw http2ProtocolError('a client cannot push');
      case http2FrameType.ping:
        return this.#onPing(frame);
      case http2FrameType.goaway:
        return assertFrameShape(frame, { isOfStream: false, bytes: Math.max(8, frame.payload.length) });
      case http2FrameType.windowUpdate:
        return this.#onWindowUpdate(frame);
    }
    // Other frame types are extensions and are ignored (4.1).
  }

  #onData(frame: Http2Frame): void {
    const { streamId, flags } = frame;
    const bytes = frame.payload.length;
    this.#expectKnown(streamId);
    this.#takeWindow(bytes);
    const data = withoutPadding(frame);
    const stream = this.#streams.get(streamId);
    if (!stream) {
      // The client may not know yet that the stream has ended.
      if (!this.#ended.has(streamId)) this.#sendReset(streamId, http2ErrorCode.streamClosed);
      return;
    }
    stream.receive(data, bytes);
    if (flags & http2FrameFlag.endStream) stream.receiveEnd();
  }

  #onHeaders({ streamId, flags, payload }: Http2Frame): void {
    if (streamId % 2 === 0) throw http2ProtocolError('a client opens streams with odd numbers');
    const isLast = (flags & http2FrameFlag.endStream) !== 0;
    if (streamId <= this.#lastStreamId) {
      this.#decoder.decodeFields(payload);
      return this.#onTrailers(streamId, isLast);
    }
    const headers = this.#decoder.decodeRequest(payload);
    this.#lastStreamId = streamId;
    if (!headers) return this.#refuse(streamId, http2ErrorCode.protocolError);
    if (this.#isClosing || this.#streams.size >= MAX_HTTP2_STREAMS)
      return this.#refuse(streamId, http2ErrorCode.refusedStream);
    const stream = new Http2Stream(this, streamId);
    this.#streams.set(streamId, stream);
    this.#options.onStream(stream, headers);
    if (isLast) stream.receiveEnd();
  }

  #onTrailers(streamId: number, isLast: boolean): void {
    const stream = this.#streams.get(streamId);
    if (!stream) {
      if (this.#ended.has(streamId)) return;
      throw new ConnectionError(http2ErrorCode.streamClosed, `headers on stream ${streamId}, which is over`);
    }
    if (stream.hasRequest) stream.reset(http2ErrorCode.streamClosed);
    else if (isLast) stream.receiveEnd();
    else stream.reset(http2ErrorCode.protocolError);
  }

  #onPriority({ streamId, payload }: Http2Frame): void {
    if (streamId === 0) throw http2ProtocolError('a priority of no stream');
    if (payload.length !== 5) this.#resetStream(streamId, http2ErrorCode.frameSizeError);
  }

  #onReset(frame: Http2Frame): void {
    assertFrameShape(frame, { isOfStream: true, bytes: 4 });
    this.#expectKnown(frame.streamId);
    this.#ended.delete(frame.streamId);
    const stream = this.#streams.get(frame.streamId);
    if (stream) this.#forget(stream);
  }

  #onSettings(frame: Http2Frame): void {
    const { flags, payload } = frame;
    if (flags & http2FrameFlag.ack) return assertFrameShape(frame, { isOfStream: false, bytes: 0 });
    assertFrameShape(frame, { isOfStream: false, bytes: payload.length - (payload.length % HTTP2_SETTING_BYTES) });
    const { streamWindow, hasTableSize } = decodeHttp2Settings(payload);
    this.initialSendWindow = streamWindow ?? this.initialSendWindow;
    if (hasTableSize) this.#mustSayNoTable = true;
    this.output.frame({ type: http2FrameType.settings, flags: http2FrameFlag.ack, streamId: 0 }, NOTHING);
    this.#mayPump = true;
    if (this.#hasSettings) return;
    this.#hasSettings = true;
    this.#options.onReady();
  }

  #onPing(frame: Http2Frame): void {
    assertFrameShape(frame, { isOfStream: false, bytes: 8 });
    if ((frame.flags & http2FrameFlag.ack) === 0) this.#pings.onPing(frame.payload);
  }

  #onWindowUpdate(frame: Http2Frame): void {
    const { streamId, payload } = frame;
    assertFrameShape(frame, { isOfStream: streamId !== 0, bytes: 4 });
    const bytes = payload.readUInt32BE(0) & MAX_HTTP2_WINDOW_BYTES;
    this.#mayPump = true;
    if (streamId !== 0) {
      this.#expectKnown(streamId);
      this.#streams.get(streamId)?.credit(bytes);
      return;
    }
    if (bytes === 0) throw http2ProtocolError('a window grows by nothing');
    this.sendWindow += bytes;
    if (this.sendWindow > MAX_HTTP2_WINDOW_BYTES)
      throw new ConnectionError(http2ErrorCode.flowControlError, 'the window of the connection is too large');
  }

  /** The window is refilled when half is used; stream memory is accounted for elsewhere. */
  #takeWindow(bytes: number): void {
    this.#receiveWindow -= bytes;
    if (this.#receiveWindow < 0)
      throw new ConnectionError(
        http2ErrorCode.flowControlError,
        'more was sent than the window of the connection takes',
      );
    const used = CONNECTION_WINDOW - this.#receiveWindow;
    if (used < CONNECTION_WINDOW / 2) return;
    this.#receiveWindow = CONNECTION_WINDOW;
    this.sendWindowUpdate(0, used);
  }

  #expectKnown(streamId: number): void {
    if (streamId % 2 === 0 || streamId > this.#lastStreamId)
      throw http2ProtocolError(`stream ${streamId} was not opened`);
  }

  #refuse(streamId: number, code: number): void {
    this.#resetStream(streamId, code);
    this.#remember(streamId);
  }

  /** Takes from the client's allowance if it broke the protocol. */
  #resetStream(streamId: number, code: number): void {
    this.#sendReset(streamId, code);
    if (!BLAMELESS.has(code)) this.#resets.take();
  }

  #sendReset(streamId: number, code: number): void {
    this.output.frame({ type: http2FrameType.rstStream, flags: 0, streamId }, encodeUint32(code));
  }

  #remember(streamId: number): void {
    this.#ended.add(streamId);
    const [oldest] = this.#ended;
    if (this.#ended.size > MAX_ENDED && oldest !== undefined) this.#ended.delete(oldest);
  }

  #forget(stream: Http2Stream): void {
    this.#streams.delete(stream.id);
    this.#waiting.delete(stream);
    stream.closed();
    this.#endIfDone();
  }

  #onWritten(): void {
    this.#writtenAt = this.round;
    this.#pings.onWritten();
    this.#pump();
  }

  /** Serves the waiting streams round-robin; those with more to send go to the end of the queue. */
  #pump(): void {
    this.#mayPump = false;
    if (this.#waiting.size === 0 || this.#isOver) return;
    const waiting = this.#waiting;
    this.#waiting = new Set();
    for (const stream of waiting) if (!stream.pump()) this.waitForWindow(stream);
  }

  #sendSettings(): void {
    const payload = encodeHttp2Settings({
      streams: MAX_HTTP2_STREAMS,
      streamWindow: STREAM_RECEIVE_WINDOW_BYTES,
      headerBytes: MAX_HEADER_BYTES,
    });
    this.output.frame({ type: http2FrameType.settings, flags: 0, streamId: 0 }, payload);
    this.sendWindowUpdate(0, CONNECTION_WINDOW - DEFAULT_HTTP2_WINDOW_BYTES);
  }

  #sendGoaway(code: number, reason: string): void {
    const payload = Buffer.concat([encodeUint32(this.#lastStreamId), encodeUint32(code), Buffer.from(reason)]);
    this.output.frame({ type: http2FrameType.goaway, flags: 0, streamId: 0 }, payload);
  }

  #fail(error: ConnectionError): void {
    this.#options.onBreach?.(`HTTP/2: ${error.message}`);
    this.#sendGoaway(error.code, error.message);
    this.#finish();
  }

  #endIfDone(): void {
    if (this.#isClosing && !this.#isOver && this.#streams.size === 0) this.#finish();
  }

  #finish(): void {
    this.#end();
    this.output.flush();
    this.#socket.end();
    setTimeout(() => this.#socket.destroy(), LINGER_MS).unref();
  }

  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#input.stop();
    this.#pings.close();
    this.#waiting.clear();
    for (const stream of this.#streams.values()) stream.closed();
    this.#streams.clear();
  }
}

/**
 * How many streams a client may make us reset by breaking the protocol (CVE-2025-8671). As in nghttp2, it allows a
 * burst and then a steady rate.
 */
class StreamResetLimit {
  #left = BURST;
  #sinceMs = performance.now();

  /** Throws ConnectionError when the allowance is used up. */
  take(): void {
    const nowMs = performance.now();
    this.#left = Math.min(BURST, this.#left + ((nowMs - this.#sinceMs) / 1000) * PER_SECOND) - 1;
    this.#sinceMs = nowMs;
    if (this.#left < 0) throw new ConnectionError(http2ErrorCode.enhanceYourCalm, 'too many streams were reset');
  }
}
