/** The capacities and timeouts of the client port. */
import {
  DEFAULT_MAX_CONNECTIONS,
  DEFAULT_WATCH_PROGRESS_MS,
  DEFAULT_MAX_TXN_OPS,
  DEFAULT_MAX_REQUEST_BYTES,
  type ClusterSettings,
} from '../../../shared/contract/cluster/cluster-settings.ts';

export interface RequestLimits {
  readonly maxTxnOps: number;
  /** For a request that changes keys. */
  readonly maxRequestBytes: number;
}

export interface ClientServerLimits extends RequestLimits {
  /**
   * Byte limit on unanswered requests and unsent answers. Beyond it calls are refused with "too many requests" before
   * their answer is built. One answer is built at a time, and needs up to twice its size while it is being built.
   */
  readonly keptBytes: number;
  /** Budget of a single connection. */
  readonly keptBytesOfOne: number;
  /** A call whose client neither sends nor reads anything is reset after 1 to 1.5 times this long. */
  readonly stalledMs: number;
  readonly connections: number;
  /** Limit on connections that have not begun HTTP/2 yet. */
  readonly newcomers: number;
  readonly newcomerMs: number;
  /** Interval of progress notifications to idle watchers that request them. */
  readonly progressMs: number;
  /** Admits connections without a certificate while authentication is on. */
  readonly isCertificateOptional?: boolean;
}

export const defaultClientServerLimits: ClientServerLimits = {
  keptBytes: 256 << 20,
  keptBytesOfOne: 128 << 20,
  stalledMs: 10_000,
  connections: DEFAULT_MAX_CONNECTIONS,
  newcomers: 1024,
  // Matches the wait of gRPC's clients. Closing slow handshakes under load would only make clients repeat them.
  newcomerMs: 20_000,
  progressMs: DEFAULT_WATCH_PROGRESS_MS,
  maxTxnOps: DEFAULT_MAX_TXN_OPS,
  maxRequestBytes: DEFAULT_MAX_REQUEST_BYTES,
};

export function clientServerLimitsOf(settings: ClusterSettings): ClientServerLimits {
  const {
    watchProgressMs: progressMs = DEFAULT_WATCH_PROGRESS_MS,
    maxConnections: connections = DEFAULT_MAX_CONNECTIONS,
    maxTxnOps = DEFAULT_MAX_TXN_OPS,
    maxRequestBytes = DEFAULT_MAX_REQUEST_BYTES,
  } = settings;
  const isCertificateOptional = settings.clientCertificates === 'optional';
  return { ...defaultClientServerLimits, progressMs, connections, maxTxnOps, maxRequestBytes, isCertificateOptional };
}
