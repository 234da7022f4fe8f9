/**
 * A request and its answer in plain HTTP, whether it came over HTTP/1.1 or HTTP/2. The handler sees the whole request
 * at once and may keep answering for as long as the client listens.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { CallMemory } from '../grpc/methods.ts';
import { encodeHpackHeaders } from '../http2/header-block.ts';
import type { RequestHeaders } from '../http2/header-decoder.ts';
import type { Http2Stream } from '../http2/stream.ts';
import { http2ErrorCode } from '../http2/wire.ts';

export interface HttpRequest {
  readonly method: string;
  /** The URL's path, without the query string. */
  readonly path: string;
  /** The query string, without the "?". */
  readonly query: string;
  readonly headers: RequestHeaders;
  readonly body: Buffer;
}

export interface HttpResponse {
  /** The account for memory held until the answer ends. */
  readonly room: CallMemory;
  readonly isOpen: boolean;
  /** Set this for a response that may wait for its client without a time limit, such as a watch. */
  isLasting: boolean;
  /** Begins an answer of unknown length. */
  begin(status: number, type: string): void;
  write(text: Buffer): void;
  end(): void;
  /** Ends the answer at once. What was not sent is lost. */
  destroy(): void;
  /** The whole answer. */
  sendWhole(status: number, type: string, text: Buffer): void;
  /** Everything written has left the send queue. */
  onDrained: () => void;
  /** The client has its answer, or is gone. Called once. */
  onClose: () => void;
}

export type HttpHandler = (request: HttpRequest, answer: HttpResponse) => void;

export interface HttpServeOptions {
  /** A longer body is refused. */
  readonly maxBytes: number;
  readonly room: CallMemory;
  readonly handle: HttpHandler;
  /** The request is answered with this status, and never reaches `handle`. Returns the answer's JSON. */
  readonly onRefused: (status: number) => Buffer;
}

export const HTTP_TOO_LARGE = 413;
const TOO_MANY = 429;
export const JSON_CONTENT_TYPE = 'application/json';
export const TEXT_CONTENT_TYPE = 'text/plain; charset=utf-8';
export const NOT_FOUND_PAGE = Buffer.from('404 page not found\n');
export const MAX_HTTP1_HEADER_BYTES = 8192;

interface Refusal {
  readonly status: number;
  readonly text: Buffer;
}

/** The chunks of a request's body, charged to the budget as they arrive. */
export class RequestBody {
  isRefused = false;
  readonly #serving: HttpServeOptions;
  #chunks: Buffer[] = [];
  #bytes = 0;

  constructor(serving: HttpServeOptions) {
    this.#serving = serving;
  }

  /** Returns a refusal once, and drops all chunks from then on. */
  add(chunk: Buffer): Refusal | null {
    if (this.isRefused) return null;
    this.#bytes += chunk.length;
    if (this.#bytes > this.#serving.maxBytes) return this.#refuse(HTTP_TOO_LARGE);
    if (!this.#serving.room.take(chunk.length)) return this.#refuse(TOO_MANY);
    // Copy the chunk, because it may be a slice of a larger buffer.
    this.#chunks.push(Buffer.from(chunk));
    return null;
  }

  #refuse(status: number): Refusal {
    this.isRefused = true;
    // Free the chunks now, because the rest of the body may take long to arrive.
    this.#serving.room.give(this.#chunks.reduce((bytes, { length }) => bytes + length, 0));
    this.#chunks = [];
    return { status, text: this.#serving.onRefused(status) };
  }

  take(): Buffer {
    const body = Buffer.concat(this.#chunks);
    this.#chunks = [];
    return body;
  }
}

/** Approximate overhead of an HTTP/2 stream besides its bodies. */
const STREAM_BYTES = 8 * 1024;
const NOTHING = (): void => {};

/** The unfinished answers of one HTTP/1.1 connection. Close them when the client has gone. */
export type OpenResponses = Set<{ close(): void }>;

export function answerHttp1(
  { request, response }: { request: IncomingMessage; response: ServerResponse },
  serving: HttpServeOptions & { readonly stalledMs: number; readonly open: OpenResponses },
): void {
  const body = new RequestBody(serving);
  const answer = new Http1Answer(response, serving);
  // The same rule as for HTTP/2 streams: the timer expires only if the client has neither sent nor read anything.
  response.setTimeout(serving.stalledMs, () => {
    const mayWait = answer.isLasting && !serving.room.isScarce;
    if (!request.complete || (response.writableLength > 0 && !mayWait)) response.destroy();
    else response.setTimeout(serving.stalledMs);
  });
  request.on('data', (chunk: Buffer) => {
    const refusal = answer.isOpen ? body.add(chunk) : null;
    if (refusal === null) return;
    const { status, text } = refusal;
    response.writeHead(status, {
      connection: 'close',
      'content-type': JSON_CONTENT_TYPE,
      'content-length': text.length,
    });
    // Keep the connection open until the upload ends. Many clients read only after that, and would miss the error.
    if (status === HTTP_TOO_LARGE) response.write(text);
    else response.end(text);
  });
  request.on('end', () => {
    if (!answer.isOpen) return;
    if (body.isRefused) return answer.end();
    const headers = headersOf(request);
    serving.handle(
      { headers, method: request.method ?? '', ...parseRequestTarget(request.url), body: body.take() },
      answer,
    );
  });
}

export function headersOf(request: IncomingMessage): RequestHeaders {
  return new Map(Object.entries(request.headers).map(([name, value]) => [name, String(value)]));
}

class Http1Answer implements HttpResponse {
  isLasting = false;
  onDrained = NOTHING;
  onClose = NOTHING;
  readonly room: CallMemory;
  readonly #response: ServerResponse;
  readonly #open: OpenResponses;
  #waiting = 0;

  constructor(response: ServerResponse, { room, open }: { room: CallMemory; open: OpenResponses }) {
    this.#response = response;
    this.room = room;
    this.#open = open.add(this);
    response.on('close', () => {
      this.close();
      room.close();
    });
  }

  get isOpen(): boolean {
    return this.#open.has(this) && !this.#response.writableEnded && !this.#response.destroyed;
  }

  close(): void {
    if (this.#open.delete(this)) this.onClose();
  }

  begin(status: number, type: string): void {
    this.#response.writeHead(status, { 'content-type': type });
    this.#response.flushHeaders();
  }

  write(text: Buffer): void {
    this.#waiting += 1;
    this.#response.write(text, () => {
      this.#waiting -= 1;
      if (this.#waiting === 0) this.onDrained();
    });
  }

  end(): void {
    this.#response.end();
  }

  destroy(): void {
    this.#response.destroy();
  }

  sendWhole(status: number, type: string, text: Buffer): void {
    this.#response.writeHead(status, { 'content-type': type, 'content-length': text.length }).end(text);
  }
}

export function answerHttp2(
  { stream, headers }: { stream: Http2Stream; headers: RequestHeaders },
  serving: HttpServeOptions,
): void {
  if (!serving.room.take(STREAM_BYTES)) {
    serving.onRefused(TOO_MANY);
    return stream.end(encodeHpackHeaders({ ':status': String(TOO_MANY) }));
  }
  const answer = new Http2Answer(stream, serving.room);
  const body = new RequestBody(serving);
  let late: Refusal | null = null;
  stream.listen({
    get mayWait() {
      return answer.isLasting ? !serving.room.isScarce : undefined;
    },
    onData: (chunk) => {
      const refusal = body.add(chunk);
      // Send "too large" only after the upload ends, because curl loses a response that interrupts its upload.
      if (refusal?.status === HTTP_TOO_LARGE) late = refusal;
      else if (refusal !== null) answer.sendWhole(refusal.status, JSON_CONTENT_TYPE, refusal.text);
    },
    onEnd: () => {
      if (late !== null) answer.sendWhole(late.status, JSON_CONTENT_TYPE, late.text);
      if (body.isRefused) return;
      const method = headers.get(':method') ?? '';
      serving.handle({ headers, method, ...parseRequestTarget(headers.get(':path')), body: body.take() }, answer);
    },
    onDrained: () => answer.onDrained(),
    onClose: () => {
      answer.onClose();
      serving.room.close();
    },
  });
}

class Http2Answer implements HttpResponse {
  isLasting = false;
  onDrained = NOTHING;
  onClose = NOTHING;
  readonly room: CallMemory;
  readonly #stream: Http2Stream;

  constructor(stream: Http2Stream, room: CallMemory) {
    this.#stream = stream;
    this.room = room;
  }

  get isOpen(): boolean {
    return this.#stream.isOpen;
  }

  begin(status: number, type: string): void {
    this.#stream.respond(encodeHpackHeaders({ ':status': String(status), 'content-type': type }));
  }

  write(text: Buffer): void {
    this.#stream.write(text);
  }

  end(): void {
    // An empty block of trailers ends the answer.
    this.#stream.end(encodeHpackHeaders({}));
  }

  destroy(): void {
    this.#stream.reset(http2ErrorCode.cancel);
  }

  sendWhole(status: number, type: string, text: Buffer): void {
    const length = String(text.length);
    const block = encodeHpackHeaders({ ':status': String(status), 'content-type': type, 'content-length': length });
    if (text.length === 0) return this.#stream.end(block);
    this.#stream.respond(block);
    this.write(text);
    this.end();
  }
}

export function urlPathOf(url = ''): string {
  const queryAt = url.indexOf('?');
  return queryAt < 0 ? url : url.slice(0, queryAt);
}

export function parseRequestTarget(url = ''): Pick<HttpRequest, 'path' | 'query'> {
  const path = urlPathOf(url);
  return { path, query: url.slice(path.length + 1) };
}
