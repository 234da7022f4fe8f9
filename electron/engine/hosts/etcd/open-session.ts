/**
 * Opens an HTTP/2 session to a node: at its client port, or through a tunnel if the port gives no connection. The tunnel
 * starts beside an attempt that gets no reply, so a firewall that drops packets costs no timeout.
 *
 * A session is open after the server's SETTINGS frame. Only then has the server accepted the connection and the
 * client's certificate (with TLS 1.3, the handshake ends earlier for the client).
 */
import type { X509Certificate } from 'node:crypto';
import http2 from 'node:http2';
import { connect, isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, connect as connectTls, TLSSocket } from 'node:tls';
import { startConnectTimeout } from '../../../../cluster-node/shared/basics/name-lookup.ts';
import { names } from '../../state/computer/names.ts';
import { EtcdCallError } from './call-error.ts';
import { MAX_RECEIVE_WINDOW_BYTES } from './receive-window.ts';

export type ConnectionRoute = 'direct' | 'tunnel';

export interface EtcdEndpoint {
  /** "http://host:port" or "https://host:port". */
  readonly endpoint: string;
  /** PEM texts; null for plain HTTP/2. */
  readonly tls: { readonly [_ in 'ca' | 'cert' | 'key']: string | undefined } | null;
  /** Further headers of each call, such as a token. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly tunnel?: Tunnel;
  /** Who changes keys, and why. Nodes accept these fields only from a console. */
  readonly operator?: string;
  readonly why?: string | null;
}

interface Tunnel {
  /** For messages, after "through". */
  readonly name: string;
  /** How long to wait for the client port before also trying the tunnel. */
  readonly afterMs: number;
  /** Resolves when the far end has accepted. Has its own timeout. The signal aborts only the opening. */
  readonly open: (signal: AbortSignal) => Promise<TransportStream>;
  /** null: both routes are tried. */
  readonly onlyRoute: () => ConnectionRoute | null;
  /** Called with the route that a session took. */
  readonly onRoute: (route: ConnectionRoute) => void;
}

export interface TransportStream {
  readonly stream: Duplex;
  /** The tunnel forwards raw bytes to the client port, so the session must use the endpoint's TLS. */
  readonly needsTls: boolean;
}

export interface OpenedEtcdSession {
  readonly session: http2.ClientHttp2Session;
  readonly route: ConnectionRoute;
  /** The server's. */
  readonly certificate?: X509Certificate | undefined;
}

interface Route {
  readonly to: EtcdEndpoint;
  readonly route: ConnectionRoute;
}

interface Limits {
  /** For each of TCP, TLS and HTTP/2's settings. */
  readonly connectMs: number;
  readonly signal: AbortSignal;
}

const MAX_SESSION_MEMORY_MB = 256;
/** A long request sends a ping after each chunk, so many pings may be outstanding. */
const MAX_PINGS = 1000;

/** Rejects with EtcdCallError `notSent`. */
export async function openEtcdSession(to: EtcdEndpoint, limits: Limits): Promise<OpenedEtcdSession> {
  const { tunnel } = to;
  if (tunnel === undefined) return direct(to, limits, () => undefined);
  const only = tunnel.onlyRoute();
  const opened = await (only === null
    ? firstOfBoth(to, tunnel, limits)
    : only === 'direct'
      ? direct(to, limits, () => undefined)
      : throughTunnel(to, tunnel, limits));
  tunnel.onRoute(opened.route);
  return opened;
}

async function firstOfBoth(to: EtcdEndpoint, tunnel: Tunnel, limits: Limits): Promise<OpenedEtcdSession> {
  const decided = new AbortController();
  const each = { ...limits, signal: AbortSignal.any([limits.signal, decided.signal]) };
  const tunnelStart = Promise.withResolvers<void>();
  const timer = setTimeout(tunnelStart.resolve, tunnel.afterMs);
  const atPort = direct(to, each, () => clearTimeout(timer));
  atPort.catch(() => tunnelStart.resolve());
  const attempts = [atPort, tunnelStart.promise.then(() => throughTunnel(to, tunnel, each))];
  try {
    const first = await Promise.any(attempts);
    for (const attempt of attempts) attempt.then((one) => one === first || one.session.destroy()).catch(() => {});
    return first;
  } catch (error) {
    const errors = (error as AggregateError).errors as EtcdCallError[];
    // The cause's code determines the advice. Prefer the tunnel's cause: a certificate error says more than a closed port.
    const causes = errors.map(({ cause }) => cause as NodeJS.ErrnoException | undefined);
    const cause = causes.findLast((one) => one?.code !== undefined) ?? causes[0];
    const isSilence = errors.some((one) => one.isSilence);
    throw new EtcdCallError('notSent', errors.map(({ message }) => message).join('; '), { cause, isSilence });
  } finally {
    clearTimeout(timer);
    decided.abort();
  }
}

async function direct(to: EtcdEndpoint, limits: Limits, onReply: () => void): Promise<OpenedEtcdSession> {
  const { isSecure, ...place } = { ...endpointAddressOf(to), lookup: names.lookup };
  const socket = isSecure ? connectTls({ ...tlsOf(to), ...place }) : connect(place);
  return handshake(socket.once('connect', onReply), { to, route: 'direct' }, limits);
}

async function throughTunnel(to: EtcdEndpoint, tunnel: Tunnel, limits: Limits): Promise<OpenedEtcdSession> {
  const route = { to, route: 'tunnel' } as const;
  const { stream, needsTls } = await tunnel.open(limits.signal).catch((cause: Error) => {
    throw notConnected(route, cause);
  });
  return handshake(needsTls ? connectTls({ ...tlsOf(to), socket: stream }) : stream, route, limits);
}

export function endpointAddressOf({ endpoint }: Pick<EtcdEndpoint, 'endpoint'>): {
  host: string;
  port: number;
  isSecure: boolean;
} {
  const { hostname, port, protocol } = new URL(endpoint);
  const isSecure = protocol === 'https:';
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (isSecure ? 443 : 80)), isSecure };
}

/** The node's certificate is verified for the endpoint's address, whatever the route. */
function tlsOf(to: EtcdEndpoint): ConnectionOptions {
  const { host } = endpointAddressOf(to);
  return { ...to.tls, host, ...(isIP(host) === 0 && { servername: host }), ALPNProtocols: ['h2'] };
}

function handshake(socket: Duplex, route: Route, { connectMs, signal }: Limits): Promise<OpenedEtcdSession> {
  const session = http2.connect(route.to.endpoint, {
    createConnection: () => socket,
    maxSessionMemory: MAX_SESSION_MEMORY_MB,
    maxOutstandingPings: MAX_PINGS,
    settings: { initialWindowSize: MAX_RECEIVE_WINDOW_BYTES },
  });
  return new Promise((resolve, reject) => {
    const stopWaiting = () => {
      patience.stop();
      signal.removeEventListener('abort', onAbort);
      session.off('close', fail).off('error', fail);
    };
    let issuer: string | undefined;
    // Node discards a certificate that it cannot verify in its own listener.
    if (socket instanceof TLSSocket)
      socket.prependOnceListener('secure', () => (issuer = socket.getPeerCertificate()?.issuer?.CN?.toString()));
    const fail = (cause?: Error, isSilence = false) => {
      stopWaiting();
      reject(notConnected(route, cause, { isSilence, issuer }));
      // Destroy the socket too. The session would wait for a socket that is still connecting, which takes minutes to time
      // out.
      socket.destroy();
      session.destroy();
    };
    const onAbort = () => fail();
    let isAccepted = route.route === 'tunnel';
    const patience = startConnectTimeout(socket, connectMs, () =>
      fail(new Error(`no connection within ${connectMs} ms`), isAccepted),
    );
    socket.once('connect', () => (isAccepted = true));
    socket.once('connect', patience.progress).once('secureConnect', patience.progress);
    // Streams get later errors, and reject their calls. Without a listener, an error would end the process.
    session.on('error', () => {});
    session.on('close', fail).on('error', fail);
    session.once('remoteSettings', () => {
      const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined;
      stopWaiting();
      resolve({ session, route: route.route, certificate });
    });
    if (signal.aborted) fail();
    else signal.addEventListener('abort', onAbort);
  });
}

type Signs = Partial<Pick<EtcdCallError, 'isSilence' | 'issuer'>>;

function notConnected(route: Route, cause: Error | undefined, signs: Signs = {}): EtcdCallError {
  return endpointError(route, { kind: 'notSent', text: 'cannot connect', cause, ...signs });
}

/** An error that names the endpoint and the route. */
export function endpointError(
  { to: { endpoint, tunnel }, route }: Route,
  { kind, text, ...details }: { kind: EtcdCallError['kind']; text: string; cause?: Error | undefined } & Signs,
): EtcdCallError {
  const { cause } = details;
  const through = route === 'tunnel' ? ` through ${tunnel?.name}` : '';
  return new EtcdCallError(kind, `${endpoint}${through}: ${text}${cause ? `: ${inWords(cause)}` : ''}`, details);
}

const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ECONNRESET: 'the connection was reset',
  EHOSTUNREACH: 'there is no route to the host',
  ENETUNREACH: 'there is no route to its network',
};

function inWords({ code, message }: NodeJS.ErrnoException): string {
  return NETWORK_ERRORS[code ?? ''] ?? message;
}
