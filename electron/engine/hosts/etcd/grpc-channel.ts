/**
 * gRPC calls to one endpoint, with one answer or a stream of them. Requests and answers are bytes. All calls share one
 * HTTP/2 session, which the first call opens, and the next call after it was lost.
 * Any failure before the session is open is `notSent`.
 */
import http2 from 'node:http2';
import { ProgressTimeout } from '../../../../cluster-node/shared/basics/progress-timeout.ts';
import { FAIL_FAST_HEADER } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import { OPERATOR_HEADER, CHANGE_REASON_HEADER } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  framedGrpcMessage,
  GRPC_PREFIX_BYTES,
  splitGrpcMessages,
} from '../../../../cluster-node/shared/formats/grpc-messages.ts';
import { INITIAL_SEND_WINDOW_BYTES, sendPaced } from '../ssh/basics/paced-send.ts';
import { type EtcdCallError, errorOfGrpcStatus } from './call-error.ts';
import {
  type EtcdEndpoint,
  endpointError,
  type OpenedEtcdSession,
  openEtcdSession,
  type ConnectionRoute,
} from './open-session.ts';
import { createReceiveWindowTuner } from './receive-window.ts';

export interface EtcdTimeouts {
  /** How long a call may go without progress. Also sent to the node, as the limit on its wait for a majority. */
  readonly callMs: number;
  /** For each stage of opening the connection. */
  readonly connectMs: number;
  /** Waits longer for a node that answers pings. Leave it off for clients that measure the cluster's performance. */
  readonly isPatient?: boolean;
}

/** A stream fails after this long without data. */
const STREAM_SILENCE_MS = 20_000;
/** Until a connection has opened, each attempt without a reply doubles the next timeout, up to this factor. */
const MAX_CONNECT_FACTOR = 8;

/** A session, and when the server last answered. That distinguishes a slow server from a lost one. */
interface Connection extends OpenedEtcdSession {
  /** `performance.now()` of the last answer. */
  answeredAtMs: number;
  readonly onData: (chunk: Uint8Array) => void;
}

export class GrpcChannel {
  readonly #endpoint: EtcdEndpoint;
  readonly #timeouts: EtcdTimeouts;
  readonly #closed = new AbortController();
  #connection: Connection | null = null;
  #opening: Promise<Connection> | null = null;
  /** The route of the last session, for messages. */
  #route: ConnectionRoute = 'direct';
  #hasOpened = false;
  #connectFactor = 1;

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
    return this.#exchange(stream, connection, framedGrpcMessage(message));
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
    let silence: EtcdCallError | undefined;
    let receivedBytes = 0;
    const patience = this.#patience(connection, STREAM_SILENCE_MS, () => {
      silence = this.#silence(STREAM_SILENCE_MS, receivedBytes);
      stream.destroy();
    });
    async function* arriving() {
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        receivedBytes += chunk.length;
        connection.onData(chunk);
        patience.progress();
        yield chunk;
      }
    }
    stream.end(framedGrpcMessage(message));
    try {
      yield* splitGrpcMessages(arriving());
    } catch (cause) {
      throw silence ?? this.#error('timeout', 'the connection was lost in the middle of the response', cause as Error);
    } finally {
      patience.stop();
      stream.close(http2.constants.NGHTTP2_CANCEL);
    }
    if (status === undefined) throw silence ?? this.#error('timeout', 'the response was cut off');
    if (status['grpc-status'] !== '0') throw errorOfGrpcStatus(status, this.#endpoint.endpoint);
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
    const { operator, why } = this.#endpoint;
    // Send no user-agent. If it saw one, a node would answer a snapshot request with etcd's database instead of Synod's
    // snapshot.
    return session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      [FAIL_FAST_HEADER]: '1',
      ...(operator && { [OPERATOR_HEADER]: encodeURIComponent(operator.toWellFormed()) }),
      ...(why && { [CHANGE_REASON_HEADER]: encodeURIComponent(why.toWellFormed()) }),
      ...this.#endpoint.headers,
      ...headers,
    });
  }

  #patience({ session }: Connection, limitMs: number, onEnd: () => void): ProgressTimeout {
    if (!this.#timeouts.isPatient) return new ProgressTimeout(limitMs, onEnd);
    let [isAsked, answeredAtMs] = [false, -Infinity];
    const ask = async () => {
      isAsked = true;
      if (await ping(session)) [isAsked, answeredAtMs] = [false, performance.now()];
    };
    const isSlow = () => {
      if (!isAsked) void ask();
      return performance.now() - answeredAtMs < this.#timeouts.callMs / 2;
    };
    return new ProgressTimeout(limitMs, onEnd, { isSlow });
  }

  #silence(limitMs: number, receivedBytes: number): EtcdCallError {
    const text =
      receivedBytes === 0
        ? `no response within ${limitMs} ms`
        : `the response stopped for ${limitMs} ms after ${formatBytes(receivedBytes)}`;
    return endpointError({ to: this.#endpoint, route: this.#route }, { kind: 'timeout', text, isSilence: true });
  }

  #exchange(stream: http2.ClientHttp2Stream, connection: Connection, request: Buffer): Promise<Uint8Array> {
    const startedAtMs = performance.now();
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let status: http2.IncomingHttpHeaders | undefined;
      let failure: Error | undefined;
      const patience = this.#patience(connection, this.#timeouts.callMs, () => {
        reject(this.#silence(this.#timeouts.callMs, Buffer.concat(chunks).length));
        stream.close(http2.constants.NGHTTP2_CANCEL);
        // The server answered no call during all this time, so the connection is probably dead. The next call opens a
        // new one.
        if (connection.answeredAtMs < startedAtMs) this.#abandon(connection);
      });
      stream.on('response', (headers) => {
        connection.answeredAtMs = performance.now();
        if (headers['grpc-status'] !== undefined) status = headers;
      });
      stream.on('trailers', (headers) => (status = headers));
      stream.on('data', (chunk: Buffer) => chunks.push(chunk)).on('data', patience.progress);
      stream.on('data', connection.onData);
      stream.on('error', (error) => (failure = error));
      stream.on('close', () => {
        patience.stop();
        if (status?.['grpc-status'] === '0') resolve(unframed(chunks));
        else if (status) reject(errorOfGrpcStatus(status, this.#endpoint.endpoint));
        else if (stream.rstCode === http2.constants.NGHTTP2_REFUSED_STREAM)
          reject(this.#error('unavailable', 'the node accepts no more requests on this connection'));
        else reject(this.#error('timeout', 'the connection was lost before the response', failure));
      });
      if (!this.#timeouts.isPatient || request.length <= INITIAL_SEND_WINDOW_BYTES) return void stream.end(request);
      const line = { to: stream, confirm: () => ping(connection.session), onArrived: patience.progress };
      sendPaced([request], line).then(() => stream.end(), reject);
    });
  }

  async #connect(): Promise<Connection> {
    const { signal } = this.#closed;
    const beganAtMs = performance.now();
    const connectMs = this.#timeouts.connectMs * this.#connectFactor;
    const opened = await openEtcdSession(this.#endpoint, { connectMs, signal }).catch((error: EtcdCallError) => {
      if (error.isSilence && !this.#hasOpened)
        this.#connectFactor = Math.min(MAX_CONNECT_FACTOR, 2 * this.#connectFactor);
      throw error;
    });
    this.#hasOpened = true;
    const neededFactor = Math.ceil((2 * (performance.now() - beganAtMs)) / this.#timeouts.connectMs);
    this.#connectFactor = Math.max(1, Math.min(this.#connectFactor, neededFactor));
    const connection = { ...opened, answeredAtMs: 0, onData: createReceiveWindowTuner(opened.session) };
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
    return endpointError({ to: this.#endpoint, route: this.#route }, { kind, text, cause });
  }
}

/** False if the session is closing. Its open calls go on, but it takes no more pings. */
function ping(session: http2.ClientHttp2Session): Promise<boolean> {
  return new Promise((resolve) =>
    session.destroyed ? resolve(false) : session.ping((error) => resolve(error === null)),
  );
}

function isOpen({ session }: Connection): boolean {
  return !session.closed && !session.destroyed;
}

function unframed(chunks: readonly Buffer[]): Uint8Array {
  const body = chunks.length === 1 && chunks[0] ? chunks[0] : Buffer.concat(chunks);
  return body.subarray(GRPC_PREFIX_BYTES);
}
