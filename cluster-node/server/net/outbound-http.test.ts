import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { type OutboundRequest, sendOutboundRequest } from './outbound-http.ts';
import { shouldUseProxy } from './proxy-exceptions.ts';

const authority = await createCertificateAuthority('c-1', Date.now());
const leaf = await issueCertificate(authority, clientApiLeafRequest('n-1', '127.0.0.1'), Date.now());
const ca = authority.certificate;

async function listen(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

const echo: RequestListener = (request, response) => {
  response.write(`${request.url} ${request.headers['proxy-authorization'] ?? 'no login'} `);
  request.pipe(response);
};
const secureEcho = () => listen(createSecureServer({ cert: leaf.certificate, key: leaf.key }, echo));
const put = (url: string, options: Partial<OutboundRequest> = {}) =>
  sendOutboundRequest(new URL(url), { method: 'PUT', body: [Buffer.from('body')], ...options }).then(text);

/** Every tunnel leads to `port`. */
async function proxyTo(port: number) {
  const server = createServer(echo).on('connect', ({ headers }, client) => {
    if (headers['proxy-authorization'] !== 'Basic YTpi') return void client.end('HTTP/1.1 407 No\r\n\r\n');
    const far = connect(port, '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const socket of [client, far]) socket.on('error', () => undefined);
    client.pipe(far).pipe(client);
  });
  return { url: `http://127.0.0.1:${await listen(server)}`, user: 'a', password: 'b', except: [] };
}

test('a proxy tunnels HTTPS and forwards HTTP, and only the proxy sees the proxy login', async () => {
  const port = await secureEcho();
  const proxy = await proxyTo(port);
  const url = `https://127.0.0.1:${port}/a?b`;
  expect(await put(url, { ca, proxy })).toBe('/a?b no login body');
  expect(await put(`http://127.0.0.1:${port}/a`, { proxy })).toBe(`http://127.0.0.1:${port}/a Basic YTpi body`);
  const wrong = { ...proxy, password: 'wrong' };
  await expect(put(url, { ca, proxy: wrong })).rejects.toMatchObject({ kind: 'proxyLogin' });
  expect(await put(url, { ca, proxy: { ...wrong, except: ['127.0.0.1'] } })).toBe('/a?b no login body');
  await expect(put(`https://127.0.0.2:${port}`, { ca, proxy })).rejects.toMatchObject({ kind: 'wrongName' });
});

test('a failed outgoing HTTP request is classified as: certificate untrusted, server not TLS, server silent or proxy unreachable', async () => {
  const silent = await listen(createServer(() => undefined));
  const halting = await listen(createServer((_, response) => response.write('half')));
  await expect(put(`https://127.0.0.1:${await secureEcho()}`)).rejects.toMatchObject({ kind: 'untrusted' });
  await expect(put(`https://127.0.0.1:${silent}`)).rejects.toMatchObject({ kind: 'notTls' });
  for (const port of [silent, halting])
    await expect(put(`http://127.0.0.1:${port}`, { silenceMs: 50 })).rejects.toMatchObject({ kind: 'silent' });
  const proxy = { url: `https://127.0.0.1:${silent}`, except: [] };
  await expect(put(`http://127.0.0.1:${silent}`, { proxy })).rejects.toMatchObject({ kind: 'proxyUnreachable' });
});

test('an error from reading the body of an outgoing HTTP request reaches the caller, and is not blamed on the server', async () => {
  const error = new Error('the disk failed');
  function* body() {
    yield Buffer.from('a');
    throw error;
  }
  await expect(put(`http://127.0.0.1:${await listen(createServer())}`, { body: body() })).rejects.toBe(error);
});

test.for([
  ['example.org', 'example.org', false],
  ['.Example.org', 'a.b.example.org', false],
  ['*.example.org', 'a.example.org', false],
  ['example.org', 'badexample.org', true],
  ['example.org:443', 'example.org', false],
  ['example.org:9000', 'example.org', true],
  ['10.0.0.0/8', '10.1.2.3', false],
  ['10.0.0.0/8', '11.1.2.3', true],
  ['2.3', '10.1.2.3', true],
  ['fd00::/8', '[fd00::1]', false],
  ['fd00::443', '[fd00::443]', false],
  ['example.org', 'localhost', false],
] as const)('with the proxy exception %s, a request to %s uses the proxy: %s', ([exception, host, takes]) => {
  expect(shouldUseProxy(new URL(`https://${host}`), { url: 'http://proxy:3128', except: [exception] })).toBe(takes);
});
