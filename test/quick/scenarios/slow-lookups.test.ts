/** Each kind of connection that a node opens outlasts a name lookup that takes longer than its timeout. */
import dns from 'node:dns/promises';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { sendOutboundRequest } from '../../../cluster-node/server/net/outbound-http.ts';
import { sendMail } from '../../../cluster-node/services/alerts/mail.ts';
import { SourceConnection } from '../../../cluster-node/services/standby/source-connection.ts';
import { mailReceiverSchema } from '../../../cluster-node/shared/contract/services/alert-settings.ts';

/** Three name servers, of which two are down, and a search domain. */
const LOOKUP_MS = 20_000;

afterEach(() => void vi.useRealTimers());

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function withSlowLookup<T>(open: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()];
  using _ = vi.spyOn(dns, 'lookup').mockImplementation(() => {
    asked.resolve();
    return answer.promise;
  });
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const [result] = await Promise.all([
    open(ended.signal),
    asked.promise.then(async () => {
      await vi.advanceTimersByTimeAsync(LOOKUP_MS);
      answer.resolve([{ address: '127.0.0.1', family: 4 }] as never);
    }),
  ]);
  return result;
}

test('an outbound HTTP request succeeds although the DNS lookup takes 20 s', async () => {
  const port = await listen(createHttpServer((_, response) => response.writeHead(204).end()));
  const url = new URL(`http://hooks.invalid:${port}/`);
  const response = await withSlowLookup(() => sendOutboundRequest(url, { method: 'POST' }));
  expect(response.resume().statusCode).toBe(204);
});

test('a mail server is reached although the DNS lookup takes 20 s', async () => {
  const port = await listen(createServer((socket) => socket.on('error', () => undefined).end('554 closed\r\n')));
  const receiver = { host: 'mail.invalid', port, tls: 'none', from: 'a@example.com', to: ['b@example.com'] };
  const mail = { id: '1', password: undefined, subject: '', text: '', onConnected: vi.fn() };
  const parsed = mailReceiverSchema.parse({ ...receiver, kind: 'mail', name: 'ops' });
  const failure = await withSlowLookup((signal) => sendMail(parsed, mail, signal));
  expect(failure?.reason).toContain('SMTP 554');
});

// An attempt may not wait for the lookup, because a promotion waits for the attempt.
test('a standby cluster that timed out on a slow DNS lookup reaches its primary with the cached answer', async () => {
  const port = await listen(createHttp2Server());
  const open = (signal: AbortSignal) => SourceConnection.open(`http://etcd.invalid:${port}`, {}, signal);
  const connection = await withSlowLookup(async (signal) => {
    await expect(open(signal)).rejects.toThrow('no connection in time');
    await dns.lookup('etcd.invalid');
    await vi.advanceTimersByTimeAsync(0);
    // This lookup never ends, so only the kept answer can serve.
    vi.useRealTimers();
    vi.mocked(dns.lookup).mockReturnValue(new Promise(() => undefined));
    return open(signal);
  });
  expect(connection.isOpen).toBe(true);
});
