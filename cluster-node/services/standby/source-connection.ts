/** A gRPC connection to one endpoint of a standby's source. It closes when the source falls silent during a call. */
import { once } from 'node:events';
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { connect as connectTls } from 'node:tls';
import { grpcCode } from '../../kv/errors.ts';
import { names } from '../../server/net/names.ts';
import { ProgressTimeout } from '../../shared/basics/progress-timeout.ts';
import { VERSION } from '../../shared/basics/version.ts';
import { STANDBY_HEADER } from '../../shared/contract/clients/standby.ts';
import { framedGrpcMessage, splitGrpcMessages } from '../../shared/formats/grpc-messages.ts';

const SILENCE_MS = 3000;
const CALL_MS = 10_000;
const STREAM_WINDOW_BYTES = 4 << 20;
/** A list of leases comes in one message. */
const MAX_MESSAGE_BYTES = 256 << 20;

/** Some releases of etcd refuse even this call if it carries an expired token. */
export const AUTHENTICATE = '/etcdserverpb.Auth/Authenticate';

export class SourceCallError extends Error {
  override readonly name = 'SourceCallError';
  /** gRPC status code. null: the source sent none. */
  readonly code: number | null;
  constructor(message: string, code: number | null, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export interface SourceTls {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export interface CallCount {
  begun: number;
  ended: number;
}

function socketTo(endpoint: string, tls: SourceTls): Socket {
  const { protocol, hostname, port } = new URL(endpoint);
  const host = hostname.replace(/^\[|\]$/g, '');
  const isSecure = protocol === 'https:';
  const to = { host, port: Number(port || (isSecure ? 443 : 80)), lookup: names.lookup };
  if (!isSecure) return connectTcp(to);
  return connectTls({ ...to, ...tls, ...(isIP(host) === 0 && { servername: host }), ALPNProtocols: ['h2'] });
}

export class SourceConnection {
  readonly endpoint: string;
  /** Sent with every call, once the user has logged in. */
  token: string | undefined;
  /** Counts the calls about keys. Several connections may share it. */
  keyCalls: CallCount = { begun: 0, ended: 0 };
  readonly #session: ClientHttp2Session;
  #heardAtMs = 0;
  #failure = 'the connection was closed';

  private constructor(endpoint: string, session: ClientHttp2Session) {
    this.endpoint = endpoint;
    this.#session = session;
    session.on('error', (error: NodeJS.ErrnoException) => (this.#failure = error.message.trim() || String(error.code)));
  }

  /** Rejects with SourceCallError. The signal closes the connection, also after it has opened. */
  static async open(endpoint: string, tls: SourceTls, signal: AbortSignal): Promise<SourceConnection> {
    // Only a standby loads this module.
    const { connect } = await import('node:http2');
    const settings = { initialWindowSize: STREAM_WINDOW_BYTES };
    const socket = socketTo(endpoint, tls).on('error', () => undefined);
    const session = connect(endpoint, { createConnection: () => socket, settings, maxSessionMemory: 256 });
    const connection = new SourceConnection(endpoint, session);
    const close = () => session.destroy();
    signal.addEventListener('abort', close);
    session.once('close', () => signal.removeEventListener('abort', close));
    // Destroying the session would wait for a socket that is still connecting, which takes minutes. The time includes
    // the lookup, because the name server may be lost with the source. A slow answer still serves the next attempt.
    let step = 'the name was not resolved';
    socket.on('connectionAttempt', (ip, port) => (step = `connect ETIMEDOUT ${ip}:${port}`));
    socket.once('connect', () => (step = 'the handshake did not finish'));
    const timeout = new ProgressTimeout(SILENCE_MS, () => socket.destroy(new Error(`no connection in time (${step})`)));
    const opened = Promise.race([once(session, 'remoteSettings'), once(session, 'close')]);
    const cause = await opened.catch((error: unknown) => error);
    timeout.stop();
    if (signal.aborted) close();
    if (!connection.isOpen) throw new SourceCallError(`${endpoint}: ${connection.#failure}`, null, { cause });
    // A watch that waits for the standby's log must leave room for the other calls.
    session.setLocalWindowSize(4 * STREAM_WINDOW_BYTES);
    return connection;
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  close(): void {
    this.#session.destroy();
  }

  /** Rejects with SourceCallError. */
  async unary(path: string, request: Uint8Array): Promise<Uint8Array> {
    const askedAtMs = performance.now();
    // Deferred, so that an answer is read first if this process was the one that stalled.
    const silence = setInterval(() => setImmediate(checkSilence), SILENCE_MS / 3);
    const checkSilence = () => {
      if (performance.now() - Math.max(askedAtMs, this.#heardAtMs) >= SILENCE_MS)
        this.#session.destroy(new Error(`no response within ${SILENCE_MS / 1000} s`));
    };
    const count = path.startsWith('/etcdserverpb.KV/') ? this.keyCalls : null;
    if (count) count.begun++;
    let answer: Uint8Array | undefined;
    try {
      for await (const message of this.stream(path, request, { 'grpc-timeout': `${CALL_MS}m` })) answer = message;
    } finally {
      clearInterval(silence);
      if (count) count.ended++;
    }
    if (answer === undefined) throw new SourceCallError(`${this.endpoint}: an empty response`, null);
    return answer;
  }

  /** The messages in `body`. */
  stream(path: string, request: Uint8Array, headers = {}): AsyncGenerator<Uint8Array, void, void> {
    return splitGrpcMessages(this.body(path, request, headers), MAX_MESSAGE_BYTES);
  }

  /** Throws SourceCallError. It has no timeout, but ends when another call finds the source silent. */
  async *body(path: string, request: Uint8Array, headers = {}): AsyncGenerator<Buffer, void, void> {
    let status: IncomingHttpHeaders = {};
    try {
      const stream = this.#session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        // With this header, a Synod cluster sends etcd's database as its snapshot.
        'user-agent': `synod-standby/${VERSION}`,
        // A member that has lost its leader then ends the watch.
        hasleader: 'true',
        [STANDBY_HEADER]: '1',
        ...(this.token !== undefined && path !== AUTHENTICATE && { token: this.token }),
        ...headers,
      });
      for (const event of ['response', 'trailers']) stream.on(event, (sent: IncomingHttpHeaders) => (status = sent));
      stream.end(framedGrpcMessage(request));
      yield* this.#noting(stream);
    } catch (error) {
      throw new SourceCallError(`${this.endpoint}: ${this.isOpen ? (error as Error).message : this.#failure}`, null);
    }
    if (status['grpc-status'] === undefined) throw new SourceCallError(`${this.endpoint}: ${this.#failure}`, null);
    const code = Number(status['grpc-status']);
    if (code !== grpcCode.ok)
      throw new SourceCallError(`${this.endpoint}: ${unescape(String(status['grpc-message'] ?? code))}`, code);
  }

  async *#noting(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
    for await (const chunk of chunks) {
      this.#heardAtMs = performance.now();
      yield chunk;
    }
  }
}
