/** Before the first test that starts a process: builds the product if its sources have changed, and the programs that only tests have. */
import { execFileSync } from 'node:child_process';
import { build } from 'esbuild';
import { root, TEST_PROGRAMS, testPrograms } from '../fixtures/built.ts';
import { buildLightDist } from '../fixtures/light.ts';

export async function setup(): Promise<void> {
  execFileSync(process.execPath, ['electron/cli/launch.js', '--prepare-only'], { cwd: root, stdio: 'inherit' });
  buildLightDist();
  await build({
    absWorkingDir: root,
    entryPoints: TEST_PROGRAMS,
    outdir: testPrograms,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    // These are CommonJS, or load files of their own package.
    external: ['ssh2', 'pino', 'yaml', 'ws'],
    logLevel: 'error',
  });
}
