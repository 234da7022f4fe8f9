import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { executableName } from '../../engine/state/computer/programs.ts';
import { currentPlatformArch } from '../../engine/state/computer/system.ts';
import { loadEngineResources, NODEJS_BINARY_VARIABLE } from './resources.ts';

it('the desktop application runs its packaged Node.js, or else the Node.js that launched it, rather than the Node.js build meant for hosts', () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'sy-resources-'));
  const write = (name: string, text = '') => {
    const path = join(root.path, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  };
  write('dist/build.json', JSON.stringify({ nodeBundle: { version: '1' } }));
  write(`node_modules/node-${currentPlatformArch}/package.json`, '{}');
  Object.assign(process.versions, { electron: '46.0.0' });
  vi.stubEnv(NODEJS_BINARY_VARIABLE, '/opt/node');
  onTestFinished(() => {
    Reflect.deleteProperty(process.versions, 'electron');
    vi.unstubAllEnvs();
  });
  const chosen = () => loadEngineResources(join(root.path, 'dist')).nodeExecutable;

  expect(chosen()).toBe('/opt/node');
  const packaged = write(`dist/runtime/bin/${executableName('node')}`);
  expect(chosen()).toBe(packaged);
});
