/**
 * gRPC calls to one endpoint, with one answer or a stream of them. Requests and answers are bytes. All calls share one
 * HTTP/2 session, which the first call opens, and the next call after it was lost.
 * Any failure before the session is open is `notSent`.
 */
import http2 from 'node:http2';
import { IMPATIENT_HEADER } from '../../../cluster-node/contract/client-calls.ts';
import { type EtcdCallError, errorOfStatus } from './call-error.ts';
import { messagesIn } from './message-splitter.ts';
import { type EtcdEndpoint, errorOn, type Opened, openSession, type Route } from './open-session.ts';

export interface EtcdTimeouts {
  /** Timeout from a request to its answer. */
  readonly callMs: number;
  /** Timeout for opening the connection. */
  readonly connectMs: number;
}

const PREFIX_BYTES = 5;
/** A stream fails after this long without data. */
const STREAM_SILENCE_MS = 20_000;

/** A session, and when the server last answered. That distinguishes a slow server from a lost one. */
interface Connection extends Opened {
  /** `performance.now()` of the last answer. */
  answeredAtMs: number;
}

export class GrpcChannel {
  readonly #endpoint: EtcdEndpoint;
  readonly #timeouts: EtcdTimeouts;
  readonly #closed = new AbortController();
  #connection: Connection | null = null;
  #opening: Promise<Connection> | null = null;
  /** The route of the last session, for messages. */
  #route: Route = 'direct';

  constructor(endpoint: EtcdEndpoint, timeouts: EtcdTimeouts) {
    this.#endpoint = endpoint;
    this.#timeouts = timeouts;
  }

  /** Closes the session. Running calls reject. */
  close(): void {
    this.#closed.abort();
    this.#connection?.session.destroy();
  }

  /** Returns the response message. Rejects with EtcdCallError. */
  async unary(path: string, message: Uint8Array): Promise<Uint8Array> {
    const connection = await this.#usable();
    const stream = this.#open(connection, path, { 'grpc-timeout': `${Math.ceil(this.#timeouts.callMs)}m` });
    const answer = this.#answer(stream, connection);
    stream.end(framed(message));
    return answer;
  }

  /**
   * Yields the answers as they are read. Rejects with EtcdCallError, also if the stream ends without a final status.
   */
  async *stream(path: string, message: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
    const connection = await this.#usable();
    const stream = this.#open(connection, path, {});
    let status: http2.IncomingHttpHeaders | undefined;
    stream.on('response', (headers) => {
      if (headers['grpc-status'] !== undefined) status = headers;
    });
    stream.on('trailers', (headers) => (status = headers));
    stream.setTimeout(STREAM_SILENCE_MS, () => stream.close(http2.constants.NGHTTP2_CANCEL));
    stream.end(framed(message));
    try {
      yield* messagesIn(stream);
    } catch (cause) {
      throw this.#error('timeout', 'the connection was lost in the middle of the answer', cause as Error);
    } finally {
      stream.close(http2.constants.NGHTTP2_CANCEL);
    }
    if (status === undefined) throw this.#error('timeout', 'the answer was cut off');
    if (status['grpc-status'] !== '0') throw errorOfStatus(status, this.#endpoint.endpoint);
  }

  async #usable(): Promise<Connection> {
    if (this.#closed.signal.aborted) throw this.#error('notSent', 'the client is closed');
    const current = this.#connection;
    const connection = await (current !== null && isOpen(current)
      ? current
      : (this.#opening ??= this.#connect().finally(() => (this.#opening = null))));
    if (!isOpen(connection)) throw this.#error('notSent', 'the connection was lost before the request');
    return connection;
  }

  #open({ session }: Connection, path: string, headers: Record<string, string>): http2.ClientHttp2Stream {
    // Without a user-agent: a node would answer a request for a snapshot with etcd's database.
    return session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      [IMPATIENT_HEADER]: '1',
      ...headers,
    });
  }

  #answer(stream: http2.ClientHttp2Stream, connection: Connection): Promise<Uint8Array> {
    const startedAtMs = performance.now();
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let status: http2.IncomingHttpHeaders | undefined;
      let failure: Error | undefined;
      const timer = setTimeout(() => {
        reject(this.#error('timeout', `no answer within ${this.#timeouts.callMs} ms`));
        stream.close(http2.constants.NGHTTP2_CANCEL);
        // The server answered no call during all this time, so the connection is probably dead. The next call opens a
        // new one.
        if (connection.answeredAtMs < startedAtMs) this.#abandon(connection);
      }, this.#timeouts.callMs);
      stream.on('response', (headers) => {
        connection.answeredAtMs = performance.now();
        if (headers['grpc-status'] !== undefined) status = headers;
      });
      stream.on('trailers', (headers) => (status = headers));
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('error', (error) => (failure = error));
      stream.on('close', () => {
        clearTimeout(timer);
        if (status?.['grpc-status'] === '0') resolve(unframed(chunks));
        else if (status) reject(errorOfStatus(status, this.#endpoint.endpoint));
        else if (stream.rstCode === http2.constants.NGHTTP2_REFUSED_STREAM)
          reject(this.#error('unavailable', 'the node accepts no more requests on this connection'));
        else reject(this.#error('timeout', 'the connection was lost before the answer', failure));
      });
    });
  }

  async #connect(): Promise<Connection> {
    const { signal } = this.#closed;
    const opened = await openSession(this.#endpoint, { connectMs: this.#timeouts.connectMs, signal });
    const connection = { ...opened, answeredAtMs: 0 };
    if (signal.aborted) opened.session.destroy();
    opened.session.on('goaway', () => this.#forget(connection));
    this.#route = opened.route;
    this.#connection = connection;
    return connection;
  }

  #forget(connection: Connection): void {
    if (this.#connection === connection) this.#connection = null;
  }

  #abandon(connection: Connection): void {
    this.#forget(connection);
    connection.session.destroy();
  }

  #error(kind: EtcdCallError['kind'], text: string, cause?: Error): EtcdCallError {
    return errorOn({ to: this.#endpoint, route: this.#route }, { kind, text, cause });
  }
}

function isOpen({ session }: Connection): boolean {
  return !session.closed && !session.destroyed;
}

function framed(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, PREFIX_BYTES);
  return frame;
}

function unframed(chunks: readonly Buffer[]): Uint8Array {
  const body = chunks.length === 1 && chunks[0] ? chunks[0] : Buffer.concat(chunks);
  return body.subarray(PREFIX_BYTES);
}
