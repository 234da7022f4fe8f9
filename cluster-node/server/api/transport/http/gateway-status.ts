/** The HTTP status of a gateway call that has failed. */
import { grpcCode } from '../../../../kv/errors.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { GatewayCall } from './gateway-calls.ts';

/** As grpc-gateway maps gRPC's codes. */
const STATUSES: Readonly<Record<number, number>> = {
  [grpcCode.cancelled]: 408,
  [grpcCode.invalidArgument]: 400,
  [grpcCode.deadlineExceeded]: 504,
  [grpcCode.unauthenticated]: 401,
  [grpcCode.permissionDenied]: 403,
  [grpcCode.notFound]: 404,
  [grpcCode.resourceExhausted]: 429,
  [grpcCode.failedPrecondition]: 400,
  [grpcCode.outOfRange]: 400,
  [grpcCode.unimplemented]: 501,
  [grpcCode.unavailable]: 503,
};

/** The codes of an invalid token and of a missing one. */
const NEEDS_LOGIN: ReadonlySet<number> = new Set([grpcCode.unauthenticated, grpcCode.invalidArgument]);

/**
 * Patroni before 4.1.1 never logs in again after a renewal with an error status: it demotes its primary, and stays
 * locked out. After a response without a TTL, every version logs in and moves its keys to a new lease. The body is
 * still the error, and the lease is not renewed. Other clients need the error status, or they would give up their lease.
 */
export function httpStatusOf(code: number, { call, headers }: { call: GatewayCall; headers: RequestHeaders }): number {
  const isPatronisRenewal = call.rpc.endsWith('/LeaseKeepAlive') && headers.get('user-agent')?.startsWith('Patroni/');
  return isPatronisRenewal && NEEDS_LOGIN.has(code) ? 200 : (STATUSES[code] ?? 500);
}
