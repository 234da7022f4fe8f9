/**
 * One HTTP request to a service outside the cluster, by default on a new connection. It follows no redirect, and takes no
 * proxy from the environment. Through a proxy HTTPS is tunnelled and HTTP is forwarded, since most tunnel only to 443.
 */
import { once } from 'node:events';
import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import { connect, isIP, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { connect as connectTls, getCACertificates } from 'node:tls';
import { urlToHttpOptions } from 'node:url';
import { callbackify } from 'node:util';
import { startConnectTimeout } from '../../shared/basics/name-lookup.ts';
import type { ProxyWithLogin } from '../../shared/contract/services/outbound.ts';
import { formatDuration } from '../../shared/contract/common/wording.ts';
import { names } from './names.ts';
import { OutboundError, outboundErrorOf } from './outbound-error.ts';
import { hostAndPortOf, shouldUseProxy } from './proxy-exceptions.ts';

export interface OutboundRequest {
  readonly method: string;
  /** Path and query, sent verbatim. Default: the URL's path and query. */
  readonly path?: string | undefined;
  /** A body without Content-Length is sent in chunks. */
  readonly headers?: OutgoingHttpHeaders | undefined;
  readonly body?: AsyncIterable<Uint8Array> | Iterable<Uint8Array> | undefined;
  /** Authorities as PEM, trusted instead of the public ones. */
  readonly ca?: string | undefined;
  readonly proxy?: ProxyWithLogin | undefined;
  /** Time for the connection, the tunnel and TLS together, after the name is resolved. Default: 10 s. */
  readonly connectMs?: number;
  /** The longest time without a byte afterwards, also within the answer's body. Default: 30 s. */
  readonly silenceMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** If this callback throws, the request ends before it is sent. */
  readonly onConnected?: () => void;
  /** From `createHttpConnectionPool`, for the same origin and proxy. Do not combine it with `onConnected`. */
  readonly pool?: Agent | undefined;
}

type Route = Pick<OutboundRequest, 'proxy' | 'ca' | 'connectMs' | 'signal'>;

const proxyFor = (url: URL, { proxy }: Route) => (proxy && shouldUseProxy(url, proxy) ? proxy : undefined);

/** Keeps connections to one origin open for further requests. Idle connections do not keep the process alive. */
export function createHttpConnectionPool(url: URL, route: Route): Agent {
  const pool = new Agent({ keepAlive: true });
  const connectTo = callbackify(() => open(url, { ...route, proxy: proxyFor(url, route) }));
  pool.createConnection = (_, done) => {
    connectTo((error, socket) => done?.(error, socket));
    return undefined;
  };
  return pool;
}

/**
 * Resolves with the answer, whatever its status. Read it to its end or destroy it; either releases the connection.
 * Rejects with an OutboundError, or with what `body` has thrown.
 */
export async function sendOutboundRequest(url: URL, options: OutboundRequest): Promise<IncomingMessage> {
  const { method, path = url.pathname + url.search, silenceMs = 30_000, signal, pool } = options;
  const proxy = proxyFor(url, options);
  const forwarder = url.protocol === 'http:' ? proxy : undefined;
  const socket = pool ? undefined : await open(url, { ...options, proxy });
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
  try {
    options.onConnected?.();
    const sent = request({
      method,
      path: forwarder ? url.origin + path : path,
      headers: { Host: url.host, ...options.headers, ...(forwarder && loginAt(forwarder)) },
      auth: urlToHttpOptions(url).auth,
      ...(socket ? { createConnection: () => socket } : { agent: pool }),
      signal,
    });
    let waiting: { destroy(error: Error): void } = sent;
    (socket ?? sent).setTimeout(silenceMs, () =>
      waiting.destroy(new OutboundError('silent', `no response for ${formatDuration(silenceMs)}`)),
    );
    sent.on('response', resolve).on('error', (error) => reject(outboundErrorOf(error)));
    sent.on('close', () => reject(new OutboundError('closed', 'it closed the connection without a response')));
    // Ignore errors from sending the body: the server may refuse early, and its response says more than the broken pipe.
    if (options.body) pipeline(watched(options.body, reject), sent).catch(() => undefined);
    else sent.end();
    const response = await promise;
    waiting = response;
    if (forwarder && response.statusCode === 407) {
      response.destroy();
      throw refusalBy(forwarder, 407);
    }
    return response.on('close', () => socket?.destroy());
  } catch (error) {
    socket?.destroy();
    throw error;
  }
}

async function* watched(body: NonNullable<OutboundRequest['body']>, onError: (error: unknown) => void) {
  try {
    yield* body;
  } catch (error) {
    onError(error);
    throw error;
  }
}

async function open(url: URL, { proxy, ca, connectMs = 10_000, signal: cancelled }: Route): Promise<Socket> {
  const late = new AbortController();
  const signal = AbortSignal.any([late.signal, ...(cancelled ? [cancelled] : [])]);
  const first = proxy ? new URL(proxy.url) : url;
  let socket = connect({ ...hostAndPortOf(first), noDelay: true, lookup: names.lookup }).on('error', () => undefined);
  const timeout = startConnectTimeout(socket, connectMs, () => late.abort());
  const secure = (to: URL, authorities: string | string[] | undefined) => {
    const { host } = hostAndPortOf(to);
    socket = connectTls({ socket, host, ca: authorities, ...(!isIP(host) && { servername: host }) });
    return once(
      socket.on('error', () => undefined),
      'secureConnect',
      { signal },
    );
  };
  let blamed = proxy;
  try {
    await once(socket, 'connect', { signal });
    if (proxy && first.protocol === 'https:')
      await secure(first, [...getCACertificates(), ...getCACertificates('system')]);
    if (url.protocol === 'http:') return socket;
    if (proxy) await tunnel(socket, { url, proxy, signal });
    blamed = undefined;
    await secure(url, ca);
    return socket;
  } catch (error) {
    socket.destroy();
    if (error instanceof OutboundError) throw error;
    const cause = signal.aborted
      ? new OutboundError('unreachable', `no connection within ${formatDuration(connectMs)}`)
      : outboundErrorOf(error);
    throw blamed ? new OutboundError('proxyUnreachable', `the proxy ${blamed.url} failed: ${cause.message}`) : cause;
  } finally {
    timeout.stop();
  }
}

async function tunnel(
  socket: Socket,
  { url, proxy, signal }: { url: URL; proxy: ProxyWithLogin; signal: AbortSignal },
) {
  const path = `${url.hostname}:${hostAndPortOf(url).port}`;
  const headers = { Host: path, Connection: 'keep-alive', ...loginAt(proxy) };
  const sent = request({ method: 'CONNECT', path, headers, createConnection: () => socket });
  sent.on('error', () => undefined).end();
  const [{ statusCode = 0 }] = (await once(sent, 'connect', { signal })) as [IncomingMessage];
  if (statusCode < 200 || statusCode > 299) throw refusalBy(proxy, statusCode);
}

function loginAt({ user, password = '' }: ProxyWithLogin): OutgoingHttpHeaders {
  if (user === undefined) return {};
  return { 'Proxy-Authorization': `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}

function refusalBy({ url, user }: ProxyWithLogin, status: number): OutboundError {
  const saying = (words: string) => `the proxy ${url} ${words} (HTTP status ${status})`;
  // Tinyproxy answers a wrong password with 401.
  if (status === 407 || status === 401)
    return new OutboundError('proxyLogin', saying(user === undefined ? 'needs a login' : 'refused the login'));
  return new OutboundError('proxyRefused', saying(status >= 500 ? 'cannot reach it' : 'does not allow it'));
}
