/** A gRPC call in which both sides send as many messages as they like, for as long as they like. */
import { grpcCode } from '../machine/errors.ts';
import type { ByteAccount } from './byte-budget.ts';
import type { Caller } from './caller.ts';
import { FrameReader, frame, GrpcError } from './grpc-frame.ts';
import type { AnswerEnds } from './grpc-stream.ts';
import type { Http2Stream, StreamListener } from './http2/stream.ts';
import type { Talker, Turns } from './turns.ts';

/** What a service does with one call. An error that it throws ends the call. */
export interface Conversation {
  onMessage(message: Uint8Array): void;
  /** All that was said has left. */
  onDrained?(): void;
  /** The client says nothing more; the service ends the call once it has said all itself. */
  onEnd(): void;
  /** The call is over. Called once, and nothing after it. */
  onClose(): void;
}

/** The service's side of one call. */
export interface Speaker {
  readonly caller: Caller;
  /** False once the call is over, or its end is on the way. */
  readonly isOpen: boolean;
  /** What the client has not taken yet costs so much. */
  readonly unsentBytes: number;
  say(message: Uint8Array): void;
  end(): void;
  /** With the status of a GrpcError; others are internal errors. */
  fail(error: unknown): void;
  /** Pays for what is kept while something is under way. */
  readonly room: ByteAccount;
  /** Pays for what may stay as long as the client likes. */
  readonly lastingRoom: ByteAccount;
  /** Whether so many messages, with so many bytes together, could be said now. */
  hasRoomFor(messages: number, bytes: number): boolean;
}

export type ConversationMethod = (speaker: Speaker) => Conversation;

export interface ConversationParts {
  readonly method: ConversationMethod;
  readonly caller: Caller;
  readonly ends: AnswerEnds;
  readonly room: ByteAccount;
  readonly lastingRoom: ByteAccount;
  readonly maxMessageBytes: number;
  readonly turns: Turns;
  readonly onClose: () => void;
}

/** What a message that waits to be taken costs besides itself, its frame included. */
const UNSENT_BYTES = 256;
/** So many unread request bytes count as under way, so that a client is heard even when its watchers fill the lasting room. */
const SMALL_BYTES = 12 * 1024;

/** As "too many requests" it would be the end for etcd's clients; after this they go on with another node. */
export function noRoom(): GrpcError {
  return new GrpcError(grpcCode.unavailable, 'etcdserver: no room for more of what this client says or is told');
}

/** Takes bytes, or gives them back if the number is negative. */
function settle(account: ByteAccount, bytes: number): void {
  if (bytes > 0 && !account.take(bytes)) throw noRoom();
  if (bytes < 0) account.give(-bytes);
}

export class ConversationCall implements StreamListener, Speaker, Talker {
  unsentBytes = 0;
  /** The client has said more than was heard. */
  isBehind = false;
  readonly room: ByteAccount;
  readonly lastingRoom: ByteAccount;
  readonly #stream: Http2Stream;
  readonly #parts: ConversationParts;
  readonly #reader: FrameReader;
  readonly #conversation: Conversation;
  /** Paid for. */
  #unheardBytes = 0;
  #isEnded = false;

  constructor(stream: Http2Stream, parts: ConversationParts) {
    this.#stream = stream;
    this.#parts = parts;
    this.room = parts.room;
    this.lastingRoom = parts.lastingRoom;
    this.#reader = new FrameReader(parts.maxMessageBytes);
    this.#conversation = parts.method(this);
  }

  get caller(): Caller {
    return this.#parts.caller;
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

  say(message: Uint8Array): void {
    if (!this.isOpen) return;
    this.#begin();
    const framed = frame(message);
    const bytes = message.length + UNSENT_BYTES;
    if (!this.room.take(bytes)) return this.fail(noRoom());
    this.unsentBytes += bytes;
    // `onDrained` may come before it returns.
    this.#stream.write(framed);
  }

  end(): void {
    if (!this.isOpen) return;
    this.#begin();
    this.#isEnded = true;
    this.#parts.ends.succeed(this.#stream);
  }

  fail(error: unknown): void {
    if (!this.isOpen) return;
    this.#isEnded = true;
    this.#parts.ends.fail(this.#stream, error);
  }

  hasRoomFor(messages: number, bytes: number): boolean {
    return this.isOpen && this.room.has(bytes + messages * UNSENT_BYTES);
  }

  onData(chunk: Buffer): void {
    // What comes after the end is nothing to us.
    if (!this.isOpen) return;
    this.isBehind = true;
    this.#try(() => this.#reader.push(chunk));
    this.#parts.turns.ask(this);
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

  /** True: there may be more. */
  #hearUntil(untilMs: number): boolean {
    while (this.isOpen) {
      const message = this.#reader.next();
      if (message === null) return false;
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
    if (this.#reader.unreadBytes > 0) this.fail(new GrpcError(grpcCode.internal, 'the request ended inside a message'));
    else this.#try(() => this.#conversation.onEnd());
  }

  onClose(): void {
    this.#parts.turns.delete(this);
    this.#conversation.onClose();
    this.room.close();
    this.lastingRoom.close();
    this.#parts.onClose();
  }

  #begin(): void {
    if (!this.#stream.hasResponded) this.#parts.ends.begin(this.#stream);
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
