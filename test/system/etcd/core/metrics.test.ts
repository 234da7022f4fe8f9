/** GET /metrics on the client port: over HTTP/1.1 and HTTP/2, in the clear and with the cluster's TLS. */
import http from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import type tls from 'node:tls';
import { afterEach, expect, test } from 'vitest';
import { type ClientTls, createClientServer } from '../../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  operatorLeafRequest,
} from '../../../../electron/engine/state/certificates/certificates.ts';
import { SingleMachinePort } from '../../../fixtures/etcd/single-machine-port.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

async function serve(tls: ClientTls | null = null): Promise<number> {
  const server = createClientServer(new SingleMachinePort(), tls, { ...defaultClientServerLimits, newcomerMs: 500 });
  closing.push(() => server.close(10));
  return server.listen({ host: '127.0.0.1', port: 0 });
}

interface Answer {
  readonly status: number;
  readonly type: string | undefined;
  readonly text: string;
}

function get(
  port: number,
  path: string,
  options: (https.RequestOptions & tls.ConnectionOptions) | null = null,
): Promise<Answer> {
  const target = { host: '127.0.0.1', port, path, agent: false } as const;
  return new Promise((resolve, reject) => {
    const request = options === null ? http.get(target) : https.get({ ...target, ...options });
    request.on('error', reject);
    request.on('response', (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.on('end', () =>
        resolve({ status: response.statusCode ?? 0, type: response.headers['content-type'], text }),
      );
    });
  });
}

function getOverHttp2(session: http2.ClientHttp2Session): Promise<Omit<Answer, 'type'>> {
  closing.push(() => session.destroy());
  return new Promise((resolve, reject) => {
    const stream = session.request({ ':method': 'GET', ':path': '/metrics' });
    let [status, text] = [0, ''];
    stream.on('response', (headers) => (status = headers[':status'] ?? 0));
    stream.on('data', (chunk: Buffer) => (text += chunk.toString()));
    stream.on('end', () => resolve({ status, text }));
    stream.on('error', reject);
    session.on('error', reject);
  });
}

async function certificates() {
  const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
  const leaf = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', '127.0.0.1'), Date.now());
  const operator = await issueCertificate(authority, operatorLeafRequest(), Date.now());
  return {
    server: { ca: authority.certificate, cert: leaf.certificate, key: leaf.key },
    client: { ca: authority.certificate, cert: operator.certificate, key: operator.key },
  };
}

test('/metrics is served over HTTP/1.1, and rendered at most once a second', async () => {
  const port = await serve();
  const first = await get(port, '/metrics');
  expect(first).toEqual({
    status: 200,
    type: 'text/plain; version=0.0.4; charset=utf-8',
    text: '# TYPE scrapes counter\nscrapes 1\n',
  });
  expect((await get(port, '/metrics?x=1')).text).toBe(first.text);
});

test('/metrics is served over HTTP/2 on the gRPC port', async () => {
  const port = await serve();
  expect(await getOverHttp2(http2.connect(`http://127.0.0.1:${port}`))).toEqual({
    status: 200,
    text: '# TYPE scrapes counter\nscrapes 1\n',
  });
});

test('paths other than /metrics, including path traversal, get 404', async () => {
  const port = await serve();
  expect((await get(port, '/')).status).toBe(404);
  expect((await get(port, '/metrics/../etc')).status).toBe(404);
});

test('with TLS, /metrics requires a client certificate over HTTP/1.1 and HTTP/2', async () => {
  const { server, client } = await certificates();
  const port = await serve(server);
  expect((await get(port, '/metrics', client)).status).toBe(200);
  expect((await get(port, '/metrics', { ...client, ALPNProtocols: ['http/1.1'] })).status).toBe(200);
  expect((await getOverHttp2(http2.connect(`https://127.0.0.1:${port}`, client))).status).toBe(200);
  await expect(get(port, '/metrics', { ca: client.ca })).rejects.toThrow(/certificate|socket hang up|ECONNRESET/);
});

test('a connection that never finishes its /metrics request is closed', async () => {
  const port = await serve();
  const socket = (await import('node:net')).connect(port, '127.0.0.1');
  socket.on('error', () => {});
  socket.write('GET /metrics HTTP/1.1\r\n');
  await new Promise((resolve) => socket.on('close', resolve));
  expect((await fetch(`http://127.0.0.1:${port}/metrics`)).status).toBe(200);
});
