/**
 * A bidirectional streaming gRPC call (a "conversation"): both sides send any number of messages, for any length of
 * time.
 */
import { etcdErrors } from '../../../../kv/errors.ts';
import type { MeteredCall } from '../../../../monitoring/metrics/clients/counted-call.ts';
import type { ByteAccount } from '../../accounting/byte-budget.ts';
import type { ApiCaller } from '../../identity/caller.ts';
import { GrpcFrameReader, grpcFrame, grpcFrameHead, GrpcError, MalformedRequestError } from './framing.ts';
import type { StreamingResponseCallbacks } from './streaming-call.ts';
import type { Http2Stream, Http2StreamListener } from '../http2/stream.ts';
import type { TimeSlicedTask, TimeSliceQueue } from '../../accounting/time-slices.ts';
import { http2ErrorCode } from '../http2/wire.ts';

/** A service's handler for one call. An error that it throws ends the call. */
export interface BidiHandler {
  onMessage(message: Uint8Array): void;
  /** All sent messages have left the send queue. */
  onDrained?(): void;
  /** The client has finished sending. The service ends the call once it has sent everything itself. */
  onEnd(): void;
  /** The call is over. Called once; no other callback follows. */
  onClose(): void;
}

/** The service's side of one call. */
export interface BidiStream {
  readonly caller: ApiCaller;
  readonly counted: MeteredCall;
  /** False once the call has ended or is ending. */
  readonly isOpen: boolean;
  /** The cost in bytes of the messages that the client has not read yet. */
  readonly unsentBytes: number;
  /** `tail` is the rest of the message. It may be sent without a copy, so it must not change. */
  say(message: Uint8Array, tail?: Uint8Array): void;
  end(): void;
  /** Ends the call with a GrpcError's status; any other error becomes an internal error. */
  fail(error: unknown): void;
  /** Like `fail`, but it frees the call's memory at once, even if the client does not read. */
  abort(error: unknown): void;
  /** The account for memory held while a request is in progress. */
  readonly room: ByteAccount;
  /** The account for memory that the client may hold indefinitely. */
  readonly lastingRoom: ByteAccount;
  /** Whether this many messages, with this total size, could be sent now. */
  hasRoomFor(messages: number, bytes: number): boolean;
}

export type BidiMethod = (speaker: BidiStream) => BidiHandler;

export interface BidiCallDeps {
  readonly method: BidiMethod;
  readonly caller: ApiCaller;
  readonly counted: MeteredCall;
  readonly ends: StreamingResponseCallbacks;
  readonly room: ByteAccount;
  readonly lastingRoom: ByteAccount;
  readonly maxMessageBytes: number;
  readonly timeSlices: TimeSliceQueue;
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

export function budgetExhaustedError(): GrpcError {
  return new GrpcError(etcdErrors.noRoom.code, etcdErrors.noRoom.message);
}

/** Takes bytes, or gives them back if the number is negative. */
function settle(account: ByteAccount, bytes: number): void {
  if (bytes > 0 && !account.take(bytes)) throw budgetExhaustedError();
  if (bytes < 0) account.give(-bytes);
}

export class BidiCall implements Http2StreamListener, BidiStream, TimeSlicedTask {
  unsentBytes = 0;
  /** The client has sent messages that are not processed yet. */
  isBehind = false;
  readonly room: ByteAccount;
  readonly lastingRoom: ByteAccount;
  readonly #stream: Http2Stream;
  readonly #deps: BidiCallDeps;
  readonly #reader: GrpcFrameReader;
  readonly #conversation: BidiHandler;
  /** Unprocessed bytes that are charged to the budget. */
  #unheardBytes = 0;
  #isEnded = false;

  constructor(stream: Http2Stream, deps: BidiCallDeps) {
    this.#stream = stream;
    this.#deps = deps;
    this.room = deps.room;
    this.lastingRoom = deps.lastingRoom;
    this.#reader = new GrpcFrameReader(deps.maxMessageBytes);
    this.#conversation = deps.method(this);
  }

  get caller(): ApiCaller {
    return this.#deps.caller;
  }

  get counted(): MeteredCall {
    return this.#deps.counted;
  }

  get isOpen(): boolean {
    return this.#stream.isOpen && !this.#isEnded;
  }

  get isContent(): boolean {
    return this.isBehind || this.#reader.unreadBytes === 0;
  }

  get mayWait(): boolean {
    return !this.room.isScarce;
  }

  say(message: Uint8Array, tail: Uint8Array = NO_TAIL): void {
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
    this.#deps.timeSlices.ask(this);
    this.#try(() => this.#payForUnheard());
  }

  hear(untilMs: number): boolean {
    this.isBehind = false;
    this.#try(() => {
      this.isBehind = this.#hearUntil(untilMs);
      this.#payForUnheard();
    });
    if (this.isBehind) return true;
    this.#stream.takeMore();
    if (this.#stream.hasRequest) this.#hearEnd();
    return false;
  }

  /** Returns true if more messages may be waiting. */
  #hearUntil(untilMs: number): boolean {
    while (this.isOpen) {
      const message = this.#reader.next();
      if (message === null) return false;
      this.counted.received(message.length);
      this.#conversation.onMessage(message);
      if (performance.now() >= untilMs) return true;
    }
    return false;
  }

  onDrained(): void {
    this.room.give(this.unsentBytes);
    this.unsentBytes = 0;
    this.#try(() => this.#conversation.onDrained?.());
  }

  onEnd(): void {
    if (!this.isBehind) this.#hearEnd();
  }

  #hearEnd(): void {
    if (!this.isOpen) return;
    if (this.#reader.unreadBytes > 0) this.fail(new MalformedRequestError('the request ended inside a message'));
    else this.#try(() => this.#conversation.onEnd());
  }

  onClose(): void {
    this.counted.closed();
    this.#deps.timeSlices.delete(this);
    this.#conversation.onClose();
    this.room.close();
    this.lastingRoom.close();
    this.#deps.onClose();
  }

  #begin(): void {
    if (!this.#stream.hasResponded) this.#deps.ends.begin(this.#stream);
  }

  #payForUnheard(): void {
    if (!this.isOpen) return;
    const bytes = this.#reader.unreadBytes;
    const small = Math.min(bytes, SMALL_BYTES) - Math.min(this.#unheardBytes, SMALL_BYTES);
    settle(this.room, small);
    settle(this.lastingRoom, bytes - this.#unheardBytes - small);
    this.#unheardBytes = bytes;
  }

  #try(act: () => void): void {
    try {
      act();
    } catch (error) {
      this.fail(error);
    }
  }
}
