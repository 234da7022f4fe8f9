/**
 * The etcd API as JSON over plain HTTP, for clients that speak no gRPC: the calls of etcd's gateway below /v3/, with fields named as in the
 * protocol files, bytes in base64 and 64-bit numbers as strings. Each call is the gRPC call of the same name, with the same limits.
 */
import { grpcCode } from '../../machine/errors.ts';
import { ByteAccount, type ByteBudget } from '../byte-budget.ts';
import type { ConversationMethod, Speaker } from '../grpc-conversation.ts';
import { noRoom } from '../grpc-conversation.ts';
import { GrpcError, tooManyRequests } from '../grpc-frame.ts';
import { type GrpcService, longestMsOf, type UnaryMethod } from '../grpc-server.ts';
import type { PlainAnswer, PlainRequest } from './exchange.ts';
import { type GatewayCall, gatewayCalls } from './gateway-calls.ts';

const TYPE = 'application/json';
/** An answer is there as protobuf, as an object and as text. */
const COPIES = 4;
const UNSENT_BYTES = 256;
/** Plain HTTP has no way to say that it wants a leader. */
const NO_HEADERS: ReadonlyMap<string, string> = new Map();

export interface GatewayParts {
  readonly service: Pick<GrpcService, 'methods' | 'conversations' | 'openConversations' | 'limits'>;
  readonly budget: ByteBudget;
  readonly lasting: ByteBudget;
}

/** False: there is no such call. */
export function answerGateway(parts: GatewayParts, request: PlainRequest, answer: PlainAnswer): boolean {
  const call = gatewayCalls.get(request.path);
  if (call === undefined) return false;
  if (request.method !== 'POST') {
    answer.whole(405, 'text/plain; charset=utf-8', Buffer.from('Method Not Allowed\n'));
    return true;
  }
  const { room } = answer;
  try {
    if (!room.take(COPIES * request.body.length)) throw tooManyRequests();
    const message = messageIn(call, request.body);
    const method = parts.service.methods.get(call.rpc);
    const conversing = parts.service.conversations.get(call.rpc);
    if (method !== undefined) answerOnce({ call, method, message, answer, room, parts });
    else if (conversing !== undefined) converse({ call, method: conversing, message, answer, room, parts });
    else throw new GrpcError(grpcCode.unimplemented, `unknown method ${call.rpc}`);
  } catch (error) {
    fail(answer, error);
  }
  return true;
}

interface Answering<Method> {
  readonly call: GatewayCall;
  readonly method: Method;
  readonly message: Uint8Array;
  readonly answer: PlainAnswer;
  readonly room: ByteAccount;
  readonly parts: GatewayParts;
}

function answerOnce({ call, method, message, answer, room, parts }: Answering<UnaryMethod>): void {
  const timeoutMs = longestMsOf(call.rpc, parts.service.limits);
  const keepAnswer = (bytes: number) => room.take(COPIES * bytes);
  const send = (response: Uint8Array) => {
    if (answer.isOpen) answer.whole(200, TYPE, Buffer.from(JSON.stringify(call.read(response))));
  };
  const response = method(message, { timeoutMs, keepAnswer });
  if (response instanceof Promise) response.then(send).catch((error: unknown) => fail(answer, error));
  else send(response);
}

/** The client says one thing and is told `{"result": …}`, one a line, until either ends it. */
function converse({ call, method, message, answer, room, parts }: Answering<ConversationMethod>): void {
  const lastingRoom = new ByteAccount(parts.lasting);
  const { openConversations } = parts.service;
  let hasBegun = false;
  let isEnded = false;
  const begin = () => {
    if (!hasBegun) answer.begin(200, TYPE);
    hasBegun = true;
  };
  const speaker: Speaker & { unsentBytes: number } = {
    get isOpen() {
      return answer.isOpen && !isEnded;
    },
    unsentBytes: 0,
    room,
    lastingRoom,
    hasRoomFor: (messages, bytes) => room.has(COPIES * (bytes + messages * UNSENT_BYTES)),
    say: (response) => {
      if (!speaker.isOpen) return;
      if (call.hasOneAnswer) {
        isEnded = true;
        return answer.whole(200, TYPE, Buffer.from(JSON.stringify(call.read(response))));
      }
      begin();
      const text = Buffer.from(`${JSON.stringify({ result: call.read(response) })}\n`);
      if (!room.take(text.length + UNSENT_BYTES)) return speaker.fail(noRoom());
      speaker.unsentBytes += text.length + UNSENT_BYTES;
      answer.write(text);
    },
    end: () => {
      if (!speaker.isOpen) return;
      begin();
      isEnded = true;
      answer.end();
    },
    fail: (error) => {
      if (!speaker.isOpen) return;
      isEnded = true;
      if (!hasBegun) return fail(answer, error);
      answer.write(Buffer.from(`${JSON.stringify({ error: bodyOf(error) })}\n`));
      answer.end();
    },
  };
  const conversation = method(speaker);
  answer.onDrained = () => {
    room.give(speaker.unsentBytes);
    speaker.unsentBytes = 0;
    if (speaker.isOpen) conversation.onDrained?.();
  };
  answer.onClose = () => {
    openConversations.delete(speaker);
    conversation.onClose();
    lastingRoom.close();
  };
  openConversations.add(speaker, NO_HEADERS);
  if (!call.hasOneAnswer) begin();
  try {
    conversation.onMessage(message);
    conversation.onEnd();
  } catch (error) {
    speaker.fail(error);
  }
}

function messageIn(call: GatewayCall, body: Buffer): Uint8Array {
  try {
    const text = body.toString().trim();
    return call.write(text === '' ? {} : (JSON.parse(text) as unknown));
  } catch (cause) {
    throw new GrpcError(grpcCode.invalidArgument, (cause as Error).message, { cause });
  }
}

function fail(answer: PlainAnswer, error: unknown): void {
  if (!answer.isOpen) return;
  const body = bodyOf(error);
  answer.whole(httpStatusOf(body.code), TYPE, Buffer.from(JSON.stringify(body)));
}

/** `error` and `message` are the same: old clients read the one, new ones the other. */
function bodyOf(error: unknown): { readonly error: string; readonly message: string; readonly code: number } {
  const message = error instanceof Error ? error.message : String(error);
  return { error: message, message, code: error instanceof GrpcError ? error.code : grpcCode.internal };
}

/** As grpc-gateway maps gRPC's codes. */
function httpStatusOf(code: number): number {
  const statuses: Readonly<Record<number, number>> = {
    [grpcCode.cancelled]: 408,
    [grpcCode.invalidArgument]: 400,
    [grpcCode.deadlineExceeded]: 504,
    [grpcCode.notFound]: 404,
    [grpcCode.resourceExhausted]: 429,
    [grpcCode.failedPrecondition]: 400,
    [grpcCode.outOfRange]: 400,
    [grpcCode.unimplemented]: 501,
    [grpcCode.unavailable]: 503,
  };
  return statuses[code] ?? 500;
}
