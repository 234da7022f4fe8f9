import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { AlertReceiver } from '../../shared/contract/services/alert-settings.ts';
import type { AlertSendFailure } from './dispatcher.ts';
import { deliverAlerts } from './deliver.ts';
import { smtpGreetingName } from './mail.ts';
import { testAlertItem } from './message.ts';

const sender = { clusterId: 'c-1', cluster: 'orders', node: 'node-1', consoleUrl: undefined };
const items = [testAlertItem(sender, 0)];
const SECRET = 'hunter2';
const PATIENT_MS = 30_000;

async function serve(onSocket: (socket: Socket) => void): Promise<number> {
  const server = createServer((socket) => onSocket(socket.on('error', () => undefined).resume()));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

const reasonOf = (failure: AlertSendFailure | null) => failure?.reason ?? null;

const post = (port: number, withinMs = PATIENT_MS) =>
  deliverAlerts(
    {
      receiver: { name: 'chat', kind: 'webhook', origin: '' },
      secret: `http://127.0.0.1:${port}/${SECRET}`,
      items,
      sender,
    },
    withinMs,
  ).then(reasonOf);

function mail(port: number, withinMs = PATIENT_MS) {
  const receiver: AlertReceiver = {
    name: 'mail',
    kind: 'mail',
    to: ['a@b'],
    from: 'a@b',
    host: '127.0.0.1',
    port,
    tls: 'starttls',
    user: 'a',
  };
  return deliverAlerts({ receiver, secret: SECRET, items, sender }, withinMs).then(reasonOf);
}

const answering = (text: string) => serve((socket) => socket.once('data', () => socket.write(text)));

test("alert delivery does not follow a webhook's redirect, and never quotes the webhook's response in its error", async () => {
  const port = await answering(`HTTP/1.1 302 ${SECRET}\r\nLocation: http://127.0.0.1/${SECRET}\r\n\r\n${SECRET}`);
  expect(await post(port)).toBe('it responded with HTTP status 302');
  expect(await post(await answering(`${SECRET}\r\n\r\n`))).toBe('its response is not HTTP (HPE_INVALID_CONSTANT)');
  expect(await mail(await serve((socket) => socket.write(`554 ${SECRET}\r\n`)))).toBe(
    'it sent an unexpected response (SMTP 554)',
  );
});

test.each(['webhook', 'mail'] as const)('a %s receiver gets no bytes if an alert is withdrawn late', async (kind) => {
  const got = Promise.withResolvers<number>();
  const port = await serve((socket) => socket.on('close', () => got.resolve(socket.bytesRead)).write('220 ready\r\n'));
  const receiver: AlertReceiver =
    kind === 'mail'
      ? { name: kind, kind, to: ['a@b'], from: 'a@b', host: '127.0.0.1', port, tls: 'none' }
      : { name: kind, kind, origin: '' };
  const failure = await deliverAlerts({
    receiver,
    secret: `http://127.0.0.1:${port}`,
    items,
    sender,
    maySend: () => false,
  });
  expect([reasonOf(failure), await got.promise]).toEqual([expect.stringContaining('held back'), 0]);
});

test('alert delivery to a webhook succeeds on status 200 without waiting for the response body', async () => {
  expect(await post(await answering('HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n'))).toBeNull();
});

test('alert delivery times out if the receiver never answers', async () => {
  const port = await serve(() => undefined);
  expect([await post(port, 50), await mail(port, 50)]).toEqual([
    'no response within 50 ms',
    'no response within 50 ms',
  ]);
});

test('alert delivery never sends the SMTP password to a mail server without STARTTLS', async () => {
  let heard = '';
  const port = await serve((socket) => {
    socket.write('220 ready\r\n');
    socket.on('data', (line) => {
      heard += String(line);
      socket.write(String(line).startsWith('EHLO') ? '250-hello\r\n250 AUTH PLAIN\r\n' : '502 no\r\n');
    });
  });
  expect(await mail(port)).toBe('it does not offer STARTTLS (SMTP 502)');
  expect(heard).not.toContain('AUTH');
});

test('an alert mail that only some recipients get is reported as partly delivered, not as undelivered', async () => {
  const port = await serve((socket) => {
    socket.write('220 ready\r\n');
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => {
        if (line === 'RCPT TO:<gone@b>') socket.write('550 unknown\r\n');
        else if (line === 'RCPT TO:<grey@b>') socket.write('450 later\r\n');
        else if (line === 'DATA') socket.write('354 go on\r\n');
        else if (/^(EHLO |MAIL |RCPT |QUIT$|\.$)/.test(line)) socket.write('250 ok\r\n');
      });
  });
  const server = { name: 'mail', kind: 'mail', from: 'a@b', host: '127.0.0.1', port, tls: 'none' } as const;
  const mailTo = (...to: string[]) =>
    deliverAlerts({ receiver: { ...server, to }, secret: undefined, items, sender }, PATIENT_MS);
  expect(await mailTo('a@b')).toBeNull();
  expect(await mailTo('a@b', 'gone@b', 'grey@b')).toEqual({
    kind: 'partial',
    cause: 'mailAddresses',
    reason: 'it refused gone@b (SMTP 550), grey@b (SMTP 450)',
    deferred: ['grey@b'],
  });
  expect(await mailTo('gone@b')).toMatchObject({ kind: 'undelivered' });
});

test("alert delivery waits minutes for an SMTP relay's greeting, and a repeated mail has the same Message-ID", async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const timers = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => timers.mockRestore());
  const ids: string[] = [];
  const greet = (socket: Socket) => {
    // The library's second long timer is the one for the greeting.
    if (timers.mock.calls.filter(([, ms = 0]) => ms > 10_000).length < 2) return void setImmediate(greet, socket);
    vi.advanceTimersByTime(290_000);
    socket.write('220 ready\r\n');
  };
  const port = await serve((socket) => {
    greet(socket);
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => {
        if (line.startsWith('Message-ID')) ids.push(line);
        else if (line === 'DATA') socket.write('354 go on\r\n');
        else if (/^(EHLO |MAIL |RCPT |QUIT$|\.$)/.test(line)) socket.write('250 ok\r\n');
      });
  });
  const receiver: AlertReceiver = {
    name: 'mail',
    kind: 'mail',
    to: ['a@b'],
    from: 'a@b',
    host: '127.0.0.1',
    port,
    tls: 'none',
  };
  for (const sent of [items, items, [testAlertItem(sender, 1)]]) {
    timers.mockClear();
    expect(await deliverAlerts({ receiver, secret: undefined, items: sent, sender })).toBeNull();
  }
  expect(ids.map((id) => ids.indexOf(id))).toEqual([0, 0, 2]);
});

test.for([
  ['db1.example.org', '10.0.0.1', 'db1.example.org'],
  ['db1', '127.0.0.1', 'db1'],
  ['db1', '10.0.0.1', '[10.0.0.1]'],
  ['localhost.localdomain', 'fd00::1', '[IPv6:fd00::1]'],
] as const)('the host %s at %s greets a mail server as %s', ([name, address, greeting]) =>
  expect(smtpGreetingName(name, address)).toBe(greeting),
);
