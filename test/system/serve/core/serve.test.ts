/** The console's web server against a hostile browser, over real HTTP and WebSockets, with a minimal fake engine. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createORPCClient } from '@orpc/client';
import { RPCLink } from '@orpc/client/websocket';
import { os } from '@orpc/server';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { People } from '../../../../electron/engine/state/people/people.ts';
import { addressOfRunningConsole } from '../../../../electron/serve/engine-socket.ts';
import { MAX_RPC_MESSAGE_BYTES } from '../../../../electron/serve/rpc-client.ts';
import { type ConsoleServer, serveConsole } from '../../../../electron/serve/serve.ts';
import { openEngineSocket } from '../../../../electron/serve/socket-server.ts';

const folder = mkdtempSync(join(tmpdir(), 'synod-serve-'));
let server: ConsoleServer;
let chartsComputed = 0;
let nowUnixMs = 1_000_000;

beforeAll(async () => {
  const appDir = join(folder, 'app');
  mkdirSync(appDir);
  writeFileSync(join(appDir, 'index.html'), '<!doctype html><title>Synod</title>');
  writeFileSync(join(folder, 'secret.txt'), 'not for the browser');
  const chart = os.handler(async function* () {
    chartsComputed++;
    yield 'x'.repeat(4 << 20);
  });
  const router = { chart, ping: os.handler(() => 'pong'), large: os.handler(() => 'x'.repeat(4 << 20)) };
  const people = new People({ path: join(folder, 'people.json'), audit: {} as never, clock: () => nowUnixMs });
  server = await serveConsole({
    engine: { router, people } as never,
    appDir,
    port: 0,
    command: 'synod serve',
    clock: () => nowUnixMs,
  });
});

afterAll(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

interface Answer {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly body: string;
}

function get(path: string, headers: Record<string, string> = {}): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const url = new URL(server.origin);
    const sent = request({ host: url.hostname, port: url.port, path, headers }, (response) => {
      let body = '';
      response.on('data', (chunk: Buffer) => (body += chunk));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, headers: response.headers, body }));
    });
    sent.on('error', reject).end();
  });
}

/** Asks for a session, as the page at this address does. */
async function openSession(address: string, headers: Record<string, string> = {}) {
  const { origin, search } = new URL(address);
  const answer = await fetch(`${origin}/session${search}`, { method: 'POST', headers });
  return { status: answer.status, body: await answer.text(), cookies: answer.headers.getSetCookie() };
}

const logIn = async (at = server) => (await openSession(at.newUrl())).body;

function opens(secret: string | null, headers: Record<string, string>): Promise<boolean> {
  return new Promise((resolve) => {
    const protocols = secret === null ? ['synod'] : ['synod', secret];
    const socket = new WebSocket(`${server.origin.replace('http', 'ws')}/rpc`, protocols, { headers });
    socket.on('open', () => {
      socket.close();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
}

describe('a sign-in link for the web console', () => {
  it('opens one session, without a cookie', async () => {
    const url = server.newUrl();
    expect(await openSession(url)).toMatchObject({ status: 200, cookies: [] });
    expect(await openSession(url)).toMatchObject({ status: 403, body: expect.stringContaining('synod serve') });
  });

  it('is not used up by a program that only fetches its page', async () => {
    const url = server.newUrl();
    expect((await fetch(url)).status).toBe(200);
    expect((await openSession(url)).status).toBe(200);
  });

  it('expires after 15 minutes, but the session that it opened does not', async () => {
    const [early, late] = [server.newUrl(), server.newUrl()];
    nowUnixMs += 15 * 60_000 - 1;
    const { body: secret } = await openSession(early);
    nowUnixMs += 1;
    expect((await openSession(late)).status).toBe(403);
    expect(await openSession(late, { 'synod-session': secret })).toMatchObject({ status: 200, body: secret });
  });

  it('works even if failed guesses from the same address are rate-limited', async () => {
    nowUnixMs += 60_000;
    const guess = async () => (await openSession(`${server.origin}/?token=${'A'.repeat(43)}`)).status;
    for (let failures = 0; failures < 10; failures++) expect(await guess()).toBe(403);
    expect(await guess()).toBe(429);
    expect((await openSession(server.newUrl())).status).toBe(200);
    nowUnixMs += 60_000;
    expect(await guess()).toBe(403);
  });

  it('keeps the existing session of a browser that is already signed in', async () => {
    const secret = await logIn();
    expect((await openSession(server.newUrl(), { 'synod-session': secret })).body).toBe(secret);
  });

  it('is not used up by a request from another site', async () => {
    const url = server.newUrl();
    for (const origin of ['http://evil.example', 'http://127.0.0.1:1', 'null'])
      expect((await openSession(url, { origin })).status).toBe(421);
    expect((await openSession(url, { origin: server.origin })).status).toBe(200);
  });

  it('can be issued again by a running backend process, unless that serves no web console', async () => {
    const engine = { router: {}, close: async () => {} } as never;
    expect(await addressOfRunningConsole(folder)).toBeNull();
    const silent = await openEngineSocket(engine, folder);
    expect(await addressOfRunningConsole(folder)).toBeNull();
    await silent.close();
    const socket = await openEngineSocket(engine, folder, { newUrl: server.newUrl });
    expect((await openSession((await addressOfRunningConsole(folder)) ?? '')).status).toBe(200);
    await socket.close();
  });
});

describe("the console's web server", () => {
  it('opens no session without a token, or with a wrong secret', async () => {
    expect((await openSession(server.origin)).status).toBe(403);
    expect((await openSession(server.origin, { 'synod-session': 'A'.repeat(43) })).status).toBe(403);
  });

  it('serves an incident export only to signed-in sessions', async ({ onTestFinished }) => {
    const bundle = Buffer.from('recorded');
    const viewer = await serveConsole({ engine: null, bundle, appDir: folder, port: 0, command: '' });
    onTestFinished(viewer.close);
    const read = async (secret: string) =>
      (await fetch(`${viewer.origin}/bundle`, { headers: { 'synod-session': secret } })).text();
    expect([await read(''), await read(await logIn()), await read(await logIn(viewer))]).toEqual(['', '', 'recorded']);
  });

  it('serves the page with a strict Content Security Policy', async () => {
    const answer = await get('/');
    expect(answer.status).toBe(200);
    expect(answer.body).toContain('Synod');
    expect(answer.headers['content-security-policy']).toContain("default-src 'none'");
    expect(answer.headers['content-security-policy']).not.toContain('unsafe');
  });

  it.each(['/../secret.txt', '/..%2fsecret.txt', '/%2e%2e/secret.txt', '/a/../../secret.txt', '/%00', '/%E0%A4%A'])(
    'answers 404 to the path traversal %s',
    async (path) => {
      const answer = await get(path);
      expect(answer.status).toBe(404);
      expect(answer.body).not.toContain('not for the browser');
    },
  );

  it.each(['evil.example', '127.0.0.1.evil.example', 'localhost.evil.example'])(
    'refuses the host name %s (DNS rebinding)',
    async (host) => expect((await get('/', { host })).status).toBe(421),
  );

  it('refuses to listen beyond loopback without TLS', async () => {
    const open = { engine: null, appDir: folder, port: 0, command: '', listen: '0.0.0.0' };
    await expect(serveConsole(open)).rejects.toThrow(/without TLS/);
  });
});

describe("the console's web server does not crash", () => {
  /** Sends raw bytes and resets the connection once something came back, or at once. */
  function sendRaw(bytes: string, waitForAnswer: boolean): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect(Number(new URL(server.origin).port), '127.0.0.1', () => {
        socket.write(bytes, () => {
          if (!waitForAnswer) socket.resetAndDestroy();
        });
      });
      socket.once('data', () => socket.resetAndDestroy());
      socket.on('close', () => resolve());
      socket.on('error', () => {});
    });
  }
  const upgrade = (path: string) =>
    `GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
    'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n';

  it.each(['//', '/rpc', 'http://', '/%'])('on a WebSocket upgrade of %s, even if it is reset', async (path) => {
    await sendRaw(upgrade(path), true);
    await sendRaw(upgrade(path), false);
    expect((await get('/')).status).toBe(200);
  });
});

describe('a client that breaks the WebSocket protocol', () => {
  /** An admitted connection on which `bytes` follow the handshake; resolves when the server has closed it. */
  async function sendFrames(bytes: Buffer): Promise<void> {
    const secret = await logIn();
    const { port } = new URL(server.origin);
    const head = [
      'GET /rpc HTTP/1.1',
      `Host: 127.0.0.1:${port}`,
      `Origin: ${server.origin}`,
      `Sec-WebSocket-Protocol: synod, ${secret}`,
      'Connection: Upgrade',
      'Upgrade: websocket',
      'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==',
      'Sec-WebSocket-Version: 13',
    ];
    await new Promise<void>((resolve) => {
      const socket = connect(Number(port), '127.0.0.1', () => socket.write(`${head.join('\r\n')}\r\n\r\n`));
      socket.once('data', () => socket.write(bytes));
      socket.on('close', () => resolve());
      socket.on('error', () => {});
    });
  }

  /** The head of a text frame, masked, that announces a byte more than is taken. */
  const tooLarge = Buffer.from([0x81, 0xff, ...new Uint8Array(12)]);
  tooLarge.writeBigUInt64BE(BigInt(MAX_RPC_MESSAGE_BYTES) + 1n, 2);

  it.each([
    ['a reserved bit', Buffer.from([0xf1, 0x80, 0, 0, 0, 0])],
    ['an unmasked frame', Buffer.from([0x81, 0x01, 0x61])],
    ['text that is not UTF-8', Buffer.from([0x81, 0x82, 0, 0, 0, 0, 0xc3, 0x28])],
    ['a message that is too large', tooLarge],
  ])('is disconnected for %s, and others can still connect', async (_name, bytes) => {
    await sendFrames(bytes);
    expect(await opens(await logIn(), { origin: server.origin })).toBe(true);
  });
});

describe("the web console's WebSocket to its backend", () => {
  it('opens for a signed-in page of the same origin', async () => {
    expect(await opens(await logIn(), { origin: server.origin })).toBe(true);
  });

  it.each(['127.0.0.1:9', 'localhost:9', '[::1]:9'])('opens through a tunnel at %s', async (host) => {
    expect((await get('/', { host })).status).toBe(200);
    expect(await opens(await logIn(), { host, origin: `http://${host}` })).toBe(true);
  });

  it('is refused after signing out', async () => {
    const secret = await logIn();
    await fetch(`${server.origin}/session`, { method: 'DELETE', headers: { 'synod-session': secret } });
    expect(await opens(secret, { origin: server.origin })).toBe(false);
  });

  it('is refused for a wrong or missing origin, a missing secret, or another host name', async () => {
    const secret = await logIn();
    const { origin } = server;
    expect(await opens(secret, { origin: 'http://evil.example' })).toBe(false);
    expect(await opens(secret, {})).toBe(false);
    expect(await opens(secret, { origin: 'http://127.0.0.1:9' })).toBe(false);
    expect(await opens(secret, { origin: 'http://evil.example', host: 'evil.example' })).toBe(false);
    expect(await opens(null, { origin, cookie: `synod-session=${secret}` })).toBe(false);
    expect(await opens(null, { origin })).toBe(false);
    expect(await opens(new URL(server.newUrl()).searchParams.get('token'), { origin })).toBe(false);
    expect(await opens(secret, { origin, host: 'evil.example' })).toBe(false);
  });
});

describe("a browser that stops reading from the console's WebSocket", () => {
  async function connected() {
    const { origin } = server;
    const socket = new WebSocket(`${origin.replace('http', 'ws')}/rpc`, ['synod', await logIn()], { origin });
    await once(socket, 'open');
    const link = new RPCLink({ websocket: socket as unknown as globalThis.WebSocket });
    return { socket, client: createORPCClient<Record<'ping' | 'large' | 'chart', () => Promise<string>>>(link) };
  }

  it('is disconnected before its unread responses fill the memory, and delays nobody', async () => {
    const [stalled, other] = [await connected(), await connected()];
    stalled.socket.pause();
    const answers = Array.from({ length: 30 }, () => stalled.client.large().catch(() => null));
    // A write is how a socket that does not read learns of its end.
    await vi.waitUntil(async () => {
      expect(await other.client.ping()).toBe('pong');
      stalled.socket.ping();
      return stalled.socket.readyState !== WebSocket.OPEN;
    }, 30_000);
    expect(await Promise.all(answers)).toContain(null);
    other.socket.close();
  });

  it('makes the backend compute only what fits into the buffers, even for a burst of streams', async () => {
    const [stalled, other] = [await connected(), await connected()];
    stalled.socket.pause();
    const opened = Promise.allSettled(Array.from({ length: 50 }, () => stalled.client.chart()));
    for (let calls = 0; calls < 100; calls++) await other.client.ping();
    expect(chartsComputed).toBeGreaterThan(0);
    expect(chartsComputed).toBeLessThan(10);
    for (const { socket } of [stalled, other]) socket.terminate();
    await opened;
  });

  it('is disconnected after two unanswered pings, unlike an idle one', async ({ onTestFinished }) => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const [stalled, idle] = [await connected(), await connected()];
    stalled.socket.pause();
    for (let pings = 0; pings < 3; pings++) {
      vi.advanceTimersByTime(30_000);
      await once(idle.socket, 'ping');
      expect(await idle.client.ping()).toBe('pong');
    }
    stalled.socket.resume();
    await once(stalled.socket, 'close');
    idle.socket.close();
  });
});
