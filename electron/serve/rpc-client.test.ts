import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { createORPCClient } from '@orpc/client';
import { RPCLink } from '@orpc/client/websocket';
import { os, type RouterClient } from '@orpc/server';
import { expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { createRpcHandler, serveRpcClient } from './rpc-client.ts';

const MAX_ENTRIES = 200;

it('the RPC server pauses a stream while its client does not read', async () => {
  let given = 0;
  const router = {
    watch: os.handler(async function* () {
      for (; given < MAX_ENTRIES; given++) yield 'x'.repeat(1 << 20);
    }),
  };
  const server = new WebSocketServer({ port: 0, host: '127.0.0.1' });
  server.on('connection', (socket) => serveRpcClient(socket, createRpcHandler(router), { person: () => null }));
  await once(server, 'listening');
  const socket = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await once(socket, 'open');
  const client: RouterClient<typeof router> = createORPCClient(
    new RPCLink({ websocket: socket as unknown as globalThis.WebSocket }),
  );
  const stream = await client.watch();
  await stream.next();
  socket.pause();
  // Fill the system's buffers until the stream stalls.
  for (let before = -1; before !== given; await pause(200)) before = given;
  expect(given).toBeLessThan(MAX_ENTRIES);
  socket.terminate();
  server.close();
});
