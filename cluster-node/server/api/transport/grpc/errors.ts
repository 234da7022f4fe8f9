/** The errors that end a call, and etcd's status for each way in which a node can be unavailable. */
import { grpcCode, type EtcdError, etcdErrors } from '../../../../kv/errors.ts';
import { NodeUnavailableError } from '../../backend/backend.ts';

/** A call that ends with a status other than OK. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  /** gRPC status code. */
  readonly code: number;
  constructor(code: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** A request that cannot be read. gRPC gives it the code of an internal error, but the fault is the client's. */
export class MalformedRequestError extends GrpcError {
  constructor(message: string, options?: ErrorOptions) {
    super(grpcCode.internal, message, options);
  }
}

/** The status that a call ends with. Any error other than a GrpcError becomes an internal error. */
export function grpcStatusOf(error: unknown): EtcdError {
  const message = error instanceof Error ? error.message : String(error);
  if (error instanceof MalformedRequestError) return { code: error.code, message, isMalformed: true };
  return { code: error instanceof GrpcError ? error.code : grpcCode.internal, message };
}

export function grpcErrorOf({ code, message }: EtcdError): GrpcError {
  return new GrpcError(code, message);
}

export const tooManyRequestsError = () => grpcErrorOf(etcdErrors.tooManyRequests);
export const budgetExhaustedError = () => grpcErrorOf(etcdErrors.noRoom);

export function throwEtcdError(error: EtcdError): never {
  throw grpcErrorOf(error);
}

/** Converts "node unavailable" into the error that etcd's clients expect. Other errors pass unchanged. */
export function rethrowAsGrpcError(cause: unknown): never {
  if (!(cause instanceof NodeUnavailableError)) throw cause;
  const { code, message } = cause.mayHaveHappened ? outcomeUnknown[cause.reason] : unavailable[cause.reason];
  throw new GrpcError(code, message, { cause });
}

/** Rethrows an error of a call that has already written something. "Node unavailable" becomes an unknown outcome. */
export function rethrowAfterWrite(error: unknown): never {
  const cause = unavailabilityOf(error);
  return rethrowAsGrpcError(cause === null ? error : new NodeUnavailableError(cause.reason, true));
}

/**
 * etcd's Go client retries a read at its next endpoint after any `Unavailable` error. It retries a write only after
 * certain messages, including this one. So never send this error for a write that may have been proposed.
 */
const TRY_ANOTHER_NODE: EtcdError = { code: grpcCode.unavailable, message: 'there is no connection available' };

export const tryAnotherNodeError = () => grpcErrorOf(TRY_ANOTHER_NODE);

const unavailable: Record<NodeUnavailableError['reason'], EtcdError> = {
  busy: etcdErrors.tooManyRequests,
  slowDisk: TRY_ANOTHER_NODE,
  noSpace: etcdErrors.noSpace,
  noLeader: etcdErrors.noLeader,
  timeout: etcdErrors.timeout,
  stopping: etcdErrors.stopped,
  // etcd has no such state. Its clients know that a write with this error has not happened.
  awaitsConsole: etcdErrors.stopped,
};

/** A client must not take these errors to mean that its write did not happen. */
const outcomeUnknown: Record<NodeUnavailableError['reason'], EtcdError> = {
  busy: etcdErrors.timeout,
  slowDisk: etcdErrors.timeout,
  noSpace: etcdErrors.timeout,
  noLeader: etcdErrors.timeoutLeaderLost,
  timeout: etcdErrors.timeout,
  stopping: etcdErrors.timeoutConnectionLost,
  awaitsConsole: etcdErrors.timeout,
};

/** The reason behind an error from `rethrowAsGrpcError`. null: it is another error. */
export function unavailabilityOf(error: unknown): NodeUnavailableError | null {
  return error instanceof GrpcError && error.cause instanceof NodeUnavailableError ? error.cause : null;
}
