/** The passwords of Windows' pipes, over a unix socket. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, expect, it } from 'vitest';
import { connectToAuthenticatedPipe, listenOnAuthenticatedPipe } from './private-socket.ts';

const folder = mkdtempSync(join(tmpdir(), 'sy-'));
const [path, address] = [join(folder, 'engine.sock'), join(folder, 'pipe')];
afterAll(() => rmSync(folder, { recursive: true }));

it('a password-protected local pipe serves a client that can read its password file, and sends others nothing', async () => {
  let served = 0;
  const server = await listenOnAuthenticatedPipe(path, address, (socket) => {
    served += 1;
    socket.pipe(socket);
  });
  expect(await text((await connectToAuthenticatedPipe(path, 30_000)).end('hello'))).toBe('hello');
  for (const said of ['x'.repeat(32), 'short', '']) expect(await text(connect(address).end(said))).toBe('');
  expect(served).toBe(1);
  await once(server.close(), 'close');
});

it('a local client refuses an impostor that listens on the pipe of a management process that has exited', async () => {
  await once((await listenOnAuthenticatedPipe(path, address, () => {})).close(), 'close');
  const impostor = createServer((socket) => socket.on('error', () => {}).pipe(socket));
  await once(impostor.listen(address), 'listening');
  await expect(connectToAuthenticatedPipe(path, 30_000)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  impostor.close();
});
