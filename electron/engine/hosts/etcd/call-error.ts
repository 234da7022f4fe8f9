/** Why a call to the etcd API failed, and whether it may have been executed. */
import type { IncomingHttpHeaders } from 'node:http2';
import { tryOrNull } from '../../state/basics/attempt.ts';

type Refusal =
  | 'noSpace'
  | 'corrupt'
  | 'compacted'
  | 'futureRevision'
  | 'leaseNotFound'
  | 'notLeader'
  | 'tooLarge'
  | 'standby'
  | 'frozen';
type Details = {
  code?: number;
  refusal?: Refusal | undefined;
  cause?: unknown;
  isSilence?: boolean;
  issuer?: string | undefined;
};

export class EtcdCallError extends Error {
  override readonly name = 'EtcdCallError';
  /**
   * - `notSent`: there was no connection. The call was not executed.
   * - `refused`: the node refused the request itself. It was not executed, and repeating it does not help.
   * - `unavailable`: the node cannot answer now (no leader, too many requests, stopping). It was not executed; try again later.
   * - `timeout`: there was no answer, or an unclear one. A change may have been made, or may still be made.
   */
  readonly kind: 'notSent' | 'refused' | 'unavailable' | 'timeout';
  /** The gRPC status code. null: the node sent none. */
  readonly code: number | null;
  /** Set for the refusals that callers tell apart. */
  readonly refusal: Refusal | undefined;
  /** The connection was accepted, but no data arrived in time. This reveals nothing about the cluster's state. */
  readonly isSilence: boolean;
  /** The common name of the CA that the server's certificate claims, if a handshake got that far. It is not verified. */
  readonly issuer: string | undefined;

  constructor(kind: EtcdCallError['kind'], message: string, details: Details = {}) {
    super(message, details.cause === undefined ? {} : { cause: details.cause });
    this.kind = kind;
    this.code = details.code ?? null;
    this.refusal = details.refusal;
    this.isSilence = details.isSilence ?? false;
    this.issuer = details.issuer;
  }

  get outcomeIsUnknown(): boolean {
    return this.kind === 'timeout';
  }
}

/** The next step if every node was silent. */
export const NO_NODE_RESPONSE_ADVICE =
  'The network or the hosts may be overloaded, or the nodes may be stalled. Check the cluster status to find out which.';

/**
 * gRPC status codes after which the call may have been executed: cancelled, unknown, deadlineExceeded, aborted,
 * internal, unavailable, dataLoss.
 */
const openCodes = new Set([1, 2, 4, 10, 13, 14, 15]);
const certainlyNotNow = new Set([
  'etcdserver: no leader',
  'etcdserver: too many requests',
  'etcdserver: server stopped',
  'there is no connection available',
]);
/** etcd's API defines these exact messages, and offers no other way to tell its errors apart. */
const refusals = new Map<string, Refusal>([
  ['etcdserver: mvcc: database space exceeded', 'noSpace'],
  ['etcdserver: request is too large', 'tooLarge'],
  ['etcdserver: not leader', 'notLeader'],
  ['etcdserver: corrupt cluster', 'corrupt'],
  ['etcdserver: a standby accepts no changes until it is promoted', 'standby'],
  ['etcdserver: a standby has frozen this cluster, and serves its clients', 'frozen'],
  ['etcdserver: mvcc: required revision has been compacted', 'compacted'],
  ['etcdserver: mvcc: required revision is a future revision', 'futureRevision'],
  ['etcdserver: requested lease not found', 'leaseNotFound'],
]);

export function errorOfGrpcStatus(trailers: IncomingHttpHeaders, endpoint: string): EtcdCallError {
  const code = Number(trailers['grpc-status']);
  const encoded = String(trailers['grpc-message'] ?? '');
  const text = tryOrNull(() => decodeURIComponent(encoded)) ?? encoded;
  const kind = certainlyNotNow.has(text) ? 'unavailable' : openCodes.has(code) ? 'timeout' : 'refused';
  return new EtcdCallError(kind, `${endpoint}: ${text || `gRPC status ${code}`}`, {
    code,
    refusal: refusals.get(text),
  });
}
