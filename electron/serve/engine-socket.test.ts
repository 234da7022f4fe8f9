import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createORPCClient } from '@orpc/client';
import { RPCLink } from '@orpc/client/websocket';
import { os } from '@orpc/server';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import type { Engine } from '../engine/engine.ts';
import { connectToEngine, type EngineClient, openEngineWebSocket } from './engine-socket.ts';
import { VERSION_HEADER } from './socket-protocol.ts';
import { engineSocketPath, openEngineSocket } from './socket-server.ts';

it.each(['Application Support', `"it's"`, 'zoë', 'a:b', 'a#b?c'])(
  "the management process's unix socket is reachable in a state directory named %s",
  async (name) => {
    const stateDir = mkdtempSync(join(tmpdir(), name));
    const { close } = await openEngineSocket({ router: {} } as Engine, stateDir);
    onTestFinished(async () => {
      await close();
      rmSync(stateDir, { recursive: true });
    });
    expect(await openEngineWebSocket(stateDir)).not.toBeNull();
  },
);

function makeStateDir(): string {
  const stateDir = mkdtempSync(join(tmpdir(), 'synod-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  return stateDir;
}

const otherVersions = [{}, { [VERSION_HEADER]: '99.0.0' }];

it.each(otherVersions)('the CLI refuses a management process of another version (headers %j)', async (answer) => {
  const stateDir = makeStateDir();
  const server = createServer();
  const lines = Object.entries(answer).map((header) => header.join(': '));
  new WebSocketServer({ server }).on('headers', (headers) => headers.push(...lines));
  await once(server.listen(engineSocketPath(stateDir)), 'listening');
  onTestFinished(() => void server.close());
  await expect(connectToEngine(stateDir)).rejects.toMatchObject({ failure: { kind: 'engineOfOtherVersion' } });
});

it.each(otherVersions)('the backend runs no call from a CLI of another version (headers %j)', async (headers) => {
  const stateDir = makeStateDir();
  const about = vi.fn(() => 'answered');
  const callers = { admit() {}, dismiss() {}, operationsEnded() {} };
  const engine = { router: { console: { about: os.handler(about) } }, callers } as unknown as Engine;
  onTestFinished((await openEngineSocket(engine, stateDir)).close);
  const websocket = new WebSocket(`ws+unix:${engineSocketPath(stateDir)}:/rpc`, { headers });
  const guest: EngineClient = createORPCClient(
    new RPCLink({ websocket: websocket as unknown as globalThis.WebSocket }),
  );
  await expect(guest.console.about()).rejects.toMatchObject({ data: { kind: 'engineOfOtherVersion' } });
  expect(about).not.toHaveBeenCalled();
  expect(await (await connectToEngine(stateDir))?.client.console.about()).toBe('answered');
});
