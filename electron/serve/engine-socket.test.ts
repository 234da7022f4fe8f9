import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import type { Engine } from '../engine/engine.ts';
import { connectToEngine, openEngineWebSocket } from './engine-socket.ts';
import { engineSocketPath, openEngineSocket } from './socket-server.ts';

it.each(['Application Support', `"it's"`, 'zoë', 'a:b', 'a#b?c'])(
  'reaches the engine of a state folder named %s',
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

it('tells an engine of an earlier release from one of this', async () => {
  const stateDir = mkdtempSync(join(tmpdir(), 'synod-'));
  onTestFinished(() => rmSync(stateDir, { recursive: true }));
  const isEarlier = async () => {
    const joined = await connectToEngine(stateDir);
    joined?.close();
    return joined?.isEarlier;
  };
  const server = createServer();
  void new WebSocketServer({ server });
  await once(server.listen(engineSocketPath(stateDir)), 'listening');
  expect(await isEarlier()).toBe(true);
  await once(server.close(), 'close');
  const { close } = await openEngineSocket({ router: {} } as Engine, stateDir);
  onTestFinished(close);
  expect(await isEarlier()).toBe(false);
});
