/**
 * A thin gRPC server over HTTP/2: routes a stream to its method, reads the framed request, and answers with framed
 * messages and the status in the trailers. An unknown path is Unimplemented. Compression is not offered.
 */
import { type EtcdError, etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import { FAIL_FAST_HEADER } from '../../../../shared/contract/clients/client-calls.ts';
import { ETCD_SNAPSHOT_METHOD, SYNOD_SNAPSHOT_METHOD } from '../../../../shared/contract/cluster/snapshot-preamble.ts';
import { encodeHpackHeaders } from '../http2/header-block.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { Http2Stream, Http2StreamListener } from '../http2/stream.ts';
import { BidiCall } from './bidi-call.ts';
import type { CallStages } from './call-stages.ts';
import { deadlineExceededError, startDeadline } from './deadline.ts';
import { MalformedRequestError, grpcStatusOf, tooManyRequestsError } from './errors.ts';
import { encodeGrpcStatusMessage, GrpcFrameReader, grpcFrame, parseGrpcTimeout, grpcLengthPrefix } from './framing.ts';
import type {
  ChunkedResponse,
  CallContext,
  CallObserver,
  UnaryMethodOf,
  GrpcCallOf,
  CallMemory,
  GrpcResponse,
} from './methods.ts';
import { type StreamingResponseCallbacks, StreamingCall } from './streaming-call.ts';

/** Approximate overhead of a stream besides large bodies, and of a chunk besides its bytes. */
const STREAM_BYTES = 16 * 1024;
const CHUNK_BYTES = 256;
/** Overhead of an idle bidirectional stream. Its messages are charged separately. */
const BIDI_CALL_BYTES = 4 * 1024;
/** Largest request of a server-streaming call. The stream's fixed charge to the budget covers a request of this size. */
const SMALL_REQUEST_BYTES = 4 * 1024;
/**
 * This much of an answer is reserved with the stream, so that an admitted change can always be answered, whatever other
 * calls hold.
 */
const SMALL_ANSWER_BYTES = 4 * 1024;
/** A larger answer is sent without copying. */
const COPIED_BYTES = 64 * 1024;

const answerHeaders = { ':status': '200', 'content-type': 'application/grpc' };
const answerBlock = encodeHpackHeaders(answerHeaders);
const okBlock = encodeHpackHeaders({ 'grpc-status': '0' });
const notGrpcBlock = encodeHpackHeaders({ ':status': '415' });

/**
 * Consoles request Synod's snapshot through etcd's method. They are recognized by
 * the missing user-agent header, which gRPC libraries send.
 */
function methodOf(headers: RequestHeaders): string {
  const path = headers.get(':path') ?? '';
  return path === ETCD_SNAPSHOT_METHOD && !headers.has('user-agent') ? SYNOD_SNAPSHOT_METHOD : path;
}

/** Serves one stream. The stream must be fresh: nothing read, nothing answered. */
export function serveGrpc<C extends CallContext>(
  stream: Http2Stream,
  headers: RequestHeaders,
  stages: CallStages<C>,
): void {
  stages.onHeaders?.(headers);
  if (!headers.get('content-type')?.startsWith('application/grpc')) return stream.end(notGrpcBlock);
  const path = methodOf(headers);
  const method = stages.methods.get(path);
  const streaming = stages.streams.get(path);
  const bidiMethod = stages.bidiMethods.get(path);
  const caller = stages.callerOf(headers);
  const counted = stages.beginCall(path, headers, caller);
  if (!method && !streaming && !bidiMethod)
    return endWithStatus(stream, counted, { code: grpcCode.unimplemented, message: `unknown method ${path}` });
  const askedMs = parseGrpcTimeout(headers.get('grpc-timeout'));
  if (askedMs === null || askedMs < 1) {
    const error = askedMs === null ? new MalformedRequestError('malformed grpc-timeout') : deadlineExceededError();
    return endWithStatus(stream, counted, grpcStatusOf(error));
  }
  const refusal = stages.refusalOf(headers, path, caller);
  if (refusal) return endWithStatus(stream, counted, refusal);
  const { connection, openBidiCalls, maxMessageBytes } = stages;
  const room = bidiMethod ? connection.openStreamRoom(path) : connection.openRoom();
  const hasRoom = bidiMethod
    ? openBidiCalls.admits(counted, room) && room.take(BIDI_CALL_BYTES)
    : room.take(STREAM_BYTES);
  if (!hasRoom) return endWithStatus(stream, counted, bidiMethod ? etcdErrors.noRoom : etcdErrors.tooManyRequests);
  const timeoutMs = method ? Math.min(askedMs, stages.maxTimeoutMs(path)) : askedMs;
  counted.deadlineMs = counted.startedAtMs + timeoutMs;
  if (bidiMethod) {
    const lastingRoom = connection.openLastingRoom();
    const deadline = startDeadline(counted, askedMs, (error) => call.fail(error));
    const onClose = () => {
      clearTimeout(deadline);
      openBidiCalls.delete(call);
    };
    const parts = {
      method: bidiMethod,
      ends: responseCallbacksOf(counted),
      room,
      lastingRoom,
      maxMessageBytes,
      onClose,
    };
    const call = new BidiCall<C>(stream, { ...parts, caller, counted, timeSlices: connection.timeSlices });
    openBidiCalls.add(call, headers);
    return stream.listen(call);
  }
  if (streaming) {
    const parts = { method: streaming, caller, counted, ends: responseCallbacksOf(counted), room, askedMs };
    return stream.listen(new StreamingCall<C>(stream, { ...parts, maxMessageBytes: SMALL_REQUEST_BYTES }));
  }
  // A console keeps its own time, and waits longer as long as a slow link or a busy node makes progress.
  const endsAfterMs = headers.has(FAIL_FAST_HEADER) ? Infinity : askedMs;
  const parts = { caller, counted, room, timeoutMs, askedMs, endsAfterMs, maxMessageBytes };
  if (method) stream.listen(new UnaryCall<C>(stream, method, parts));
}

function responseCallbacksOf(counted: CallObserver): StreamingResponseCallbacks {
  return {
    begin: (stream) => stream.respond(answerBlock),
    succeed: (stream) => {
      counted.succeeded();
      stream.end(okBlock);
    },
    fail: (stream, error) => endWithStatus(stream, counted, grpcStatusOf(error)),
  };
}

class UnaryCall<C extends CallContext> implements Http2StreamListener {
  readonly #stream: Http2Stream;
  readonly #method: UnaryMethodOf<C>;
  readonly #call: GrpcCallOf<C>;
  readonly #room: CallMemory;
  readonly #reader: GrpcFrameReader;
  readonly #deadline: NodeJS.Timeout | undefined;
  #request: Uint8Array | null = null;
  /** Bytes of the answer that are counted in the budget, including the part that the stream's own share covers. */
  #answerBytes = 0;
  /** The method has not answered yet. */
  #isWorking = false;
  #long: ChunkedResponse | null = null;

  constructor(
    stream: Http2Stream,
    method: UnaryMethodOf<C>,
    call: Pick<GrpcCallOf<C>, 'caller' | 'counted' | 'timeoutMs'> & {
      readonly askedMs: number;
      readonly endsAfterMs: number;
      readonly room: CallMemory;
      readonly maxMessageBytes: number;
    },
  ) {
    this.#stream = stream;
    this.#method = method;
    const { caller, counted, timeoutMs } = call;
    this.#call = {
      caller,
      counted,
      timeoutMs,
      clientTimeoutMs: call.askedMs,
      room: call.room,
      keepAnswer: (bytes) => this.#keepAnswer(bytes),
      discard: () => this.#discard(),
    };
    this.#room = call.room;
    this.#reader = new GrpcFrameReader(call.maxMessageBytes);
    this.#deadline = startDeadline(counted, call.endsAfterMs, (error) => this.#fail(error));
  }

  onData(chunk: Buffer): void {
    try {
      if (!this.#room.take(chunk.length + CHUNK_BYTES)) throw tooManyRequestsError();
      this.#reader.push(chunk);
      for (let message = this.#reader.next(); message; message = this.#reader.next()) {
        if (this.#request) throw new MalformedRequestError('a unary call carries one message');
        this.#request = message;
        this.#call.counted.received(message.length);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  onEnd(): void {
    if (this.#request === null || this.#reader.unreadBytes > 0)
      return this.#fail(new MalformedRequestError('the request ended before its message'));
    try {
      const response = this.#method(this.#request, this.#call);
      if (!(response instanceof Promise)) return this.#answer(response);
      this.#isWorking = true;
      response.then(
        (bytes) => {
          this.#endWork();
          this.#answer(bytes);
        },
        (error: unknown) => {
          this.#endWork();
          this.#fail(error);
        },
      );
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * A cancelled call keeps its budget while the node works on it, so a client cannot pile up work by cancelling
   * (CVE-2023-44487).
   */
  onClose(): void {
    clearTimeout(this.#deadline);
    this.#call.counted.closed(this.#call.timeoutMs);
    this.#long?.close();
    if (!this.#isWorking) this.#room.close();
  }

  onDrained(): void {
    this.#long?.onDrained();
  }

  #fail(error: unknown): void {
    endWithStatus(this.#stream, this.#call.counted, grpcStatusOf(error));
  }

  #discard(): void {
    this.#request = null;
    this.#room.close();
  }

  #endWork(): void {
    this.#isWorking = false;
    if (!this.#stream.isOpen) this.#room.close();
  }

  #answerInChunks(answer: ChunkedResponse): void {
    const stream = this.#stream;
    const { counted } = this.#call;
    if (!stream.isOpen) return answer.close();
    stream.respond(answerBlock);
    stream.write(grpcLengthPrefix(answer.bytes));
    this.#long = answer;
    answer.send('protobuf', {
      write: (chunk) => {
        counted.sent(chunk.length);
        stream.write(chunk);
      },
      end: () => responseCallbacksOf(counted).succeed(stream),
      fail: (error) => this.#fail(error),
    });
  }

  #answer(response: GrpcResponse): void {
    // A status cannot follow half a message.
    clearTimeout(this.#deadline);
    if (!(response instanceof Uint8Array)) return this.#answerInChunks(response);
    const stream = this.#stream;
    const { counted } = this.#call;
    if (!stream.isOpen) return;
    // The answer is larger than what was reserved. The change may have happened, so the error must not look like a
    // refusal.
    if (!this.#keepAnswer(Math.max(0, response.length - this.#answerBytes)))
      return endWithStatus(stream, counted, etcdErrors.timeout);
    counted.sent(response.length);
    counted.succeeded();
    stream.respond(answerBlock);
    if (response.length <= COPIED_BYTES) stream.write(grpcFrame(response));
    else stream.write(grpcLengthPrefix(response.length), response);
    stream.end(okBlock);
  }

  #keepAnswer(bytes: number): boolean {
    const total = this.#answerBytes + bytes;
    const isKept = this.#stream.isOpen && this.#room.take(beyondSmall(total) - beyondSmall(this.#answerBytes));
    if (isKept) this.#answerBytes = total;
    return isKept;
  }
}

function beyondSmall(answerBytes: number): number {
  return Math.max(0, answerBytes - SMALL_ANSWER_BYTES);
}

/** Sends the status in the trailers, or as a response of headers only ("Trailers-Only"). */
function endWithStatus(stream: Http2Stream, counted: CallObserver, error: EtcdError): void {
  counted.failed(error);
  if (!stream.isOpen) return;
  const status = { 'grpc-status': String(error.code), 'grpc-message': encodeGrpcStatusMessage(error.message) };
  stream.end(encodeHpackHeaders(stream.hasResponded ? status : { ...answerHeaders, ...status }));
}
