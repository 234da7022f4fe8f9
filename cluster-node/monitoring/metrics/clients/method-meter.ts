/** What one method of the API has done since the start, as Prometheus wants it. */
import { grpcCode } from '../../../kv/errors.ts';
import { Histogram } from '../histogram.ts';

/** gRPC's terms, as in the label `grpc_type`. */
export type GrpcMethodType = 'unary' | 'server_stream' | 'bidi_stream';

/**
 * Success of these methods does not show that a client is served: a node answers them in any state, or may refuse the
 * next call.
 */
const PROVING_NOTHING = new Set([
  'Maintenance/Status',
  'Cluster/MemberList',
  'Health/Check',
  'Maintenance/Alarm',
  'Auth/Authenticate',
  'Auth/AuthStatus',
  'Lease/LeaseGrant',
  'Lease/LeaseKeepAlive',
]);
export const UNKNOWN_GRPC_METHOD = '/unknown/unknown';

export class GrpcMethodMeter {
  /** Such as "etcdserverpb.KV", "Range" and "KV/Range". */
  readonly service: string;
  readonly method: string;
  readonly name: string;
  readonly type: GrpcMethodType;
  /** Whether the method's duration reflects the node's speed. False for streams and for waits for a lock. */
  readonly isTimed: boolean;
  /** Whether an answer means that the client is served. */
  readonly serves: boolean;
  started = 0;
  /** Ended calls, by gRPC's code. */
  readonly handled = new Float64Array(grpcCode.unauthenticated + 1);
  readonly durations = new Histogram();

  constructor(path: string, kind: { readonly type: GrpcMethodType; readonly isTimed: boolean }) {
    const [, service = '', method = ''] = path.split('/');
    this.service = service;
    this.method = method;
    this.name = `${service.split('.').at(-1)}/${method}`;
    this.type = kind.type;
    this.isTimed = kind.isTimed;
    this.serves = path !== UNKNOWN_GRPC_METHOD && !PROVING_NOTHING.has(this.name);
  }
}
