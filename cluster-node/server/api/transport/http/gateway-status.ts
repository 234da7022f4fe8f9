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

/** The code of an invalid token, and that of a missing token or a malformed request. */
const MAY_NEED_LOGIN: ReadonlySet<number> = new Set([grpcCode.unauthenticated, grpcCode.invalidArgument]);
/** Patroni before 3.3.9, 4.0.8 and 4.1.1 never logs in after a renewal with an error status, and demotes its primary. */
const IGNORES_REFUSED_TOKEN = /^Patroni\/(2\.|3\.[0-2]\.|3\.3\.[0-8] |4\.0\.[0-7] |4\.1\.0 )/;

/**
 * After a renewal with status 200 and no TTL, such a Patroni logs in and moves its keys to a new lease. The body is still
 * the error, and nothing is renewed. Other clients get the error status, so that they log in and keep their lease.
 */
export function httpStatusOf(code: number, { call, headers }: { call: GatewayCall; headers: RequestHeaders }): number {
  const isRefusedRenewal = call.rpc.endsWith('/LeaseKeepAlive') && MAY_NEED_LOGIN.has(code);
  if (isRefusedRenewal && IGNORES_REFUSED_TOKEN.test(headers.get('user-agent') ?? '')) return 200;
  return STATUSES[code] ?? 500;
}
