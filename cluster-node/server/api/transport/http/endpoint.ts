/** Everything on the client port that is not gRPC, over HTTP/1.1 and HTTP/2: the gateway and the status pages. */
import { createServer } from 'node:http';
import type { Socket } from 'node:net';
import { onClientGone } from '../../../net/client-gone.ts';
import type { CallStages } from '../grpc/call-stages.ts';
import type { CallContext } from '../grpc/methods.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { Http2Stream } from '../http2/stream.ts';
import {
  answerHttp1,
  answerHttp2,
  headersOf,
  type OpenResponses,
  type HttpHandler,
  urlPathOf,
  type HttpRequest,
  type HttpResponse,
  MAX_HTTP1_HEADER_BYTES,
  TEXT_CONTENT_TYPE,
  NOT_FOUND_PAGE,
} from './exchange.ts';
import { answerGatewayRequest, refuseGatewayBody } from './gateway.ts';

/** Longer than the usual interval of scraping, so that a connection serves many scrapes. */
const IDLE_MS = 90_000;
/** Also matches paths that name no call, so they are answered as over HTTP/1.1, not as invalid gRPC. */
const API_PATH = /^\/v\d(beta)?\//;
const NEEDS_CERTIFICATE_PAGE = Buffer.from('A client certificate is required\n');

/** Pages outside the API, such as /health. */
export interface HttpPages {
  has(path: string): boolean;
  /** False: there is no such page. */
  answer(request: HttpRequest, answer: HttpResponse): boolean;
}

interface HttpEndpointOptions {
  readonly pages: HttpPages;
  /** An HTTP/1.1 connection has delivered a complete request. */
  readonly onRequest: (socket: Socket) => void;
  /** An HTTP/1.1 request whose client neither sends nor reads anything is ended after 1 to 2 times this long. */
  readonly stalledMs: number;
}

export class HttpEndpoint<C extends CallContext> {
  readonly #options: HttpEndpointOptions;
  readonly #sockets = new Map<Socket, { readonly stages: CallStages<C>; readonly open: OpenResponses }>();
  readonly #http1 = createServer({ maxHeaderSize: MAX_HTTP1_HEADER_BYTES }, (request, response) => {
    const connection = this.#sockets.get(request.socket);
    if (connection === undefined) return void response.destroy();
    const { stages, open } = connection;
    const handle = this.#handlerFor(stages);
    stages.onHeaders?.(headersOf(request));
    answerHttp1(
      { request, response },
      {
        maxBytes: maxBodyBytes(stages),
        room: stages.connection.openRoom(),
        stalledMs: this.#options.stalledMs,
        open,
        onRefused: (status) =>
          refuseGatewayBody(stages, { path: urlPathOf(request.url), headers: headersOf(request) }, status),
        handle: (asked, answer) => {
          this.#options.onRequest(request.socket);
          handle(asked, answer);
        },
      },
    );
  });

  constructor(options: HttpEndpointOptions) {
    this.#options = options;
    this.#http1.keepAliveTimeout = IDLE_MS;
  }

  /** Whether an HTTP/2 request belongs to this endpoint. */
  accepts(headers: RequestHeaders): boolean {
    const path = urlPathOf(headers.get(':path'));
    return this.#options.pages.has(path) || API_PATH.test(path);
  }

  serveStream(stream: Http2Stream, headers: RequestHeaders, stages: CallStages<C>): void {
    stages.onHeaders?.(headers);
    answerHttp2(
      { stream, headers },
      {
        maxBytes: maxBodyBytes(stages),
        room: stages.connection.openRoom(),
        handle: this.#handlerFor(stages),
        onRefused: (status) => refuseGatewayBody(stages, { path: urlPathOf(headers.get(':path')), headers }, status),
      },
    );
  }

  /** Takes over a connection that does not speak HTTP/2. Anything but HTTP/1.1 closes it. */
  serveSocket(socket: Socket, stages: CallStages<C>): void {
    const open: OpenResponses = new Set();
    this.#sockets.set(socket, { stages, open });
    onClientGone(socket, () => open.forEach((answer) => answer.close()));
    socket.on('close', () => this.#sockets.delete(socket));
    this.#http1.emit('connection', socket);
  }

  close(): void {
    for (const socket of this.#sockets.keys()) socket.destroy();
    this.#http1.close();
  }

  #handlerFor(stages: CallStages<C>): HttpHandler {
    return (request, answer) => {
      if (stages.hidesPage?.(request.path)) return answer.sendWhole(403, TEXT_CONTENT_TYPE, NEEDS_CERTIFICATE_PAGE);
      if (this.#options.pages.answer(request, answer) || answerGatewayRequest(stages, request, answer)) return;
      answer.sendWhole(404, TEXT_CONTENT_TYPE, NOT_FOUND_PAGE);
    };
  }
}

/** Base64 makes bytes a third longer, and JSON adds field names. */
function maxBodyBytes({ maxMessageBytes }: { maxMessageBytes: number }): number {
  return 1.5 * maxMessageBytes;
}
