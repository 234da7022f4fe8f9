import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import FileOrder from './test/run/file-order.ts';
import { lightCommand } from './test/fixtures/light.ts';
import { DEADLINE_MS } from './test/fixtures/until.ts';
import { testFiles } from './test/run/groups.ts';
import { CORES } from './test/run/core-semaphore.ts';

/** These mostly compute, and take as long as the machine is slow. Their timeout only ends one that hangs. */
const unit = { testTimeout: 300_000, maxWorkers: CORES, setupFiles: ['./test/run/costs/meter-worker.ts'] };
/** Node loads the modules itself. Vite would turn each use of an import into a call, and keep no compiled code. */
const native = { experimental: { viteModuleRunner: false, nodeLoader: false } };

export default defineConfig({
  test: {
    reporters: [
      'default',
      './test/run/costs/reporter.ts',
      './test/run/count-reporter.ts',
      './test/run/results/reporter.ts',
    ],
    fsModuleCache: true,
    fsModuleCachePath: 'node_modules/.cache/transformed',
    testTimeout: 60_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: DEADLINE_MS } },
    setupFiles: ['./test/run/equal-bytes.ts'],
    // Workers and the programs that tests start keep their compiled code there.
    env: { NODE_COMPILE_CACHE: join(import.meta.dirname, 'node_modules/.cache/compiled') },
    sequence: { sequencer: FileOrder, setupFiles: 'list' },
    projects: [
      { extends: true, test: { ...unit, ...native, name: 'unit', include: testFiles.unit ?? [], isolate: false } },
      { extends: true, test: { ...unit, name: 'unit-app', include: testFiles['unit-app'] ?? [], isolate: false } },
      { extends: true, test: { ...unit, name: 'unit-isolated', include: testFiles['unit-isolated'] ?? [] } },
      {
        extends: true,
        test: { ...unit, ...native, name: 'simulation', include: testFiles.simulation ?? [] },
      },
      {
        extends: true,
        test: {
          ...native,
          name: 'main-job',
          include: testFiles['main-job'] ?? [],
          setupFiles: ['./test/run/own-processes.ts', './test/run/costs/meter-tree.ts'],
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          ...native,
          name: 'system',
          include: testFiles.system ?? [],
          globalSetup: ['./test/run/build-once.ts', './test/run/core-semaphore.ts'],
          setupFiles: ['./test/run/own-processes.ts', './test/run/acquire-core.ts', './test/run/costs/meter-tree.ts'],
          env: { SYNOD_TEST_COMMAND: lightCommand },
          sequence: { groupOrder: 2 },
          maxWorkers: CORES + 1,
        },
      },
    ],
  },
});
