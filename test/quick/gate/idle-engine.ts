/** A real engine without hosts, in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRouterClient } from '@orpc/server';
import pino from 'pino';
import { onTestFinished } from 'vitest';
import type { Person, Role } from '../../../electron/contract/model/person.ts';
import { createEngine, type EngineOptions } from '../../../electron/engine/engine.ts';

export const personWith = (role: Role, name = `the-${role}`): Person => ({ name, role });

/** `prepare` fills the state folder before the engine opens it. The engine closes with the test. */
export async function startIdleEngine(prepare?: (stateDir: string) => void, options: Partial<EngineOptions> = {}) {
  const stateDir = mkdtempSync(join(tmpdir(), 'sy-'));
  prepare?.(stateDir);
  const engine = await createEngine({
    stateDir,
    log: pino({ level: 'silent' }),
    sshWorld: { home: stateDir, files: [], addresses: [], environment: {} },
    resources: {
      runtimeVersion: 'v26.0.0',
      runtimes: {},
      runtimePackages: {},
      runtimeCacheDir: stateDir,
      nodeBundlePath: '',
      nodeBundleVersion: '0.8.0-test',
      labServerPath: null,
      historyThreadPath: null,
      simulatorPath: '',
      nodeExecutable: '',
    },
    ...options,
  });
  onTestFinished(async () => {
    await engine.close();
    rmSync(stateDir, { recursive: true, force: true });
  });
  const clientOf = (person: () => Person | null) => createRouterClient(engine.router, { context: { person } });
  return { engine, stateDir, clientOf, as: (role: Role, name?: string) => clientOf(() => personWith(role, name)) };
}
