import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import { dialEngine } from './engine-socket.ts';
import { openEngineSocket } from './socket-server.ts';

it.each(['Application Support', `"it's"`, 'zoë', 'a:b', 'a#b?c'])(
  'reaches the engine of a state folder named %s',
  async (name) => {
    const stateDir = mkdtempSync(join(tmpdir(), name));
    const { close } = await openEngineSocket({ router: {} } as Engine, stateDir);
    onTestFinished(async () => {
      await close();
      rmSync(stateDir, { recursive: true });
    });
    expect(await dialEngine(stateDir)).not.toBeNull();
  },
);
