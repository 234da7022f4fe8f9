/** Everything on the client port that is not gRPC, over HTTP/1.1 and HTTP/2: the gateway and the status pages. */
import { createServer } from 'node:http';
import type { Socket } from 'node:net';
import { onClientGone } from '../../../net/client-gone.ts';
import { ByteAccount } from '../../accounting/byte-budget.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { Http2Stream } from '../http2/stream.ts';
import { answerHttp1, answerHttp2, headersOf, type OpenResponses, type HttpHandler, urlPathOf } from './exchange.ts';
import { answerGatewayRequest, refuseGatewayBody, type GatewayDeps } from './gateway.ts';
import { type StatusPageSource, STATUS_PAGE_PATHS, StatusPages } from '../../services/health/status-pages.ts';

/** Longer than the usual interval of scraping, so that a connection serves many scrapes. */
const IDLE_MS = 90_000;
const MAX_HEADER_BYTES = 8192;
/** Also matches paths that name no call, so they are answered as over HTTP/1.1, not as invalid gRPC. */
const API_PATH = /^\/v\d(beta)?\//;

export interface HttpEndpointOptions {
  readonly node: StatusPageSource;
  /** An HTTP/1.1 connection has delivered a complete request. */
  readonly onRequest: (socket: Socket) => void;
  /** An HTTP/1.1 request whose client neither sends nor reads anything is ended after 1 to 2 times this long. */
  readonly stalledMs: number;
}

export class HttpEndpoint {
  readonly #options: HttpEndpointOptions;
  readonly #pages: StatusPages;
  readonly #sockets = new Map<Socket, { readonly gateway: GatewayDeps; readonly open: OpenResponses }>();
  readonly #http1 = createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (request, response) => {
    const connection = this.#sockets.get(request.socket);
    if (connection === undefined) return void response.destroy();
    const { gateway, open } = connection;
    const handle = this.#handlerFor(gateway);
    answerHttp1(
      { request, response },
      {
        maxBytes: maxBodyBytes(gateway),
        room: new ByteAccount(gateway.connection.current.budget),
        stalledMs: this.#options.stalledMs,
        open,
        onRefused: (status) =>
          refuseGatewayBody(gateway, { path: urlPathOf(request.url), headers: headersOf(request) }, status),
        handle: (asked, answer) => {
          this.#options.onRequest(request.socket);
          handle(asked, answer);
        },
      },
    );
  });

  constructor(options: HttpEndpointOptions) {
    this.#options = options;
    this.#pages = new StatusPages(options.node);
    this.#http1.keepAliveTimeout = IDLE_MS;
  }

  /** Whether an HTTP/2 request belongs to this endpoint. */
  static wants(headers: RequestHeaders): boolean {
    const path = urlPathOf(headers.get(':path'));
    return STATUS_PAGE_PATHS.has(path) || API_PATH.test(path);
  }

  serveStream(stream: Http2Stream, headers: RequestHeaders, gateway: GatewayDeps): void {
    answerHttp2(
      { stream, headers },
      {
        maxBytes: maxBodyBytes(gateway),
        room: new ByteAccount(gateway.connection.current.budget),
        handle: this.#handlerFor(gateway),
        onRefused: (status) => refuseGatewayBody(gateway, { path: urlPathOf(headers.get(':path')), headers }, status),
      },
    );
  }

  /** Takes over a connection that does not speak HTTP/2. Anything but HTTP/1.1 closes it. */
  serveSocket(socket: Socket, gateway: GatewayDeps): void {
    const open: OpenResponses = new Set();
    this.#sockets.set(socket, { gateway, open });
    onClientGone(socket, () => open.forEach((answer) => answer.close()));
    socket.on('close', () => this.#sockets.delete(socket));
    this.#http1.emit('connection', socket);
  }

  close(): void {
    for (const socket of this.#sockets.keys()) socket.destroy();
    this.#http1.close();
  }

  #handlerFor(gateway: GatewayDeps): HttpHandler {
    return (request, answer) => {
      if (this.#pages.answer(request, answer) || answerGatewayRequest(gateway, request, answer)) return;
      answer.whole(404, 'text/plain; charset=utf-8', Buffer.from('404 page not found\n'));
    };
  }
}

/** Base64 makes bytes a third longer, and JSON adds field names. */
function maxBodyBytes({ service }: GatewayDeps): number {
  return 1.5 * service.limits.maxMessageBytes;
}
