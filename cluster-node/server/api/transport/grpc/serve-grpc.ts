/**
 * A thin gRPC server over HTTP/2: routes a stream to its method, reads the framed request, answers with one framed
 * message (grpc-stream.ts: with many) and the status in the trailers. Methods come from a table by path
 * ("/etcdserverpb.KV/Put"); any other path is Unimplemented. Compression is not offered. Tested against etcd's Go
 * client and grpc-js.
 */
import { ETCD_SNAPSHOT_METHOD, SYNOD_SNAPSHOT_METHOD } from '../../../../shared/contract/cluster/snapshot-preamble.ts';
import { type EtcdError, etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import type { MeteredCall } from '../../../../monitoring/metrics/clients/counted-call.ts';
import { ByteAccount } from '../../accounting/byte-budget.ts';
import { type BeginMeteredCall, isEssentialMethod } from '../../accounting/call-counting.ts';
import { startDeadline } from './deadline.ts';
import type { ApiCaller, CallerResolver } from '../../identity/caller.ts';
import { BidiCall, type BidiMethod } from './bidi-call.ts';
import {
  encodeGrpcStatusMessage,
  GrpcFrameReader,
  grpcFrame,
  MalformedRequestError,
  parseGrpcTimeout,
  grpcLengthPrefix,
  grpcStatusOf,
  tooManyRequestsError,
} from './framing.ts';
import { type StreamingResponseCallbacks, StreamingCall, type StreamingMethod } from './streaming-call.ts';
import { encodeHpackHeaders } from '../http2/header-block.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { Http2Stream, Http2StreamListener } from '../http2/stream.ts';
import { ChunkedResponse } from '../../services/kv/chunked-answer.ts';
import type { OpenBidiCalls } from '../../limits/open-bidi-calls.ts';
import type { ClientRequestBudgets } from '../../accounting/client-connection.ts';

export interface GrpcCall {
  readonly caller: ApiCaller;
  readonly counted: MeteredCall;
  /** Milliseconds left for this call at its start, the caller's deadline bounded by the server's. */
  readonly timeoutMs: number;
  /** The client's own timeout, not capped by the server's: how long a rate limit may delay the call. Default: `timeoutMs`. */
  readonly clientTimeoutMs?: number;
  /** False: a limit must refuse the call instead of delaying it. */
  readonly mayWait?: boolean;
  /** The memory that the call holds. */
  readonly room?: Pick<ByteAccount, 'takenBytes'>;
  /**
   * Call this with the estimated size before building an answer that may be large. Returns false if the client's budget
   * cannot hold it or the client is gone. The bytes are returned when the stream closes.
   */
  readonly keepAnswer: (bytes: number) => boolean;
  /** Frees the memory of a request that only waits for its refusal. */
  readonly discard?: () => void;
}

export type GrpcResponse = Uint8Array | ChunkedResponse;

/** One request, one response, both in protobuf. Throws or rejects with GrpcError. */
export type UnaryMethod = (request: Uint8Array, call: GrpcCall) => GrpcResponse | Promise<GrpcResponse>;

export interface GrpcLimits {
  /** Largest request message. */
  readonly maxMessageBytes: number;
  /** The deadline of a call that sets none, and the longest that is honoured. */
  readonly maxTimeoutMs: number;
}

export interface GrpcService {
  readonly methods: ReadonlyMap<string, UnaryMethod>;
  readonly streams: ReadonlyMap<string, StreamingMethod>;
  readonly conversations: ReadonlyMap<string, BidiMethod>;
  readonly openConversations: OpenBidiCalls;
  readonly limits: GrpcLimits;
  readonly callerOf: CallerResolver;
  readonly beginCall: BeginMeteredCall;
  /** Returns why a call with these headers is refused outright, or null. */
  readonly refuse: (headers: RequestHeaders) => EtcdError | null;
  /** `beginCall` sets `current` to the allowance of the call's client. */
  readonly connection: { readonly current: ClientRequestBudgets; readonly areConnectionsScarce?: boolean };
}

/** Approximate overhead of a stream besides large bodies, and of a chunk besides its bytes. */
const STREAM_BYTES = 16 * 1024;
const CHUNK_BYTES = 256;
/** Overhead of an idle bidirectional stream. Its messages are charged separately. */
const CONVERSATION_BYTES = 4 * 1024;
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

/** Calls that go through the whole store. Only the client's deadline limits them. */
const longCalls = new Set(['Defragment', 'Hash', 'HashKV'].map((name) => `/etcdserverpb.Maintenance/${name}`));

/** The longest time that the server allows for a call. */
export function maxCallTimeoutMs(path: string, limits: GrpcLimits): number {
  return longCalls.has(path) ? Infinity : limits.maxTimeoutMs;
}

/**
 * Consoles request Synod's snapshot through etcd's method, which nodes of every release know. They are recognized by
 * the missing user-agent header, which gRPC libraries send.
 */
function methodOf(headers: RequestHeaders): string {
  const path = headers.get(':path') ?? '';
  return path === ETCD_SNAPSHOT_METHOD && !headers.has('user-agent') ? SYNOD_SNAPSHOT_METHOD : path;
}

/** Serves one stream. The stream must be fresh: nothing read, nothing answered. */
export function serveGrpc(stream: Http2Stream, headers: RequestHeaders, service: GrpcService): void {
  if (!headers.get('content-type')?.startsWith('application/grpc')) return stream.end(notGrpcBlock);
  const path = methodOf(headers);
  const method = service.methods.get(path);
  const streaming = service.streams.get(path);
  const conversing = service.conversations.get(path);
  const caller = service.callerOf(headers);
  const counted = service.beginCall(path, headers, caller);
  if (!method && !streaming && !conversing)
    return endWithStatus(stream, counted, { code: grpcCode.unimplemented, message: `unknown method ${path}` });
  const refusal = service.refuse(headers);
  if (refusal) return endWithStatus(stream, counted, refusal);
  const { budget, lasting, timeSlices } = service.connection.current;
  const room = new ByteAccount(budget);
  const mayConverse = conversing && (!room.isScarce || isEssentialMethod(counted.method) || !counted.counts);
  const hasRoom = conversing ? mayConverse && room.take(CONVERSATION_BYTES) : room.take(STREAM_BYTES);
  if (!hasRoom) return endWithStatus(stream, counted, conversing ? etcdErrors.noRoom : etcdErrors.tooManyRequests);
  const { maxMessageBytes } = service.limits;
  const askedMs = parseGrpcTimeout(headers.get('grpc-timeout')) ?? Infinity;
  const timeoutMs = method ? Math.min(askedMs, maxCallTimeoutMs(path, service.limits)) : askedMs;
  counted.deadlineMs = counted.startedAtMs + timeoutMs;
  if (conversing) {
    const lastingRoom = new ByteAccount(lasting);
    const deadline = startDeadline(counted, askedMs, (error) => call.fail(error));
    const onClose = () => {
      clearTimeout(deadline);
      service.openConversations.delete(call);
    };
    const parts = { method: conversing, ends: endsOf(counted), room, lastingRoom, maxMessageBytes, onClose };
    const call = new BidiCall(stream, { ...parts, caller, counted, timeSlices });
    service.openConversations.add(call, headers);
    return stream.listen(call);
  }
  if (streaming) {
    const parts = { method: streaming, caller, counted, ends: endsOf(counted), room };
    return stream.listen(new StreamingCall(stream, { ...parts, maxMessageBytes: SMALL_REQUEST_BYTES }));
  }
  if (method)
    stream.listen(new UnaryCall(stream, { method, caller, counted, room, timeoutMs, askedMs, maxMessageBytes }));
}

function endsOf(counted: MeteredCall): StreamingResponseCallbacks {
  return {
    begin: (stream) => stream.respond(answerBlock),
    succeed: (stream) => {
      counted.succeeded();
      stream.end(okBlock);
    },
    fail: (stream, error) => endWithStatus(stream, counted, grpcStatusOf(error)),
  };
}

class UnaryCall implements Http2StreamListener {
  readonly #stream: Http2Stream;
  readonly #method: UnaryMethod;
  readonly #call: GrpcCall;
  readonly #room: ByteAccount;
  readonly #reader: GrpcFrameReader;
  #request: Uint8Array | null = null;
  /** Bytes of the answer that are counted in the budget, including the part that the stream's own share covers. */
  #answerBytes = 0;
  /** The method has not answered yet. */
  #isWorking = false;
  #long: ChunkedResponse | null = null;

  constructor(
    stream: Http2Stream,
    call: Pick<GrpcCall, 'caller' | 'counted' | 'timeoutMs'> & {
      readonly askedMs: number;
      readonly method: UnaryMethod;
      readonly room: ByteAccount;
      readonly maxMessageBytes: number;
    },
  ) {
    this.#stream = stream;
    this.#method = call.method;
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
      end: () => endsOf(counted).succeed(stream),
      fail: (error) => this.#fail(error),
    });
  }

  #answer(response: GrpcResponse): void {
    if (response instanceof ChunkedResponse) return this.#answerInChunks(response);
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
function endWithStatus(stream: Http2Stream, counted: MeteredCall, error: EtcdError): void {
  counted.failed(error);
  if (!stream.isOpen) return;
  const status = { 'grpc-status': String(error.code), 'grpc-message': encodeGrpcStatusMessage(error.message) };
  stream.end(encodeHpackHeaders(stream.hasResponded ? status : { ...answerHeaders, ...status }));
}
