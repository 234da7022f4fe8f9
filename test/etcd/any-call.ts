/** Makes any call of etcd's API, named by its path in the gateway and written as JSON, either by gRPC or through the gateway. */
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import { createInterface } from 'node:readline';
import { frame } from '../../cluster-node/api/grpc-frame.ts';
import { gatewayCalls } from '../../cluster-node/api/plain/gateway-calls.ts';
import { messagesIn } from '../../electron/engine/hosts/etcd/message-splitter.ts';
import type { EtcdEndpoint } from '../../electron/engine/hosts/etcd/open-session.ts';

export type Way = 'grpc' | 'json';
export type Json = Record<string, unknown>;

export interface CallOptions {
  readonly way?: Way;
  readonly token?: string | undefined;
}

export const base64 = (text: string) => Buffer.from(text, 'latin1').toString('base64');

export class AnyClient {
  readonly #to: EtcdEndpoint;
  readonly #session: http2.ClientHttp2Session;

  constructor(to: EtcdEndpoint) {
    this.#to = to;
    this.#session = http2.connect(to.endpoint, { ...to.tls }).on('error', () => {});
  }

  close(): void {
    this.#session.destroy();
  }

  /** The first answer. A failure is `{ code, message }`. `path` is what follows /v3/. */
  async call(path: string, request: Json = {}, options: CallOptions = {}): Promise<Json> {
    const isEndless = path === 'watch' || path === 'election/observe';
    let first: Json | undefined;
    for await (const answer of this.answers(path, request, options)) {
      first ??= answer;
      if (isEndless) break;
    }
    if (first === undefined) throw new Error(`${path} was not answered`);
    return first;
  }

  /** Like `call`, but throws for a failure. */
  async must(path: string, request: Json = {}, options: CallOptions = {}): Promise<Json> {
    const answer = await this.call(path, request, options);
    if ('code' in answer) throw new Error(`${path}: ${String(answer['message'])}`);
    return answer;
  }

  async login(name: string, password: string): Promise<string> {
    return String((await this.must('auth/authenticate', { name, password }))['token']);
  }

  answers(path: string, request: Json, { way = 'grpc', token }: CallOptions = {}): AsyncGenerator<Json, void> {
    return way === 'grpc' ? this.#byGrpc(path, request, token) : this.#byGateway(path, request, token);
  }

  async *#byGrpc(path: string, request: Json, token: string | undefined): AsyncGenerator<Json, void> {
    const call = gatewayCalls.get(`/v3/${path}`);
    if (call === undefined) throw new Error(`there is no call ${path}`);
    const headers = { ':method': 'POST', ':path': call.rpc, 'content-type': 'application/grpc', te: 'trailers', token };
    const stream = this.#session.request(headers);
    let status: http2.IncomingHttpHeaders = {};
    stream.on('response', (first) => (status = first)).on('trailers', (last) => (status = last));
    stream.end(frame(call.write(request)));
    for await (const message of messagesIn(stream)) yield call.read(message) as Json;
    const code = Number(status['grpc-status']);
    if (code !== 0) yield { code, message: decodeURIComponent(String(status['grpc-message'])) };
  }

  async *#byGateway(path: string, request: Json, token: string | undefined): AsyncGenerator<Json, void> {
    const { endpoint, tls } = this.#to;
    const options = { ...tls, method: 'POST', headers: token === undefined ? {} : { authorization: token } };
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      (tls ? https : http)
        .request(`${endpoint}/v3/${path}`, options, resolve)
        .on('error', reject)
        .end(JSON.stringify(request));
    });
    try {
      for await (const line of createInterface(response).on('error', () => {})) {
        const body = JSON.parse(line) as Json;
        const answer = (body['result'] ?? (typeof body['error'] === 'object' ? body['error'] : body)) as Json;
        yield 'code' in answer ? { code: answer['code'], message: answer['message'] } : answer;
      }
    } finally {
      response.destroy();
    }
  }
}

/** Adds root and alice, who may read and write below a/. Their passwords are "secret of" and the name. Then enables authentication. */
export async function enableAuth(client: AnyClient): Promise<void> {
  for (const name of ['root', 'alice']) {
    await client.must('auth/user/add', { name, password: `secret of ${name}` });
    await client.must('auth/role/add', { name });
    await client.must('auth/user/grant', { user: name, role: name });
  }
  const perm = { permType: 'READWRITE', key: base64('a/'), range_end: base64('a0') };
  await client.must('auth/role/grant', { name: 'alice', perm });
  await client.must('auth/enable');
}
