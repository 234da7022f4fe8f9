/** Opens the WebSocket of a browser that has a session, and closes it when the session ends or the browser stalls. */
import { addAbortListener } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import type { CallContext } from '../engine/state/computer/person.ts';
import { RPC_SUBPROTOCOL } from '../shared/browser-session.ts';
import { RPC_SOCKET_OPTIONS } from './rpc-client.ts';
import type { SignIns } from './sign-ins.ts';
import { type ConsoleSite, hasOwnHost, hasOwnOrigin } from './site.ts';

/** Shorter than the 60 s after which nginx closes a silent connection. */
const PING_INTERVAL_MS = 30_000;
/** A browser that has sent nothing for this many pings has stalled, or is gone. */
const MAX_UNANSWERED_PINGS = 2;

/** `person` returns null once the session has ended. */
export type BrowserSocketHandler = (browser: WebSocket, person: CallContext['person']) => void;

interface BrowserSocketsDeps {
  readonly site: ConsoleSite;
  readonly signIns: SignIns;
  /** null: there is no engine to connect to. */
  readonly admit: () => BrowserSocketHandler | null;
}

export class BrowserSockets {
  readonly #deps: BrowserSocketsDeps;
  readonly #server = new WebSocketServer({
    noServer: true,
    ...RPC_SOCKET_OPTIONS,
    handleProtocols: () => RPC_SUBPROTOCOL,
  });

  constructor(deps: BrowserSocketsDeps) {
    this.#deps = deps;
  }

  async upgrade(request: IncomingMessage, socket: Socket, head: Buffer): Promise<void> {
    const { site, signIns } = this.#deps;
    // Node.js removes its own error listener before an upgrade. Without one a connection reset would end the process.
    socket.on('error', () => socket.destroy());
    const closed = new AbortController();
    socket.once('close', () => closed.abort());
    const path = URL.parse(request.url ?? '/', 'http://127.0.0.1')?.pathname;
    const secret = request.headers['sec-websocket-protocol']?.split(',')[1]?.trim() ?? '';
    const isOurs = path === '/rpc' && hasOwnHost(request, site) && hasOwnOrigin(request, site);
    const session = isOurs ? await signIns.hold(secret, closed.signal).catch(() => null) : null;
    const admit = this.#deps.admit();
    if (session === null || admit === null) {
      socket.end('HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: 0\r\n\r\n', () => socket.destroy());
      return;
    }
    this.#server.handleUpgrade(request, socket, head, (browser) => {
      const ending = addAbortListener(session.ended, () => browser.terminate());
      browser.once('close', () => ending[Symbol.dispose]());
      closeWhenStalled(browser, socket);
      admit(browser, () => (session.ended.aborted ? null : session.person));
    });
  }

  close(): void {
    this.#server.close();
    for (const browser of this.#server.clients) browser.terminate();
  }
}

/** Any received byte counts as an answer, because a pong waits behind a large upload. */
function closeWhenStalled(browser: WebSocket, socket: Socket): void {
  let [bytesRead, unanswered] = [socket.bytesRead, 0];
  const timer = setInterval(() => {
    if (socket.bytesRead !== bytesRead) [bytesRead, unanswered] = [socket.bytesRead, 0];
    if (unanswered++ < MAX_UNANSWERED_PINGS) browser.ping();
    else browser.terminate();
  }, PING_INTERVAL_MS).unref();
  browser.once('close', () => clearInterval(timer));
}
