/**
 * Serves the engine and the renderer to a browser on 127.0.0.1:
 *
 *   GET /…          the renderer's files, which hold no data, with a strict content security policy
 *   POST /session   exchanges a link's one-time token for the secret of a session, which the requests below need
 *   GET /bundle     the incident bundle, if the server shows one instead of an engine
 *   WebSocket /rpc  the contract; Origin and Host must be this server's (against cross-site calls and DNS rebinding)
 */
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { extname, join, normalize, sep } from 'node:path';
import { type WebSocket, WebSocketServer } from 'ws';
import { BUNDLE_PAGE_PARAMETER, BUNDLE_URL_PATH } from '../contract/incidents/bundle.ts';
import type { Engine } from '../engine/engine.ts';
import { tryOrNull } from '../engine/state/basics/attempt.ts';
import { asOwner, type CallContext } from '../engine/state/computer/person.ts';
import { LINK_TOKEN_PARAMETER, RPC_SUBPROTOCOL, SESSION_HEADER, SESSION_URL_PATH } from '../shared/browser-session.ts';
import { contentSecurityPolicy } from '../shared/content-policy.ts';
import { createRpcHandler, MAX_RPC_MESSAGE_BYTES, serveRpcClient } from './rpc-client.ts';
import { BrowserSessions } from './session.ts';

const contentTypes: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.woff2': 'font/woff2',
  '.svg': 'image/svg+xml',
  '.png': 'image/png',
};

export interface ConsoleServer {
  /** Returns a new `http://127.0.0.1:PORT/?token=…` that works once, until it expires. */
  readonly newUrl: () => string;
  readonly origin: string;
  readonly close: () => Promise<void>;
}

export type BrowserSocketHandler = (browser: WebSocket, person: CallContext['person']) => void;

export function createBrowserSocketHandler({ router }: Engine): BrowserSocketHandler {
  const rpc = createRpcHandler(router);
  return (browser, person) => serveRpcClient(browser, rpc, { person });
}

export interface ConsoleServerOptions {
  /** An engine, or a function that connects a browser to one. null: the server only shows `bundle`. */
  readonly engine: Engine | BrowserSocketHandler | null;
  readonly bundle?: Uint8Array;
  /** Folder of the built renderer. */
  readonly appDir: string;
  /** 0: any free port. */
  readonly port: number;
  /** Command that prints a new address of this console. */
  readonly command: string;
  readonly clock?: () => number;
}

/** Listens on 127.0.0.1 only. Rejects when the port is in use. */
export async function serveConsole(options: ConsoleServerOptions): Promise<ConsoleServer> {
  const server = createServer();
  await once(server.listen(options.port, '127.0.0.1'), 'listening');
  const port = (server.address() as AddressInfo).port;
  const origin = `http://127.0.0.1:${port}`;
  const sessions = new BrowserSessions(options.clock ?? Date.now);
  const isOurs = (request: IncomingMessage) => request.headers.host === `127.0.0.1:${port}`;

  server.on('request', (request, response) => {
    setSecurityHeaders(response);
    if (!isOurs(request)) response.writeHead(421).end('wrong host\n');
    else answerRequest({ ...options, request, response, sessions });
  });

  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: MAX_RPC_MESSAGE_BYTES,
    handleProtocols: () => RPC_SUBPROTOCOL,
  });
  const { engine } = options;
  const admit = engine === null || typeof engine === 'function' ? engine : createBrowserSocketHandler(engine);
  server.on('upgrade', (request, socket, head) => {
    // Node.js removes its own error listener before an upgrade. Without one a connection reset would end the process.
    socket.on('error', () => socket.destroy());
    const path = URL.parse(request.url ?? '/', origin)?.pathname;
    const secret = request.headers['sec-websocket-protocol']?.split(',')[1]?.trim();
    if (
      !admit ||
      path !== '/rpc' ||
      !isOurs(request) ||
      request.headers.origin !== origin ||
      !sessions.admits(secret)
    ) {
      refuseUpgrade(socket as Socket);
      return;
    }
    sockets.handleUpgrade(request, socket, head, (browser) => admit(browser, asOwner.person));
  });

  const page = options.bundle ? `&${BUNDLE_PAGE_PARAMETER}` : '';
  return {
    origin,
    newUrl: () => `${origin}/?${LINK_TOKEN_PARAMETER}=${sessions.issueToken()}${page}`,
    close: async () => {
      for (const socket of sockets.clients) socket.terminate();
      server.closeAllConnections();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

function answerRequest(
  call: ConsoleServerOptions & {
    request: IncomingMessage;
    response: ServerResponse;
    sessions: BrowserSessions;
  },
): void {
  const { request, response, sessions, bundle } = call;
  const url = URL.parse(request.url ?? '/', 'http://127.0.0.1');
  const given = request.headers[SESSION_HEADER];
  const secret = sessions.admits(given) ? given : null;
  const reply = (status: number, body: string | Uint8Array, type = 'text/plain; charset=utf-8') =>
    void response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  if (url === null) return reply(400, '');
  if (request.method === 'POST' && url.pathname === SESSION_URL_PATH) {
    const opened = sessions.redeem(url.searchParams.get(LINK_TOKEN_PARAMETER) ?? '') ?? secret;
    return opened === null ? reply(403, call.command) : reply(200, opened);
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') return reply(405, '');
  if (bundle && url.pathname === BUNDLE_URL_PATH)
    return secret === null ? reply(403, '') : reply(200, bundle, 'application/gzip');
  void sendFile(response, call.appDir, url.pathname);
}

function setSecurityHeaders(response: ServerResponse): void {
  response.setHeader('content-security-policy', contentSecurityPolicy("'self'"));
  response.setHeader('x-content-type-options', 'nosniff');
  response.setHeader('referrer-policy', 'no-referrer');
  response.setHeader('cross-origin-opener-policy', 'same-origin');
  response.setHeader('cross-origin-resource-policy', 'same-origin');
}

function refuseUpgrade(socket: Socket): void {
  socket.end('HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: 0\r\n\r\n');
}

/**
 * Serves the files of the built renderer.
 * `path` is still percent-encoded. Answers 404 for everything that is not a file below `root`.
 */
async function sendFile(response: ServerResponse, root: string, path: string): Promise<void> {
  const file = resolveBelow(root, path);
  const found = file === null ? null : await stat(file).catch(() => null);
  if (file === null || found === null || !found.isFile()) {
    response.writeHead(404, { 'content-type': 'text/plain' }).end('not found\n');
    return;
  }
  response.writeHead(200, {
    'content-type': contentTypes[extname(file)] ?? 'application/octet-stream',
    'content-length': found.size,
    'cache-control': path.startsWith('/assets/') ? 'private, max-age=31536000, immutable' : 'no-store',
  });
  createReadStream(file)
    .on('error', () => response.destroy())
    .pipe(response);
}

function resolveBelow(root: string, path: string): string | null {
  const decoded = tryOrNull(() => decodeURIComponent(path));
  if (decoded === null || decoded.includes('\0')) return null;
  const file = normalize(join(root, decoded === '/' ? 'index.html' : decoded));
  return file.startsWith(root + sep) ? file : null;
}
