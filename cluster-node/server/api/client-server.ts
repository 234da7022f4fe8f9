/**
 * The client port: accepts connections and connects the transport to request-pipeline.ts. With TLS, clients need a certificate
 * of a trusted CA, unless the settings make it optional. Without TLS, the port speaks HTTP/2 in the clear (h2c).
 */
import { type AddressInfo, createServer, type Server, Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { remoteAddressOf } from '../net/address.ts';
import { ClientFaultFilter } from '../net/client-filter.ts';
import type { TlsPems } from '../net/current-tls.ts';
import { HandshakeQueue } from '../net/handshake-queue.ts';
import { listenOn } from '../net/listen.ts';
import { PendingConnectionLimiter } from '../net/pending-connections.ts';
import { trackCertificateExpiry } from './accounting/certificate-expiry.ts';
import type { ClientApiBackend } from './backend/backend.ts';
import type { IdentifiedCall } from './identity/identified-call.ts';
import { type OnRefusedHandshake, watchHandshakes } from './identity/refused-handshakes.ts';
import { createTlsAdmission } from './identity/tls-admission.ts';
import { KEEP_ALIVE } from './limits/dead-connections.ts';
import type { FairSharing } from './limits/fair-sharing.ts';
import { type ClientServerLimits, defaultClientServerLimits } from './limits/server-limits.ts';
import { createRequestPipeline } from './request-pipeline.ts';
import { StatusPages } from './services/health/status-pages.ts';
import { serveGrpc } from './transport/grpc/serve-grpc.ts';
import { HttpEndpoint } from './transport/http/endpoint.ts';
import { Http2Connection } from './transport/http2/connection.ts';
import { readHttp2Preface } from './transport/http2/preface.ts';
import { listenOnUnixSocket } from './transport/local-socket.ts';
import { createSocketServer } from './transport/socket-server.ts';
import { commonNameOf, isAnonymous } from './identity/caller.ts';

export type ClientTls = TlsPems;

export interface ClientServer {
  /** For counting and limiting its connections. */
  readonly listener: Server;
  /** Applies injected faults. The unix socket bypasses this filter. */
  readonly filter: ClientFaultFilter;
  readonly sharing: FairSharing;
  /** Resolves with the port once it accepts connections; 0 asks for any. Rejects if the address is unavailable. */
  listen(address: { readonly host: string; readonly port: number }): Promise<number>;
  /** Also serves on this unix socket (transport/local-socket.ts). Rejects with the system's error. */
  listenLocally(path: string): Promise<void>;
  /** Takes over the connections that negotiate `VITALS_ALPN_PROTOCOL`. Until then they are closed. */
  onReportAsked(answer: (socket: TLSSocket) => void): void;
  /** Call this when the members change: the certificates of former members are refused. */
  recheckCertificates(): void;
  /** Ends the watches and renewals of clients, once a standby has frozen the cluster. */
  endTurnedAway(): void;
  /** Stops accepting and ends open connections; calls in progress get `graceMs` to finish. */
  close(graceMs?: number): Promise<void>;
}

/** A client that finds the kernel's queue full retries only after seconds. The kernel lowers this to net.core.somaxconn. */
const LISTEN_BACKLOG = 65_535;
/** Number of checks for stalled streams within `stalledMs`. */
const STALL_ROUNDS = 4;

export function createClientServer(
  backend: ClientApiBackend,
  tlsTexts: ClientTls | null,
  bounds: ClientServerLimits = defaultClientServerLimits,
): ClientServer {
  const { meter } = backend;
  const pipeline = createRequestPipeline(backend, bounds, tlsTexts ? 'https' : 'http');
  const onRefused: OnRefusedHandshake = (...refusal) => meter.onHandshakeRefused(...refusal);
  const onOverLimit = (address: string) => onRefused(address, 'overLimit');
  /** null: the connection is closed. */
  const stagesOf = (socket: Socket) => {
    if (socket.destroyed) return null;
    const stages = pipeline.connect(socket, () => newcomers.admit(socket));
    if (stages !== null) return stages;
    onOverLimit(remoteAddressOf(socket));
    socket.destroy();
    return null;
  };
  // A library keeps unused connections to the other nodes. They may stay until their places are needed.
  const onReady = (socket: Socket) => (isAnonymous(socket) ? newcomers.waiveDeadline(socket) : newcomers.admit(socket));
  const http = new HttpEndpoint<IdentifiedCall>({
    pages: new StatusPages(backend),
    onRequest: onReady,
    stalledMs: bounds.stalledMs,
  });
  const onHttp1 = (socket: Socket): void => {
    const stages = stagesOf(socket);
    if (stages !== null) http.serveSocket(socket, stages);
  };
  const connections = new Set<Http2Connection>();
  const onHttp2 = (socket: Socket): void => {
    const stages = stagesOf(socket);
    if (stages === null) return;
    const connection = new Http2Connection(socket, {
      onReady: () => onReady(socket),
      onBreach: (error) => onRefused(remoteAddressOf(socket), 'protocol', { name: commonNameOf(socket), error }),
      onStream: (stream, headers) => {
        if (http.accepts(headers)) http.serveStream(stream, headers, stages);
        else serveGrpc(stream, headers, stages);
      },
    });
    connections.add(connection);
    socket.on('close', () => connections.delete(connection));
  };
  let answerReport = (socket: TLSSocket): void => void socket.destroy();
  const onReport = (socket: TLSSocket) => (isAnonymous(socket) ? void socket.destroy() : answerReport(socket));
  const onWrongProtocol = (address: string) => onRefused(address, 'protocol');
  const isMember = (nodeId: string) => backend.members.some((member) => member.nodeId === nodeId);
  const { isCertificateOptional = false } = bounds;
  const admitsAnonymous = () => isCertificateOptional && backend.machine.admin.auth.isEnabled;
  const admission = tlsTexts && createTlsAdmission(tlsTexts, { onRefused, isMember, admitsAnonymous });
  const admits = admission?.admits ?? (() => true);
  const filter = new ClientFaultFilter();
  const handlers = { isCertificateOptional, admits, onHttp1, onHttp2, onReport, onWrongProtocol };
  const server = createSocketServer(tlsTexts, handlers, filter);
  if (tlsTexts) server.on('secureConnection', trackCertificateExpiry(tlsTexts, meter.certificates));
  const newcomers = new PendingConnectionLimiter(server, {
    atMost: bounds.newcomers,
    deadlineMs: bounds.newcomerMs,
    onTurnedAway: (address, error, { kind, bytesRead }) => {
      if (bytesRead > 0) onRefused(address, kind, { error });
    },
  });
  if (tlsTexts)
    watchHandshakes(server, {
      tls: tlsTexts,
      onRefused,
      onAlert: () => (meter.handshakeAlerts += 1),
      wasTurnedAway: (raw) => newcomers.hasClosed(raw),
    });
  const handshakes = new HandshakeQueue({
    start: (socket) => server.emit('connection', socket),
    connectedClients: () => pipeline.connectedClients(),
    onOverload: () => backend.onOverload(),
    nowMs: () => performance.now(),
  });
  const listener = createServer({ noDelay: true, pauseOnConnect: true }, (socket) => {
    // The warm-up's connections are streams in memory.
    if (socket instanceof Socket) socket.setKeepAlive(KEEP_ALIVE);
    meter.connections += 1;
    socket.on('close', () => (meter.connections -= 1));
    const isOverLimit = meter.connections >= listener.maxConnections;
    if (!isOverLimit && pipeline.areConnectionsShort()) newcomers.closeOldestLingering('connections are short');
    if (!isOverLimit || newcomers.closeOldest('the limit on connections is reached')) return handshakes.add(socket);
    const { remoteAddress } = socket;
    socket.destroy();
    listener.emit('drop', { remoteAddress });
  });
  listener.on('drop', (remote) => onOverLimit(remoteAddressOf(remote ?? {})));
  // The spare connection lets a client take the place of a connection that has not authenticated.
  listener.maxConnections = bounds.connections + 1;
  let local: Server | null = null;
  const rounds = setInterval(() => {
    pipeline.checkOpenCalls();
    if (isCertificateOptional && !admitsAnonymous()) admission?.recheck();
    for (const connection of connections) connection.resetStalled(STALL_ROUNDS);
  }, bounds.stalledMs / STALL_ROUNDS).unref();
  return {
    listener,
    filter,
    sharing: pipeline.sharing,
    recheckCertificates: () => admission?.recheck(),
    endTurnedAway: pipeline.endTurnedAway,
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
        http.close();
        pipeline.close();
        for (const connection of connections) connection.close();
        setTimeout(() => connections.forEach((connection) => connection.destroy()), graceMs).unref();
      }),
  };
}
