/**
 * The etcd API as JSON over plain HTTP, for clients that speak no gRPC: the calls of etcd's gateway below /v3/, with fields named as in the
 * protocol files, bytes in base64 and 64-bit numbers as strings. Each call is the gRPC call of the same name, with the same limits.
 */
import { etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import { TIME_TO_ANSWER_MS } from '../../backend/backend.ts';
import type { CallStages } from '../grpc/call-stages.ts';
import { deadlineExceededError, startDeadline } from '../grpc/deadline.ts';
import {
  budgetExhaustedError,
  GrpcError,
  grpcStatusOf,
  tooManyRequestsError,
  throwEtcdError,
  grpcErrorOf,
  unavailabilityOf,
} from '../grpc/errors.ts';
import { parseGatewayTimeout } from '../grpc/framing.ts';
import type {
  GrpcResponse,
  StreamingResponseSource,
  ChunkedResponse,
  CallContext,
  CallMemory,
  UnaryMethodOf,
  BidiMethodOf,
  BidiStreamOf,
  StreamingMethodOf,
} from '../grpc/methods.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import {
  JSON_CONTENT_TYPE,
  type HttpResponse,
  type HttpRequest,
  HTTP_TOO_LARGE,
  TEXT_CONTENT_TYPE,
} from './exchange.ts';
import { type GatewayCall, gatewayCalls } from './gateway-calls.ts';
import { parseGatewayJson, splitJsonObjects } from './gateway-json.ts';
import { httpStatusOf } from './gateway-status.ts';

/** A response is charged this many times its size, because it is held as protobuf, as an object and as text. */
const COPIES = 4;
const UNSENT_BYTES = 256;
/** A header with this prefix is passed on as gRPC metadata, without the prefix. */
const METADATA = /^grpc-metadata-/;

/** False: there is no such call. */
export function answerGatewayRequest<C extends CallContext>(
  stages: CallStages<C>,
  request: HttpRequest,
  answer: HttpResponse,
): boolean {
  const call = gatewayCalls.get(request.path);
  if (call === undefined) return false;
  if (request.method !== 'POST') {
    answer.sendWhole(405, TEXT_CONTENT_TYPE, Buffer.from('Method Not Allowed\n'));
    return true;
  }
  const { room } = answer;
  const { headers, caller, counted } = beginCall(stages, call, request.headers);
  answer.onClose = () => counted.closed();
  try {
    if (!room.take(COPIES * request.body.length)) throw tooManyRequestsError();
    const askedMs = parseGatewayTimeout(headers.get('grpc-timeout'));
    if (askedMs < 1) throw deadlineExceededError();
    counted.deadlineMs = counted.startedAtMs + askedMs;
    const refusal = stages.refusalOf(headers, call.rpc, caller);
    if (refusal) throwEtcdError(refusal);
    const messages = messagesIn(call, request.body);
    for (const { length } of messages) counted.received(length);
    const asked = { call, messages, headers, askedMs, caller, counted, answer, room, stages };
    const method = stages.methods.get(call.rpc);
    const streaming = stages.streams.get(call.rpc);
    const bidiMethod = streaming ? asBidiMethod(streaming) : stages.bidiMethods.get(call.rpc);
    if (method !== undefined) serveUnary({ ...asked, method });
    else if (bidiMethod !== undefined) serveBidiCall({ ...asked, method: bidiMethod });
    else throw new GrpcError(grpcCode.unimplemented, `unknown method ${call.rpc}`);
  } catch (error) {
    fail({ call, headers, answer, counted }, error);
  }
  return true;
}

/** Counts a request whose body was refused with this HTTP status before the gateway saw it. Returns its answer. */
export function refuseGatewayBody<C extends CallContext>(
  stages: CallStages<C>,
  request: Pick<HttpRequest, 'path' | 'headers'>,
  status: number,
): Buffer {
  const call = gatewayCalls.get(request.path);
  let error = status === HTTP_TOO_LARGE ? etcdErrors.requestTooLarge : etcdErrors.tooManyRequests;
  if (call !== undefined) {
    const { headers, caller, counted } = beginCall(stages, call, request.headers);
    // A client whose token has expired must learn that, because it has little memory until it logs in again.
    error = stages.refusalOf(headers, call.rpc, caller) ?? error;
    counted.failed(error);
  }
  return Buffer.from(JSON.stringify(bodyOf(grpcErrorOf(error))));
}

function beginCall<C extends CallContext>(stages: CallStages<C>, call: GatewayCall, given: RequestHeaders) {
  const headers = new Map([...given].map(([name, value]) => [name.replace(METADATA, ''), value]));
  const caller = stages.callerOf(headers);
  return { headers, caller, counted: stages.beginCall(call.rpc, headers, caller) };
}

type Messages = readonly [Uint8Array, ...Uint8Array[]];

interface Answering<C extends CallContext, Method> {
  readonly call: GatewayCall;
  readonly method: Method;
  readonly messages: Messages;
  readonly headers: RequestHeaders;
  /** The client's timeout. Infinity: none. */
  readonly askedMs: number;
  readonly caller: C['caller'];
  readonly counted: C['counted'];
  readonly answer: HttpResponse;
  readonly room: CallMemory;
  readonly stages: CallStages<C>;
}

function serveUnary<C extends CallContext>(asked: Answering<C, UnaryMethodOf<C>>): void {
  const { call, method, messages, askedMs, caller, counted, answer, room, stages } = asked;
  const timeoutMs = Math.min(askedMs, stages.maxTimeoutMs(call.rpc));
  counted.deadlineMs = counted.startedAtMs + timeoutMs;
  const keepAnswer = (bytes: number) => room.take(COPIES * bytes);
  const send = (response: GrpcResponse) => {
    if (!(response instanceof Uint8Array)) sendInChunks(asked, response);
    else if (answer.isOpen) succeed(asked, response);
  };
  // Over HTTP/1.1, each delayed request occupies a connection, so delays must not use up the node's connections.
  const mayWait = !stages.connection.areConnectionsScarce;
  const response = method(messages[0], {
    caller,
    counted,
    timeoutMs,
    clientTimeoutMs: askedMs,
    mayWait,
    room,
    keepAnswer,
  });
  if (!(response instanceof Promise)) return send(response);
  const deadline = startDeadline(counted, askedMs, (error) => fail(asked, error));
  response
    .finally(() => clearTimeout(deadline))
    .then(send)
    .catch((error: unknown) => failAfterWait(asked, error));
}

/** The node stops waiting for a leader shortly before the client's deadline. To the client, the call has then expired. */
function failAfterWait(asked: Answerable & { readonly askedMs: number }, error: unknown): void {
  const { counted, askedMs } = asked;
  const reason = unavailabilityOf(error)?.reason;
  const hasWaited = reason === 'noLeader' || reason === 'timeout';
  if (!hasWaited || performance.now() - counted.startedAtMs < askedMs - 2 * TIME_TO_ANSWER_MS)
    return fail(asked, error);
  counted.failed(grpcStatusOf(error));
  fail(asked, deadlineExceededError());
}

function sendInChunks({ answer, counted }: Answerable, long: ChunkedResponse): void {
  if (!answer.isOpen) return long.close();
  answer.onDrained = () => long.onDrained();
  answer.onClose = () => {
    counted.closed();
    long.close();
  };
  answer.begin(200, JSON_CONTENT_TYPE);
  counted.sent(long.bytes);
  const end = (count: () => void) => {
    count();
    answer.end();
  };
  long.send('json', {
    write: (chunk) => answer.write(chunk),
    end: () => end(() => counted.succeeded()),
    // The HTTP status has already been sent, so the client can detect the failure only from the truncated body.
    fail: (error) => end(() => counted.failed(grpcStatusOf(error))),
  });
}

/**
 * The client sends all its messages at once and receives `{"result": …}`, one per line, until either side ends the
 * call.
 */
function serveBidiCall<C extends CallContext>(asked: Answering<C, BidiMethodOf<C>>): void {
  const { call, method, messages, headers, askedMs, caller, counted, answer, room, stages } = asked;
  const lastingRoom = stages.connection.openLastingRoom();
  const { openBidiCalls } = stages;
  let hasBegun = false;
  let isEnded = false;
  const begin = () => {
    if (!hasBegun) answer.begin(200, JSON_CONTENT_TYPE);
    hasBegun = true;
  };
  const bidiCall: BidiStreamOf<C> & { unsentBytes: number } = {
    get isOpen() {
      return answer.isOpen && !isEnded;
    },
    caller,
    counted,
    unsentBytes: 0,
    room,
    lastingRoom,
    hasRoomFor: (messages, bytes) => room.has(COPIES * (bytes + messages * UNSENT_BYTES)),
    send: (message, tail) => {
      if (!bidiCall.isOpen) return;
      const response = tail === undefined ? message : Buffer.concat([message, tail]);
      if (call.hasOneAnswer) {
        isEnded = true;
        return succeed(asked, response);
      }
      begin();
      const text = Buffer.from(`${JSON.stringify({ result: call.read(response) })}\n`);
      if (!room.take(text.length + UNSENT_BYTES)) return bidiCall.fail(budgetExhaustedError());
      bidiCall.unsentBytes += text.length + UNSENT_BYTES;
      counted.sent(response.length);
      answer.write(text);
    },
    end: () => {
      if (!bidiCall.isOpen) return;
      begin();
      isEnded = true;
      counted.succeeded();
      answer.end();
    },
    abort: (error) => {
      const isUnread = bidiCall.unsentBytes > 0;
      bidiCall.fail(error);
      if (isUnread) answer.destroy();
    },
    fail: (error) => {
      if (!bidiCall.isOpen) return;
      isEnded = true;
      if (!hasBegun) return failAfterWait(asked, error);
      counted.failed(grpcStatusOf(error));
      answer.write(Buffer.from(`${JSON.stringify({ error: bodyOf(error) })}\n`));
      answer.end();
    },
  };
  const handler = method(bidiCall);
  const deadline = startDeadline(counted, askedMs, (error) => bidiCall.fail(error));
  answer.onDrained = () => {
    room.give(bidiCall.unsentBytes);
    bidiCall.unsentBytes = 0;
    if (bidiCall.isOpen) handler.onDrained?.();
  };
  answer.onClose = () => {
    clearTimeout(deadline);
    counted.closed();
    openBidiCalls.delete(bidiCall);
    handler.onClose();
    lastingRoom.close();
  };
  openBidiCalls.add(bidiCall, headers);
  // An unread snapshot must time out: it keeps old versions in memory and blocks other backups.
  answer.isLasting = !call.hasOneAnswer && !stages.streams.has(call.rpc);
  // A failed renewal needs an error status: clients take a response without a TTL to mean that the lease is lost.
  // So does a call that expires before its first answer. `httpStatusOf` has one exception.
  const mayFail = openBidiCalls.isHeldBack(counted) || call.rpc.endsWith('/LeaseKeepAlive') || askedMs < Infinity;
  if (answer.isLasting && !mayFail) begin();
  try {
    for (const message of messages) if (bidiCall.isOpen) handler.onMessage(message);
    handler.onEnd();
  } catch (error) {
    bidiCall.fail(error);
  }
}

function messagesIn(call: GatewayCall, body: Buffer): Messages {
  try {
    const text = body.toString().trim() || '{}';
    const [first = text, ...more] = call.takesMany ? splitJsonObjects(text) : [];
    const write = (json: string) => call.write(parseGatewayJson(json));
    return [write(first), ...more.map(write)];
  } catch (cause) {
    throw new GrpcError(grpcCode.invalidArgument, (cause as Error).message, { cause });
  }
}

type Answerable = Pick<Answering<CallContext, never>, 'call' | 'headers' | 'answer' | 'counted'>;

function succeed({ call, answer, counted }: Answerable, response: Uint8Array): void {
  const text = Buffer.from(JSON.stringify(call.read(response)));
  counted.sent(response.length);
  counted.succeeded();
  answer.sendWhole(200, JSON_CONTENT_TYPE, text);
}

function fail(asked: Answerable, error: unknown): void {
  const { answer, counted } = asked;
  if (!answer.isOpen) return;
  counted.failed(grpcStatusOf(error));
  const body = bodyOf(error);
  answer.sendWhole(httpStatusOf(body.code, asked), JSON_CONTENT_TYPE, Buffer.from(JSON.stringify(body)));
}

/** `error` and `message` are the same: old clients read `error`, and new clients read `message`. */
function bodyOf(error: unknown): { readonly error: string; readonly message: string; readonly code: number } {
  const { code, message } = grpcStatusOf(error);
  return { error: message, message, code };
}

/** Lets the gateway serve a call with a stream of answers, such as a snapshot, as fast as the client reads. */
function asBidiMethod<C extends CallContext>(method: StreamingMethodOf<C>): BidiMethodOf<C> {
  return (bidiCall) => {
    let source: StreamingResponseSource | null = null;
    const sendNext = (): void => {
      if (source === null || !bidiCall.isOpen || bidiCall.unsentBytes > 0) return;
      try {
        const answer = source.next();
        if (answer === null) bidiCall.end();
        else if (answer.length === 0) setImmediate(sendNext);
        else bidiCall.send(answer);
      } catch (error) {
        bidiCall.fail(error);
      }
    };
    const begin = (opened: StreamingResponseSource): void => {
      if (!bidiCall.isOpen) return opened.close();
      source = opened;
      sendNext();
    };
    return {
      onMessage: (request) =>
        void method(request, bidiCall.caller, bidiCall.counted).then(begin, (error: unknown) => bidiCall.fail(error)),
      onDrained: () => void setImmediate(sendNext),
      onEnd: () => undefined,
      onClose: () => source?.close(),
    };
  };
}
