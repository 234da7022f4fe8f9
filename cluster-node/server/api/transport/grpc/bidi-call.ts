/**
 * A bidirectional streaming gRPC call: both sides send any number of messages, for any length of time.
 */
import type { Http2Stream, Http2StreamListener } from '../http2/stream.ts';
import { http2ErrorCode } from '../http2/wire.ts';
import type { TimeSlicedTask, TaskScheduler } from './call-stages.ts';
import { MalformedRequestError, budgetExhaustedError } from './errors.ts';
import { GrpcFrameReader, grpcFrame, grpcFrameHead } from './framing.ts';
import type { CallContext, BidiMethodOf, CallMemory, BidiStreamOf, BidiHandler } from './methods.ts';
import type { StreamingResponseCallbacks } from './streaming-call.ts';

interface BidiCallDeps<C extends CallContext> {
  readonly method: BidiMethodOf<C>;
  readonly caller: C['caller'];
  readonly counted: C['counted'];
  readonly ends: StreamingResponseCallbacks;
  readonly room: CallMemory;
  readonly lastingRoom: CallMemory;
  readonly maxMessageBytes: number;
  readonly timeSlices: TaskScheduler;
  readonly onClose: () => void;
}

/** Overhead in bytes of one queued message, including its frame. */
const UNSENT_BYTES = 256;
/**
 * Up to this many unread request bytes are charged to `room`, so that a client is served even when its watchers fill
 * `lastingRoom`.
 */
const SMALL_BYTES = 12 * 1024;
/** A longer message tail is sent in separate frames instead of being copied. */
const COPIED_BYTES = 2048;
const NO_TAIL = new Uint8Array(0);

/** Takes bytes, or gives them back if the number is negative. */
function adjustCharge(account: CallMemory, bytes: number): void {
  if (bytes > 0 && !account.take(bytes)) throw budgetExhaustedError();
  if (bytes < 0) account.give(-bytes);
}

export class BidiCall<C extends CallContext> implements Http2StreamListener, BidiStreamOf<C>, TimeSlicedTask {
  unsentBytes = 0;
  /** The client has sent messages that are not processed yet. */
  isBehind = false;
  readonly room: CallMemory;
  readonly lastingRoom: CallMemory;
  readonly #stream: Http2Stream;
  readonly #deps: BidiCallDeps<C>;
  readonly #reader: GrpcFrameReader;
  readonly #handler: BidiHandler;
  /** Unprocessed bytes that are charged to the budget. */
  #unprocessedBytes = 0;
  #isEnded = false;

  constructor(stream: Http2Stream, deps: BidiCallDeps<C>) {
    this.#stream = stream;
    this.#deps = deps;
    this.room = deps.room;
    this.lastingRoom = deps.lastingRoom;
    this.#reader = new GrpcFrameReader(deps.maxMessageBytes);
    this.#handler = deps.method(this);
  }

  get caller(): C['caller'] {
    return this.#deps.caller;
  }

  get counted(): C['counted'] {
    return this.#deps.counted;
  }

  get isOpen(): boolean {
    return this.#stream.isOpen && !this.#isEnded;
  }

  get mayBeSilent(): boolean {
    return this.isBehind || this.#reader.unreadBytes === 0;
  }

  get mayWait(): boolean {
    return !this.room.isScarce;
  }

  send(message: Uint8Array, tail: Uint8Array = NO_TAIL): void {
    if (!this.isOpen) return;
    this.#begin();
    const length = message.length + tail.length;
    const bytes = length + UNSENT_BYTES;
    if (!this.room.take(bytes)) return this.fail(budgetExhaustedError());
    this.unsentBytes += bytes;
    this.counted.sent(length);
    // The write may call `onDrained` before it returns.
    if (tail.length > COPIED_BYTES) this.#stream.write(grpcFrameHead(message, tail.length), tail);
    else this.#stream.write(grpcFrame(message, tail));
  }

  end(): void {
    if (!this.isOpen) return;
    this.#begin();
    this.#isEnded = true;
    this.#deps.ends.succeed(this.#stream);
  }

  fail(error: unknown): void {
    if (!this.isOpen) return;
    this.#isEnded = true;
    this.#deps.ends.fail(this.#stream, error);
  }

  abort(error: unknown): void {
    this.fail(error);
    // gRPC's clients report this code as ResourceExhausted.
    this.#stream.reset(http2ErrorCode.enhanceYourCalm);
  }

  hasRoomFor(messages: number, bytes: number): boolean {
    return this.isOpen && this.room.has(bytes + messages * UNSENT_BYTES);
  }

  onData(chunk: Buffer): void {
    // Ignore data that arrives after the end.
    if (!this.isOpen) return;
    this.isBehind = true;
    this.#try(() => this.#reader.push(chunk));
    this.#deps.timeSlices.schedule(this);
    this.#try(() => this.#chargeUnprocessed());
  }

  runSlice(untilMs: number): boolean {
    this.isBehind = false;
    this.#try(() => {
      this.isBehind = this.#processUntil(untilMs);
      this.#chargeUnprocessed();
    });
    if (this.isBehind) return true;
    this.#stream.extendReceiveWindow();
    if (this.#stream.hasRequest) this.#processEnd();
    return false;
  }

  /** Returns true if more messages may be waiting. */
  #processUntil(untilMs: number): boolean {
    while (this.isOpen) {
      const message = this.#reader.next();
      if (message === null) return false;
      this.counted.received(message.length);
      this.#handler.onMessage(message);
      if (performance.now() >= untilMs) return true;
    }
    return false;
  }

  onDrained(): void {
    this.room.give(this.unsentBytes);
    this.unsentBytes = 0;
    this.#try(() => this.#handler.onDrained?.());
  }

  onEnd(): void {
    if (!this.isBehind) this.#processEnd();
  }

  #processEnd(): void {
    if (!this.isOpen) return;
    if (this.#reader.unreadBytes > 0) this.fail(new MalformedRequestError('the request ended inside a message'));
    else this.#try(() => this.#handler.onEnd());
  }

  onClose(): void {
    this.counted.closed();
    this.#deps.timeSlices.delete(this);
    this.#handler.onClose();
    this.room.close();
    this.lastingRoom.close();
    this.#deps.onClose();
  }

  #begin(): void {
    if (!this.#stream.hasResponded) this.#deps.ends.begin(this.#stream);
  }

  #chargeUnprocessed(): void {
    if (!this.isOpen) return;
    const bytes = this.#reader.unreadBytes;
    const small = Math.min(bytes, SMALL_BYTES) - Math.min(this.#unprocessedBytes, SMALL_BYTES);
    adjustCharge(this.room, small);
    adjustCharge(this.lastingRoom, bytes - this.#unprocessedBytes - small);
    this.#unprocessedBytes = bytes;
  }

  #try(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.fail(error);
    }
  }
}
