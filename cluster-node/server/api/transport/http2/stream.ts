/**
 * One stream of a connection. The client's data goes to its listener; answers wait here for room in the client's
 * flow-control windows. Any number of messages may go either way; a unary call has one each way.
 */
import type { Http2FrameWriter } from './output.ts';
import { http2ErrorCode, http2FrameType, MAX_HTTP2_FRAME_BYTES, MAX_HTTP2_WINDOW_BYTES } from './wire.ts';

export interface Http2StreamListener {
  /** The chunk is part of the block in which it was received; copy it if you keep a small part for long. */
  onData(chunk: Buffer): void;
  /** True while nothing is expected of the client, though it has not finished sending. */
  readonly mayBeSilent?: boolean;
  /** True while the client's window should not be extended; `extendReceiveWindow` extends it later. */
  readonly isBehind?: boolean;
  /**
   * Only on long-lived streams, such as watches: true while what was written may wait for the client without a time
   * limit.
   */
  readonly mayWait?: boolean | undefined;
  /** The client has finished sending. */
  onEnd(): void;
  /** Everything written has left the send queue. */
  onDrained?(): void;
  /** The stream is over: answered in full, reset, or its connection lost. Called once; no other callback follows. */
  onClose(): void;
}

/** What a stream needs of its connection. */
export interface Http2StreamOwner {
  readonly output: Http2FrameWriter;
  /** Incremented at each check for stalled streams. */
  readonly round: number;
  /** The connection's send window in bytes. */
  sendWindow: number;
  /** The send window that each stream starts with; the client may change it at any time. */
  readonly initialSendWindow: number;
  sendHeaders(streamId: number, block: Buffer, isLast: boolean): void;
  sendWindowUpdate(streamId: number, bytes: number): void;
  /** The stream has more to send than flow control allows now. */
  waitForWindow(stream: Http2Stream): void;
  /** The stream is over. `code` is sent to the client as a reset; null sends none. */
  closeStream(stream: Http2Stream, code: number | null): void;
}

/**
 * Our receive window for a stream. It is refilled as data arrives unless the listener is behind, since the listener
 * accounts for what it keeps.
 */
export const STREAM_RECEIVE_WINDOW_BYTES = 1 << 20;

const nobody: Http2StreamListener = { onData: () => {}, onEnd: () => {}, onClose: () => {} };

export class Http2Stream {
  readonly id: number;
  readonly #host: Http2StreamOwner;
  #listener: Http2StreamListener = nobody;
  #receiveWindow = STREAM_RECEIVE_WINDOW_BYTES;
  /** Bytes granted minus bytes sent. */
  #credit = 0;
  #queue: Uint8Array[] = [];
  /** The front of the queue, in reverse order, so that dequeuing is a `pop` and moves no other elements. */
  #leaving: Uint8Array[] = [];
  /** Bytes already sent of the queue's first buffer. */
  #sentOfFirst = 0;
  #trailers: Buffer | null = null;
  #hasRequest = false;
  #isAnswered = false;
  #hasResponded = false;
  #isOpen = true;
  #movedAt: number;

  constructor(host: Http2StreamOwner, id: number) {
    this.#host = host;
    this.id = id;
    this.#movedAt = host.round;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }
  /** The client has finished sending. */
  get hasRequest(): boolean {
    return this.#hasRequest;
  }

  /** Headers have been sent, so the answer must end with trailers. */
  get hasResponded(): boolean {
    return this.#hasResponded;
  }

  get mayWait(): boolean {
    return this.#listener.mayWait === true;
  }

  listen(listener: Http2StreamListener): void {
    this.#listener = listener;
  }

  /** Sends headers without ending the stream. Blocks come from `encodeHpackHeaders`. */
  respond(headers: Buffer): void {
    if (!this.#isOpen) return;
    this.#hasResponded = true;
    this.#host.sendHeaders(this.id, headers, false);
  }

  /** Sends one or two chunks, now or when flow control allows. They must not be empty, or change before `onDrained`. */
  write(chunk: Uint8Array, next?: Uint8Array): void {
    if (!this.#isOpen) return;
    // The queue was empty until now, so the client has not been stalling.
    if (this.#first() === undefined) this.#movedAt = this.#host.round;
    this.#queue.push(chunk);
    if (next !== undefined) this.#queue.push(next);
    this.#pumpOrWait();
  }

  /** Ends the answer after everything written. Without an earlier `respond`, this block is the whole answer. */
  end(trailers: Buffer): void {
    if (!this.#isOpen || this.#isAnswered) return;
    this.#isAnswered = true;
    this.#trailers = trailers;
    this.#pumpOrWait();
  }

  /** Ends the stream at once; what was not sent is lost. */
  reset(code: number): void {
    if (this.#isOpen) this.#host.closeStream(this, code);
  }

  /** For the connection: a DATA frame of this stream; `bytes` with its padding. */
  receive(data: Buffer, bytes: number): void {
    if (this.#hasRequest) return this.reset(http2ErrorCode.streamClosed);
    this.#receiveWindow -= bytes;
    if (this.#receiveWindow < 0) return this.reset(http2ErrorCode.flowControlError);
    if (data.length > 0) this.#listener.onData(data);
    this.extendReceiveWindow();
  }

  /** Extends the client's window if little of it is left. */
  extendReceiveWindow(): void {
    if (!this.#isOpen || this.#listener.isBehind === true) return;
    this.#movedAt = this.#host.round;
    const used = STREAM_RECEIVE_WINDOW_BYTES - this.#receiveWindow;
    if (used <= STREAM_RECEIVE_WINDOW_BYTES / 2) return;
    this.#receiveWindow = STREAM_RECEIVE_WINDOW_BYTES;
    this.#host.sendWindowUpdate(this.id, used);
  }

  /** For the connection: the client has finished sending. */
  receiveEnd(): void {
    if (!this.#isOpen) return;
    this.#hasRequest = true;
    this.#listener.onEnd();
  }

  /** For the connection: the client extended the send window. */
  credit(bytes: number): void {
    this.#credit += bytes;
    if (bytes === 0) return this.reset(http2ErrorCode.protocolError);
    if (this.#credit + this.#host.initialSendWindow > MAX_HTTP2_WINDOW_BYTES)
      this.reset(http2ErrorCode.flowControlError);
  }

  /** For the connection: sends what may be sent now. False when something is left. */
  pump(): boolean {
    for (let first = this.#first(); first !== undefined && this.#isOpen; first = this.#first()) {
      const window = Math.min(this.#host.sendWindow, this.#host.initialSendWindow + this.#credit);
      const length = Math.min(first.length - this.#sentOfFirst, window, MAX_HTTP2_FRAME_BYTES);
      if (length <= 0 || !this.#host.output.hasRoom()) return false;
      this.#sendData(first, length);
    }
    if (!this.#isOpen) return true;
    if (this.#trailers === null) this.#listener.onDrained?.();
    else {
      this.#host.sendHeaders(this.id, this.#trailers, true);
      // A client that still sends may stop: it has its answer (RFC 9113, 8.1).
      this.#host.closeStream(this, this.#hasRequest ? null : http2ErrorCode.noError);
    }
    return true;
  }

  /**
   * For the connection: resets the stream if the client has neither sent nor read anything for more than `rounds`
   * rounds.
   */
  resetIfStalled(rounds: number): void {
    if (this.#host.round - this.#movedAt <= rounds) return;
    if (!this.#hasRequest && this.#listener.mayBeSilent !== true) return this.reset(http2ErrorCode.cancel);
    if (this.#first() === undefined || this.mayWait) return;
    // Reset long-lived streams with an internal error: etcd's clients reopen a watch after that, but not after a
    // cancellation.
    this.reset(this.#listener.mayWait === undefined ? http2ErrorCode.cancel : http2ErrorCode.internalError);
  }

  /** Called by the connection when the stream has closed. */
  closed(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#queue = [];
    this.#leaving = [];
    this.#listener.onClose();
  }

  #pumpOrWait(): void {
    if (!this.pump()) this.#host.waitForWindow(this);
  }

  #first(): Uint8Array | undefined {
    if (this.#leaving.length === 0 && this.#queue.length > 0) {
      const empty = this.#leaving;
      this.#leaving = this.#queue.reverse();
      this.#queue = empty;
    }
    return this.#leaving.at(-1);
  }

  #sendData(first: Uint8Array, length: number): void {
    const from = this.#sentOfFirst;
    this.#host.sendWindow -= length;
    this.#credit -= length;
    this.#movedAt = this.#host.round;
    const payload = length === first.length ? first : first.subarray(from, from + length);
    this.#host.output.frame({ type: http2FrameType.data, flags: 0, streamId: this.id }, payload);
    this.#sentOfFirst = from + length;
    if (this.#sentOfFirst < first.length) return;
    this.#leaving.pop();
    this.#sentOfFirst = 0;
  }
}
