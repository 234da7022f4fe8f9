/** Sorts the statuses that calls end with into outcomes. */
import type { CallOutcome } from '../../../shared/contract/clients/client-calls.ts';
import { authErrors, type EtcdError, etcdErrors, grpcCode } from '../../../kv/errors.ts';

/** etcd gives these the code of another outcome. Its clients tell them apart as this table does. */
const byError = new Map<string, CallOutcome>([
  [etcdErrors.requestTooLarge.message, 'tooLarge'],
  [etcdErrors.noSpace.message, 'noSpace'],
  [etcdErrors.tooManyRequests.message, 'overloaded'],
  [etcdErrors.noRoom.message, 'overloaded'],
  [etcdErrors.timeout.message, 'timedOut'],
  [etcdErrors.timeoutLeaderLost.message, 'timedOut'],
  [etcdErrors.timeoutConnectionLost.message, 'timedOut'],
  [authErrors.userEmpty.message, 'unauthenticated'],
  [authErrors.failed.message, 'unauthenticated'],
  [authErrors.noPasswordUser.message, 'unauthenticated'],
  [authErrors.permissionDenied.message, 'denied'],
  [authErrors.full.message, 'rejected'],
]);

const byCode = new Map<number, CallOutcome>([
  [grpcCode.cancelled, 'cancelled'],
  [grpcCode.deadlineExceeded, 'timedOut'],
  [grpcCode.permissionDenied, 'denied'],
  [grpcCode.resourceExhausted, 'tooLarge'],
  [grpcCode.internal, 'internal'],
  [grpcCode.unavailable, 'unavailable'],
  [grpcCode.dataLoss, 'internal'],
  [grpcCode.unauthenticated, 'unauthenticated'],
]);

export function outcomeOf(error: EtcdError): CallOutcome {
  if (error.isMalformed) return 'rejected';
  return byError.get(error.message) ?? byCode.get(error.code) ?? 'rejected';
}
