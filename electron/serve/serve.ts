/**
 * Serves the engine and the renderer to browsers:
 *
 *   GET /…            the renderer's files, which hold no data, with a strict content security policy
 *   /session, /sso/…  exchange a link or a single sign-on for the secret of a session, which the requests below need
 *   GET /bundle       the incident bundle, if the server shows one instead of an engine
 *   WebSocket /rpc    the contract; Origin and Host must be this server's (against cross-site calls and DNS rebinding)
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, isIPv6, type Socket } from 'node:net';
import { createRouterClient } from '@orpc/server';
import { BUNDLE_PAGE_PARAMETER } from '../contract/incidents/bundle.ts';
import type { Engine } from '../engine/engine.ts';
import { LINK_TOKEN_PARAMETER } from '../shared/browser-session.ts';
import { type BrowserSocketHandler, BrowserSockets } from './browser-sockets.ts';
import { answerRequest } from './requests.ts';
import { createRpcHandler, serveRpcClient } from './rpc-client.ts';
import { createSignInRouter, type SignInClient } from './sign-in-calls.ts';
import { SignIns } from './sign-ins.ts';
import type { SsoOptions } from './single-sign-on.ts';
import { type ConsoleSite, isLoopback } from './site.ts';

/** Ends a handshake, a request or a download that makes no progress. */
const REQUEST_TIMEOUT_MS = 30_000;
/** Keeps one stranger from using up the file descriptors that the engine needs. A browser opens about six. */
const MAX_CONNECTIONS_PER_ADDRESS = 500;

export interface ConsoleServer {
  readonly origin: string;
  /** Returns a new `ORIGIN/?token=…` that signs in the owner once, until it expires. */
  readonly newUrl: () => string;
  readonly close: () => Promise<void>;
}

/** What the web server needs of an engine, which may run in another process. */
export interface ConsoleBackend {
  readonly admit: BrowserSocketHandler;
  readonly signIns: SignInClient;
}

export function backendOfEngine({ router, people }: Engine): ConsoleBackend {
  const rpc = createRpcHandler(router);
  return {
    admit: (browser, person) => serveRpcClient(browser, rpc, { person }),
    signIns: createRouterClient(createSignInRouter(people)),
  };
}

export interface ConsoleServerOptions extends ConsoleSite {
  /** An engine, or a function that returns the current one, or null between two. null: the server only shows `bundle`. */
  readonly engine: Engine | (() => ConsoleBackend | null) | null;
  readonly bundle?: Uint8Array;
  /** Folder of the built renderer. */
  readonly appDir: string;
  /** 0: any free port. */
  readonly port: number;
  /** Command that prints a new address of this console. */
  readonly command: string;
  readonly sso?: SsoOptions | undefined;
  readonly clock?: () => number;
}

/** Rejects with the system's error if it cannot listen. */
export async function serveConsole(options: ConsoleServerOptions): Promise<ConsoleServer> {
  const { engine, listen = '127.0.0.1', url, tls, appDir, bundle, clock = Date.now } = options;
  assert(tls !== undefined || isLoopback(listen), 'only a loopback address is served without TLS');
  const sso = options.sso && { options: options.sso, ...(await import('./single-sign-on.ts')) };
  const server = tls ? createTlsServer({ ...tls, handshakeTimeout: REQUEST_TIMEOUT_MS }) : createServer();
  const connections = limitConnections(server);
  await once(server.listen(options.port, listen), 'listening');
  const { port } = server.address() as AddressInfo;
  const origin = url?.origin ?? `${tls ? 'https' : 'http'}://${isIPv6(listen) ? `[${listen}]` : listen}:${port}`;

  const own = engine === null || typeof engine === 'function' ? null : backendOfEngine(engine);
  const backend = typeof engine === 'function' ? engine : () => own;
  const signIns = new SignIns({
    engine: () => (engine === null ? null : (backend() ?? assert.fail('the engine is away')).signIns),
    sso: sso ? new sso.SingleSignOn(sso.options, origin, clock) : null,
    clock,
  });
  const command = url === undefined ? options.command : null;
  const deps = { site: options, signIns, appDir, bundle, command, hasSso: sso !== undefined };
  server.on('request', (request, response) => void answerRequest(request, response, deps));
  const sockets = new BrowserSockets({ site: options, signIns, admit: () => backend()?.admit ?? null });
  server.on('upgrade', (request, socket, head) => void sockets.upgrade(request, socket as Socket, head));

  const page = bundle ? `&${BUNDLE_PAGE_PARAMETER}` : '';
  return {
    origin,
    newUrl: () => `${origin}/?${LINK_TOKEN_PARAMETER}=${signIns.owner.issueToken()}${page}`,
    close: async () => {
      sockets.close();
      for (const socket of connections) socket.destroy();
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

/** Returns the open connections. A proxy's are not limited, because they are everybody's. */
function limitConnections(server: Server): ReadonlySet<Socket> {
  const connections = new Set<Socket>();
  const counts = new Map<string, number>();
  server.timeout = server.headersTimeout = server.requestTimeout = REQUEST_TIMEOUT_MS;
  server.on('connection', (socket) => {
    const address = socket.remoteAddress ?? '';
    const count = counts.get(address) ?? 0;
    if (count >= MAX_CONNECTIONS_PER_ADDRESS && !isLoopback(address)) return void socket.destroy();
    counts.set(address, count + 1);
    connections.add(socket);
    socket.once('close', () => {
      connections.delete(socket);
      const left = (counts.get(address) ?? 1) - 1;
      if (left === 0) counts.delete(address);
      else counts.set(address, left);
    });
  });
  return connections;
}
