/**
 * Serves etcd's v3 API on the client port. With TLS only clients with a certificate of a trusted CA are admitted;
 * without TLS, the port speaks HTTP/2 in the clear (h2c). Services fill one table of methods; a new call is one entry.
 * Plain HTTP requests, including HTTP/1.1, go to plain/endpoint.ts.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { etcdErrors } from '../../kv/errors.ts';
import type { Client } from '../../shared/contract/clients/client-calls.ts';
import { sumResourceUse } from '../../shared/contract/clients/resource-use.ts';
import { VITALS_ALPN_PROTOCOL } from '../../shared/contract/clients/probes.ts';
import {
  type ClusterSettings,
  DEFAULT_MAX_CONNECTIONS,
  DEFAULT_MAX_REQUEST_BYTES,
  DEFAULT_MAX_TXN_OPS,
  DEFAULT_WATCH_PROGRESS_MS,
} from '../../shared/contract/cluster/cluster-settings.ts';
import { remoteAddressOf } from '../net/address.ts';
import { ClientFaultFilter } from '../net/client-filter.ts';
import { createTlsServer, type TlsPems } from '../net/current-tls.ts';
import { HandshakeQueue } from '../net/handshake-queue.ts';
import { listenOn } from '../net/listen.ts';
import { PendingConnectionLimiter } from '../net/pending-connections.ts';
import { createTlsAdmission } from './identity/tls-admission.ts';
import { alarmMethods } from './services/administration/alarm-service.ts';
import { authMethods } from './services/administration/auth-service.ts';
import { createCallMetering } from './accounting/call-counting.ts';
import { createCallerResolver, hasRequireLeaderHeader } from './identity/caller.ts';
import { trackCertificateExpiry } from './accounting/certificate-expiry.ts';
import { ClientResourceAccounts } from './accounting/client-accounts.ts';
import { ClientConnection, STREAM_BUDGET_SHARE } from './accounting/client-connection.ts';
import { clusterMethods } from './services/administration/status-service.ts';
import { downgradeMethods } from './services/administration/downgrade-service.ts';
import { FairSharing } from './limits/fair-sharing.ts';
import { BidiCall } from './transport/grpc/bidi-call.ts';
import { serveGrpc } from './transport/grpc/serve-grpc.ts';
import { withPermissionChecks } from './identity/permission-checks.ts';
import { healthCheckMethod, healthWatchMethod, isInService } from './services/health/health-service.ts';
import { Http2Connection } from './transport/http2/connection.ts';
import type { RequestHeaders } from './transport/http2/header-decoder.ts';
import { readHttp2Preface } from './transport/http2/preface.ts';
import { inspectionMethods } from './services/inspection/inspection-service.ts';
import { kvMethods, type RequestLimits } from './services/kv/kv-service.ts';
import { keepAliveMethods, leaseMethods } from './services/lease/lease-service.ts';
import { listenOnUnixSocket } from './transport/local-socket.ts';
import { lockMethods } from './services/lock/lock-service.ts';
import { maintenanceMethods } from './services/administration/maintenance-service.ts';
import { memberMethods } from './services/administration/member-service.ts';
import { OpenBidiCalls } from './limits/open-bidi-calls.ts';
import { HttpEndpoint } from './transport/http/endpoint.ts';
import type { ClientApiBackend } from './backend/backend.ts';
import { type OnRefusedHandshake, watchHandshakes } from './identity/refused-handshakes.ts';
import { revokeClientLeasesMethod } from './services/lease/revoke-client-leases.ts';
import { revokeIfUnchangedMethod } from './services/lease/revoke-if-unchanged.ts';
import { snapshotMethods } from './services/administration/snapshot-service.ts';
import { AuthTokens } from './identity/tokens.ts';
import { watchMethods } from './services/watch/watch-service.ts';
import { writeIfUnchangedMethod } from './services/kv/write-if-unchanged.ts';

/** A blocked client keeps this many connections, or it would reconnect endlessly and never see the refusal. */
const BLOCKED_CONNECTIONS = 8;

export type ClientTls = TlsPems;

export interface ClientServer {
  /** For counting and limiting its connections. */
  readonly listener: Server;
  /** Applies injected faults. The unix socket bypasses this filter. */
  readonly filter: ClientFaultFilter;
  readonly sharing: FairSharing;
  /** Resolves with the port once it accepts connections; 0 asks for any. Rejects if the address is unavailable. */
  listen(address: { readonly host: string; readonly port: number }): Promise<number>;
  /** Also serves on this unix socket (local-socket.ts). Rejects with the system's error. */
  listenLocally(path: string): Promise<void>;
  /** Takes over the connections that negotiate `VITALS_ALPN_PROTOCOL`. Until then they are closed. */
  onReportAsked(answer: (socket: TLSSocket) => void): void;
  /** Stops accepting and ends open connections; calls in progress get `graceMs` to finish. */
  close(graceMs?: number): Promise<void>;
}

/** As in etcd: a message may be this much longer than a request, and a call takes at most seven seconds. */
const MESSAGE_OVERHEAD_BYTES = 512 * 1024;
const MAX_TIMEOUT_MS = 7000;
/** A client whose host has died sends nothing, so the kernel probes it after a minute of silence. */
const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const;
/** A client that finds the kernel's queue full retries only after seconds. The kernel lowers this to net.core.somaxconn. */
const LISTEN_BACKLOG = 65_535;
/**
 * As in etcd: a post-quantum key exchange if the client supports one, and otherwise the group for which it has sent a key.
 * A host's OpenSSL configuration may prefer P-384, which adds a round trip and doubles the cost of a handshake.
 */
const KEY_EXCHANGE_GROUPS = '?X25519MLKEM768:?SecP384r1MLKEM1024/?X25519:P-256:P-384:P-521';
/** A socket has more listeners than the default maximum, above which Node.js prints a warning. */
const MAX_SOCKET_LISTENERS = 20;
/** Number of checks for stalled streams within `stalledMs`. */
const STALL_ROUNDS = 4;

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
}

/**
 * The share of `keptBytes` for requests that a rate limit delays. It is too small to make their client count as a heavy
 * user of memory.
 */
const DELAYED_SHARE = 3 / 16;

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
  return { ...defaultClientServerLimits, progressMs, connections, maxTxnOps, maxRequestBytes };
}

export function createClientServer(
  port: ClientApiBackend,
  tlsTexts: ClientTls | null,
  bounds: ClientServerLimits = defaultClientServerLimits,
): ClientServer {
  const openConversations = new OpenBidiCalls();
  const hasLeader = () => port.status().believedLeader !== 0;
  const tokens = new AuthTokens(port, Date.now);
  const accounts = new ClientResourceAccounts({
    connections: bounds.connections,
    bytes: bounds.keptBytes,
    lastingBytes: bounds.keptBytes * STREAM_BUDGET_SHARE,
  });
  const openConnections = new OpenConnections(accounts, bounds.keptBytesOfOne);
  const isBlocked = (client: Client) => sharing.limits.blocks(client);
  const onLimitsChanged = () => {
    openConversations.endBlocked(isBlocked);
    openConnections.closeSurplus(isBlocked);
  };
  const sharing: FairSharing = new FairSharing(port, onLimitsChanged, bounds.keptBytes * DELAYED_SHARE);
  const methods = withPermissionChecks(port, {
    methods: new Map([
      ...kvMethods(port, bounds),
      ...leaseMethods(port),
      ...maintenanceMethods(port),
      ...downgradeMethods(),
      ...clusterMethods(port),
      healthCheckMethod(port),
      ...memberMethods(port, tlsTexts ? 'https' : 'http'),
      ...alarmMethods(port),
      ...authMethods(port, tokens),
      ...inspectionMethods(port),
      writeIfUnchangedMethod(port, bounds),
      revokeClientLeasesMethod(port),
      revokeIfUnchangedMethod(port),
    ]),
    streams: new Map(snapshotMethods(port)),
    conversations: new Map([
      ...watchMethods(port, bounds.progressMs, (counted, create) => sharing.gate.delaysWatch(counted, create)),
      ...keepAliveMethods(port, {
        isOverLimit: (client) => !sharing.limits.admits(client),
        paceOf: sharing.paceRenewal.bind(sharing),
      }),
      ...lockMethods(port, bounds.maxRequestBytes, sharing),
      healthWatchMethod(port),
    ]),
  });
  const service = {
    ...sharing.wrap(methods),
    openConversations,
    limits: { maxMessageBytes: bounds.maxRequestBytes + MESSAGE_OVERHEAD_BYTES, maxTimeoutMs: MAX_TIMEOUT_MS },
    refuse: (headers: RequestHeaders) => (hasRequireLeaderHeader(headers) && !hasLeader() ? etcdErrors.noLeader : null),
  };
  const connections = new Set<Http2Connection>();
  const { meter } = port;
  const countOn = createCallMetering(meter, methods);
  meter.queuedRequests = () => sharing.queuedRequests;
  meter.holdings = () => sumResourceUse([...accounts.holdings(), ...sharing.leases.holdings()]);
  meter.everySecond.add(() => {
    for (const stream of port.watches.blockedStreams)
      if (stream instanceof BidiCall) stream.counted.note('watchLagSeconds');
  });
  /** null: the connection is closed. */
  const partsOf = (socket: Socket) => {
    if (socket.destroyed) return null;
    const connection = openConnections.add(socket);
    if (connection.isWithinShare)
      return {
        connection,
        callerOf: createCallerResolver(socket, { port, tokens }),
        beginCall: countOn(connection, socket),
      };
    onOverLimit(remoteAddressOf(socket));
    socket.destroy();
    return null;
  };
  const plain = new HttpEndpoint({
    node: port,
    onRequest: (socket) => newcomers.admit(socket),
    stalledMs: bounds.stalledMs,
  });
  const onHttp2 = (socket: Socket): void => {
    const own = partsOf(socket);
    if (own === null) return;
    const ownService = { ...service, ...own };
    const connection = new Http2Connection(socket, {
      onReady: () => newcomers.admit(socket),
      onStream: (stream, headers) => {
        if (HttpEndpoint.wants(headers)) plain.serveStream(stream, headers, { service, ...own });
        else serveGrpc(stream, headers, ownService);
      },
    });
    connections.add(connection);
    socket.on('close', () => connections.delete(connection));
  };
  const onRefused: OnRefusedHandshake = (...refusal) => meter.onHandshakeRefused(...refusal);
  const onOverLimit = (address: string) => onRefused(address, 'overLimit');
  let answerReport = (socket: TLSSocket): void => void socket.destroy();
  const onReport = (socket: TLSSocket) => answerReport(socket);
  const onHttp1 = (socket: Socket) => {
    const own = partsOf(socket);
    if (own !== null) plain.serveSocket(socket, { service, ...own });
  };
  const filter = new ClientFaultFilter();
  const server = createSocketServer(tlsTexts, { onHttp1, onHttp2, onReport, onRefused }, filter);
  if (tlsTexts) server.on('secureConnection', trackCertificateExpiry(tlsTexts, meter.certificates));
  const newcomers = new PendingConnectionLimiter(server, {
    atMost: bounds.newcomers,
    deadlineMs: bounds.newcomerMs,
    onTurnedAway: (address, _, { kind, bytesRead }) => {
      if (bytesRead > 0) onRefused(address, kind);
    },
  });
  watchHandshakes(server, {
    onRefused,
    onAlert: () => (meter.handshakeAlerts += 1),
    wasTurnedAway: (raw) => newcomers.hasClosed(raw),
  });
  const handshakes = new HandshakeQueue({
    start: (socket) => server.emit('connection', socket),
    connectedClients: () => openConnections.size,
    onOverload: () => port.onOverload(),
    nowMs: () => performance.now(),
  });
  const listener = createServer({ ...socketOptions, pauseOnConnect: true }, (socket) => {
    meter.connections += 1;
    socket.on('close', () => (meter.connections -= 1));
    handshakes.add(socket);
  });
  listener.on('drop', (remote) => onOverLimit(remoteAddressOf(remote ?? {})));
  listener.maxConnections = bounds.connections;
  let local: Server | null = null;
  const rounds = setInterval(() => {
    if (isInService(port)) openConversations.poll(hasLeader());
    else openConversations.endAll();
    openConnections.closeSurplus(isBlocked);
    for (const connection of connections) connection.resetStalled(STALL_ROUNDS);
  }, bounds.stalledMs / STALL_ROUNDS).unref();
  return {
    listener,
    filter,
    sharing,
    onReportAsked: (answer) => (answerReport = answer),
    listen: async (address) => {
      await listenOn(listener, address, LISTEN_BACKLOG);
      return (listener.address() as AddressInfo).port;
    },
    listenLocally: async (path) => {
      local = await listenOnUnixSocket(path, (socket) =>
        readHttp2Preface(socket, { isHttp2: () => onHttp2(socket), isOther: () => socket.destroy() }),
      );
    },
    close: (graceMs = 1000) =>
      new Promise((resolve) => {
        clearInterval(rounds);
        listener.close(() => resolve());
        local?.close();
        handshakes.clear();
        newcomers.clear();
        sharing.gate.close();
        plain.close();
        openConversations.endAll();
        for (const connection of connections) connection.close();
        setTimeout(() => connections.forEach((connection) => connection.destroy()), graceMs).unref();
      }),
  };
}

interface Spoken {
  readonly onHttp1: (socket: Socket) => void;
  readonly onHttp2: (socket: Socket) => void;
  readonly onReport: (socket: TLSSocket) => void;
  readonly onRefused: OnRefusedHandshake;
}

/**
 * Hands over a socket once the client is authenticated and its protocol is known. Over TLS, that must be the negotiated
 * protocol. This server does not listen: it is given paused sockets as `connection` events.
 */
function createSocketServer(
  tlsTexts: ClientTls | null,
  { onHttp1, onHttp2, onReport, onRefused }: Spoken,
  filter: ClientFaultFilter,
): Server {
  const onSocket = (socket: Socket, agreed: 'h2' | 'http/1.1' | null): void => {
    // A lost connection needs no report, but without a listener the error would end the process.
    socket.on('error', () => {});
    socket.setMaxListeners(MAX_SOCKET_LISTENERS);
    filter.watch(socket);
    const refuse = () => {
      onRefused(remoteAddressOf(socket), 'protocol');
      socket.destroy();
    };
    readHttp2Preface(socket, {
      isHttp2: () => (agreed === 'http/1.1' ? refuse() : onHttp2(socket)),
      isOther: () => (agreed === 'h2' ? refuse() : onHttp1(socket)),
    });
  };
  if (!tlsTexts) return createServer((socket) => onSocket(socket.resume(), null));
  const options = {
    requestCert: true,
    rejectUnauthorized: true,
    minVersion: 'TLSv1.2',
    ecdhCurve: KEY_EXCHANGE_GROUPS,
    ALPNProtocols: ['h2', 'http/1.1', VITALS_ALPN_PROTOCOL],
  } as const;
  const admits = createTlsAdmission(tlsTexts, onRefused);
  return createTlsServer(tlsTexts, options, (socket) => {
    if (!admits(socket)) return;
    if (socket.alpnProtocol === VITALS_ALPN_PROTOCOL) return onReport(socket);
    // A client that negotiates no protocol speaks HTTP/1.1.
    onSocket(socket, socket.alpnProtocol === 'h2' ? 'h2' : 'http/1.1');
  });
}

/** The connections of the client port that were admitted. */
class OpenConnections {
  readonly #accounts: ClientResourceAccounts;
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #sockets = new Map<ClientConnection, Socket>();

  /** `maxBytes` is the budget of one connection. */
  constructor(accounts: ClientResourceAccounts, maxBytes: number) {
    this.#accounts = accounts;
    this.#maxBytes = maxBytes;
  }

  get size(): number {
    return this.#sockets.size;
  }

  add(socket: Socket): ClientConnection {
    const connection = new ClientConnection(socket, this.#accounts, this.#maxBytes);
    if (connection.isWithinShare) this.#sockets.set(connection, socket);
    socket.once('close', () => this.#sockets.delete(connection));
    return connection;
  }

  /** Spares the newest connections of each client, and those that renew leases. */
  closeSurplus(isBlocked: (client: Client) => boolean): void {
    const blocked = [...this.#sockets].filter(([one]) => !one.renewsLeases && isBlocked(one.current.account.client));
    for (const same of Map.groupBy(blocked, ([{ current }]) => current.account).values())
      for (const [, socket] of same.slice(0, -BLOCKED_CONNECTIONS)) socket.destroy();
  }
}
