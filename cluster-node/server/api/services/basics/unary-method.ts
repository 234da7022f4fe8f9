/**
 * How a call of the etcd API is declared: a codec on each side and a function between them. Shared by the services.
 */
import type { BinaryWriter } from '@bufbuild/protobuf/wire';
import { encodeProtobufMessage } from '../../../../shared/basics/encode-message.ts';
import { NestingError } from '../../../../shared/basics/nesting-error.ts';
import type { ResponseHeader } from '../../../../shared/contract/etcd/rpc.ts';
import { type EtcdError, etcdErrors, grpcCode } from '../../../../kv/errors.ts';
import { GrpcError, MalformedRequestError } from '../../transport/grpc/framing.ts';
import type { GrpcCall, UnaryMethod } from '../../transport/grpc/serve-grpc.ts';
import { etcdClusterIdOf, etcdMemberIdOf, etcdRaftTermOf } from './etcd-ids.ts';
import { type ClientApiBackend, NodeUnavailableError } from '../../backend/backend.ts';

interface Encoder<T> {
  encode(message: T, writer: BinaryWriter): BinaryWriter;
}
export interface Decoder<T> {
  decode(bytes: Uint8Array): T;
}

export function unaryMethod<Request, Response>(
  codecs: { readonly request: Decoder<Request>; readonly response: Encoder<Response> },
  answer: (request: Request, call: GrpcCall & { readonly requestBytes: number }) => Response | Promise<Response>,
): UnaryMethod {
  const encode = (response: Response) => encodeProtobufMessage(codecs.response, response);
  return (bytes, call) => {
    const request = decodeRequest(codecs.request, bytes);
    const response = answer(request, withRequestBytes(call, bytes.length));
    return response instanceof Promise ? response.then(encode) : encode(response);
  };
}

/** Lists the fields instead of spreading them, because V8 is slow to add a field to a spread object. */
export function withRequestBytes({ timeoutMs, keepAnswer, caller, counted }: GrpcCall, requestBytes: number) {
  return { timeoutMs, keepAnswer, caller, counted, requestBytes };
}

export function decodeRequest<Request>(codec: Decoder<Request>, bytes: Uint8Array): Request {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    if (cause instanceof NestingError) throwEtcdError(etcdErrors.txnTooDeep);
    throw new MalformedRequestError('grpc: error unmarshalling request', { cause });
  }
}

export function throwEtcdError(error: EtcdError): never {
  throw new GrpcError(error.code, error.message);
}

/** Converts "node unavailable" into the error that etcd's clients expect. Other errors pass unchanged. */
export function rethrowAsGrpcError(cause: unknown): never {
  if (!(cause instanceof NodeUnavailableError)) throw cause;
  const { code, message } = cause.mayHaveHappened ? outcomeUnknown[cause.reason] : unavailable[cause.reason];
  throw new GrpcError(code, message, { cause });
}

/** Rethrows an error of a call that has already written something. "Node unavailable" becomes an unknown outcome. */
export function rethrowAfterWrite(error: unknown): never {
  const cause = error instanceof GrpcError ? error.cause : null;
  return rethrowAsGrpcError(
    cause instanceof NodeUnavailableError ? new NodeUnavailableError(cause.reason, true) : error,
  );
}

/**
 * etcd's Go client retries a read at its next endpoint after any `Unavailable` error. It retries a write only after
 * certain messages, including this one. So never send this error for a write that may have been proposed.
 */
const TRY_ANOTHER_NODE: EtcdError = { code: grpcCode.unavailable, message: 'there is no connection available' };

export function tryAnotherNodeError(): GrpcError {
  return new GrpcError(TRY_ANOTHER_NODE.code, TRY_ANOTHER_NODE.message);
}

const unavailable: Record<NodeUnavailableError['reason'], EtcdError> = {
  busy: etcdErrors.tooManyRequests,
  slowDisk: TRY_ANOTHER_NODE,
  noSpace: etcdErrors.noSpace,
  noLeader: etcdErrors.noLeader,
  timeout: etcdErrors.timeout,
  stopping: etcdErrors.stopped,
};

/** A client must not take these errors to mean that its write did not happen. */
const outcomeUnknown: Record<NodeUnavailableError['reason'], EtcdError> = {
  busy: etcdErrors.timeout,
  slowDisk: etcdErrors.timeout,
  noSpace: etcdErrors.timeout,
  noLeader: etcdErrors.timeoutLeaderLost,
  timeout: etcdErrors.timeout,
  stopping: etcdErrors.timeoutConnectionLost,
};

/** Fills in the fields of a response's header that the state machine does not know. */
export class EtcdResponseHeaders {
  readonly #port: ClientApiBackend;
  readonly #clusterId: bigint;
  readonly #memberId: bigint;
  /** Computing with bigints allocates, so the term is kept until the ballot changes. */
  #term = { leaderBallot: 0, raftTerm: 0n };

  constructor(port: ClientApiBackend) {
    this.#port = port;
    this.#clusterId = etcdClusterIdOf(port.clusterId);
    this.#memberId = etcdMemberIdOf(port.self.nodeId);
  }

  get memberId(): bigint {
    return this.#memberId;
  }

  at(revision: bigint): ResponseHeader {
    const { leaderBallot, generation } = this.#port;
    if (leaderBallot !== this.#term.leaderBallot)
      this.#term = { leaderBallot, raftTerm: etcdRaftTermOf({ leaderBallot, generation }) };
    const { raftTerm } = this.#term;
    return { clusterId: this.#clusterId, memberId: this.#memberId, revision, raftTerm };
  }

  now(): ResponseHeader {
    return this.at(BigInt(this.#port.machine.revision));
  }

  complete<T extends { header: ResponseHeader | undefined }>(response: T): T {
    return { ...response, header: this.at(response.header?.revision ?? 0n) };
  }
}
