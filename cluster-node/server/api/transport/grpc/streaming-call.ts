/**
 * A gRPC call with one request and a stream of answers, pulled from the source only as fast as the client reads. The
 * source is never polled while an earlier answer is queued, or twice in one iteration of the event loop.
 */

import type { Http2Stream, Http2StreamListener } from '../http2/stream.ts';
import { startDeadline } from './deadline.ts';
import { MalformedRequestError } from './errors.ts';
import { GrpcFrameReader, grpcLengthPrefix } from './framing.ts';
import type { CallContext, StreamingMethodOf, CallMemory, StreamingResponseSource } from './methods.ts';

/** How an answer is begun and ended. */
export interface StreamingResponseCallbacks {
  readonly begin: (stream: Http2Stream) => void;
  readonly succeed: (stream: Http2Stream) => void;
  readonly fail: (stream: Http2Stream, error: unknown) => void;
}

interface StreamingCallDeps<C extends CallContext> {
  readonly method: StreamingMethodOf<C>;
  readonly caller: C['caller'];
  readonly counted: C['counted'];
  readonly ends: StreamingResponseCallbacks;
  readonly room: CallMemory;
  /** The client's timeout. Infinity: none. */
  readonly askedMs: number;
  /** Largest request message. */
  readonly maxMessageBytes: number;
}

/**
 * How long the stream pauses if the node has done other work. A response takes about 1 ms, so a busy node gives the
 * stream a third of its time.
 */
const YIELD_MS = 2;

export class StreamingCall<C extends CallContext> implements Http2StreamListener {
  readonly #stream: Http2Stream;
  readonly #deps: StreamingCallDeps<C>;
  readonly #reader: GrpcFrameReader;
  readonly #deadline: NodeJS.Timeout | undefined;
  #request: Uint8Array | null = null;
  #source: StreamingResponseSource | null = null;
  #isSliceDue = false;
  #otherWork = 0;

  constructor(stream: Http2Stream, deps: StreamingCallDeps<C>) {
    this.#stream = stream;
    this.#deps = deps;
    this.#reader = new GrpcFrameReader(deps.maxMessageBytes);
    this.#deadline = startDeadline(deps.counted, deps.askedMs, (error) => {
      this.#closeSource();
      deps.ends.fail(stream, error);
    });
  }

  onData(chunk: Buffer): void {
    try {
      this.#reader.push(chunk);
      for (let message = this.#reader.next(); message; message = this.#reader.next()) {
        if (this.#request) throw new MalformedRequestError('this call carries one message');
        this.#request = message;
      }
    } catch (error) {
      this.#deps.ends.fail(this.#stream, error);
    }
  }

  onEnd(): void {
    const { method, caller, counted, ends } = this.#deps;
    if (this.#request === null || this.#reader.unreadBytes > 0)
      return ends.fail(this.#stream, new MalformedRequestError('the request ended before its message'));
    method(this.#request, caller, counted).then(
      (source) => {
        if (!this.#stream.isOpen) return source.close();
        this.#source = source;
        ends.begin(this.#stream);
        this.onDrained();
      },
      (error: unknown) => ends.fail(this.#stream, error),
    );
  }

  /** Everything written has left the send queue. */
  onDrained(): void {
    if (this.#isSliceDue || this.#source === null) return;
    this.#isSliceDue = true;
    const slice = () => {
      this.#isSliceDue = false;
      this.#sendNext();
    };
    const before = this.#otherWork;
    this.#otherWork = this.#source.otherWork();
    if (this.#otherWork === before) setImmediate(slice);
    else setTimeout(slice, YIELD_MS);
  }

  onClose(): void {
    clearTimeout(this.#deadline);
    this.#deps.counted.closed();
    this.#deps.room.close();
    this.#closeSource();
  }

  #sendNext(): void {
    if (this.#source === null || !this.#stream.isOpen) return;
    try {
      const answer = this.#source.next();
      if (answer === null) {
        this.#closeSource();
        return this.#deps.ends.succeed(this.#stream);
      }
      if (answer.length === 0) return this.onDrained();
      this.#deps.counted.sent(answer.length);
      this.#stream.write(grpcLengthPrefix(answer.length), answer);
    } catch (error) {
      this.#closeSource();
      this.#deps.ends.fail(this.#stream, error);
    }
  }

  #closeSource(): void {
    this.#source?.close();
    this.#source = null;
  }
}
